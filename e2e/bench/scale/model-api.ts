/**
 * A model of the Kubernetes API on simulated time, behind the project's real client. Every request takes the CPU time of
 * {@link COST_MS} on one of four cores. e2e/bench/method.md states the assumptions.
 */
import { randomUUID } from 'node:crypto'

import { RESOURCES } from '../../../crds/schemas/definitions.ts'
import type { Connection } from '../../../store/kubernetes/connection.ts'
import type { HttpRequest, HttpResponse, Transport } from '../../../store/kubernetes/transport.ts'
import { applyPatch } from '../../../store/local/json-patch.ts'
import type { JsonObject } from '../../../store/local/json-value.ts'
import { StoreError, type PatchOperation } from '../../../store/resource-store.ts'
import { NAMESPACE, targetOf, type Api, type ApiObject, type Target, type Usage } from './api.ts'
import type { VirtualTime } from './virtual-time.ts'

/** CPU time of kube-apiserver 1.34 and etcd together. A kB is one of the stored object or of the response. */
const COST_MS = {
  read: 3,
  listedKb: 0.12,
  listedMetadata: 0.12,
  write: 10,
  writtenKb: 3.7,
  patchOperation: 0.05,
  watchedKb: 0.007,
}
const CORES = 4
/** etcd's fsync, which takes no CPU. */
const COMMIT_MS = 5
const BOOKMARK_MS = 60_000
/** How much of a list a client reads in one turn. */
const CHUNK_BYTES = 256 * 1024

/** In buffers, so that the operator's garbage collections do not trace them and their memory is known. */
interface Stored {
  readonly version: number
  readonly json: Buffer
  readonly metadata: Buffer
}

interface Collection {
  readonly objects: Map<string, Stored>
  readonly watchers: Set<(stored: Stored) => void>
}

export class ModelApi implements Api, Transport {
  readonly connection: Connection = {
    server: 'https://model.invalid',
    namespace: NAMESPACE,
    credentials: () => Promise.resolve({}),
    forget: () => undefined,
  }
  readonly transport: Transport = this
  readonly #time: VirtualTime
  readonly #brokers: number
  readonly #collections = new Map<string, Collection>()
  /** What is left of paged lists, by continue token. */
  readonly #snapshots = new Map<string, { readonly version: number; readonly rest: readonly Stored[] }>()
  readonly #coreFreeMs = Array.from({ length: CORES }, () => 0)
  #listener: (object: ApiObject) => void = () => undefined
  #version = 0
  #cpuMs = 0

  /** Each write is charged for being sent to as many watchers as there are `brokers`. */
  constructor(time: VirtualTime, brokers: number) {
    this.#time = time
    this.#brokers = brokers
  }

  get storedBytes(): number {
    const all = this.#collections.values().flatMap(({ objects }) => objects.values())
    return all.reduce((sum, { json, metadata }) => sum + json.length + metadata.length, 0)
  }

  /** The JSON of what `load` takes. */
  dump(): Buffer[] {
    const plurals = ['clusterstates', 'brokers', 'partitionslices', 'topics']
    return plurals.flatMap((plural) => [...this.#collection(plural).objects.values()].map(({ json }) => json))
  }

  async load(objects: AsyncIterable<ApiObject>): Promise<void> {
    for await (const object of objects) this.#put(RESOURCES[object.kind].custom?.plural ?? 'leases', object)
  }

  observe(listener: (object: ApiObject) => void): void {
    this.#listener = listener
    for (const json of this.dump()) listener(JSON.parse(json.toString()) as ApiObject)
  }

  asOperator(work: () => void): void {
    this.#time.asOperator(work)
  }

  takeUsage(): Usage {
    const time = this.#time
    const usage = { apiCpuMs: this.#cpuMs, operatorCpuMs: time.operatorMs, longestTurnMs: time.longestTurnMs }
    this.#cpuMs = time.operatorMs = time.longestTurnMs = 0
    return usage
  }

  send(request: HttpRequest, signal: AbortSignal): Promise<HttpResponse> {
    const { promise, resolve, reject } = Promise.withResolvers<HttpResponse>()
    const respond = this.#time.bind(resolve)
    signal.addEventListener('abort', () => reject(signal.reason))
    this.#time.after(0, () => {
      const target = targetOf(request)
      const { verb, plural, name = '' } = target
      if (verb === 'create' || verb === 'patch') this.#write(target, request.body ?? '', respond)
      else if (verb === 'list') this.#list(target, request.url.searchParams, respond)
      else {
        this.#time.after(this.#charge(plural, COST_MS.read), () => {
          if (verb === 'watch') respond(ok(this.#watch(plural, request.url.searchParams, signal)))
          else respond(found(name, this.#collection(plural).objects.get(name)))
        })
      }
    })
    return promise
  }

  dropConnections(): void {
    // There are none.
  }

  #collection(plural: string): Collection {
    const collection = this.#collections.get(plural) ?? { objects: new Map(), watchers: new Set() }
    this.#collections.set(plural, collection)
    return collection
  }

  /** Returns the time until the work is done. Leases have a priority level of their own, and do not queue. */
  #charge(plural: string, cpuMs: number): number {
    const { nowMs } = this.#time
    const freeMs = Math.min(...this.#coreFreeMs)
    const endMs = Math.max(freeMs, nowMs) + cpuMs
    this.#coreFreeMs[this.#coreFreeMs.indexOf(freeMs)] = endMs
    this.#cpuMs += cpuMs
    return plural === 'leases' ? cpuMs : endMs - nowMs
  }

  #list(target: Target, query: URLSearchParams, respond: (response: HttpResponse) => void): void {
    const { plural, selectedName, isMetadataOnly } = target
    const { objects } = this.#collection(plural)
    const selected = (): Stored[] =>
      selectedName === undefined ? [...objects.values()] : [objects.get(selectedName) ?? []].flat()
    const token = query.get('continue') ?? ''
    const { version = this.#version, rest = selected() } = this.#snapshots.get(token) ?? {}
    this.#snapshots.delete(token)
    const page = rest.slice(0, Number(query.get('limit') ?? Infinity))
    const next = page.length < rest.length ? randomUUID() : ''
    if (next !== '') this.#snapshots.set(next, { version, rest: rest.slice(page.length) })
    const kb = page.reduce((sum, { json }) => sum + json.length, 0) / 1000
    const cpuMs = COST_MS.read + (isMetadataOnly ? COST_MS.listedMetadata * page.length : COST_MS.listedKb * kb)
    async function* body(): AsyncIterable<string> {
      let chunk = `{"metadata":{"resourceVersion":"${version}","continue":"${next}"},"items":[`
      for (const [index, { json, metadata }] of page.entries()) {
        chunk += `${index === 0 ? '' : ','}${(isMetadataOnly ? metadata : json).toString()}`
        if (chunk.length < CHUNK_BYTES) continue
        yield chunk
        chunk = ''
        await new Promise(setImmediate)
      }
      yield `${chunk}]}`
    }
    this.#time.after(this.#charge(plural, cpuMs), () => respond(ok(body())))
  }

  #write({ verb, plural, name, isStatus }: Target, body: string, respond: (response: HttpResponse) => void): void {
    const { objects } = this.#collection(plural)
    const kb = (objects.get(name ?? '')?.json.length ?? body.length) / 1000
    const operations = verb === 'patch' ? (JSON.parse(body) as PatchOperation[]) : []
    const watchers = ['leases', 'loadreports', 'clusterbalances'].includes(plural) ? 0 : this.#brokers
    const kbMs = COST_MS.writtenKb + COST_MS.watchedKb * watchers
    const cpuMs = COST_MS.write + kb * kbMs + operations.length * COST_MS.patchOperation
    this.#time.after(this.#charge(plural, cpuMs) + COMMIT_MS, () => {
      if (name === undefined) respond(this.#create(plural, JSON.parse(body) as ApiObject))
      else respond(this.#patch(plural, name, operations, isStatus))
    })
  }

  #create(plural: string, object: ApiObject): HttpResponse {
    const { name } = object.metadata
    if (this.#collection(plural).objects.has(name)) return refused(409, 'AlreadyExists', name)
    const metadata = { ...object.metadata, uid: randomUUID(), generation: 1, creationTimestamp: '2026-01-01T00:00:00Z' }
    return found(name, this.#put(plural, { ...object, metadata }))
  }

  #patch(plural: string, name: string, operations: readonly PatchOperation[], isStatus: boolean): HttpResponse {
    const stored = this.#collection(plural).objects.get(name)
    if (stored === undefined) return found(name, stored)
    const old = JSON.parse(stored.json.toString()) as JsonObject & ApiObject
    let patched: ApiObject
    try {
      patched = applyPatch(old, operations) as unknown as ApiObject
    } catch (error) {
      if (error instanceof StoreError) return refused(422, 'Invalid', name)
      throw error
    }
    const metadata = { ...patched.metadata, generation: old.metadata.generation + Number(patched.spec !== old.spec) }
    const next = isStatus ? { ...old, status: patched.status } : { ...patched, metadata, status: old.status }
    return found(name, this.#put(plural, next as ApiObject))
  }

  #put(plural: string, object: ApiObject): Stored {
    const version = ++this.#version
    const metadata = { ...object.metadata, resourceVersion: String(version) }
    const json = Buffer.from(JSON.stringify({ ...object, metadata }))
    const stored = { version, json, metadata: Buffer.from(JSON.stringify({ metadata })) }
    const { objects, watchers } = this.#collection(plural)
    objects.set(metadata.name, stored)
    for (const tell of watchers) tell(stored)
    this.#listener(object)
    return stored
  }

  /** Runs as the client, which reads it. Of what changed before the watch began, only the last version is sent. */
  async *#watch(plural: string, query: URLSearchParams, signal: AbortSignal): AsyncIterable<string> {
    const { objects, watchers } = this.#collection(plural)
    const since = Number(query.get('resourceVersion'))
    const due = [...objects.values().filter(({ version }) => version > since)].sort((a, b) => a.version - b.version)
    const endMs = this.#time.nowMs + 1000 * Number(query.get('timeoutSeconds') ?? Infinity)
    // The last bookmark comes just before the end.
    let bookmarkMs = Math.min(this.#time.nowMs + BOOKMARK_MS, endMs)
    let wake: (() => void) | undefined
    const wakeReader = (): void => {
      wake?.()
      wake = undefined
    }
    const tell = (stored: Stored): void => {
      due.push(stored)
      wakeReader()
    }
    watchers.add(tell)
    signal.addEventListener('abort', wakeReader)
    try {
      while (true) {
        signal.throwIfAborted()
        if (due.length > 0) {
          yield `{"type":"MODIFIED","object":${due.shift()?.json.toString()}}\n`
        } else if (this.#time.nowMs >= bookmarkMs) {
          yield `{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"${this.#version}"}}}\n`
          if (bookmarkMs === endMs) return
          bookmarkMs = Math.min(this.#time.nowMs + BOOKMARK_MS, endMs)
        }
        // Each event is a turn of its own.
        const timer = setTimeout(wakeReader, due.length > 0 ? 0 : bookmarkMs - this.#time.nowMs + 1)
        await new Promise<void>((resolve) => (wake = this.#time.bind(resolve)))
        clearTimeout(timer)
      }
    } finally {
      watchers.delete(tell)
    }
  }
}

function ok(body: HttpResponse['body']): HttpResponse {
  return { status: 200, retryAfter: undefined, body }
}

function found(name: string, stored: Stored | undefined): HttpResponse {
  return stored === undefined ? refused(404, 'NotFound', name) : ok([stored.json.toString()])
}

function refused(status: number, reason: string, name: string): HttpResponse {
  return { status, retryAfter: undefined, body: [JSON.stringify({ reason, message: reason, details: { name } })] }
}
