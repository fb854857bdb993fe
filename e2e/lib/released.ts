/** Earlier versions, whose stored data and resources every later version must open. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { cachedDirectory } from '../../scripts/launchers/cache.ts'
import { rootFolder } from './paths.ts'
import { runProgram, runProgramOk } from '../../common/testing/process.ts'
import { MissingRequirementError } from '../../scripts/launchers/requirements.ts'

export interface Release {
  readonly version: string
  readonly commit: string
  /** What its `--version` and its brokers report. */
  readonly reportedVersion: string
  /** The level of `transaction.version` that it finalizes. */
  readonly transactionVersion: number
}

export const FIRST_RELEASE: Release = {
  version: '0.1.0',
  commit: 'b9b0be492db0fd2337aacfc0d86da787c835256a',
  reportedVersion: '0.1.0',
  transactionVersion: 0,
}
export const SECOND_RELEASE: Release = {
  version: '0.2.0',
  commit: 'c1a99f98061f039409c419c56500ab877d864224',
  reportedVersion: '0.1.0',
  transactionVersion: 2,
}
export const THIRD_RELEASE: Release = {
  version: '0.3.0',
  commit: 'dd745448de60fafd1a7e717d97d2d5034452def4',
  reportedVersion: '0.3.0',
  transactionVersion: 2,
}
const FOURTH_RELEASE: Release = {
  version: '0.4.0',
  commit: '6b4b889d12fc7fad09cbef9d3bfef77a9d2850e9',
  reportedVersion: '0.4.0',
  transactionVersion: 2,
}
export const FIFTH_RELEASE: Release = {
  version: '0.5.0',
  commit: 'cbafb0c298ac7c3d1b623739f628ef9701b55a31',
  reportedVersion: '0.5.0',
  transactionVersion: 2,
}
const SIXTH_RELEASE: Release = {
  version: '0.6.0',
  commit: 'a0a1c2b83ab6bd56afb86580326c178ff7c88027',
  reportedVersion: '0.6.0',
  transactionVersion: 2,
}
export const SEVENTH_RELEASE: Release = {
  version: '0.7.0',
  commit: 'ae077dd30ebf722c6fa39c0e2ae54703fb28aded',
  reportedVersion: '0.7.0',
  transactionVersion: 2,
}
export const LATEST_RELEASE: Release = {
  version: '0.8.0',
  commit: 'c7863be47c176f352c2061bd6f4a8ce77d024f3a',
  reportedVersion: '0.8.0',
  transactionVersion: 2,
}
/** Oldest first. */
export const RELEASES: readonly Release[] = [
  FIRST_RELEASE,
  SECOND_RELEASE,
  THIRD_RELEASE,
  FOURTH_RELEASE,
  FIFTH_RELEASE,
  SIXTH_RELEASE,
  SEVENTH_RELEASE,
  LATEST_RELEASE,
]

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
