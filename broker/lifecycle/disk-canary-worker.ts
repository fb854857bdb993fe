/** The thread of a {@link DiskCanary}: each message is answered after a write and an fsync. */
import { closeSync, constants, fsyncSync, openSync, writeSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'
import { invariant } from '../../common/invariant.ts'
import type { WithId } from '../../common/worker-host.ts'
import type { CanaryAnswer, CanaryWorkerData } from './disk-canary.ts'

const port = parentPort
invariant(port !== null, 'the canary runs as a thread')
const { path } = workerData as CanaryWorkerData
const bytes = Buffer.alloc(16)

port.on('message', ({ id }: WithId<object>) => {
  let problem: string | undefined
  try {
    writeCanary()
  } catch (error) {
    problem = error instanceof Error ? error.message : String(error)
  }
  port.postMessage({ id, problem } satisfies WithId<CanaryAnswer>)
})

/**
 * Opened anew each time, so that a volume that is gone is noticed; written over in place, so that one that is full still
 * takes it.
 */
function writeCanary(): void {
  bytes.writeBigInt64BE(bytes.readBigInt64BE(0) + 1n, 0)
  const file = openSync(path, constants.O_WRONLY | constants.O_CREAT, 0o644)
  try {
    writeSync(file, bytes, 0, bytes.length, 0)
    fsyncSync(file)
  } finally {
    closeSync(file)
  }
}
