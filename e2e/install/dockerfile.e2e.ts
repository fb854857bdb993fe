/** Builds the real Dockerfile with the release script, in a storage directory of its own, and runs the result. Needs root. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { installPackages } from '../../scripts/launchers/apt.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import { VERSION } from '../../common/version.ts'
import { FILES } from '../../scripts/release/target.ts'
import { buildRelease } from '../release/script.ts'
import { baseImageRoot } from './base-image.ts'
import { assertServesBehindMappedPort } from './mapped-port.ts'
import { assertReachesBucket, assertRoundTrip } from './round-trip.ts'

const ARCHITECTURE = process.arch === 'x64' ? 'amd64' : process.arch

describe('the image of the Dockerfile', () => {
  let folder: string
  let root: string
  let container: string
  let env: Record<string, string>

  async function buildah(...args: string[]) {
    return (await runProgramOk('buildah', args, { cwd: folder, env, timeoutMs: 800_000 })).stdout.trim()
  }

  before(async () => {
    folder = makeRunFolder('image')
    await installPackages(['buildah', 'mmdebstrap', 'kcat'])
    env = {
      BUILDAH_ISOLATION: 'chroot',
      CONTAINERS_STORAGE_CONF: join(folder, 'storage.conf'),
      CONTAINERS_REGISTRIES_CONF: join(folder, 'registries.conf'),
    }
    writeFileSync(
      join(folder, 'storage.conf'),
      `[storage]\ndriver = "vfs"\ngraphroot = "${folder}/storage"\nrunroot = "${folder}/run"\n`,
    )
    writeFileSync(join(folder, 'registries.conf'), '[[registry]]\nlocation = "docker.io"\nblocked = true\n')
    const base = await buildah('from', 'scratch')
    await buildah('copy', base, await baseImageRoot(), '/')
    // npm in the build uses this machine's registry and trusts its certificate authorities.
    const registry = (await runProgramOk('npm', ['config', 'get', 'registry'])).stdout.trim()
    await buildah('copy', base, '/etc/ssl/certs/ca-certificates.crt', '/host-ca.crt')
    await buildah(
      'config',
      '--env',
      `npm_config_registry=${registry}`,
      '--env',
      'NODE_EXTRA_CA_CERTS=/host-ca.crt',
      base,
    )
    await buildah('commit', '--rm', base, `docker.io/library/node:${Number.parseInt(process.versions.node, 10)}-slim`)
    await buildRelease('image', join(folder, 'release'), env)
    container = await buildah('from', '--quiet', `oci-archive:release/${FILES.image(ARCHITECTURE)}`)
    root = await buildah('mount', container)
  })

  after(() => rmSync(folder, { recursive: true }))

  it('round-trips records with its entrypoint, as its unprivileged user', async () => {
    const image = JSON.parse(await buildah('inspect', container)) as {
      OCIv1: { config: { User: string; Entrypoint: string[]; Cmd: string[] } }
    }
    const { User, Entrypoint, Cmd } = image.OCIv1.config
    assert.equal(User, '65532:65532')
    await assertRoundTrip('chroot', [`--userspec=${User}`, root, ...Entrypoint, 'start', '--data-dir', '/tmp/data'])
    const tiered = [`--userspec=${User}`, root, ...Entrypoint, 'start', '/tmp/s3.yaml', '--data-dir', '/tmp/tiered']
    await assertReachesBucket('chroot', tiered, join(root, 'tmp/s3.yaml'))
    const command = ['chroot', `--userspec=${User}`, root, ...Entrypoint, ...Cmd, '--host', '127.0.0.1']
    await assertRoundTrip('env', [
      'KAFKA_PROCESS_ROLES=broker,controller',
      'KAFKA_LISTENERS=PLAINTEXT://:9092',
      ...command,
    ])
    assert.ok(existsSync(join(root, 'var/lib/kafka/data/broker-0/events-0')))
  })

  it("serves behind a mapped port, as the manual's Testcontainers example runs it", async () => {
    const { OCIv1 } = JSON.parse(await buildah('inspect', container)) as {
      OCIv1: { config: { User: string; Entrypoint: string[] } }
    }
    await assertServesBehindMappedPort([`--userspec=${OCIv1.config.User}`, root, ...OCIv1.config.Entrypoint], root)
  })

  it('is labelled with its repository and version', async () => {
    const { OCIv1 } = JSON.parse(await buildah('inspect', container)) as {
      OCIv1: { config: { Labels: Record<string, string> } }
    }
    assert.equal(OCIv1.config.Labels['org.opencontainers.image.source'], 'https://github.com/Acme/Streams')
    assert.equal(OCIv1.config.Labels['org.opencontainers.image.version'], VERSION)
  })

  it('gets a checksum, and an SBOM that names Node.js, the libraries and the npm packages', async () => {
    const out = join(folder, 'release')
    await buildRelease('packages', out)
    const sbom = readFileSync(join(out, FILES.imageSbom(ARCHITECTURE)), 'utf8')
    const names = (JSON.parse(sbom) as { components: { name: string }[] }).components.map(({ name }) => name)
    for (const name of ['node', 'libc6', 'pino']) assert.ok(names.includes(name), name)
    assert.ok(readFileSync(join(out, FILES.checksums), 'utf8').includes(FILES.image(ARCHITECTURE)))
  })

  it('can call sendfile with the libraries that it has', async () => {
    const script = `
      const { sendfile } = await import('/opt/ottla/dist/common/sendfile.js')
      await sendfile(1, fs.openSync('/opt/ottla/LICENSE'), 0, 200)`
    const { stdout } = await runProgramOk('chroot', [root, '/usr/local/bin/node', '--eval', script])
    assert.match(stdout, /Apache License/)
  })

  it('has license notices and package records for scanners, and no shell', () => {
    for (const path of ['opt/ottla/LICENSE', 'usr/share/doc/node/LICENSE', 'usr/share/doc/libc6/copyright']) {
      assert.match(readFileSync(join(root, path), 'utf8'), /license/i)
    }
    assert.match(readFileSync(join(root, 'var/lib/dpkg/status.d/libc6'), 'utf8'), /^Version: /m)
    assert.equal(existsSync(join(root, 'bin/sh')), false)
  })
})
