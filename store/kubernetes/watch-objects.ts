import { backoffMs } from '../../common/backoff.ts'
import type { Logger } from '../../common/logger.ts'
import { systemRandom, type Random } from '../../common/random.ts'
import type { ObjectMeta } from '../../crds/types/resource.ts'
import type { Watch } from '../resource-store.ts'
import { apiPath, type ApiClient, type ApiKind, type ObjectList, type Selection } from './api-client.ts'
import { ApiError, isUnreached } from './api-error.ts'
import { parseApiJson } from './api-json.ts'

/**
 * Follows the objects of a kind: a list, then a watch that starts where the list ended. A watch that ends or breaks goes on from
 * the last version that it told; only where the server has forgotten what came after that, all is listed again.
 *
 * Watches at times go silent without a sign, so nothing rests on them alone: every 30 s a list of all versions is compared
 * with what is known, and where something stays different, all begins anew. A list never runs beside a watch whose events it
 * could contradict, and none is older than what was told, so that no listener is ever taken back in time.
 *
 * The first list is a consistent read. Later ones come from the API server's cache, as the events of watches do: a thousand
 * objects that a dozen processes read from etcd again and again bring a server down that is busy already.
 */
export interface WatchObjectsOptions<T> {
  readonly selection?: Selection
  /**
   * All lists are consistent: also a cache of the API server that stands still is found out. For kinds with few objects, on which
   * safety or the end of a failover rests.
   */
  readonly isCritical?: boolean
  readonly logger: Logger
  readonly random?: Random
  /** Done to each new version of an object before anyone sees it. */
  readonly prepare?: (object: T) => T
  /** How often all versions are compared; each time is drawn from 80 to 120 per cent of it. */
  readonly compareEveryMs?: number
  /** What a list shows, a watch has to tell within this time. */
  readonly lagMs?: number
  /** Without a byte for this long a watch is taken for dead; the server sends a bookmark about once a minute. */
  readonly silenceMs?: number
}

export type ObjectEvent<T> =
  /** The whole state, once, first. */
  | { readonly type: 'sync'; readonly items: readonly T[] }
  | { readonly type: 'put'; readonly object: T }
  | { readonly type: 'delete'; readonly object: T }

interface ApiObject {
  readonly metadata: ObjectMeta
}

const COMPARE_EVERY_MS = 30_000
const LAG_MS = 5_000
const SILENCE_MS = 90_000
const WATCH_SECONDS = 600
/** A watch that lasted this long was a good one. */
const STEADY_MS = 5_000
const FIRST_BACK_OFF_MS = 200
const MAX_BACK_OFF_MS = 30_000
/** Of critical kinds: nobody obeys a new leader who hasn't heard of it. */
const MAX_CRITICAL_BACK_OFF_MS = 3_000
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
  #known: Map<string, T> | undefined
  /** The last that was told. */
  #version: string | undefined
  #isListDue = true
  #isCacheBehind = false
  /** In a row. */
  #failures = 0
  #isInterrupted = false
  /** When the server began to answer the watch that runs, or ran last. */
  #openedMs = Infinity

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
  }

  close(): void {
    this.#closed.abort()
  }

  async run(): Promise<void> {
    while (!this.#isClosed()) {
      let failure: unknown
      this.#openedMs = Infinity
      try {
        if (this.#isListDue) await this.#list()
        if (this.#isClosed()) return
        await this.#follow(this.#version ?? '')
      } catch (error) {
        if (this.#isClosed()) return
        failure = error
      }
      if (performance.now() - this.#openedMs > STEADY_MS) this.#failures = 0
      // When a server goes, all of its watches end at once.
      await pause(this.#random().next() * this.#backOffMs(failure), this.#closed.signal)
    }
  }

  #isClosed(): boolean {
    return this.#closed.signal.aborted
  }

  #random(): Random {
    return this.#options.random ?? systemRandom
  }

  /** How long to wait at most after a watch has ended, or failed. */
  #backOffMs(failure: unknown): number {
    const { logger, isCritical = false } = this.#options
    const { kind } = this.#kind
    // The client tells of that, once for all watches. A server that comes back may have forgotten what was, or have another past.
    if (isUnreached(failure)) {
      this.#isListDue = true
      this.#failures = 0
      return UNREACHED_BACK_OFF_MS
    }
    const status = failure instanceof ApiError ? failure.status : undefined
    if (status === FORGOTTEN) this.#isListDue = true
    this.#isCacheBehind = status === CACHE_LAGS
    this.#failures++
    // Watches end at any time; what matters is whether they go on.
    if (this.#failures === 3 && !this.#isInterrupted) {
      this.#isInterrupted = true
      logger.warn({ err: failure, kind }, 'a watch is interrupted')
    }
    // Access to a granted namespace can come at any time, and its Users cannot log in until the watch works.
    const maxMs = isCritical || status === 403 ? MAX_CRITICAL_BACK_OFF_MS : MAX_BACK_OFF_MS
    const delayMs = backoffMs(this.#failures - 1, FIRST_BACK_OFF_MS, maxMs)
    logger.debug({ err: failure, kind, failures: this.#failures, delayMs }, 'a watch has ended')
    return delayMs
  }

  async #list(): Promise<void> {
    const { selection, isCritical = false } = this.#options
    const notOlderThan = isCritical || this.#isCacheBehind ? undefined : this.#version
    const sizeFactor = 1 + (this.#known?.size ?? 0) / 1000
    const timeoutMs = LIST_TIMEOUT_MS * sizeFactor * Math.min(MAX_TIMEOUT_FACTOR, 2 ** this.#failures)
    const list = await this.#client.list(this.#kind, selection, { notOlderThan, timeoutMs })
    this.#isCacheBehind = false
    this.#isListDue = false
    this.#version = list.resourceVersion
    this.#adopt(list)
  }

  /** Tells what a list shows to be different. */
  #adopt({ items }: ObjectList<T>): void {
    const before = this.#known
    const known = new Map<string, T>()
    this.#known = known
    const changed: T[] = []
    for (const item of items) {
      const key = keyOf(item)
      const old = before?.get(key)
      const isSame = old !== undefined && versionOf(old) === versionOf(item)
      const object = isSame ? old : this.#prepared(item)
      known.set(key, object)
      if (!isSame) changed.push(object)
    }
    if (before === undefined) {
      this.#tell({ type: 'sync', items: changed })
      return
    }
    for (const [key, old] of before) {
      if (known.get(key)?.metadata.uid !== old.metadata.uid) this.#tell({ type: 'delete', object: old })
    }
    for (const object of changed) this.#tell({ type: 'put', object })
  }

  /** Tells what changes after a version; resolves when the server ends that, or it is to begin anew. */
  async #follow(resourceVersion: string): Promise<void> {
    const { selection: { namespace, ...selectors } = {} } = this.#options
    const timeoutSeconds = String(Math.round(WATCH_SECONDS * (1 + this.#random().next())))
    const query = { ...selectors, watch: 'true', allowWatchBookmarks: 'true', resourceVersion, timeoutSeconds }
    const stream = new AbortController()
    const stop = (): void => stream.abort()
    this.#closed.signal.addEventListener('abort', stop)
    let lastLineMs = performance.now()
    void this.#compare(stream, () => performance.now() - lastLineMs)
    try {
      await this.#client.stream(
        { method: 'GET', path: apiPath(this.#kind, { namespace }), query },
        stream.signal,
        (line) => {
          lastLineMs = performance.now()
          if (!stream.signal.aborted) this.#take(line)
        },
        () => this.#onOpen(),
      )
    } catch (error) {
      if (!stream.signal.aborted) throw error
    } finally {
      stream.abort()
      this.#closed.signal.removeEventListener('abort', stop)
    }
  }

  #onOpen(): void {
    this.#openedMs = performance.now()
    if (this.#isInterrupted) this.#options.logger.info({ kind: this.#kind.kind }, 'a watch has resumed')
    this.#isInterrupted = false
  }

  #take(line: string): void {
    const event = parseApiJson(line) as { readonly type: string; readonly object: T }
    if (event.type === 'ERROR') {
      // Most often that the version is too old.
      this.#isListDue = true
      throw new Error(`the watch ended: ${JSON.stringify(event.object)}`)
    }
    this.#failures = 0
    this.#version = event.object.metadata.resourceVersion
    if (event.type === 'BOOKMARK') return
    const object = this.#prepared(event.object)
    const key = keyOf(object)
    if (event.type === 'DELETED') this.#known?.delete(key)
    else this.#known?.set(key, object)
    this.#tell({ type: event.type === 'DELETED' ? 'delete' : 'put', object })
  }

  /** Ends a stream that is silent, or has missed something. */
  async #compare(stream: AbortController, silentMs: () => number): Promise<void> {
    const { compareEveryMs = COMPARE_EVERY_MS, silenceMs = SILENCE_MS, logger } = this.#options
    while (true) {
      await pause(compareEveryMs * (0.8 + 0.4 * this.#random().next()), stream.signal)
      if (stream.signal.aborted) return
      try {
        if (silentMs() < silenceMs && !(await this.#hasMissed(stream.signal))) continue
        stream.abort()
      } catch (error) {
        // The watch may well go on; the next comparison tells.
        logger.debug({ err: error, kind: this.#kind.kind }, 'could not verify a watch against a list')
      }
    }
  }

  /** Whether a list shows what the watch does not tell, also some time later. */
  async #hasMissed(signal: AbortSignal): Promise<boolean> {
    const { selection, isCritical = false, lagMs = LAG_MS } = this.#options
    const notOlderThan = isCritical ? undefined : ANY_VERSION
    const kind: ApiKind<ApiObject> = this.#kind
    const list = await this.#client.list(kind, selection, { notOlderThan, isMetadataOnly: true })
    const known = this.#known ?? new Map<string, T>()
    const gone = new Set(known.keys())
    const different = new Map<string, string | undefined>()
    for (const item of list.items) {
      const key = keyOf(item)
      gone.delete(key)
      const version = versionOf(known.get(key))
      if (version !== versionOf(item)) different.set(key, version)
    }
    for (const key of gone) different.set(key, versionOf(known.get(key)))
    if (different.size === 0) return false
    await pause(lagMs, signal)
    if (signal.aborted || ![...different].some(([key, version]) => versionOf(known.get(key)) === version)) return false
    this.#isListDue = true
    return true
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

/** Resolves after a time, or at once when `signal` is aborted. */
async function pause(ms: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  const { promise, resolve } = Promise.withResolvers<undefined>()
  const done = (): void => resolve(undefined)
  const timer = setTimeout(done, ms)
  signal.addEventListener('abort', done)
  await promise
  clearTimeout(timer)
  signal.removeEventListener('abort', done)
}
