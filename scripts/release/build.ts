/** Builds a release's files into a directory. Nothing here needs credentials or pushes anything. */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runProgramOk } from '../../common/testing/process.ts'
import { VERSION } from '../../common/version.ts'
import { condaProgram } from '../launchers/conda.ts'
import { staleVersionCopies } from '../version-copies.ts'
import { ARCHITECTURES, FILES, ReleaseError, type Target } from './target.ts'

const root = join(import.meta.dirname, '..', '..')
const LOCAL_IMAGE = /^( +)#.*\n +repository: docker\.io\/ottla\/ottla$/m

async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  const env = { SYFT_CHECK_FOR_APP_UPDATE: 'false' }
  return (await runProgramOk(program, args, { cwd, env, timeoutMs: 1_800_000 })).stdout
}

/** For this machine's architecture: the Dockerfile copies the Node.js and the libraries that it runs on. */
export async function buildImage({ image, sourceUrl }: Target, out: string): Promise<void> {
  const reference = `${image}:${VERSION}`
  const labels = Object.entries({ source: sourceUrl, version: VERSION, licenses: 'Apache-2.0' }).map(
    ([name, value]) => `--label=org.opencontainers.image.${name}=${value}`,
  )
  await run(root, 'buildah', 'build', '--pull=missing', ...labels, '--tag', reference, '.')
  const file = FILES.image(process.arch === 'x64' ? 'amd64' : process.arch)
  await run(out, 'buildah', 'push', reference, `oci-archive:${file}`)
}

/** The npm package and the chart, then SBOMs and checksums, which also cover the images that are in `out`. */
export async function buildPackages(target: Target, out: string): Promise<void> {
  const stale = [...staleVersionCopies(root, VERSION).keys()]
  if (stale.length > 0) throw new ReleaseError(`another version is named in ${stale.join(', ')}: run npm run generate`)

  using temporary = mkdtempDisposableSync(join(tmpdir(), 'ottla-release-'))
  const pack = async (directory: string): Promise<string> =>
    join(temporary.path, (await run(directory, 'npm', 'pack', '--silent', '--pack-destination', temporary.path)).trim())
  await run(temporary.path, 'tar', '-xzf', await pack(root))
  const unpacked = join(temporary.path, 'package')
  const chart = join(unpacked, 'charts', 'ottla')
  rewrite(join(chart, 'values.yaml'), (text) => valuesFor(target, text))
  rewrite(join(unpacked, 'package.json'), (text) => manifestFor(target, text))
  copyFileSync(await pack(unpacked), join(out, FILES.package))
  await run(unpacked, 'helm', 'package', chart)
  copyFileSync(join(unpacked, `ottla-${VERSION}.tgz`), join(out, FILES.chart))

  writeFileSync(join(out, FILES.packageSbom), await packageSbom(join(temporary.path, 'ottla')))
  for (const architecture of ARCHITECTURES.filter((each) => existsSync(join(out, FILES.image(each))))) {
    const output = `--output=cyclonedx-json=${FILES.imageSbom(architecture)}`
    await run(out, await condaProgram('syft'), 'scan', `oci-archive:${FILES.image(architecture)}`, output)
  }
  const files = readdirSync(out).filter((name) => name !== FILES.checksums)
  writeFileSync(join(out, FILES.checksums), await run(out, 'sha256sum', '--', ...files.sort()))
}

/** From a pruned copy of the lock file: `--omit=dev` would also omit each dependency that a development tool shares. */
async function packageSbom(directory: string): Promise<string> {
  mkdirSync(directory)
  for (const file of ['package.json', 'package-lock.json']) copyFileSync(join(root, file), join(directory, file))
  await run(directory, 'npm', 'pkg', 'delete', 'devDependencies')
  await run(directory, 'npm', 'prune', '--package-lock-only', '--ignore-scripts', '--offline', '--no-audit')
  return await run(directory, 'npm', 'sbom', '--sbom-format=cyclonedx', '--package-lock-only')
}

function rewrite(file: string, change: (text: string) => string): void {
  writeFileSync(file, change(readFileSync(file, 'utf8')))
}

/** The chart derives the image of the operator, the hooks and the brokers from this one value. */
function valuesFor({ image }: Target, values: string): string {
  if (!LOCAL_IMAGE.test(values)) throw new ReleaseError(`values.yaml has no lines that match ${LOCAL_IMAGE.source}`)
  return values.replace(LOCAL_IMAGE, `$1repository: ${image}`)
}

/** GitHub's npm registry takes only names in the owner's scope. The scripts need a checkout, so they are left out. */
function manifestFor({ npmName, sourceUrl }: Target, manifest: string): string {
  const changes = {
    name: npmName,
    repository: { type: 'git', url: `git+${sourceUrl}.git` },
    publishConfig: { registry: 'https://npm.pkg.github.com' },
    scripts: undefined,
    devDependencies: undefined,
  }
  return `${JSON.stringify({ ...(JSON.parse(manifest) as object), ...changes }, undefined, 2)}\n`
}
