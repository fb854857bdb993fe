/** Earlier versions, whose stored data and resources every later version must open. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { cachedDirectory } from '../../scripts/launchers/cache.ts'
import { rootFolder } from './paths.ts'
import { runProgram, runProgramOk } from '../../common/testing/process.ts'
import { MissingRequirementError } from '../../scripts/launchers/requirements.ts'

export interface Build {
  /** For the titles of tests. */
  readonly name: string
  readonly commit: string
  /** The generation of stored data that it writes. */
  readonly format: number
  /** The level of `transaction.version` that it finalizes. */
  readonly transactionVersion: number
}

export interface Release extends Build {
  readonly version: string
  /** What its `--version` and its brokers report. */
  readonly reportedVersion: string
}

function unreleased(format: number, commit: string): Build {
  return { name: `format ${format}`, commit, format, transactionVersion: format === 1 ? 0 : 2 }
}

function release(format: number, commit: string, version: string, reportedVersion = version): Release {
  return { ...unreleased(format, commit), name: version, version, reportedVersion }
}

export const FIRST_RELEASE = release(1, 'b9b0be492db0fd2337aacfc0d86da787c835256a', '0.1.0')
export const LAST_BUILD_WITHOUT_STREAMS = unreleased(7, '4b3764e6fd83b431d3d359887fd1f9311dae30a9')

/** Every release, and a build for each format, oldest first. Standalone upgrades start from all of them. */
const BUILDS: readonly (Build | Release)[] = [
  FIRST_RELEASE,
  release(2, 'c1a99f98061f039409c419c56500ab877d864224', '0.2.0', '0.1.0'),
  release(3, 'dd745448de60fafd1a7e717d97d2d5034452def4', '0.3.0'),
  unreleased(4, '6b4b889d12fc7fad09cbef9d3bfef77a9d2850e9'),
  unreleased(5, 'cbafb0c298ac7c3d1b623739f628ef9701b55a31'),
  unreleased(6, '78bdfce4ec5d720cffa656b4ae13959000d596a8'),
  LAST_BUILD_WITHOUT_STREAMS,
  unreleased(8, 'ebe3a674135a8ef1ff548477074442c58f63de80'),
  release(8, 'f500ddedd00bfec16be6c1056e251f065c8f8e55', '0.8.1'),
]

/** Oldest first. Helm upgrades start from these, and rollbacks return to them. */
export const RELEASES: readonly Release[] = BUILDS.filter(isRelease)

export function isRelease(build: Build): build is Release {
  return 'version' in build
}

export function buildsSinceFormat(first: number): Build[] {
  return BUILDS.filter(({ format }) => format >= first)
}

/** Builds between 0.1.0 and 0.2.0 that users may run: one with transactions, and one with security and a journal too. */
export const TRANSACTIONS_BUILD = '95fd64fecf17598f0e4a9436922294556b050fed'
export const JOURNAL_BUILD = 'b5837143cede3c133085e028eee41981c941428e'

/** A directory with the released sources and their dependencies, extracted from git history once. Do not modify it. */
export function releasedCheckout(commit = FIRST_RELEASE.commit): Promise<string> {
  const install = async (directory: string): Promise<void> => {
    const archive = join(directory, 'sources.tar')
    const { status, stderr } = await runProgram('git', ['archive', '-o', archive, commit], { cwd: rootFolder })
    if (status !== 0) {
      throw new MissingRequirementError(
        `cannot read the released commit ${commit} from git history (${stderr.trim()}). ` +
          'The upgrade tests need a full clone; in a shallow one, run `git fetch --unshallow`.',
      )
    }
    console.error(`Installing commit ${commit.slice(0, 7)} (once)...`)
    await runProgramOk('tar', ['-xf', archive], { cwd: directory })
    rmSync(archive)
    await runProgramOk('npm', ['ci', '--ignore-scripts', '--prefer-offline'], { cwd: directory, timeoutMs: 600_000 })
  }
  // The suites go through all releases in turn, so any limit would evict the one that they need next.
  return cachedDirectory('released', commit, install, Infinity)
}
