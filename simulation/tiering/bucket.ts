/**
 * A bucket on simulated time, and each process's connection to it. A request that was sent takes effect whatever becomes of its
 * sender, and a write whose reply was lost may take effect minutes later.
 */
import {
  ObjectStoreError,
  type ObjectStore,
  type ObjectStoreErrorReason,
  type VersionedObject,
} from '../../broker/storage/remote/object-store.ts'
import { MemoryObjectStore, type ObjectStoreCall } from '../../broker/storage/remote/testing/memory-object-store.ts'
// Brokers import it lazily, which must take no real time while simulated time goes on.
import '../../broker/tiering/tiering.ts'
import { asError } from '../../common/as-error.ts'
import { randomInt, type Random } from '../../common/random.ts'
import type { Scheduler } from '../scheduler.ts'
import type { SimProcess } from '../sim-process.ts'
import type { Trace } from '../trace.ts'

/** Rates are of single calls. */
export interface BucketFaults {
  /** Refused without effect. A swap may also be refused as a conflict although its condition holds. */
  throttleRate: number
  /** A write gets no reply, and takes effect at once, later or never. */
  lostReplyRate: number
  /** A request or a reply takes up to three seconds. */
  slowRate: number
  /** A read ends early. */
  shortReadRate: number
}

export const NO_BUCKET_FAULTS: BucketFaults = { throttleRate: 0, lostReplyRate: 0, slowRate: 0, shortReadRate: 0 }

export interface BucketRequest {
  readonly sender: string
  readonly process: SimProcess
  readonly call: ObjectStoreCall
  readonly key: string
}

/** A write that gets no reply, and takes effect when `land` is called. */
export interface HeldWrite extends BucketRequest {
  land(): Promise<void>
}

const CALL_TIMEOUT_MS = 10_000
const LATEST_LANDING_MS = 180_000
const WRITES: readonly ObjectStoreCall[] = ['upload', 'swap', 'delete']

export class SimBucket {
  readonly contents = new MemoryObjectStore()
  readonly faults = { ...NO_BUCKET_FAULTS }
  /** Nobody reaches it. */
  isDown = false
  /** The names of the processes that do not reach it. */
  readonly cutOff = new Set<string>()
  /** Called for each request as it is sent. */
  readonly requestListeners = new Set<(request: BucketRequest) => void>()
  /** Called after each write that took effect. */
  onWrite: (request: BucketRequest) => void = () => undefined
  /** Returns true to take over a write. */
  interceptor: ((write: HeldWrite) => boolean) | undefined
  readonly #scheduler: Scheduler
  readonly #random: Random
  readonly #trace: Trace
  readonly #lateWrites = new Set<() => void>()

  constructor(scheduler: Scheduler, random: Random, trace: Trace) {
    this.#scheduler = scheduler
    this.#random = random
    this.#trace = trace
  }

  connect(process: SimProcess): ObjectStore {
    return new BucketConnection(this, process)
  }

  /** Ends all faults. Writes that are still on their way arrive within `landingMs`. */
  heal(landingMs: number): void {
    Object.assign(this.faults, NO_BUCKET_FAULTS)
    this.isDown = false
    this.cutOff.clear()
    for (const land of this.#lateWrites) this.#scheduler.schedule(randomInt(this.#random, 0, landingMs), land)
  }

  get hasLateWrites(): boolean {
    return this.#lateWrites.size > 0
  }

  delayMs(): number {
    const isSlow = this.#random.next() < this.faults.slowRate
    return isSlow ? randomInt(this.#random, 20, 3000) : 1 + 20 * this.#random.next()
  }

  /** Carries one request to the bucket, and its reply back to the process. */
  send<T>(process: SimProcess, call: ObjectStoreCall, key: string, run: () => Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const request = { sender: process.name, process, call, key }
    const random = this.#random
    const isWrite = WRITES.includes(call)
    // A probe needs a dozen successes in a row, and nothing is uploaded before it has passed.
    const faults = key.includes('/probe/') && random.next() < 0.9 ? NO_BUCKET_FAULTS : this.faults
    const fail = (reason: ObjectStoreErrorReason, afterMs = this.delayMs()): void => {
      this.#say(request, reason)
      process.schedule(afterMs, () => reject(new ObjectStoreError(reason, `simulated: ${call} ${key}`)))
    }
    const timeOut = (): void => fail('Unavailable', randomInt(random, 1, CALL_TIMEOUT_MS))
    const reply = (settle: () => void): void => {
      if (this.#isReachable(process)) process.schedule(this.delayMs(), settle)
      else timeOut()
    }
    const arrive = (): void => {
      if (!this.#isReachable(process)) timeOut()
      else if (random.next() < faults.throttleRate) {
        fail(call === 'swap' && random.next() < 0.5 ? 'Conflict' : 'Throttled')
      } else if (!isWrite && random.next() < faults.shortReadRate) {
        fail(call === 'read' ? 'ObjectDamaged' : 'Unavailable')
      } else if (isWrite && random.next() < faults.lostReplyRate) {
        timeOut()
        this.#landSometime(() => this.#applyUnheard(request, run))
      } else {
        this.#apply(request, run).then(
          (value) => reply(() => resolve(value)),
          (error: unknown) => reply(() => reject(asError(error))),
        )
      }
    }
    for (const listener of this.requestListeners) listener(request)
    const isHeld = isWrite && this.interceptor?.({ ...request, land: () => this.#applyUnheard(request, run) }) === true
    if (isHeld) fail('Unavailable')
    else this.#scheduler.schedule(this.delayMs(), arrive)
    return promise
  }

  #isReachable({ name }: SimProcess): boolean {
    return !this.isDown && !this.cutOff.has(name)
  }

  #landSometime(apply: () => Promise<void>): void {
    const fate = this.#random.next()
    if (fate < 0.2) return
    const land = (): void => {
      if (this.#lateWrites.delete(land)) void apply()
    }
    this.#lateWrites.add(land)
    // Most come soon enough to race with the sender's next steps.
    const latestMs = fate < 0.45 ? 0 : fate < 0.8 ? 2 * CALL_TIMEOUT_MS : LATEST_LANDING_MS
    this.#scheduler.schedule(randomInt(this.#random, 0, latestMs), land)
  }

  async #applyUnheard(request: BucketRequest, run: () => Promise<unknown>): Promise<void> {
    this.#say(request, 'arrives, and gets no reply')
    await this.#apply(request, run).catch((error: unknown) => {
      if (!(error instanceof ObjectStoreError)) throw error
    })
  }

  async #apply<T>(request: BucketRequest, run: () => Promise<T>): Promise<T> {
    const value = await run().catch((error: unknown) => {
      this.#say(request, asError(error).message)
      throw error
    })
    if (WRITES.includes(request.call)) {
      this.#say(request, 'done')
      this.onWrite(request)
    }
    return value
  }

  #say({ sender, call, key }: BucketRequest, outcome: string): void {
    this.#trace.add(sender, `bucket: ${call} ${key}: ${outcome}`)
  }
}

class BucketConnection implements ObjectStore {
  readonly #bucket: SimBucket
  readonly #process: SimProcess
  readonly #underWay = new Set<(error: Error) => void>()
  #isClosed = false

  constructor(bucket: SimBucket, process: SimProcess) {
    this.#bucket = bucket
    this.#process = process
  }

  async upload(key: string, chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    const copies: Buffer[] = []
    for await (const chunk of chunks) {
      copies.push(Buffer.from(chunk))
      // The log may change between two parts.
      await this.#unlessClosed(() => new Promise<void>((sent) => this.#process.schedule(this.#bucket.delayMs(), sent)))
    }
    await this.#send('upload', key, (contents) => contents.upload(key, copies))
  }

  read(key: string, position: number, length: number): Promise<Buffer> {
    return this.#send('read', key, (contents) => contents.read(key, position, length))
  }

  get(key: string, maxBytes: number): Promise<VersionedObject | undefined> {
    return this.#send('get', key, (contents) => contents.get(key, maxBytes))
  }

  swap(key: string, content: Buffer, version: string | undefined): Promise<string> {
    const copy = Buffer.from(content)
    return this.#send('swap', key, (contents) => contents.swap(key, copy, version))
  }

  async *list(prefix: string): AsyncIterable<string> {
    yield* await this.#send('list', prefix, async (contents) => {
      const keys: string[] = []
      for await (const key of contents.list(prefix)) keys.push(key)
      return keys
    })
  }

  delete(key: string): Promise<void> {
    return this.#send('delete', key, (contents) => contents.delete(key))
  }

  close(): Promise<void> {
    this.#isClosed = true
    for (const fail of this.#underWay) fail(closedError())
    return Promise.resolve()
  }

  #send<T>(call: ObjectStoreCall, key: string, run: (contents: MemoryObjectStore) => Promise<T>): Promise<T> {
    return this.#unlessClosed(() => this.#bucket.send(this.#process, call, key, () => run(this.#bucket.contents)))
  }

  #unlessClosed<T>(begin: () => Promise<T>): Promise<T> {
    if (this.#isClosed) return Promise.reject(closedError())
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    // A promise can still run in the event in which its process was killed.
    if (!this.#process.isDead) begin().then(resolve, reject)
    this.#underWay.add(reject)
    return promise.finally(() => this.#underWay.delete(reject))
  }
}

function closedError(): ObjectStoreError {
  return new ObjectStoreError('Unavailable', 'the store is closed')
}
