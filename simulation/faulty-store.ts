/**
 * The metadata store as one process sees it over a network: calls take time, may fail, and may be done although their
 * answer says nothing, up to minutes later; watches lag, each kind for itself, and may stop without a word for a while.
 */
import { randomInt, type Random } from '../common/random.ts'
import type { LocalStore } from '../store/local/local-store.ts'
import { LOCAL_NAMESPACE, type ObjectMeta, type ObjectRef } from '../crds/types/resource.ts'
import {
  StoreError,
  type Kind,
  type Kinds,
  type NewResource,
  type PatchOperation,
  type ResourceStore,
  type Watch,
  type WatchEvent,
} from '../store/resource-store.ts'
import type { SimProcess } from './sim-process.ts'
import type { StoreServer } from './store-server.ts'
import type { Trace } from './trace.ts'

/** Rates are of single calls and events. */
export interface StoreFaults {
  /** Refused before anything was done. */
  unavailableRate: number
  /** The answer of a change is lost, which was done, will be done later, or never. */
  unknownRate: number
  /** A call or an event takes up to two seconds. */
  slowRate: number
  /** A watch goes silent. */
  silenceRate: number
  /** Added to every read. */
  readMs?: number
  /** How long a caller waits at most for an answer that is lost. */
  timeoutMs?: number
}

export interface StoreLink {
  /** Set while this process can't reach the store. */
  isCut: boolean
  /** Added to every request, answer and event. */
  delayMs?: number
  /** The calls that fail as unavailable, such as `patch ClusterState`. */
  refusedCall?: string | undefined
  /** The kinds whose watches deliver nothing, while calls go on working. */
  silentKind?: Kind | readonly Kind[] | undefined
}

export const NO_STORE_FAULTS: StoreFaults = { unavailableRate: 0, unknownRate: 0, slowRate: 0, silenceRate: 0 }

const CALL_TIMEOUT_MS = 10_000
const LATEST_LANDING_MS = 180_000
const LONGEST_SILENCE_MS = 120_000

export class FaultyStore implements ResourceStore {
  readonly namespace = LOCAL_NAMESPACE
  readonly #server: StoreServer
  readonly #process: SimProcess
  readonly #random: Random
  readonly #trace: Trace
  readonly #faults: StoreFaults
  readonly #link: StoreLink

  constructor(
    server: StoreServer,
    process: SimProcess,
    random: Random,
    trace: Trace,
    faults: StoreFaults,
    link: StoreLink,
  ) {
    this.#server = server
    this.#process = process
    this.#random = random
    this.#trace = trace
    this.#faults = faults
    this.#link = link
  }

  get<K extends Kind>(kind: K, ref: ObjectRef): Promise<Kinds[K] | undefined> {
    return this.#call(`get ${kind} ${ref.name}`, false, (store) => store.get(kind, ref))
  }

  list<K extends Kind>(kind: K): Promise<readonly Kinds[K][]> {
    return this.#call(`list ${kind}`, false, (store) => store.list(kind))
  }

  listMetadata(kind: 'PartitionSlice' | 'VolumeReport'): Promise<readonly { readonly metadata: ObjectMeta }[]> {
    return this.#call(`list metadata of ${kind}`, false, async (store) =>
      (await store.list(kind)).map(({ metadata }) => ({ metadata })),
    )
  }

  create<K extends Kind>(resource: NewResource<K>): Promise<Kinds[K]> {
    return this.#call(`create ${resource.kind} ${resource.metadata.name}`, true, (store) => store.create(resource))
  }

  patch<K extends Kind>(
    kind: K,
    ref: ObjectRef,
    operations: readonly PatchOperation[],
    options?: { readonly subresource?: 'status' },
  ): Promise<Kinds[K]> {
    return this.#call(`patch ${kind} ${ref.name}`, true, (store) => store.patch(kind, ref, operations, options))
  }

  delete(
    kind: Kind,
    ref: ObjectRef,
    preconditions?: { readonly uid?: string; readonly resourceVersion?: string },
  ): Promise<void> {
    return this.#call(`delete ${kind} ${ref.name}`, true, (store) => store.delete(kind, ref, preconditions))
  }

  watch<K extends Kind>(kind: K, listener: (event: WatchEvent<K>) => void): Watch {
    const watch = new FaultyWatch(this.#server, this.#process, kind, listener, {
      delayMs: () => this.#delayMs(),
      silenceMs: () =>
        this.#random.next() < this.#faults.silenceRate ? randomInt(this.#random, 100, LONGEST_SILENCE_MS) : 0,
      canBeSilent: () => this.#faults.silenceRate > 0,
      isCut: () => this.#link.isCut || [this.#link.silentKind].flat().includes(kind),
    })
    watch.open()
    return watch
  }

  #delayMs(): number {
    return this.#random.next() < this.#faults.slowRate
      ? randomInt(this.#random, 2, 2000)
      : (this.#link.delayMs ?? 0) + 0.1 + 2 * this.#random.next()
  }

  #call<T>(what: string, isChange: boolean, run: (store: LocalStore) => Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const process = this.#process
    const server = this.#server
    const { scheduler } = server
    const say = (outcome: string): void => this.#trace.add(process.name, `store: ${what}: ${outcome}`)
    const fail = (reason: 'Unavailable' | 'UnknownOutcome', afterMs: number): void => {
      process.schedule(afterMs, () => {
        say(reason)
        reject(new StoreError(reason, `simulated: ${what}`))
      })
    }
    const { refusedCall } = this.#link
    if (
      this.#random.next() < this.#faults.unavailableRate ||
      (refusedCall !== undefined && what.startsWith(refusedCall))
    ) {
      fail('Unavailable', this.#delayMs())
      return promise
    }
    // A request on its way is not held up by what becomes of who sent it.
    const { restoreCount } = server
    const { readMs = 0, timeoutMs = CALL_TIMEOUT_MS } = this.#faults
    const land = (isHeard: boolean): void => {
      const store = server.restoreCount === restoreCount ? server.current : undefined
      const isLost = store === undefined || (this.#link.isCut && isHeard)
      if (isLost) {
        if (isHeard) fail(isChange ? 'UnknownOutcome' : 'Unavailable', randomInt(this.#random, 1, timeoutMs))
        return
      }
      const answer = (settle: () => void): void => {
        storeProcess.offEnd(onEnd)
        if (!isHeard) return
        if (this.#link.isCut) {
          fail(isChange ? 'UnknownOutcome' : 'Unavailable', randomInt(this.#random, 1, timeoutMs))
        } else {
          process.schedule(this.#delayMs() + (isChange ? 0 : readMs), settle)
        }
      }
      // The promise of a dead store never settles.
      const onEnd = (): void => {
        if (isHeard) fail(isChange ? 'UnknownOutcome' : 'Unavailable', 1)
      }
      const storeProcess = server.process
      storeProcess.onEnd(onEnd)
      run(store).then(
        (value) => {
          if (isChange) say(isHeard ? 'done' : 'done, unheard')
          answer(() => resolve(value))
        },
        (error: unknown) => {
          say(error instanceof StoreError ? error.reason : String(error))
          answer(() => reject(error instanceof Error ? error : new Error(String(error))))
        },
      )
    }
    if (isChange && this.#random.next() < this.#faults.unknownRate) {
      fail('UnknownOutcome', this.#delayMs())
      const fate = this.#random.next()
      if (fate < 0.3) scheduler.schedule(this.#delayMs(), () => land(false))
      else if (fate < 0.7) scheduler.schedule(randomInt(this.#random, 1, LATEST_LANDING_MS), () => land(false))
      return promise
    }
    scheduler.schedule(this.#delayMs(), () => land(true))
    return promise
  }
}

interface WatchFaults {
  delayMs(): number
  /** How long the watch says nothing from now on; 0 for none. */
  silenceMs(): number
  /** False once the cluster is healed: silence ends then. */
  canBeSilent(): boolean
  isCut(): boolean
}

class FaultyWatch<K extends Kind> implements Watch {
  readonly #server: StoreServer
  readonly #process: SimProcess
  readonly #kind: K
  readonly #listener: (event: WatchEvent<K>) => void
  readonly #faults: WatchFaults
  readonly #offOpen: () => void
  #inner: Watch | undefined
  #isClosed = false
  #isReopening = false
  #lastMs = 0

  constructor(
    server: StoreServer,
    process: SimProcess,
    kind: K,
    listener: (event: WatchEvent<K>) => void,
    faults: WatchFaults,
  ) {
    this.#server = server
    this.#process = process
    this.#kind = kind
    this.#listener = listener
    this.#faults = faults
    this.#offOpen = server.onOpen(() => this.#reopenAfter(faults.delayMs()))
    process.onEnd(() => this.close())
  }

  open(): void {
    const store = this.#server.current
    if (this.#isClosed) return
    if (store === undefined || this.#faults.isCut()) {
      // A store that comes back opens it.
      if (store !== undefined) this.#reopenAfter(1000)
      return
    }
    let isCurrent = true
    const inner = store.watch(this.#kind, (event) => {
      if (!isCurrent || this.#isClosed) return
      const silenceMs = this.#faults.silenceMs()
      if (silenceMs > 0 || this.#faults.isCut()) {
        inner.close()
        isCurrent = false
        this.#reopenAfterSilence(silenceMs)
        return
      }
      const { nowMs } = this.#server.scheduler
      this.#lastMs = Math.max(this.#lastMs, nowMs + this.#faults.delayMs())
      this.#process.arrive(this.#lastMs, () => {
        if (!this.#isClosed) this.#listener(event)
      })
    })
    this.#inner = inner
  }

  close(): void {
    this.#isClosed = true
    this.#offOpen()
    this.#inner?.close()
  }

  #reopenAfterSilence(leftMs: number): void {
    if (leftMs <= 0 || !this.#faults.canBeSilent()) this.#reopenAfter(1000)
    else this.#server.scheduler.schedule(1000, () => this.#reopenAfterSilence(leftMs - 1000))
  }

  #reopenAfter(delayMs: number): void {
    if (this.#isReopening) return
    this.#isReopening = true
    this.#server.scheduler.schedule(delayMs, () => {
      this.#isReopening = false
      if (this.#isClosed) return
      this.#inner?.close()
      this.open()
    })
  }
}
