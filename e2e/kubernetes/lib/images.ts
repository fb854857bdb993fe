/**
 * The images that the tests run: Ottla of this checkout, and one with Kafka's clients. On the machine's own cluster they are
 * made without Docker and loaded on every node; elsewhere they have to be there, and variables name them.
 */
import { execFileSync } from 'node:child_process'
import { chmodSync, cpSync, globSync, linkSync, mkdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { filesIn, RootFileSystem } from '../../../scripts/root-file-system.ts'
import { archiveClasses, javaArgs, KafkaTools, type ToolFolders } from '../../kafka/tools.ts'
import { cachedDirectory, hashOf } from '../../../scripts/launchers/cache.ts'
import { rootFolder } from '../../lib/paths.ts'
import { runProgramOk } from '../../../common/testing/process.ts'
import { releasedCheckout, type Release } from '../../lib/released.ts'
import { requireProgram } from '../../../scripts/launchers/requirements.ts'
import type { KubernetesCluster } from './cluster.ts'

/** Where the clients' image has Kafka's tools. */
export const IMAGE_TOOLS: ToolFolders = {
  jars: '/opt/kafka/lib',
  classes: '/opt/kafka/classes',
  log4jConfig: '/opt/kafka/log4j2.properties',
  classArchive: '/opt/kafka/classes.jsa',
}

export const IMAGE_JAVA = '/opt/java/bin/java'

const JAVA_MODULES = 'java.se,jdk.crypto.ec,jdk.management,jdk.security.auth,jdk.unsupported'

const IMAGE_CONFIG = join('e2e', 'kubernetes', 'image.json')
/** Changes to these never change Ottla's image. */
const NOT_IN_IMAGE = ['**/node_modules', 'dist', 'data', 'docs', 'e2e', 'simulation', 'charts', '*.md', '**/*.test.ts']

const images = new Map<string, Promise<string>>()

/** Returns the directory with the files of this checkout's image. */
export function ottlaRootfs(): Promise<string> {
  return cachedDirectory('image', hashOfSources(), (folder) => buildOttlaImage(rootFolder, folder))
}

/** Returns the name of Ottla's image: OTTLA_E2E_IMAGE, or one built from this checkout. */
export function ottlaImage(cluster: KubernetesCluster): Promise<string> {
  return provideImage(cluster, 'OTTLA_E2E_IMAGE', 'Dockerfile', async () => {
    const reference = 'docker.io/ottla/ottla:e2e'
    await cluster.loadImage(await ottlaRootfs(), reference, join(rootFolder, IMAGE_CONFIG))
    return reference
  })
}

/** Returns the name of a release's image: a variable such as OTTLA_E2E_IMAGE_0_1_0, or one built from git history. */
export function releasedImage(cluster: KubernetesCluster, { version, commit }: Release): Promise<string> {
  const variable = `OTTLA_E2E_IMAGE_${version.replaceAll('.', '_')}`
  return provideImage(cluster, variable, `the Dockerfile of ${commit}`, async () => {
    const reference = `docker.io/ottla/ottla:released-${version}`
    const checkout = await releasedCheckout(commit)
    const rootfs = await cachedDirectory(
      'released-image',
      commit,
      (folder) => buildOttlaImage(checkout, folder),
      Infinity,
    )
    await cluster.loadImage(rootfs, reference, join(checkout, IMAGE_CONFIG))
    return reference
  })
}

/** An image with Java, Kafka's tools, the suites' own programs and a shell: OTTLA_E2E_CLIENTS_IMAGE, or made here. */
export function clientsImage(cluster: KubernetesCluster): Promise<string> {
  return provideImage(cluster, 'OTTLA_E2E_CLIENTS_IMAGE', 'e2e/kubernetes/lib/images.ts', async () => {
    const { folders } = await KafkaTools.open()
    const hash = hashOf([
      // This path contains a hash of the Java sources and of Kafka's version.
      folders.classes,
      readFileSync(folders.log4jConfig),
      readFileSync(import.meta.filename),
      ...javaArgs(IMAGE_TOOLS, 'kafka-console-producer', []),
    ])
    const reference = `docker.io/ottla/e2e-clients:${hash}`
    if (await isLoaded(cluster, reference)) return reference
    const rootfs = await cachedDirectory('clients-image', hash, (folder) => makeClientsImage(folder, folders))
    await cluster.loadImage(rootfs, reference)
    return reference
  })
}

/** Returns the image that `variable` names, or calls `load`, once per run. */
async function provideImage(
  cluster: KubernetesCluster,
  variable: string,
  source: string,
  load: () => Promise<string>,
): Promise<string> {
  const given = process.env[variable]
  if (given !== undefined) return given
  requireOwn(cluster, variable, source)
  const image = images.get(variable) ?? load()
  images.set(variable, image)
  return await image
}

function hashOfSources(): string {
  const files = globSync('**', { cwd: rootFolder, exclude: NOT_IN_IMAGE, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .sort()
  return hashOf([process.version, ...files.flatMap((file) => [relative(rootFolder, file), readFileSync(file)])])
}

async function buildOttlaImage(checkout: string, folder: string): Promise<void> {
  console.error(`Building the image of ${checkout}...`)
  await runProgramOk(process.execPath, [join(checkout, 'scripts', 'image-rootfs.ts'), folder], {
    env: { npm_config_prefer_offline: 'true' },
    timeoutMs: 600_000,
  })
}

async function makeClientsImage(folder: string, { jars, classes, log4jConfig }: ToolFolders): Promise<void> {
  requireProgram('jlink', 'a Java Development Kit makes the Java runtime for the pods of clients')
  console.error('Building the image with the clients (once)...')
  const image = new RootFileSystem(folder)
  const java = image.path('/opt/java')
  const flags = ['--no-header-files', '--no-man-pages', '--compress=1', '--generate-cds-archive']
  execFileSync('jlink', ['--add-modules', JAVA_MODULES, ...flags, '--output', java], { stdio: ['ignore', 2, 2] })
  image.copyLibrariesOf([join(java, 'bin', 'java'), ...filesIn(join(java, 'lib'), '.so')])
  // The native codecs inside Kafka's jars link against these parts of glibc, which Java itself does not load.
  for (const libc of filesIn(folder, '/libc.so.6')) {
    const directory = join('/', relative(folder, libc), '..')
    for (const name of ['libpthread.so.0', 'libdl.so.2', 'librt.so.1']) image.copy(join(directory, name))
  }
  cpSync(jars, image.path(IMAGE_TOOLS.jars), { recursive: true })
  cpSync(classes, image.path(IMAGE_TOOLS.classes), { recursive: true })
  image.copy(log4jConfig, IMAGE_TOOLS.log4jConfig)
  // As Apache Kafka's own image has them.
  for (const tool of ['kafka-console-producer', 'kafka-console-consumer'] as const) {
    const words = javaArgs(IMAGE_TOOLS, tool, []).map((word) => `'${word}'`)
    const script = `/opt/kafka/bin/${tool}.sh`
    image.write(script, `#!/bin/sh\nexec ${IMAGE_JAVA} ${words.join(' ')} "$@"\n`)
    chmodSync(image.path(script), 0o755)
  }
  const busybox = execFileSync('sh', ['-c', 'command -v busybox'], { encoding: 'utf8' }).trim()
  image.copy(busybox, '/bin/busybox')
  for (const name of ['sh', 'cat', 'date', 'kill', 'ls', 'mkdir', 'mv', 'rm', 'sleep', 'tail', 'touch', 'wget'])
    linkSync(image.path('/bin/busybox'), image.path(`/bin/${name}`))
  const { classArchive = '', ...folders } = IMAGE_TOOLS
  // Java finds its libraries by /proc.
  mkdirSync(image.path('/proc'))
  const inImage = ['--mount', '--pid', '--fork', `--root=${folder}`, '--mount-proc', IMAGE_JAVA]
  await archiveClasses(folders, classArchive, { words: ['unshare', ...inImage], rootFolder: folder })
}

/** The nodes say which images they have. */
async function isLoaded(cluster: KubernetesCluster, reference: string): Promise<boolean> {
  const text = await cluster.run('kubectl', ['get', 'nodes', '-o', 'json'])
  const { items } = JSON.parse(text) as { items: { status: { images?: { names?: string[] }[] } }[] }
  return items.every(({ status }) => status.images?.some(({ names }) => names?.includes(reference)))
}

function requireOwn(cluster: KubernetesCluster, variable: string, source: string): void {
  if (cluster.isOwn) return
  throw new Error(
    `the nodes of KUBECONFIG need an image from a registry: name it in ${variable} (it is made by ${source})`,
  )
}
