import type { Logger } from '../../common/logger.ts'
import { mapInTurns } from '../../common/map-in-turns.ts'
import type { TopicNamespace } from '../../crds/types/cluster.ts'
import { deepFreeze } from '../local/json-value.ts'
import { API_VERSION, type ObjectMeta, type ObjectRef } from '../../crds/types/resource.ts'
import {
  StoreError,
  type Kind,
  type Kinds,
  type NewResource,
  type PatchOperation,
  type ResourceStore,
  type Watch,
  type WatchEvent,
} from '../resource-store.ts'
import { RESOURCES } from '../../crds/schemas/definitions.ts'
import { topicNameOf } from '../../crds/types/topic.ts'
import type { ApiClient, ApiKind, Selection } from './api-client.ts'
import { ApiError } from './api-error.ts'
import { NamespacesWatch } from './namespaces-watch.ts'
import { watchObjects } from './watch-objects.ts'

/**
 * The {@link ResourceStore} on the Kubernetes API: the custom resources of one namespace, the Leases of its brokers, and the
 * Topics that other namespaces may have in the cluster.
 *
 * A Topic of another namespace is shown only while the cluster grants it: the namespace is in `topicNamespaces`, the Topic
 * names this cluster's namespace, and its name has the granted prefix. A User needs `users: true` in the grant.
 */
export interface KubernetesStoreOptions {
  /** Not closed with the store. */
  readonly client: ApiClient
  /** Of the cluster. */
  readonly namespace: string
  readonly topicNamespaces?: readonly TopicNamespace[]
  readonly logger: Logger
}

export interface KubernetesStore extends ResourceStore {
  /** Watches tell what this changes: Topics come and go as if they were made and deleted. */
  setTopicNamespaces(namespaces: readonly TopicNamespace[]): void
  /** Ends all watches. */
  close(): void
}

/** The brokers' Leases are told from others of the namespace by these labels. */
const LEASE_LABELS = { 'app.kubernetes.io/name': 'ottla', 'app.kubernetes.io/component': 'broker' }
const LEASE_SELECTOR = Object.entries(LEASE_LABELS)
  .map((pair) => pair.join('='))
  .join()

/** There may be many thousands of them. The server itself gives up after so long. */
const TOPICS_TIMEOUT_MS = 60_000
/** A starting broker waits this long for the Users of other namespaces: clients do not retry a refused login. */
const USERS_GRACE_MS = 5000

/**
 * What brokers obey, and what elections rest on. Of a Topic, brokers only read its configs, and the operator reads it again before
 * it decides anything.
 */
const CRITICAL: ReadonlySet<Kind> = new Set<Kind>(['PartitionSlice', 'Broker', 'Lease', 'ClusterState'])

export function createKubernetesStore(options: KubernetesStoreOptions): KubernetesStore {
  return new ApiStore(options)
}

class ApiStore implements KubernetesStore {
  readonly namespace: string
  readonly #options: KubernetesStoreOptions
  readonly #client: ApiClient
  #topicNamespaces: readonly TopicNamespace[]
  readonly #grantFollowers = new Map<Watch, () => void>()
  readonly #watches = new Set<Watch>()
  #isClosed = false

  constructor(options: KubernetesStoreOptions) {
    this.#options = options
    this.#client = options.client
    this.namespace = options.namespace
    this.#topicNamespaces = options.topicNamespaces ?? []
  }

  get topicNamespaces(): readonly TopicNamespace[] {
    return this.#topicNamespaces
  }

  async get<K extends Kind>(kind: K, ref: ObjectRef): Promise<Kinds[K] | undefined> {
    this.#checkOpen()
    const object = await this.#client.get(apiKind(kind), ref)
    return object !== undefined && this.#isShown(object) ? received(object) : undefined
  }

  async list<K extends Kind>(kind: K): Promise<readonly Kinds[K][]> {
    this.#checkOpen()
    const namespaces = this.#namespaces(kind)
    const lists = await Promise.all(namespaces.map((namespace) => this.#listIn(kind, namespace)))
    return lists.flat().filter((object) => this.#isShown(object))
  }

  async listMetadata(kind: 'PartitionSlice' | 'VolumeReport'): Promise<readonly { readonly metadata: ObjectMeta }[]> {
    this.#checkOpen()
    return (await this.#client.list(apiKind(kind), { namespace: this.namespace }, { isMetadataOnly: true })).items
  }

  async create<K extends Kind>(resource: NewResource<K>): Promise<Kinds[K]> {
    this.#checkOpen()
    const { kind, metadata } = resource
    // A recovered Topic that had both fields would reject its manifest's next change of `replicationFactor`.
    const spec = 'replicationFactor' in resource.spec ? { ...resource.spec, replicas: undefined } : resource.spec
    const labels = kind === 'Lease' ? { ...metadata.labels, ...LEASE_LABELS } : metadata.labels
    const { apiVersion } = apiKind(kind)
    const object = { apiVersion, kind, metadata: { ...metadata, ...(labels !== undefined && { labels }) }, spec }
    return received(await this.#client.create(apiKind(kind), object))
  }

  async patch<K extends Kind>(
    kind: K,
    ref: ObjectRef,
    operations: readonly PatchOperation[],
    options: { readonly subresource?: 'status' } = {},
  ): Promise<Kinds[K]> {
    this.#checkOpen()
    try {
      const isUrgent = kind === 'Lease'
      return received(await this.#client.patch(apiKind(kind), ref, operations, { ...options, isUrgent }))
    } catch (error) {
      // The server gives up after a few lost races with other writers, whose changes need not concern this one.
      const isRace = error instanceof ApiError && error.reason === 'Conflict' && !operations.some(isOfVersion)
      throw isRace ? new ApiError('Unavailable', error.message, error.status, { cause: error }) : error
    }
  }

  async delete(
    kind: Kind,
    ref: ObjectRef,
    preconditions?: { readonly uid?: string; readonly resourceVersion?: string },
  ): Promise<void> {
    this.#checkOpen()
    await this.#client.delete(apiKind(kind), ref, { preconditions })
  }

  watch<K extends Kind>(kind: K, listener: (event: WatchEvent<K>) => void): Watch {
    this.#checkOpen()
    if (kind !== 'Topic' && kind !== 'User') return this.#kept(this.#watchIn(kind, this.namespace, listener))
    const watch = new NamespacesWatch<Kinds[K]>({
      listener,
      open: (namespace, each) => this.#watchIn(kind, namespace, each),
      isShown: (object) => this.#isShown(object),
      ...(kind === 'User' && { syncGraceMs: USERS_GRACE_MS, repeatsOnFollow: true }),
    })
    const follow = (): void => watch.follow(this.#namespaces(kind))
    this.#grantFollowers.set(watch, follow)
    follow()
    return this.#kept(watch)
  }

  setTopicNamespaces(namespaces: readonly TopicNamespace[]): void {
    this.#topicNamespaces = namespaces
    // No listener is called from within a call.
    queueMicrotask(() => {
      for (const follow of this.#grantFollowers.values()) follow()
    })
  }

  close(): void {
    this.#isClosed = true
    for (const watch of this.#watches) watch.close()
    this.#watches.clear()
    this.#grantFollowers.clear()
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new StoreError('Unavailable', 'the store is closed')
  }

  #kept(watch: Watch): Watch {
    this.#watches.add(watch)
    return {
      close: () => {
        watch.close()
        this.#watches.delete(watch)
        this.#grantFollowers.delete(watch)
      },
    }
  }

  /** All that may have objects of that kind for the cluster, its own first. */
  #namespaces(kind: Kind): readonly string[] {
    const grants = this.#topicNamespaces.filter(({ users }) => kind === 'Topic' || (kind === 'User' && users === true))
    return [...new Set([this.namespace, ...grants.map(({ namespace }) => namespace)])]
  }

  #selection(kind: Kind, namespace: string): Selection {
    return { namespace, ...(kind === 'Lease' && { labelSelector: LEASE_SELECTOR }) }
  }

  async #listIn<K extends Kind>(kind: K, namespace: string): Promise<Kinds[K][]> {
    try {
      const options = kind === 'Topic' ? { timeoutMs: TOPICS_TIMEOUT_MS } : {}
      const { items } = await this.#client.list(apiKind(kind), this.#selection(kind, namespace), options)
      return await mapInTurns(items, received)
    } catch (error) {
      // Rights that are missing elsewhere must not hold up the cluster.
      if (namespace === this.namespace || !(error instanceof ApiError) || error.status !== 403) throw error
      this.#options.logger.warn(
        { err: error, kind, namespace },
        'cannot read the objects of a namespace; check its RBAC',
      )
      return []
    }
  }

  #watchIn<K extends Kind>(kind: K, namespace: string, listener: (event: WatchEvent<K>) => void): Watch {
    const { logger } = this.#options
    const selection = this.#selection(kind, namespace)
    const options = { logger, selection, isCritical: CRITICAL.has(kind), prepare: received<Kinds[K]> }
    return watchObjects(this.#client, apiKind(kind), listener, options)
  }

  /** Whether an object belongs to the cluster. */
  #isShown(object: Kinds[Kind]): boolean {
    if (object.kind !== 'Topic' && object.kind !== 'User') return true
    const { namespace } = object.metadata
    const { clusterNamespace = namespace } = object.spec
    if (clusterNamespace !== this.namespace) return false
    if (object.kind === 'User') return this.#namespaces('User').includes(namespace)
    const name = topicNameOf(object)
    const isGranted = (grant: TopicNamespace): boolean =>
      grant.namespace === namespace && name.startsWith(grant.topicPrefix)
    return namespace === this.namespace || this.#topicNamespaces.some(isGranted)
  }
}

/** What the server says of an object, as an immutable snapshot without what only the server needs. */
export function received<T extends { readonly metadata: ObjectMeta }>(object: T): T {
  const { managedFields, ...metadata } = object.metadata as ObjectMeta & { readonly managedFields?: unknown }
  return deepFreeze({ ...object, metadata })
}

function apiKind<K extends Kind>(kind: K): ApiKind<Kinds[K]> {
  const { custom } = RESOURCES[kind]
  // Only Leases are not our own.
  if (custom === undefined) return { apiVersion: 'coordination.k8s.io/v1', kind, plural: 'leases' }
  return { apiVersion: API_VERSION, kind, plural: custom.plural }
}

function isOfVersion({ path }: PatchOperation): boolean {
  return path.startsWith('/metadata/resourceVersion') || path === '/metadata'
}
