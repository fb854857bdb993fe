import http from 'node:http'
import https from 'node:https'
import type { Socket } from 'node:net'
import type { Logger } from '../../common/logger.ts'
import { TokenBucket } from '../../common/token-bucket.ts'
import type { ObjectMeta, ObjectRef } from '../../crds/resource.ts'
import type { PatchOperation } from '../resource-store.ts'
import { ApiError, isUnreached, noAnswer, refusal } from './api-error.ts'
import type { Connection } from './connection.ts'
import { SharedReads } from './shared-reads.ts'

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
   * watches: see `watchObjects`.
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
  /** Does not wait for the budget, though it counts. */
  readonly isUrgent?: boolean
}

export interface DeleteOptions extends WriteOptions {
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string } | undefined
  readonly propagationPolicy?: 'Background' | 'Foreground' | 'Orphan'
  readonly gracePeriodSeconds?: number
}

export interface ApiRequest extends WriteOptions {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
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
  /** Who writes, in `metadata.managedFields`: one name for all processes that do the same. */
  readonly fieldManager: string
  /** For reads and writes; each request may say another one. */
  readonly readTimeoutMs?: number
  readonly writeTimeoutMs?: number
  /** The budget: so many requests a second in the long run, and at most `burst` at once. What is beyond waits. */
  readonly requestsPerSecond?: number
  readonly burst?: number
  /** Told once that the server can't be reached, and once that it can be again. */
  readonly logger?: Logger
}

const READ_TIMEOUT_MS = 10_000
const WRITE_TIMEOUT_MS = 2_000
/** Behind a cut that was mended, TCP would try again only after ever longer pauses. */
const CONNECT_TIMEOUT_MS = 3_000
const REQUESTS_PER_SECOND = 50
const BURST = 200
/** The server closes idle connections later than this, so that no request meets one that is being closed. */
const IDLE_TIMEOUT_MS = 30_000
/** A peer that is gone is noticed this long after the last byte, and ten probes a second apart. */
const KEEP_ALIVE_DELAY_MS = 5_000
const MAX_ANSWER_CHARACTERS = 256 * 1024 * 1024
const MAX_REFUSAL_CHARACTERS = 100_000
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
  readonly #agent: http.Agent
  readonly #budget = new TokenBucket()
  /** Each tears one request that is under way. */
  readonly #stops = new Set<(error: Error) => void>()
  readonly #lists = new SharedReads()
  #isLost = false
  /** When the server was heard of last. */
  #heardMs = -Infinity
  #isClosed = false

  constructor(options: ApiClientOptions) {
    this.#options = options
    this.#server = new URL(options.connection.server)
    const agentOptions = { keepAlive: true, keepAliveMsecs: KEEP_ALIVE_DELAY_MS, timeout: IDLE_TIMEOUT_MS }
    this.#agent = this.#server.protocol === 'http:' ? new http.Agent(agentOptions) : new https.Agent(agentOptions)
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
    { notOlderThan, isMetadataOnly = false, timeoutMs }: ListOptions = {},
  ): Promise<ObjectList<T>> {
    const path = apiPath(kind, { namespace })
    const cached = { resourceVersion: notOlderThan, resourceVersionMatch: 'NotOlderThan' }
    const query = { ...selectors, ...(notOlderThan !== undefined && cached) }
    const accept = isMetadataOnly && { accept: METADATA_ONLY }
    const bounds = timeoutMs !== undefined && { timeoutMs }
    const answer = await this.#lists.ask(path, JSON.stringify([query, isMetadataOnly]), () =>
      this.request({ method: 'GET', path, query, ...accept, ...bounds }),
    )
    // Of nothing, the server makes null.
    const { items, metadata } = answer as { items: T[] | null; metadata: { resourceVersion: string } }
    // The items of a list don't say what they are.
    const { apiVersion } = kind
    const whole = (items ?? []).map((item) => ({ apiVersion, kind: kind.kind, ...item }))
    return { items: whole, resourceVersion: metadata.resourceVersion }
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
    const isRead = request.method === 'GET'
    const { readTimeoutMs = READ_TIMEOUT_MS, writeTimeoutMs = WRITE_TIMEOUT_MS } = this.#options
    const timeoutMs = request.timeoutMs ?? (isRead ? readTimeoutMs : writeTimeoutMs)
    await this.#admit(request, timeoutMs)
    // The server gives up when we do, so that fewer late writes land.
    const query = isRead ? request.query : { ...request.query, timeout: `${timeoutMs}ms` }
    const parts: string[] = []
    let size = 0
    await this.#exchange({ ...request, ...(query !== undefined && { query }) }, { timeoutMs }, (text) => {
      parts.push(text)
      size += text.length
      if (size > MAX_ANSWER_CHARACTERS) throw new Error(`an answer of more than ${MAX_ANSWER_CHARACTERS} characters`)
    })
    try {
      return JSON.parse(parts.join('')) as unknown
    } catch (error) {
      throw noAnswer(request, new Error('the answer is no JSON', { cause: error }))
    }
  }

  async stream(
    request: ApiRequest,
    signal: AbortSignal,
    onLine: (line: string) => void,
    onOpen?: () => void,
  ): Promise<void> {
    const { readTimeoutMs = READ_TIMEOUT_MS } = this.#options
    await this.#admit(request, readTimeoutMs)
    let rest = ''
    await this.#exchange(request, { signal, beginWithinMs: readTimeoutMs, onOpen }, (text) => {
      const lines = (rest + text).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) onLine(line)
    })
  }

  close(): void {
    this.#isClosed = true
    for (const stop of this.#stops) stop(new Error(CLOSED))
    this.#agent.destroy()
  }

  #writeQuery(): Readonly<Record<string, string>> {
    return { fieldManager: this.#options.fieldManager, fieldValidation: 'Strict' }
  }

  /** Waits for the budget. Errors: Unavailable, when it would take longer than the request may. */
  async #admit(request: ApiRequest, timeoutMs: number): Promise<void> {
    const { requestsPerSecond = REQUESTS_PER_SECOND, burst = BURST } = this.#options
    const waitMs = (-(this.#budget.left(requestsPerSecond, burst, performance.now()) - 1) / requestsPerSecond) * 1000
    if (waitMs > timeoutMs && request.isUrgent !== true) {
      throw new ApiError('Unavailable', `${request.method} ${request.path}: not sent: too many requests wait`)
    }
    this.#budget.take(1)
    if (waitMs > 0 && request.isUrgent !== true) await new Promise((resolve) => setTimeout(resolve, waitMs))
  }

  /** Sends one request; resolves at the end of a successful answer. */
  async #exchange(request: ApiRequest, bounds: Bounds, onText: (text: string) => void): Promise<void> {
    const { connection, fieldManager } = this.#options
    const beginMs = performance.now()
    let credentials
    try {
      credentials = await connection.credentials()
    } catch (error) {
      throw new ApiError('Unavailable', 'no credentials for the API server', undefined, { cause: error })
    }
    if (this.#isClosed) throw new ApiError('Unavailable', CLOSED)
    const body = request.body === undefined ? undefined : Buffer.from(JSON.stringify(request.body))
    const headers = {
      accept: request.accept ?? 'application/json',
      'user-agent': fieldManager,
      ...(credentials.token !== undefined && { authorization: `Bearer ${credentials.token}` }),
      ...(body !== undefined && {
        'content-type': request.contentType ?? 'application/json',
        'content-length': body.length,
      }),
    }
    const send = this.#server.protocol === 'http:' ? http.request : https.request
    const options = { ...connection.tls, ...credentials.tls, method: request.method, agent: this.#agent, headers }
    const exchange = Promise.withResolvers<undefined>()
    const sent = send(this.#url(request), options, (answer) => {
      clearTimeout(beginTimer)
      this.#noteContact()
      if (answer.statusCode === 401) connection.forget()
      if (answer.statusCode === 200) bounds.onOpen?.()
      receive(request, answer, exchange, onText, stop)
    })
    // What a torn request tells of itself is not why it was torn.
    let cause: Error | undefined
    const stop = (error: Error): void => {
      cause ??= error
      exchange.reject(noAnswer(request, error))
      sent.destroy(error)
    }
    sent.on('error', (error) => exchange.reject(noAnswer(request, cause ?? error)))
    sent.on('socket', (socket) => {
      socket.setKeepAlive(true, KEEP_ALIVE_DELAY_MS)
      if (socket.connecting) limitConnecting(socket, stop)
    })
    const abort = (): void => stop(new Error('it was given up'))
    const tooLong = (): void => stop(new Error('it took too long'))
    const timer = bounds.timeoutMs && setTimeout(tooLong, bounds.timeoutMs)
    const beginTimer = bounds.beginWithinMs && setTimeout(tooLong, bounds.beginWithinMs)
    bounds.signal?.addEventListener('abort', abort)
    this.#stops.add(stop)
    sent.end(body)
    try {
      if (bounds.signal?.aborted === true) abort()
      await exchange.promise
    } catch (error) {
      // What was begun before the last answer says nothing new.
      if (isUnreached(error) && beginMs > this.#heardMs) this.#noteContact(error)
      throw error
    } finally {
      clearTimeout(timer)
      clearTimeout(beginTimer)
      bounds.signal?.removeEventListener('abort', abort)
      this.#stops.delete(stop)
    }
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
  readonly timeoutMs?: number
  /** For the first byte of the answer. */
  readonly beginWithinMs?: number
  readonly signal?: AbortSignal
  readonly onOpen?: (() => void) | undefined
}

function limitConnecting(socket: Socket, stop: (error: Error) => void): void {
  const timer = setTimeout(() => {
    stop(Object.assign(new Error('no connection'), { code: 'ETIMEDOUT', syscall: 'connect' }))
  }, CONNECT_TIMEOUT_MS)
  const end = (): void => clearTimeout(timer)
  socket.once('connect', end)
  socket.once('close', end)
}

function receive(
  request: ApiRequest,
  answer: http.IncomingMessage,
  exchange: PromiseWithResolvers<undefined>,
  onText: (text: string) => void,
  stop: (error: Error) => void,
): void {
  const status = answer.statusCode ?? 0
  const isSuccess = status >= 200 && status < 300
  let refused = ''
  answer.setEncoding('utf8')
  answer.on('data', (text: string) => {
    if (!isSuccess) {
      if (refused.length < MAX_REFUSAL_CHARACTERS) refused += text
      return
    }
    try {
      onText(text)
    } catch (error) {
      stop(error instanceof Error ? error : new Error(String(error)))
    }
  })
  answer.on('error', stop)
  answer.on('end', () => {
    if (isSuccess) exchange.resolve(undefined)
    else exchange.reject(refusal(request, status, refused))
  })
}
