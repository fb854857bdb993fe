import { backoffMs } from '../../common/backoff.ts'
import { systemClock, type Clock } from '../../common/clock.ts'
import { forEachConcurrently } from '../../common/for-each-concurrently.ts'
import type { Logger } from '../../common/logger.ts'
import { mapInTurns } from '../../common/map-in-turns.ts'
import { systemRandom, type Random } from '../../common/random.ts'
import type { Timers } from '../../common/timers.ts'
import type { ObjectMeta, ObjectRef } from '../../crds/types/resource.ts'
import type { Watch } from '../resource-store.ts'
import {
  apiPath,
  type ApiClient,
  type ApiKind,
  type ListOptions,
  type ObjectList,
  type Selection,
} from './api-client.ts'
import { ApiError, isUnreached } from './api-error.ts'
import { parseApiJson } from './api-json.ts'
import { ComparisonSchedule, SMALL_COLLECTION } from './comparison-schedule.ts'

/**
 * Follows the objects of a kind: a consistent list, then a watch that starts where the list ended. Each watch lasts one round of
 * about 30 s. The server ends it with a bookmark, and the next goes on from there, so a watch that goes silent costs one round.
 *
 * Nothing rests on watches alone. All is listed again:
 * 1. if the server has forgotten what came after the last version (410);
 * 2. if its revision is lower than that version, as after a restore of etcd;
 * 3. if a list of all versions stays different from what is known. {@link ComparisonSchedule} says when they are compared.
 *
 * A list never runs beside a watch whose events it could contradict, and only a restore takes a listener back in time.
 */
export interface WatchObjectsOptions<T> {
  readonly selection?: Selection
  /**
   * Comparisons are frequent and consistent, so that they find a watch cache that stands still. For kinds on which safety or the
   * end of a failover rests.
   */
  readonly isCritical?: boolean
  readonly logger: Logger
  readonly random?: Random
  readonly time?: Clock & Timers
  /** Done to each new version of an object before anyone sees it. */
  readonly prepare?: (object: T) => T
}

export type ObjectEvent<T> =
  /** The whole state, once, first. */
  | { readonly type: 'sync'; readonly items: readonly T[] }
  | { readonly type: 'put'; readonly object: T }
  | { readonly type: 'delete'; readonly object: T }

interface ApiObject {
  readonly metadata: ObjectMeta
}

/** One watch request. */
interface Round {
  readonly stream: AbortController
  /** When the server began to answer. */
  openedMs: number
  /** Of the server, just after that. */
  revision?: number
  /** What last changed the version. */
  advancedBy: 'bookmark' | 'event'
}

/** Each round is drawn from 80 to 120 per cent of this. */
const ROUND_MS = 30_000
/** Between comparisons of a small collection that is not critical. */
const COMPARE_EVERY_MS = 120_000
/** What a list shows, a watch has to tell within this time. A watch that outlasts its round by as much is dead. */
const LAG_MS = 5_000
/** No restore of etcd is quicker, and a busy one may then pass its old revision before a watch reconnects. */
const SHORTEST_RESTORE_MS = 5_000
/** A watch that lasted this long was a good one. */
const STEADY_MS = 5_000
const FIRST_BACK_OFF_MS = 200
const MAX_BACK_OFF_MS = 30_000
/** Before a watch, which is cheap, and before a critical list: nobody obeys a new leader who hasn't heard of it. */
const MAX_SHORT_BACK_OFF_MS = 3_000
/** A restart of the server makes all processes list again. They spread that over this time for each object. */
const RELIST_SPREAD_MS = 2
/** Where there is no connection, trying costs nobody anything, and a server that is back is to be noticed. */
const UNREACHED_BACK_OFF_MS = 1_000
/** A list may take this long, and as much again for each thousand objects; after a failure up to eight times as long. */
const LIST_TIMEOUT_MS = 10_000
const MAX_TIMEOUT_FACTOR = 8
/** The cache of the API server is behind the version that was asked for. */
const CACHE_LAGS = 504
/** There are no events any more from the version on that was asked for. */
const FORGOTTEN = 410
const ANY_VERSION = '0'
/** Reading one object costs the server about as much as listing this many. */
const OBJECTS_PER_READ = 8
const MAX_SINGLE_READS = 500
const CONCURRENT_READS = 8

const SYSTEM_TIME: Clock & Timers = {
  ...systemClock,
  schedule(delayMs, fire) {
    const timer = setTimeout(fire, delayMs)
    return { cancel: () => clearTimeout(timer) }
  },
}

/** Calls `listener` with a `sync` and then with each change, until closed. */
export function watchObjects<T extends ApiObject>(
  client: ApiClient,
  kind: ApiKind<T>,
  listener: (event: ObjectEvent<T>) => void,
  options: WatchObjectsOptions<T>,
): Watch {
  const watch = new ObjectWatch(client, kind, listener, options)
  void watch.run()
  return watch
}

class ObjectWatch<T extends ApiObject> implements Watch {
  readonly #client: ApiClient
  readonly #kind: ApiKind<T>
  readonly #listener: (event: ObjectEvent<T>) => void
  readonly #options: WatchObjectsOptions<T>
  readonly #closed = new AbortController()
  readonly #time: Clock & Timers
  readonly #random: Random
  readonly #schedule: ComparisonSchedule
  #known: Map<string, T> | undefined
  /** The last that was told. */
  #version = ''
  /** A cached list is no older than what was told. */
  #dueList: 'cached' | 'consistent' | undefined = 'consistent'
  /** The watch that runs, or ran last. */
  #round: Round = newRound()
  /** When a watch last ended early; undefined once the server's revision was checked. */
  #brokenMs: number | undefined
  /** During a comparison: the keys that the watch has told of since it began. */
  #told: Set<string> | undefined
  /** In a row. */
  #failures = 0
  #isInterrupted = false

  constructor(
    client: ApiClient,
    kind: ApiKind<T>,
    listener: (event: ObjectEvent<T>) => void,
    options: WatchObjectsOptions<T>,
  ) {
    this.#client = client
    this.#kind = kind
    this.#listener = listener
    this.#options = options
    this.#time = options.time ?? SYSTEM_TIME
    this.#random = options.random ?? systemRandom
    this.#schedule = new ComparisonSchedule(options.isCritical === true ? ROUND_MS : COMPARE_EVERY_MS, this.#random)
  }

  close(): void {
    this.#closed.abort()
    this.#round.stream.abort()
  }

  async run(): Promise<void> {
    while (!this.#isClosed()) {
      let failure: unknown
      const round = (this.#round = newRound())
      try {
        if (this.#dueList !== undefined) await this.#list()
        if (this.#isClosed()) return
        if (await this.#follow(round)) continue
      } catch (error) {
        if (this.#isClosed()) return
        failure = error
      }
      const nowMs = this.#time.monotonicMs()
      this.#brokenMs ??= nowMs
      if (nowMs - round.openedMs > STEADY_MS) this.#failures = 0
      // When a server goes, all of its watches end at once.
      await this.#pause(this.#random.next() * this.#backOffMs(failure))
    }
  }

  #isClosed(): boolean {
    return this.#closed.signal.aborted
  }

  /** How long to wait at most after a watch has ended, or failed. */
  #backOffMs(failure: unknown): number {
    const { logger, isCritical = false } = this.#options
    const { kind } = this.#kind
    // The client tells of that, once for all watches.
    if (isUnreached(failure)) {
      this.#failures = 0
      return UNREACHED_BACK_OFF_MS
    }
    const status = failure instanceof ApiError ? failure.status : undefined
    if (status === CACHE_LAGS && this.#dueList !== undefined) this.#dueList = 'consistent'
    // The cache of a quiet collection can stay at a version that etcd has compacted.
    if (status === FORGOTTEN) this.#dueList = this.#dueList === undefined ? 'cached' : 'consistent'
    this.#failures++
    // Watches end at any time; what matters is whether they go on.
    if (this.#failures === 3 && !this.#isInterrupted) {
      this.#isInterrupted = true
      logger.warn({ err: failure, kind }, 'a watch is interrupted')
    }
    // Access to a granted namespace can come at any time, and its Users cannot log in until the watch works.
    const isListDue = this.#dueList !== undefined
    const maxMs = !isListDue || isCritical || status === 403 ? MAX_SHORT_BACK_OFF_MS : MAX_BACK_OFF_MS
    const spreadMs = isListDue ? (this.#known?.size ?? 0) * RELIST_SPREAD_MS : 0
    const delayMs = Math.min(maxMs, Math.max(spreadMs, backoffMs(this.#failures - 1, FIRST_BACK_OFF_MS, maxMs)))
    logger.debug({ err: failure, kind, failures: this.#failures, delayMs }, 'a watch has ended')
    return delayMs
  }

  async #list(): Promise<void> {
    const size = this.#known?.size ?? 0
    const notOlderThan = this.#dueList === 'cached' ? this.#version : undefined
    const options = { notOlderThan, timeoutMs: this.#listTimeoutMs() }
    const list =
      (size > SMALL_COLLECTION ? await this.#listChanges(options) : undefined) ??
      (await this.#client.list(this.#kind, this.#options.selection, options))
    this.#dueList = undefined
    this.#brokenMs = undefined
    this.#version = list.resourceVersion
    this.#schedule.listed(list.items.length, this.#time.monotonicMs())
    await this.#adopt(list)
  }

  #listTimeoutMs(): number {
    const sizeFactor = 1 + (this.#known?.size ?? 0) / 1000
    return LIST_TIMEOUT_MS * sizeFactor * Math.min(MAX_TIMEOUT_FACTOR, 2 ** this.#failures)
  }

  /** Lists the versions, and reads only the objects that changed. Undefined if so many did that a full list is cheaper. */
  async #listChanges(options: ListOptions): Promise<ObjectList<T> | undefined> {
    const kind: ApiKind<ApiObject> = this.#kind
    const list = await this.#client.list(kind, this.#options.selection, { ...options, isMetadataOnly: true })
    const { resourceVersion } = list
    const items: T[] = []
    const changed: ApiObject[] = []
    await mapInTurns(list.items, (item) => {
      const old = this.#known?.get(keyOf(item))
      if (old !== undefined && versionOf(old) === versionOf(item)) items.push(old)
      else changed.push(item)
    })
    if (changed.length > Math.min(MAX_SINGLE_READS, list.items.length / OBJECTS_PER_READ)) return undefined
    await forEachConcurrently(changed, CONCURRENT_READS, async ({ metadata }) => {
      // A newer version would be followed by the older ones that the watch tells.
      items.push(...(await this.#client.list(this.#kind, only(metadata), { atVersion: resourceVersion })).items)
    })
    // What is missing would be taken for deleted.
    return items.length === list.items.length ? { items, resourceVersion } : undefined
  }

  /** Tells what a list shows to be different. */
  async #adopt({ items }: ObjectList<T>): Promise<void> {
    const before = this.#known
    const known = new Map<string, T>()
    const changed: T[] = []
    await mapInTurns(items, (item) => {
      const key = keyOf(item)
      const old = before?.get(key)
      const isSame = old !== undefined && versionOf(old) === versionOf(item)
      const object = isSame ? old : this.#prepared(item)
      known.set(key, object)
      if (!isSame) changed.push(object)
    })
    this.#known = known
    if (before === undefined) {
      this.#tell({ type: 'sync', items: changed })
      return
    }
    for (const [key, old] of before) {
      if (known.get(key)?.metadata.uid !== old.metadata.uid) this.#tell({ type: 'delete', object: old })
    }
    await mapInTurns(changed, (object) => this.#tell({ type: 'put', object }))
  }

  /** Tells what changes in one round; resolves with whether the round was complete. */
  async #follow(round: Round): Promise<boolean> {
    const { selection: { namespace, ...selectors } = {} } = this.#options
    const seconds = Math.round((ROUND_MS / 1000) * (0.8 + 0.4 * this.#random.next()))
    const bounds = { resourceVersion: this.#version, timeoutSeconds: String(seconds) }
    const query = { ...selectors, watch: 'true', allowWatchBookmarks: 'true', ...bounds }
    const { signal } = round.stream
    try {
      await this.#client.stream(
        { method: 'GET', path: apiPath(this.#kind, { namespace }), query, timeoutMs: seconds * 1000 + LAG_MS },
        signal,
        (line) => {
          if (!signal.aborted) this.#take(line)
        },
        () => this.#onOpen(round),
      )
    } catch (error) {
      if (!signal.aborted) throw error
    }
    if (signal.aborted || this.#time.monotonicMs() - round.openedMs < seconds * 1000 - LAG_MS) return false
    this.#failures = 0
    if (round.revision !== undefined) {
      const isReached = Number(this.#version) >= round.revision
      this.#schedule.roundEnded(isReached ? round.advancedBy : undefined)
    }
    return true
  }

  #onOpen(round: Round): void {
    const { logger } = this.#options
    const { kind } = this.#kind
    round.openedMs = this.#time.monotonicMs()
    if (this.#isInterrupted) logger.info({ kind }, 'a watch has resumed')
    this.#isInterrupted = false
    // The watch may well go on; the next round tells.
    this.#verify(round).catch((error: unknown) => logger.debug({ err: error, kind }, 'could not verify a watch'))
  }

  #take(line: string): void {
    const event = parseApiJson(line) as { readonly type: string; readonly object: T }
    if (event.type === 'ERROR') {
      // Most often that the version is too old.
      this.#dueList ??= 'cached'
      throw new ApiError('Unavailable', `the watch ended: ${JSON.stringify(event.object)}`)
    }
    this.#failures = 0
    const { resourceVersion } = event.object.metadata
    if (resourceVersion !== this.#version) this.#round.advancedBy = event.type === 'BOOKMARK' ? 'bookmark' : 'event'
    this.#version = resourceVersion
    if (event.type === 'BOOKMARK') return
    const object = this.#prepared(event.object)
    const key = keyOf(object)
    this.#told?.add(key)
    if (event.type === 'DELETED') this.#known?.delete(key)
    else this.#known?.set(key, object)
    this.#tell({ type: event.type === 'DELETED' ? 'delete' : 'put', object })
  }

  /** Runs beside a watch, and ends it if a list is needed. */
  async #verify(round: Round): Promise<void> {
    const { isCritical = false } = this.#options
    const known = this.#known
    const relist = (from: 'cached' | 'consistent'): void => {
      // A list has come meanwhile, or is coming.
      if (known !== this.#known || this.#dueList !== undefined) return
      this.#schedule.missed()
      this.#dueList = from
      this.#round.stream.abort()
    }
    if ((isCritical || this.#brokenMs !== undefined) && (await this.#isTurnedBack(round))) relist('consistent')
    if (this.#told !== undefined || this.#dueList !== undefined || !this.#schedule.isDue(this.#time.monotonicMs()))
      return
    this.#told = new Set()
    try {
      if (await this.#hasMissed(this.#told)) relist(isCritical ? 'consistent' : 'cached')
    } finally {
      this.#told = undefined
    }
  }

  /** Reads the server's revision, with a consistent list of one name. */
  async #isTurnedBack(round: Round): Promise<boolean> {
    const told = Number(this.#version)
    const { selection: { namespace = 'default' } = {} } = this.#options
    const { resourceVersion } = await this.#client.list(this.#kind, only({ namespace, name: 'none' }))
    round.revision = Number(resourceVersion)
    if (this.#brokenMs !== undefined && round === this.#round) {
      if (round.openedMs - this.#brokenMs > SHORTEST_RESTORE_MS) this.#schedule.hasten(round.openedMs)
      this.#brokenMs = undefined
    }
    return round.revision < told
  }

  /** Whether a list shows what the watch does not tell, also some time later. */
  async #hasMissed(told: ReadonlySet<string>): Promise<boolean> {
    const { selection, isCritical = false } = this.#options
    const notOlderThan = isCritical ? undefined : ANY_VERSION
    const kind: ApiKind<ApiObject> = this.#kind
    const options = { notOlderThan, isMetadataOnly: true, timeoutMs: this.#listTimeoutMs() }
    const startMs = this.#time.monotonicMs()
    const list = await this.#client.list(kind, selection, options)
    this.#schedule.listed(list.items.length, startMs)
    const known = this.#known ?? new Map<string, T>()
    const different = new Set(known.keys())
    await mapInTurns(list.items, (item) => {
      const key = keyOf(item)
      if (versionOf(known.get(key)) === versionOf(item)) different.delete(key)
      else different.add(key)
    })
    if (different.size > 0) await this.#pause(LAG_MS)
    return !different.isSubsetOf(told)
  }

  /** Resolves after a time, or at once when the watch is closed. */
  async #pause(ms: number): Promise<void> {
    const { signal } = this.#closed
    if (signal.aborted) return
    const { promise, resolve } = Promise.withResolvers<undefined>()
    const done = (): void => resolve(undefined)
    const timer = this.#time.schedule(ms, done)
    signal.addEventListener('abort', done)
    await promise
    timer.cancel()
    signal.removeEventListener('abort', done)
  }

  #prepared(object: T): T {
    return this.#options.prepare?.(object) ?? object
  }

  #tell(event: ObjectEvent<T>): void {
    if (this.#isClosed()) return
    try {
      this.#listener(event)
    } catch (error) {
      this.#options.logger.error({ err: error, kind: this.#kind.kind }, 'a watch listener failed')
    }
  }
}

function keyOf({ metadata }: ApiObject): string {
  return `${metadata.namespace}/${metadata.name}`
}

/** Another one with each write; another object of the name has another uid. */
function versionOf(object: ApiObject | undefined): string | undefined {
  return object && `${object.metadata.uid} ${object.metadata.resourceVersion}`
}

function newRound(): Round {
  return { stream: new AbortController(), openedMs: Infinity, advancedBy: 'event' }
}

/** The server reads a single key for this selection, whatever the size of the collection. */
function only({ namespace, name }: ObjectRef): Selection {
  return { namespace, fieldSelector: `metadata.name=${name}` }
}
