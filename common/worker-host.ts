import { Worker, type WorkerOptions } from 'node:worker_threads'
import type { Timers } from './timers.ts'

/** A request, or its answer, on its way: the thread copies the id from the one to the other. */
export type WithId<Message> = Message & { readonly id: number }

/** What the thread receives when nobody waits for a call any more. */
export type Cancellation = WithId<{ readonly isCancelled: true }>

export interface Deadline {
  readonly timers: Timers
  readonly timeoutMs: number
  readonly message: string
}

/**
 * A worker thread that starts with the first call, and keeps the process alive only during calls. If it dies, its calls fail,
 * and the next one starts another.
 */
export class WorkerHost<Request extends object, Answer extends object> {
  readonly #subject: string
  readonly #module: URL
  readonly #options: WorkerOptions
  readonly #calls = new Map<number, PromiseWithResolvers<Answer>>()
  #worker: Worker | undefined
  #nextId = 0
  #closedMessage: string | undefined

  /** `subject` names the thread in error messages. */
  constructor(subject: string, module: URL, options: WorkerOptions) {
    this.#subject = subject
    this.#module = module
    this.#options = options
  }

  get isRunning(): boolean {
    return this.#worker !== undefined
  }

  /** At the deadline the call fails with its message, and the thread is sent a {@link Cancellation}. */
  async call(request: Request, transferList: readonly ArrayBuffer[] = [], deadline?: Deadline): Promise<Answer> {
    if (this.#closedMessage !== undefined) throw new Error(this.#closedMessage)
    const id = this.#nextId++
    const worker = (this.#worker ??= this.#start())
    worker.postMessage({ ...request, id }, transferList)
    worker.ref()
    const call = Promise.withResolvers<Answer>()
    this.#calls.set(id, call)
    const timer = deadline?.timers.schedule(deadline.timeoutMs, () => {
      worker.postMessage({ id, isCancelled: true } satisfies Cancellation)
      call.reject(new Error(deadline.message))
    })
    try {
      return await call.promise
    } finally {
      timer?.cancel()
      this.#calls.delete(id)
      if (this.#calls.size === 0 && this.#worker === worker) worker.unref()
    }
  }

  /** Ends the thread until the next call. The calls under way fail at once. */
  async stop(): Promise<void> {
    const worker = this.#worker
    this.#abandon(worker, new Error(this.#closedMessage ?? `${this.#subject} ended on request`))
    await worker?.terminate()
  }

  /** Ends the thread for good. The calls under way, and all later ones, fail with `message`. */
  close(message: string): Promise<void> {
    this.#closedMessage = message
    return this.stop()
  }

  #start(): Worker {
    const worker = new Worker(this.#module, this.#options)
    worker.on('message', (answer: WithId<Answer>) => this.#calls.get(answer.id)?.resolve(answer))
    // An error's message could quote a request, so it is only in the cause.
    worker.on('error', (cause: NodeJS.ErrnoException) =>
      this.#abandon(worker, new Error(`${this.#subject} failed with ${cause.code ?? cause.name}`, { cause })),
    )
    worker.on('exit', (code) => this.#abandon(worker, new Error(`${this.#subject} ended with code ${code}`)))
    return worker
  }

  #abandon(worker: Worker | undefined, error: Error): void {
    if (this.#worker !== worker) return
    this.#worker = undefined
    for (const call of this.#calls.values()) call.reject(error)
  }
}
