/** Runs share_worker.py. Debian's confluent-kafka has no share consumer, so this one comes from PyPI. */
import { join } from 'node:path'
import { LongProcess } from '../../common/testing/process.ts'
import { pythonPackages } from '../../scripts/launchers/python.ts'

const PACKAGE = 'confluent-kafka==2.16.1'

export type StartWorker = (args: readonly string[], onLine: (line: string) => void) => LongProcess

/** Installs the package on first use. */
export async function openPython(): Promise<StartWorker> {
  const directory = await pythonPackages('python-share-consumer', [PACKAGE])
  const script = join(import.meta.dirname, 'share_worker.py')
  return (args, onLine) => new LongProcess('python3', [script, ...args], { env: { PYTHONPATH: directory }, onLine })
}
