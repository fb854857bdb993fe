import {
  apiPath,
  type ApiClient,
  type ApiInput,
  type ApiKind,
  type ApiRequest,
  type DeleteOptions,
  type ObjectList,
  type Selection,
} from '../../../store/kubernetes/api-client.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { applyPatch } from '../../../store/local/json-patch.ts'
import type { JsonObject } from '../../../store/local/json-value.ts'
import type { ObjectMeta, ObjectRef } from '../../../crds/types/resource.ts'
import type { PatchOperation } from '../../../store/resource-store.ts'
import { canonicalText } from '../../resources/hash.ts'
import { POD } from '../api.ts'
import { SECRET } from '../security/secrets.ts'

interface Stored {
  readonly metadata: ObjectMeta
  readonly [field: string]: unknown
}

interface Stream {
  readonly path: string
  readonly onLine: (line: string) => void
}

type Subresource = { readonly subresource?: string }

/**
 * The Kubernetes API in memory, with one field manager: objects have versions and generations, server-side apply removes what
 * was applied before and is no more, lists are replaced but for conditions, writes that change nothing are none.
 */
export class FakeApi implements ApiClient {
  /** By the path of the collection, then by name. */
  readonly #objects = new Map<string, Map<string, Stored>>()
  readonly #applied = new Map<string, ApiInput>()
  readonly #streams = new Set<Stream>()
  #version = 0
  /** What changed something, in order: `PATCH pods/a`. */
  readonly writes: string[] = []
  mayEvict: (name: string) => boolean = () => true
  /** The rights of whoever asks. */
  isAllowed: (verb: string, plural: string) => boolean = () => true
  /** What comes instead of an answer. */
  failureOf: (verb: string, resource: string) => ApiError | undefined = () => undefined
  /** What the server has against an object that is applied. */
  refusalOf: (object: ApiInput) => ApiError | undefined = () => undefined
  /** What the server makes of an object that is applied. */
  admitted: (object: ApiInput) => ApiInput = (object) => object

  async get<T>(kind: ApiKind<T>, ref: ObjectRef): Promise<T | undefined> {
    this.#authorize('get', kind)
    return await Promise.resolve(this.#find(kind, ref) as T | undefined)
  }

  async list<T>(kind: ApiKind<T>, { namespace, labelSelector = '' }: Selection = {}): Promise<ObjectList<T>> {
    this.#authorize('list', kind)
    const labels = labelSelector.split(',').filter((each) => each !== '')
    const all = pathOf(kind, '')
    const items = [...this.#objects]
      .filter(([path]) => (namespace === undefined ? everywhere(path) === all : path === pathOf(kind, namespace)))
      .flatMap(([, objects]) => [...objects.values()])
      .filter(({ metadata }) => labels.every((label) => hasLabel(metadata, label)))
    return await Promise.resolve({ items: items as T[], resourceVersion: String(this.#version) })
  }

  async create<T>(kind: ApiKind<T>, object: ApiInput): Promise<T> {
    this.#authorize('create', kind)
    const { name, namespace = '' } = object.metadata
    if (this.#find(kind, { namespace, name }) !== undefined) throw new ApiError('AlreadyExists', name, 409)
    this.writes.push(`POST ${kind.plural}/${name}`)
    const uid = `uid-${++this.#version}`
    const metadata = { uid, generation: 1, creationTimestamp: '2026-01-01T00:00:00Z', ...object.metadata, namespace }
    return await Promise.resolve(this.#put(kind, { ...object, metadata } as unknown as Stored) as T)
  }

  async patch<T>(
    kind: ApiKind<T>,
    ref: ObjectRef,
    operations: readonly PatchOperation[],
    { subresource }: Subresource = {},
  ): Promise<T> {
    this.#authorize('patch', kind, subresource)
    const live = this.#existing(kind, ref)
    const patched = applyPatch(live as unknown as JsonObject, operations) as unknown as Stored
    return await Promise.resolve(this.#change(kind, live, patched, subresource) as T)
  }

  async apply<T>(kind: ApiKind<T>, sent: ApiInput, { subresource }: Subresource = {}): Promise<T> {
    this.#authorize('patch', kind, subresource)
    const refusal = this.refusalOf(sent)
    if (refusal !== undefined) throw refusal
    const object = this.admitted(sent)
    const { name, namespace = '', uid } = object.metadata
    const live = this.#find(kind, { namespace, name })
    const key = `${apiPath(kind, { namespace, name })} ${subresource ?? ''}`
    const before = this.#applied.get(key)
    this.#applied.set(key, object)
    if (uid !== undefined && uid !== live?.metadata.uid) throw new ApiError('Conflict', name, 409)
    if (live === undefined) return await this.create(kind, object)
    return this.#change(kind, live, merged(without(live, before, object), object) as Stored, subresource) as T
  }

  async delete(kind: ApiKind<unknown>, ref: ObjectRef, { preconditions = {} }: DeleteOptions = {}): Promise<void> {
    this.#authorize('delete', kind)
    const { metadata } = this.#existing(kind, ref)
    const { uid = metadata.uid, resourceVersion = metadata.resourceVersion } = preconditions
    if (uid !== metadata.uid || resourceVersion !== metadata.resourceVersion)
      throw new ApiError('Conflict', ref.name, 409)
    this.writes.push(`DELETE ${kind.plural}/${ref.name}`)
    this.#terminate(kind, ref)
    await Promise.resolve()
  }

  /** A pod with a finalizer stays, until the test removes it. */
  #terminate(kind: ApiKind<unknown>, ref: ObjectRef): void {
    const { metadata, ...rest } = this.#existing(kind, ref)
    if (kind !== POD || (metadata.finalizers ?? []).length === 0) this.remove(kind, ref)
    else this.#put(kind, { ...rest, metadata: { ...metadata, deletionTimestamp: metadata.creationTimestamp } })
  }

  /** Without a trace in {@link writes}: what others do. */
  remove(kind: ApiKind<unknown>, ref: ObjectRef): void {
    const object = this.#existing(kind, ref)
    const path = pathOf(kind, ref.namespace)
    this.#objects.get(path)?.delete(ref.name)
    this.#tell(path, 'DELETED', object)
  }

  /** As {@link remove}: an object of others as it is now. */
  put(kind: ApiKind<unknown>, object: object): void {
    this.#put(kind, object as Stored)
  }

  /** Evictions, merge patches of Secrets, and objects without a namespace. */
  async request({ method, path, body }: ApiRequest): Promise<unknown> {
    const [, namespace = '', name = ''] = /namespaces\/([^/]+)\/pods\/([^/]+)\/eviction$/.exec(path) ?? []
    if (method === 'POST') {
      if (!this.mayEvict(name)) throw new ApiError('Unavailable', 'the budget does not allow it', 429)
      this.writes.push(`EVICT pods/${name}`)
      this.#terminate(POD, { namespace, name })
      return await Promise.resolve({})
    }
    const slash = path.lastIndexOf('/')
    const found = this.#objects.get(path.slice(0, slash))?.get(path.slice(slash + 1))
    if (found === undefined) throw new ApiError('NotFound', path, 404)
    if (method !== 'PATCH') return found
    const patched = JSON.parse(JSON.stringify(merged(found, body)), (_, value: unknown) => value ?? undefined) as Stored
    return this.#change(SECRET, found, patched, undefined)
  }

  async stream({ path }: ApiRequest, signal: AbortSignal, onLine: (line: string) => void): Promise<void> {
    const stream = { path, onLine }
    this.#streams.add(stream)
    await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()))
    this.#streams.delete(stream)
  }

  close(): void {
    this.#streams.clear()
  }

  #authorize(verb: string, { plural }: ApiKind<unknown>, subresource?: string): void {
    const resource = subresource === undefined ? plural : `${plural}/${subresource}`
    if (!this.isAllowed(verb, resource)) throw new ApiError('Unavailable', `${verb} ${resource}`, 403)
    const failure = this.failureOf(verb, resource)
    if (failure !== undefined) throw failure
  }

  #change(kind: ApiKind<unknown>, live: Stored, wanted: Stored, subresource: string | undefined): Stored {
    const next: Stored =
      subresource === 'status' ? { ...live, status: wanted['status'] } : { ...wanted, status: live['status'] }
    if (canonicalText(next) === canonicalText({ ...live, status: live['status'] })) return live
    const suffix = subresource === undefined ? '' : `/${subresource}`
    this.writes.push(`PATCH ${kind.plural}/${live.metadata.name}${suffix}`)
    const isOfSpec = canonicalText(next['spec'] ?? null) !== canonicalText(live['spec'] ?? null)
    const generation = live.metadata.generation + Number(isOfSpec)
    return this.#put(kind, { ...next, metadata: { ...next.metadata, generation } })
  }

  #put(kind: ApiKind<unknown>, object: Stored): Stored {
    const { apiVersion, kind: name } = kind
    const path = pathOf(kind, object.metadata.namespace)
    const metadata = { ...object.metadata, resourceVersion: String(++this.#version) }
    const stored = { ...object, apiVersion, kind: name, metadata }
    const objects = this.#objects.get(path) ?? new Map<string, Stored>()
    const type = objects.has(metadata.name) ? 'MODIFIED' : 'ADDED'
    this.#objects.set(path, objects.set(metadata.name, stored))
    this.#tell(path, type, stored)
    return stored
  }

  #tell(path: string, type: string, object: Stored): void {
    for (const stream of this.#streams) {
      if (stream.path === path || stream.path === everywhere(path)) stream.onLine(JSON.stringify({ type, object }))
    }
  }

  #find(kind: ApiKind<unknown>, { namespace, name }: ObjectRef): Stored | undefined {
    return this.#objects.get(pathOf(kind, namespace))?.get(name)
  }

  #existing(kind: ApiKind<unknown>, ref: ObjectRef): Stored {
    const found = this.#find(kind, ref)
    if (found === undefined) throw new ApiError('NotFound', ref.name, 404)
    return found
  }
}

function pathOf(kind: ApiKind<unknown>, namespace: string): string {
  return apiPath(kind, namespace === '' ? {} : { namespace })
}

function everywhere(path: string): string {
  return path.replace(/\/namespaces\/[^/]+/, '')
}

function hasLabel({ labels = {} }: ObjectMeta, selector: string): boolean {
  const [name = '', value] = selector.split('=')
  return labels[name] === value
}

/** `live` without the fields that were applied `before` and are not `now`. */
function without(live: unknown, before: unknown, now: unknown): unknown {
  if (!isObject(live) || !isObject(before) || !isObject(now)) return live
  const kept = Object.entries(live).filter(([field]) => !(field in before) || field in now)
  return Object.fromEntries(kept.map(([field, value]) => [field, without(value, before[field], now[field])]))
}

function merged(live: unknown, applied: unknown): unknown {
  if (isConditions(live) && isConditions(applied)) {
    return [...new Map([...live, ...applied].map((condition) => [condition.type, condition])).values()]
  }
  if (!isObject(live) || !isObject(applied)) return applied
  const fields = Object.entries(applied).map(([field, value]) => [field, merged(live[field], value)] as const)
  return { ...live, ...Object.fromEntries(fields) }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function isConditions(value: unknown): value is readonly { readonly type: string }[] {
  return Array.isArray(value) && value.every((item) => isObject(item) && 'type' in item && 'status' in item)
}
