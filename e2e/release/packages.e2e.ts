/** The files that the release script builds. The image is tested in install/, and the chart on a cluster in kubernetes/. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { runProgramOk } from '../../common/testing/process.ts'
import { VERSION } from '../../common/version.ts'
import packageLock from '../../package-lock.json' with { type: 'json' }
import { installPackages } from '../../scripts/launchers/apt.ts'
import { FILES } from '../../scripts/release/target.ts'
import { helmProgram } from '../chart/tools.ts'
import { assertRoundTrip } from '../install/round-trip.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { buildRelease, RELEASE_IMAGE } from './script.ts'

describe("the release script's packages", () => {
  let directory: string
  let out: string
  let installed: string

  before(async () => {
    directory = makeRunFolder('release')
    out = join(directory, 'release')
    installed = join(directory, 'lib/node_modules/@acme/streams')
    await installPackages(['kcat'])
    await buildRelease('packages', out)
    const install = ['install', '--global', '--prefer-offline', '--prefix', directory, join(out, FILES.package)]
    await runProgramOk('npm', install, { cwd: directory, timeoutMs: 600_000 })
  })
  after(() => rmSync(directory, { recursive: true }))

  it('install outside the checkout, and round-trip records with kcat', async () => {
    const program = join(directory, 'bin/ottla')
    assert.equal((await runProgramOk(program, ['--version'])).stdout, `${VERSION}\n`)
    await assertRoundTrip(program, ['start'], { cwd: directory })
  })

  it("name the repository and GitHub's npm registry", () => {
    const manifest = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8')) as Record<string, unknown>
    assert.deepEqual(manifest['repository'], { type: 'git', url: 'git+https://github.com/Acme/Streams.git' })
    assert.deepEqual(manifest['publishConfig'], { registry: 'https://npm.pkg.github.com' })
  })

  it('have charts that pull the published image for the operator, the hooks and the brokers', async () => {
    for (const chart of [join(out, FILES.chart), join(installed, 'charts/ottla')]) {
      const { stdout } = await runProgramOk(helmProgram(), ['template', 'ottla', chart, '--kube-version', '1.34.0'])
      const valuesAfter = (key: RegExp): Set<string | undefined> =>
        new Set(Array.from(stdout.matchAll(new RegExp(`${key.source}(\\S+)$`, 'gm')), ([, value]) => value))
      assert.match(stdout, /^kind: Job$/m)
      assert.deepEqual(valuesAfter(/^ +image: /), new Set([RELEASE_IMAGE]))
      assert.deepEqual(valuesAfter(/name: OTTLA_IMAGE\n +value: /), new Set([RELEASE_IMAGE]))
      assert.deepEqual(valuesAfter(/^ +imagePullPolicy: /), new Set(['IfNotPresent']))
    }
  })

  it('have an SBOM with every dependency and no development tool', () => {
    const sbom = JSON.parse(readFileSync(join(out, FILES.packageSbom), 'utf8')) as { components: { name: string }[] }
    const locked = Object.entries<object>(packageLock.packages).filter(
      ([path, each]) => path !== '' && !('dev' in each),
    )
    assert.deepEqual(
      new Set(sbom.components.map(({ name }) => name)),
      new Set(locked.map(([path]) => path.split('node_modules/').at(-1))),
    )
  })

  it('all have a checksum', async () => {
    const { stdout } = await runProgramOk('sha256sum', ['--check', FILES.checksums], { cwd: out })
    const files = [FILES.package, FILES.packageSbom, FILES.chart].sort()
    assert.equal(stdout, files.map((name) => `${name}: OK\n`).join(''))
    assert.deepEqual(readdirSync(out).sort(), [FILES.checksums, ...files])
  })
})
