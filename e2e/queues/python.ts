/** Runs share_worker.py. Debian's confluent-kafka has no share consumer, so this one comes from PyPI. */
import { join } from 'node:path'
import { LongProcess, runProgramOk } from '../../common/testing/process.ts'
import { cachedDirectory, hashOf } from '../../scripts/launchers/cache.ts'
import { requireProgram } from '../../scripts/launchers/requirements.ts'

const PACKAGE = 'confluent-kafka==2.16.1'

export type StartWorker = (args: readonly string[], onLine: (line: string) => void) => LongProcess

/** Installs the package on first use. */
export async function openPython(): Promise<StartWorker> {
  requireProgram('python3', "Python's pip installs a share consumer", ['-m', 'pip', '--version'])
  const { stdout: version } = await runProgramOk('python3', ['--version'])
  const directory = await cachedDirectory('python-share-consumer', hashOf([PACKAGE, version]), (target) =>
    runProgramOk('python3', ['-m', 'pip', 'install', '--only-binary', ':all:', '--target', target, PACKAGE]),
  )
  const script = join(import.meta.dirname, 'share_worker.py')
  return (args, onLine) => new LongProcess('python3', [script, ...args], { env: { PYTHONPATH: directory }, onLine })
}
