import { setTimeout as sleep } from 'node:timers/promises'
import type { Logger } from '../../common/logger.ts'
import { API_GROUP, type ObjectMeta, type ObjectRef } from '../../crds/types/resource.ts'
import type { PatchOperation } from '../resource-store.ts'
import { ApiError, isCertificateError, isUnreached, noAnswer, refusal } from './api-error.ts'
import { parseApiJson } from './api-json.ts'
import type { Connection } from './connection.ts'
import { ListParser, type ListPage } from './list-parser.ts'
import { RequestBudget } from './request-budget.ts'
import { SharedReads } from './shared-reads.ts'
import { StoreTransport } from './store-transport.ts'
import type { HttpRequest, HttpResponse, Transport } from './transport.ts'
import { WriteTimeout } from './write-timeout.ts'

/**
 * Requests to a Kubernetes API server, for objects of any kind. Every request is sent once: none is ever repeated, since a
 * write without an answer may have been done. All methods reject with {@link ApiError}.
 *
 * Reads are consistent: none takes what a cache of the server may hold, unless it says so.
 */
export interface ApiClient {
  /** Undefined when there is no such object. That its kind or namespace is unknown is an error. */
  get<T>(kind: ApiKind<T>, ref: ObjectRef): Promise<T | undefined>
  /** Never two at a time of the same collection: others wait, and share the next. */
  list<T>(kind: ApiKind<T>, selection?: Selection, options?: ListOptions): Promise<ObjectList<T>>
  create<T>(kind: ApiKind<T>, object: ApiInput, options?: WriteOptions): Promise<T>
  /** JSON patch (RFC 6902). */
  patch<T>(
    kind: ApiKind<T>,
    ref: ObjectRef,
    operations: readonly PatchOperation[],
    options?: WriteOptions & { readonly subresource?: string },
  ): Promise<T>
  /** Server-side apply: creates the object, or sets the fields that `object` names and removes those that it named before. */
  apply<T>(kind: ApiKind<T>, object: ApiInput, options?: WriteOptions & { readonly subresource?: string }): Promise<T>
  delete(kind: ApiKind<unknown>, ref: ObjectRef, options?: DeleteOptions): Promise<void>
  /** Any other request, such as an eviction; resolves with the parsed answer. */
  request(request: ApiRequest): Promise<unknown>
  /**
   * Reads the answer line by line while it comes; resolves when the server ends it. `onOpen`: the server has begun to answer. For
   * watches: see `watchObjects`. The request's `timeoutMs` limits the whole answer. A stream that was silent through an outage
   * fails as soon as the server answers again, since its connection may be dead without a sign.
   */
  stream(request: ApiRequest, signal: AbortSignal, onLine: (line: string) => void, onOpen?: () => void): Promise<void>
  /** Ends what is under way, with errors, and lets go of all connections. */
  close(): void
}

/** A kind of objects, and the type in which they come. */
export interface ApiKind<T> {
  /** `v1`, `apps/v1`. */
  readonly apiVersion: string
  readonly kind: string
  /** As in paths: `statefulsets`. */
  readonly plural: string
  /** Only for the compiler. */
  readonly objectType?: T
}

/** Which objects of a kind; all namespaces where none is named. */
export interface Selection {
  readonly namespace?: string
  readonly labelSelector?: string
  readonly fieldSelector?: string
}

export interface ListOptions {
  /**
   * What a cache of the server holds will do, if it is as new as this version: that costs the server a fraction. A cache that lags is
   * waited for a moment; then the status is 504.
   */
  readonly notOlderThan?: string | undefined
  /** The state at exactly this version. */
  readonly atVersion?: string
  /** Of the objects, only `metadata`. */
  readonly isMetadataOnly?: boolean
  readonly timeoutMs?: number
}

export interface ObjectList<T> {
  readonly items: readonly T[]
  /** Of the whole list: a watch that starts here misses nothing. */
  readonly resourceVersion: string
}

/** An object as it is sent: without what the server fills in. */
export interface ApiInput {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: Partial<ObjectMeta> & { readonly name: string }
}

export interface WriteOptions {
  readonly timeoutMs?: number
  /** Does not wait for the budget or for a Retry-After, though it counts. */
  readonly isUrgent?: boolean
}

export interface DeleteOptions extends WriteOptions {
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string } | undefined
  readonly propagationPolicy?: 'Background' | 'Foreground' | 'Orphan'
  readonly gracePeriodSeconds?: number
}

export interface ApiRequest extends WriteOptions {
  readonly method: HttpRequest['method']
  readonly path: string
  readonly query?: Readonly<Record<string, string | undefined>>
  readonly body?: unknown
  readonly contentType?: string
  readonly accept?: string
  /** The object that the path names: only a 404 that says this name means that it is missing. */
  readonly objectName?: string
}

export interface ApiClientOptions {
  readonly connection: Connection
  /** Carries the calls on built-in kinds other than Leases, but no watches. Brokers have none. */
  readonly builtInTransport?: Transport
  /** For tests: replaces the {@link StoreTransport}. */
  readonly storeTransport?: Transport
  /** Who writes, in `metadata.managedFields`: one name for all processes that do the same. */
  readonly fieldManager: string
  /** For reads and writes; each request may say another one. */
  readonly readTimeoutMs?: number
  /** Grows while writes are slow: see {@link WriteTimeout}. */
  readonly writeTimeoutMs?: number
  /** The budget: so many requests a second in the long run, and at most `burst` at once. What is beyond waits. */
  readonly requestsPerSecond?: number
  readonly burst?: number
  /** Told once that the server can't be reached, and once that it can be again. */
  readonly logger?: Logger
}

const READ_TIMEOUT_MS = 10_000
const PAGE_SIZE = 500
const MAX_PAGES = 2000
const STORE_PATHS = [`/apis/${API_GROUP}/`, '/apis/coordination.k8s.io/']
const MAX_ANSWER_CHARACTERS = 256 * 1024 * 1024
const MAX_REFUSAL_CHARACTERS = 100_000
/** From a proxy whose server is away, or from a server whose etcd is. */
const OUTAGE_STATUSES = [502, 503, 504]
/** While one of several API servers is dead, some new connections fail. That must not end the good ones again and again. */
const RECONNECT_EVERY_MS = 30_000
const CANCELLED = new Error('it was cancelled')
const OUTLIVED = new Error('its connection was silent through an outage')
const CLOSED = 'the client is closed'
const METADATA_ONLY = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1'

/** The path of a collection, of an object of it, or of a subresource of that. */
export function apiPath(
  { apiVersion, plural }: ApiKind<unknown>,
  { namespace, name }: { readonly namespace?: string | undefined; readonly name?: string },
  subresource?: string,
): string {
  const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`
  const scope = namespace === undefined ? '' : `/namespaces/${encodeURIComponent(namespace)}`
  const object = name === undefined ? '' : `/${encodeURIComponent(name)}`
  return `${root}${scope}/${plural}${object}${subresource === undefined ? '' : `/${subresource}`}`
}

export function createApiClient(options: ApiClientOptions): ApiClient {
  return new HttpApiClient(options)
}

class HttpApiClient implements ApiClient {
  readonly #options: ApiClientOptions
  readonly #server: URL
  readonly #storeTransport: Transport
  readonly #budget: RequestBudget
  readonly #writeTimeout: WriteTimeout
  /** One for each request that waits or is under way. */
  readonly #pending = new Set<Exchange>()
  readonly #lists = new SharedReads()
  #isLost = false
  /** When the server was heard of last. */
  #heardMs = -Infinity
  /** When a request last went unanswered; undefined once the server has answered since. */
  #failedMs: number | undefined
  /** When connections were last ended after a failure. */
  #reconnectedMs = -Infinity
  #isClosed = false

  constructor(options: ApiClientOptions) {
    this.#options = options
    this.#server = new URL(options.connection.server)
    this.#storeTransport = options.storeTransport ?? new StoreTransport(options.connection)
    this.#budget = new RequestBudget(options.requestsPerSecond, options.burst)
    this.#writeTimeout = new WriteTimeout(options.writeTimeoutMs)
  }

  async get<T>(kind: ApiKind<T>, ref: ObjectRef): Promise<T | undefined> {
    try {
      return (await this.request({ method: 'GET', path: apiPath(kind, ref), objectName: ref.name })) as T
    } catch (error) {
      if (error instanceof ApiError && error.reason === 'NotFound') return undefined
      throw error
    }
  }

  async list<T>(
    kind: ApiKind<T>,
    { namespace, ...selectors }: Selection = {},
    { notOlderThan, atVersion, isMetadataOnly = false, timeoutMs }: ListOptions = {},
  ): Promise<ObjectList<T>> {
    const path = apiPath(kind, { namespace })
    const resourceVersion = atVersion ?? notOlderThan
    const versioned = { resourceVersion, resourceVersionMatch: atVersion === undefined ? 'NotOlderThan' : 'Exact' }
    // A limit can make the server bypass its cache, so cached lists are not paged.
    const query = { ...selectors, ...(resourceVersion === undefined ? { limit: String(PAGE_SIZE) } : versioned) }
    const accept = isMetadataOnly && { accept: METADATA_ONLY }
    const bounds = timeoutMs !== undefined && { timeoutMs }
    const answer = await this.#lists.ask(
      `${path} ${selectors.fieldSelector ?? ''}`,
      JSON.stringify([query, isMetadataOnly]),
      () => this.#readPages({ method: 'GET', path, query, ...accept, ...bounds }),
    )
    const { items } = answer as ObjectList<T>
    // The items of a list don't say what they are.
    const { apiVersion } = kind
    const whole = items.map((item) => ({ apiVersion, kind: kind.kind, ...item }))
    return { items: whole, resourceVersion: answer.resourceVersion }
  }

  async create<T>(kind: ApiKind<T>, object: ApiInput, options?: WriteOptions): Promise<T> {
    const path = apiPath(kind, { namespace: object.metadata.namespace })
    const query = this.#writeQuery()
    return (await this.request({ ...options, method: 'POST', path, query, body: object })) as T
  }

  async patch<T>(
    kind: ApiKind<T>,
    ref: ObjectRef,
    operations: readonly PatchOperation[],
    { subresource, ...options }: WriteOptions & { readonly subresource?: string } = {},
  ): Promise<T> {
    const path = apiPath(kind, ref, subresource)
    const contentType = 'application/json-patch+json'
    const query = this.#writeQuery()
    const request = { ...options, method: 'PATCH', path, query, body: operations, contentType } as const
    return (await this.request({ ...request, objectName: ref.name })) as T
  }

  async apply<T>(
    kind: ApiKind<T>,
    object: ApiInput,
    { subresource, ...options }: WriteOptions & { readonly subresource?: string } = {},
  ): Promise<T> {
    const path = apiPath(kind, object.metadata, subresource)
    // JSON is YAML.
    const contentType = 'application/apply-patch+yaml'
    const query = { ...this.#writeQuery(), force: 'true' }
    return (await this.request({ ...options, method: 'PATCH', path, query, body: object, contentType })) as T
  }

  async delete(kind: ApiKind<unknown>, ref: ObjectRef, options: DeleteOptions = {}): Promise<void> {
    const { preconditions, propagationPolicy, gracePeriodSeconds, ...rest } = options
    const body = { apiVersion: 'v1', kind: 'DeleteOptions', preconditions, propagationPolicy, gracePeriodSeconds }
    await this.request({ ...rest, method: 'DELETE', path: apiPath(kind, ref), body, objectName: ref.name })
  }

  async request(request: ApiRequest): Promise<unknown> {
    const parts: string[] = []
    let size = 0
    const write = (text: string): void => {
      parts.push(text)
      size += text.length
      if (size > MAX_ANSWER_CHARACTERS) throw new Error(`a response of more than ${MAX_ANSWER_CHARACTERS} characters`)
    }
    return await this.#parsed(request, { write, end: () => parseApiJson(parts.join('')) })
  }

  async stream(
    request: ApiRequest,
    signal: AbortSignal,
    onLine: (line: string) => void,
    onOpen?: () => void,
  ): Promise<void> {
    const { readTimeoutMs = READ_TIMEOUT_MS } = this.#options
    let rest = ''
    await this.#exchange(request, { timeoutMs: readTimeoutMs, stream: { signal, onOpen } }, (text) => {
      const lines = (rest + text).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) onLine(line)
    })
  }

  close(): void {
    this.#isClosed = true
    for (const pending of this.#pending) pending.controller.abort(new Error(CLOSED))
    this.#storeTransport.dropConnections()
    this.#options.builtInTransport?.dropConnections()
  }

  #writeQuery(): Readonly<Record<string, string>> {
    return { fieldManager: this.#options.fieldManager, fieldValidation: 'Strict' }
  }

  async #parsed<T>(request: ApiRequest, parser: { write(text: string): void; end(): T }): Promise<T> {
    const isRead = request.method === 'GET'
    const { readTimeoutMs = READ_TIMEOUT_MS } = this.#options
    const timeoutMs = request.timeoutMs ?? (isRead ? readTimeoutMs : this.#writeTimeout.currentMs(performance.now()))
    // The server gives up when we do, so that fewer late writes land.
    const query = isRead ? request.query : { ...request.query, timeout: `${timeoutMs}ms` }
    await this.#exchange({ ...request, ...(query !== undefined && { query }) }, { timeoutMs }, (text) =>
      parser.write(text),
    )
    try {
      return parser.end()
    } catch (error) {
      throw noAnswer(request, new Error('the response is not JSON', { cause: error }))
    }
  }

  /** All pages are of one snapshot. If it expires meanwhile, the list fails: a part is never returned. */
  async #readPages(request: ApiRequest): Promise<ObjectList<unknown>> {
    const pages: ListPage['items'][] = []
    let token: string | undefined
    while (pages.length < MAX_PAGES) {
      const query = { ...request.query, continue: token }
      const { items, metadata }: ListPage = await this.#parsed({ ...request, query }, new ListParser())
      pages.push(items)
      token = metadata.continue
      if (!token) return { items: pages.flat(), resourceVersion: metadata.resourceVersion }
    }
    throw new ApiError('Unavailable', `GET ${request.path}: a list of more than ${MAX_PAGES} pages`)
  }

  /** Waits for the budget and sends one request; resolves at the end of a successful answer. */
  async #exchange(request: ApiRequest, bounds: Bounds, onText: (text: string) => void): Promise<void> {
    if (this.#isClosed) throw new ApiError('Unavailable', CLOSED)
    const waitMs = this.#budget.reserve(request, bounds.timeoutMs, performance.now())
    const controller = new AbortController()
    const pending = {
      controller,
      isRead: request.method === 'GET',
      isStream: bounds.stream !== undefined,
      heardMs: Infinity,
    }
    const abort = (): void => controller.abort(CANCELLED)
    if (bounds.stream?.signal.aborted === true) abort()
    bounds.stream?.signal.addEventListener('abort', abort)
    this.#pending.add(pending)
    try {
      if (waitMs > 0) {
        await sleep(waitMs, undefined, { signal: controller.signal }).catch((cause: unknown) => {
          throw new ApiError('Unavailable', `${request.method} ${request.path}: not sent`, undefined, { cause })
        })
      }
      await this.#send(request, bounds, pending, onText)
    } finally {
      bounds.stream?.signal.removeEventListener('abort', abort)
      this.#pending.delete(pending)
    }
  }

  async #send(
    request: ApiRequest,
    { timeoutMs, stream }: Bounds,
    pending: Exchange,
    onText: (text: string) => void,
  ): Promise<void> {
    const { connection, builtInTransport = this.#storeTransport } = this.#options
    const isForStore = stream !== undefined || STORE_PATHS.some((prefix) => request.path.startsWith(prefix))
    const transport = isForStore ? this.#storeTransport : builtInTransport
    const beginMs = performance.now()
    const { controller } = pending
    const limit = (ms: number): NodeJS.Timeout =>
      setTimeout(() => {
        controller.abort(new Error(`it took more than ${ms} ms`))
        transport.dropConnections()
      }, ms)
    let timer = limit(timeoutMs)
    pending.heardMs = beginMs
    try {
      const response = await transport.send(this.#httpRequest(request), controller.signal)
      const { status } = response
      pending.heardMs = performance.now()
      if (OUTAGE_STATUSES.includes(status)) this.#failedMs = pending.heardMs
      else this.#endOutlived()
      this.#noteContact()
      if (status === 401) connection.forget()
      if (status === 429) this.#budget.throttled(request, response.retryAfter, performance.now())
      if (status < 200 || status >= 300) throw refusal(request, status, await refusalText(response))
      if (stream !== undefined) {
        clearTimeout(timer)
        if (request.timeoutMs !== undefined) timer = limit(request.timeoutMs)
        stream.onOpen?.()
      }
      for await (const text of response.body) {
        pending.heardMs = performance.now()
        onText(text)
      }
    } catch (cause) {
      if (cause instanceof ApiError) throw cause
      if (isCertificateError(cause)) connection.forget()
      const reason = (controller.signal.reason ?? cause) as Error
      if (reason !== CANCELLED && reason !== OUTLIVED) this.#failedMs = performance.now()
      const error = noAnswer(request, reason)
      // What was begun before the last answer says nothing new.
      if (isUnreached(error) && beginMs > this.#heardMs) this.#noteContact(error)
      throw error
    } finally {
      clearTimeout(timer)
      if (request.method !== 'GET') this.#writeTimeout.record(beginMs, performance.now())
    }
  }

  /**
   * The server answers after a failure. Streams that were silent since then are ended, and after a loss of contact so are other
   * reads. On a server that is merely slow, those would never finish.
   */
  #endOutlived(): void {
    const failedMs = this.#failedMs
    if (failedMs === undefined) return
    this.#failedMs = undefined
    if (failedMs - this.#reconnectedMs < RECONNECT_EVERY_MS) return
    this.#reconnectedMs = performance.now()
    this.#storeTransport.dropConnections()
    for (const { controller, isRead, isStream, heardMs } of this.#pending) {
      if (heardMs < failedMs && (isStream || (isRead && this.#isLost))) controller.abort(OUTLIVED)
    }
  }

  #httpRequest(request: ApiRequest): HttpRequest {
    const { method, accept = 'application/json', contentType = 'application/json' } = request
    const body = request.body === undefined ? undefined : JSON.stringify(request.body)
    const headers = {
      accept,
      'user-agent': this.#options.fieldManager,
      ...(body !== undefined && { 'content-type': contentType }),
    }
    return { method, url: this.#url(request), headers, body }
  }

  /** `error`: why there is no connection; absent: the server has answered. */
  #noteContact(error?: unknown): void {
    const isLost = error !== undefined
    if (!isLost) this.#heardMs = performance.now()
    if (this.#isLost === isLost || this.#isClosed) return
    this.#isLost = isLost
    const { logger } = this.#options
    if (isLost) logger?.warn({ err: error }, "the API server can't be reached")
    else logger?.info({}, 'the API server answers again')
  }

  #url({ path, query = {} }: ApiRequest): URL {
    const url = new URL(this.#server)
    url.pathname = `${url.pathname.replace(/\/$/, '')}${path}`
    for (const [name, value] of Object.entries(query)) {
      if (value !== undefined) url.searchParams.set(name, value)
    }
    return url
  }
}

/** When a request ends at the latest. */
interface Bounds {
  /** For the whole answer; of a stream, for its beginning. */
  readonly timeoutMs: number
  readonly stream?: { readonly signal: AbortSignal; readonly onOpen: (() => void) | undefined }
}

interface Exchange {
  readonly controller: AbortController
  readonly isRead: boolean
  readonly isStream: boolean
  /** When it was sent, or last received something. */
  heardMs: number
}

async function refusalText({ body }: HttpResponse): Promise<string> {
  let text = ''
  for await (const part of body) {
    text += part
    if (text.length > MAX_REFUSAL_CHARACTERS) break
  }
  return text
}
