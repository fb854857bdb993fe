/** Installs the last commit outside the checkout, from a tarball and from a git URL. */
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { COMMANDS } from '../../cli/program.ts'
import { installPackages } from '../../scripts/launchers/apt.ts'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'
import { runProgram, runProgramOk } from '../../common/testing/process.ts'
import { assertLibrariesWork } from './libraries.ts'
import { npm, SUPPORTED, withNode } from './node-releases.ts'
import { assertReachesBucket, assertRoundTrip } from './round-trip.ts'

const TOO_OLD = '20.0.0'

const SOURCES = {
  'a tarball packed in a fresh clone': async (clone: string, prefix: string) => {
    const tarball = await npm(['pack', '--silent'], clone)
    assert.equal((await runProgramOk('git', ['status', '--porcelain'], { cwd: clone })).stdout, '')
    await npm(['install', '--global', '--prefix', prefix, join(clone, tarball)], prefix)
    return { program: join(prefix, 'bin/ottla'), files: join(prefix, 'lib/node_modules/ottla') }
  },
  'a git URL': async (clone: string, project: string) => {
    await npm(['init', '--yes'], project)
    await npm(['install', `git+${pathToFileURL(clone).href}`], project)
    return { program: join(project, 'node_modules/.bin/ottla'), files: join(project, 'node_modules/ottla') }
  },
}

for (const [source, install] of Object.entries(SOURCES)) {
  describe(`the package, installed from ${source}`, () => {
    let folder: string
    let installed: { program: string; files: string }

    before(async () => {
      folder = makeRunFolder('install')
      await installPackages(['kcat'])
      const [clone, target] = [join(folder, 'clone'), join(folder, 'target')]
      await runProgramOk('git', ['clone', '--quiet', rootFolder, clone])
      mkdirSync(target)
      installed = await install(clone, target)
      rmSync(clone, { recursive: true })
    })

    after(() => rmSync(folder, { recursive: true }))

    for (const version of SUPPORTED) {
      it(`round-trips records, follows the README, and loads every command, on Node.js ${version}`, async () => {
        const options = { cwd: mkdtempSync(join(folder, 'run-')), env: await withNode(version) }
        await assertRoundTrip(installed.program, ['start'], options)
        await assertReachesBucket(installed.program, ['start', 's3.yaml'], join(options.cwd, 's3.yaml'), options)
        for (const command of Object.keys(COMMANDS)) {
          assert.match((await runProgramOk(installed.program, [command, '--help'], options)).stdout, /^Usage/)
        }
      })

      it(`reaches each cloud and Kubernetes, on Node.js ${version}`, async () => {
        await assertLibrariesWork(installed.files, await withNode(version))
      })
    }

    if (source.includes('tarball')) {
      it('takes under 70 MB, has no script for npm to warn of, and keeps the licenses of what it bundles', async () => {
        const { stdout } = await runProgramOk('du', ['-sk', installed.files])
        assert.ok(Number.parseInt(stdout, 10) * 1024 < 70e6, stdout)
        const read = (path: string): string => readFileSync(join(installed.files, path), 'utf8')
        assert.doesNotMatch(read('package.json'), /"prepare":/)
        assert.match(read('dist/vendor/NOTICES.txt'), /^===== @kubernetes\/client-node .*\s+Apache License/m)
      })
    }

    it(`says what it needs on Node.js ${TOO_OLD}`, async () => {
      const { status, stderr } = await runProgram(installed.program, ['start'], {
        cwd: folder,
        env: await withNode(TOO_OLD),
      })
      assert.equal(stderr, `ottla: Node.js 22.19+ or 24+ is required, but this is Node.js ${TOO_OLD}\n`)
      assert.equal(status, 2)
    })

    it('ships the whole chart, the CRDs and the manual', () => {
      const list = (root: string, path: string) => readdirSync(join(root, path), { recursive: true }).sort()
      assert.deepEqual(list(installed.files, 'charts/ottla'), list(rootFolder, 'charts/ottla'))
      assert.deepEqual(list(installed.files, 'docs'), list(rootFolder, 'docs'))
      assert.ok(readdirSync(installed.files).includes('CHANGELOG.md'))
      assert.deepEqual(list(installed.files, 'crds'), list(rootFolder, 'charts/ottla/crds'))
    })
  })
}
