/** The thread of the S3 store: the only place that loads the SDK. */
import { parentPort, workerData } from 'node:worker_threads'
import type { Cancellation, WithId } from '../../../../common/worker-host.ts'
import { S3ClientSource } from './s3-client.ts'
import { describeFailure } from './s3-failure.ts'
import { S3Requests } from './s3-requests.ts'
import type { S3Settings } from './s3-settings.ts'
import { transferListOf, type CallName, type FromWorker, type RequestOf, type ToWorker } from './worker-messages.ts'

const settings = workerData as S3Settings
const clients = new S3ClientSource(settings)
const running = new Map<number, AbortController>()

parentPort?.on('message', (message: WithId<ToWorker> | Cancellation) => {
  if ('isCancelled' in message) running.get(message.id)?.abort()
  else void run(message.id, message.name, message.request)
})

async function run(id: number, name: CallName, request: RequestOf<CallName>): Promise<void> {
  const controller = new AbortController()
  running.set(id, controller)
  try {
    const requests = new S3Requests(await clients.current(), settings.bucket, controller.signal)
    const result = await requests[name](request as never)
    parentPort?.postMessage({ id, result } satisfies WithId<FromWorker>, transferListOf(result))
  } catch (error) {
    // Closes the connection if a body is still under way.
    controller.abort()
    parentPort?.postMessage({ id, ...describeFailure(name, error) } satisfies WithId<FromWorker>)
  } finally {
    running.delete(id)
  }
}
