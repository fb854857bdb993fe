/**
 * Runs S3 calls in a worker thread, so that the SDK, hashing and TLS never hold up the event loop. The thread starts with the
 * first call. If it dies, its calls fail, and the next one starts another. Deadlines are kept here, so they hold even then.
 */
import { Worker } from 'node:worker_threads'
import { siblingModule } from '../../../../common/sibling-module.ts'
import type { Timers } from '../../../../common/timers.ts'
import { ObjectStoreError, type ObjectStoreErrorReason } from '../object-store.ts'
import type { S3Settings } from './s3-settings.ts'
import {
  transferListOf,
  type CallName,
  type FromWorker,
  type RequestOf,
  type ResultOf,
  type ToWorker,
} from './worker-messages.ts'

/** A small young generation frees the sockets' buffers early. */
const RESOURCE_LIMITS = { maxYoungGenerationSizeMb: 8, maxOldGenerationSizeMb: 256 }

interface PendingCall {
  succeed(result: object): void
  fail(reason: ObjectStoreErrorReason, detail: string): void
}

export class S3Thread {
  readonly #settings: S3Settings
  readonly #timers: Timers
  readonly #pending = new Map<number, PendingCall>()
  #worker: Worker | undefined
  #nextId = 0
  #isClosed = false

  constructor(settings: S3Settings, timers: Timers) {
    this.#settings = settings
    this.#timers = timers
  }

  /** The deadline includes the response's body. Errors: {@link ObjectStoreError}. */
  call<Name extends CallName>(name: Name, request: RequestOf<Name>, deadlineMs: number): Promise<ResultOf<Name>> {
    const id = this.#nextId++
    const { promise, resolve, reject } = Promise.withResolvers<ResultOf<Name>>()
    const fail: PendingCall['fail'] = (reason, detail) =>
      reject(new ObjectStoreError(reason, `${detail} (${name} s3://${this.#settings.bucket}/${request.key})`))
    if (this.#isClosed) {
      fail('Unavailable', 'the object store is closed')
      return promise
    }
    const worker = (this.#worker ??= this.#start())
    worker.postMessage({ id, name, request } satisfies ToWorker, transferListOf(request))
    this.#pending.set(id, { succeed: (result) => resolve(result as ResultOf<Name>), fail })
    worker.ref()
    const timer = this.#timers.schedule(deadlineMs, () => {
      worker.postMessage({ id, name: 'cancel' } satisfies ToWorker)
      fail('Unavailable', `the object store did not respond within ${Math.round(deadlineMs / 1000)} s`)
    })
    return promise.finally(() => {
      timer.cancel()
      this.#pending.delete(id)
      if (this.#pending.size === 0) this.#worker?.unref()
    })
  }

  async close(): Promise<void> {
    this.#isClosed = true
    const worker = this.#worker
    this.#abandon(worker, 'the object store is closed')
    await worker?.terminate()
  }

  #start(): Worker {
    const options = { name: 's3', workerData: this.#settings, resourceLimits: RESOURCE_LIMITS }
    const worker = new Worker(siblingModule('s3-worker', import.meta.url), options)
    worker.on('message', (message: FromWorker) => {
      const call = this.#pending.get(message.id)
      if ('result' in message) call?.succeed(message.result)
      else call?.fail(message.reason, message.detail)
    })
    // An error's message could quote a request.
    worker.on('error', ({ code, name }: NodeJS.ErrnoException) =>
      this.#abandon(worker, `the S3 client's thread failed with ${code ?? name}`),
    )
    worker.on('exit', (code) => this.#abandon(worker, `the S3 client's thread ended with code ${code}`))
    return worker
  }

  #abandon(worker: Worker | undefined, detail: string): void {
    if (this.#worker !== worker) return
    this.#worker = undefined
    for (const call of this.#pending.values()) call.fail('Unavailable', detail)
  }
}
