/**
 * Reconciles the Users of all watched namespaces: their credentials, Secrets and status. Brokers read ACLs from the Users themselves.
 * Secrets are not watched, so every User is reconciled again each minute.
 */
import { PeriodicTask } from '../../../common/periodic-task.ts'
import type { Cluster } from '../../../crds/types/cluster.ts'
import { ALLOW_NEW_CREDENTIALS_ANNOTATION, allowsNewCredentials } from '../../../crds/types/cluster-security.ts'
import { API_VERSION, refOf } from '../../../crds/types/resource.ts'
import { principalOf, verifierIdOf, type User, type UserStatus } from '../../../crds/types/user.ts'
import { admitUsers } from '../../../crds/rules/user-admission.ts'
import { annotationPointer } from '../../../store/annotations.ts'
import type { ApiKind } from '../../../store/kubernetes/api-client.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { received } from '../../../store/kubernetes/kubernetes-store.ts'
import { watchObjects, type ObjectEvent } from '../../../store/kubernetes/watch-objects.ts'
import { StoreError } from '../../../store/resource-store.ts'
import { SecretVerifierStore, verifierSecretName } from '../../../store/verifiers/secret-verifier-store.ts'
import { withCondition } from '../../controllers/conditions.ts'
import { WorkQueue, workOnEach, type Outcome } from '../../controllers/work-queue.ts'
import { canonicalText } from '../../resources/hash.ts'
import type { UnclaimedTopicsOptions } from '../topics/unclaimed-topics.ts'
import type { ClientAccess } from './client-access.ts'
import { IssuedCredentials } from './issued-credentials.ts'
import { failure, needsSecret, reconcileCredentials, type UserOutcome } from './user-credentials.ts'
import { hasLostOwner, wasDeletedOnPurpose } from './user-deletion.ts'
import { deleteUserSecret, removeOwnerReference } from './user-secret.ts'
import { VerifierCollector } from './verifier-collector.ts'

export const USER: ApiKind<User> = { apiVersion: API_VERSION, kind: 'User', plural: 'users' }

export interface UserControllerOptions extends UnclaimedTopicsOptions {
  /** By the Cluster's namespace. Undefined until its `spec.security` has been applied. */
  readonly accessOf: (namespace: string) => ClientAccess | undefined
}

/** Undefined: too little is known yet to change the status. */
type Reconciler = (user: User) => Promise<UserOutcome | undefined> | UserOutcome | undefined

const RESYNC_MS = 60_000
const USERS_PER_BATCH = 200

export class UserController {
  readonly #options: UserControllerOptions
  readonly #users = new Map<string, User>()
  /** By key: deleted Users whose credentials may be left. */
  readonly #deleted = new Map<string, readonly User[]>()
  /** The uids of the Users that are known not to own their Secrets. */
  readonly #unowned = new Set<string>()
  /** By the Cluster's namespace. */
  readonly #collectors = new Map<string, VerifierCollector>()
  /** By namespace. A Cluster may be deleted just before its Users, and its verifier Secret stays. */
  readonly #lastClusters = new Map<string, Cluster>()
  readonly #matches = new WeakMap<User, string>()
  readonly #queue: WorkQueue
  readonly #collections: WorkQueue
  readonly #watches: { close(): void }[] = []
  readonly #resyncTask: PeriodicTask

  constructor(options: UserControllerOptions) {
    const { timers, random, logger, observer } = options
    const shared = { timers, random, logger, observer }
    this.#options = options
    this.#resyncTask = new PeriodicTask(timers, RESYNC_MS, () => this.#resync())
    this.#queue = new WorkQueue({
      ...shared,
      name: 'users',
      maxBatch: USERS_PER_BATCH,
      process: (keys) => this.#process(keys),
    })
    this.#collections = new WorkQueue({
      ...shared,
      name: 'verifiers',
      process: (namespaces) => workOnEach(namespaces, logger, (namespace) => this.#collect(namespace)),
    })
  }

  start(): void {
    const { api, namespaces, logger, random } = this.#options
    for (const namespace of namespaces ?? [undefined]) {
      const options = {
        selection: namespace === undefined ? {} : { namespace },
        logger,
        random,
        prepare: received<User>,
      }
      this.#watches.push(watchObjects(api, USER, (event) => this.#onUsers(event), options))
    }
    this.#resyncTask.runNow()
  }

  /** The Cluster of a namespace, its grants or its {@link ClientAccess} changed. */
  clusterChanged(namespace: string): void {
    for (const user of this.#usersOf(namespace)) this.#queue.add(keyOf(user))
  }

  async close(): Promise<void> {
    this.#resyncTask.cancel()
    for (const watch of this.#watches) watch.close()
    await Promise.all([this.#queue.close(), this.#collections.close()])
  }

  #resync(): void {
    for (const key of this.#users.keys()) this.#queue.add(key)
    for (const namespace of this.#collectors.keys()) this.#collections.add(namespace)
  }

  #onUsers(event: ObjectEvent<User>): void {
    for (const user of event.type === 'sync' ? event.items : [event.object]) {
      const key = keyOf(user)
      const before = this.#users.get(key)
      if (event.type === 'delete') {
        this.#users.delete(key)
        this.#unowned.delete(user.metadata.uid)
        // `kubectl delete --cascade=orphan` keeps the Secret.
        const isOrphaning = [before, user].some((each) => each?.metadata.finalizers?.includes('orphan'))
        if (!isOrphaning) this.#deleted.set(key, [...(this.#deleted.get(key) ?? []), user])
      } else {
        this.#users.set(key, user)
        if (before?.spec.password?.verifierId !== user.spec.password?.verifierId) this.#release(before)
      }
      const verifierId = before?.status?.verifierId
      if (verifierId !== this.#users.get(key)?.status?.verifierId) this.#abandon(user, verifierId)
      this.#queue.add(key)
    }
  }

  #release(user: User | undefined): void {
    const verifierId = user?.spec.password?.verifierId
    if (user !== undefined && verifierId !== undefined) this.#collectors.get(homeOf(user))?.release(verifierId)
  }

  #abandon(user: User, verifierId: string | undefined): void {
    if (verifierId !== undefined) this.#collectors.get(homeOf(user))?.abandon(verifierId)
  }

  #usersOf(namespace: string): User[] {
    return [...this.#users.values()].filter((user) => homeOf(user) === namespace)
  }

  /** One User at a time, which bounds the load on the API server. */
  async #process(keys: readonly string[]): Promise<ReadonlyMap<string, Outcome>> {
    const outcomes = new Map<string, Outcome>()
    const attempt = async (key: string, work: () => Promise<void>): Promise<void> => {
      try {
        await work()
      } catch (error) {
        this.#options.logger.warn({ err: error, user: key }, 'could not reconcile a User; retrying')
        outcomes.set(key, 'retry')
      }
    }
    for (const key of keys) await attempt(key, () => this.#cleanUp(key))
    const users = keys
      .flatMap((key) => this.#users.get(key) ?? [])
      .filter((user) => user.metadata.deletionTimestamp === undefined && !this.#deleted.has(keyOf(user)))
    for (const [namespace, group] of Map.groupBy(users, homeOf)) {
      let reconciler: Promise<Reconciler> | undefined
      const reconcile: Reconciler = async (user) => (await (reconciler ??= this.#reconcilerFor(namespace)))(user)
      for (const user of group) await attempt(keyOf(user), () => this.#reconcile(user, reconcile))
    }
    return outcomes
  }

  async #reconcile(user: User, reconcile: Reconciler): Promise<void> {
    const { api } = this.#options
    if (await hasLostOwner(api, user.metadata)) return
    let outcome: UserOutcome | undefined
    try {
      // Also for a User that is refused, or whose Cluster is.
      if (user.status?.secretName !== undefined && !this.#unowned.has(user.metadata.uid)) {
        await removeOwnerReference(api, user)
        this.#unowned.add(user.metadata.uid)
      }
      outcome = await reconcile(user)
    } catch (error) {
      outcome = forbiddenOutcome(error)
    }
    if (outcome === undefined) return
    await this.#writeStatus(user, outcome)
    if (outcome.issued !== undefined && allowsNewCredentials(user)) {
      await api.patch(USER, refOf(user), [{ op: 'remove', path: annotationPointer(ALLOW_NEW_CREDENTIALS_ANNOTATION) }])
    }
  }

  /** Removes the credentials of the Users of this name that were deleted on purpose. */
  async #cleanUp(key: string): Promise<void> {
    const { api, logger } = this.#options
    const deleted = this.#deleted.get(key)
    for (const user of deleted ?? []) {
      if (!(await wasDeletedOnPurpose(api, user.metadata))) continue
      this.#release(user)
      if (!needsSecret(user) && user.status?.secretName === undefined) continue
      try {
        const cluster = this.#lastClusters.get(homeOf(user))
        if (cluster !== undefined) await (await IssuedCredentials.read(api, cluster))?.forget(user)
        await deleteUserSecret(api, user)
      } catch (error) {
        // Without access to Secrets, retries would never end.
        if (!(error instanceof ApiError) || error.status !== 403) throw error
        logger.warn({ err: error, user: key }, 'not allowed to delete the Secret of a deleted User')
      }
    }
    if (this.#deleted.get(key) === deleted) this.#deleted.delete(key)
  }

  async #reconcilerFor(namespace: string): Promise<Reconciler> {
    const { api, clock, clusterOf, accessOf } = this.#options
    const cluster = clusterOf(namespace)
    if (cluster === 'unknown') return () => undefined
    if (cluster === undefined) {
      return () => failure('NoCluster', `The operator manages no Cluster in ${namespace}. Check spec.clusterNamespace.`)
    }
    if (cluster.spec.security === undefined) {
      return () => failure('SecurityDisabled', `The Cluster in ${namespace} has no spec.security.`)
    }
    this.#lastClusters.set(namespace, cluster)
    const access = accessOf(namespace)
    const issuedCredentials = access && (await IssuedCredentials.read(api, cluster))
    if (access === undefined || issuedCredentials === undefined) {
      const pending = failure(
        'ClusterPending',
        `The Cluster in ${namespace} is not reconciled yet. See its conditions.`,
      )
      return ({ metadata, status }) => (status?.observedGeneration === metadata.generation ? undefined : pending)
    }
    if (!this.#collectors.has(namespace)) this.#collectors.set(namespace, new VerifierCollector())
    const { problems } = admitUsers(this.#usersOf(namespace), {
      namespace,
      topicNamespaces: cluster.spec.topicNamespaces ?? [],
    })
    const verifierStore = this.#verifierStore(cluster)
    const context = {
      ...access,
      api,
      verifierStore,
      issuedCredentials,
      verifiers: await verifierStore.read(),
      matches: this.#matches,
      nowMs: clock.wallMs(),
    }
    return (user) => {
      const problem = problems.get(user.metadata.uid)
      return problem === undefined ? reconcileCredentials(context, user) : { problem }
    }
  }

  async #writeStatus(user: User, { issued, problem }: UserOutcome): Promise<void> {
    const { api, clock } = this.#options
    const { generation: observedGeneration, resourceVersion } = user.metadata
    const ready =
      problem === undefined
        ? ({ status: 'True', reason: 'Reconciled', message: 'The credential and ACLs are accepted.' } as const)
        : ({ status: 'False', ...problem } as const)
    const status: UserStatus = {
      ...(issued ?? user.status),
      observedGeneration,
      principal: principalOf(user),
      conditions: withCondition(user.status?.conditions, { type: 'Ready', ...ready, observedGeneration }, clock),
    }
    if (canonicalText(status) === canonicalText(user.status ?? null)) return
    const operations = [
      { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion },
      { op: 'add', path: '/status', value: status },
    ] as const
    try {
      await api.patch(USER, refOf(user), operations, { subresource: 'status' })
    } catch (error) {
      if (status.verifierId !== user.status?.verifierId) this.#abandon(user, status.verifierId)
      // The User changed meanwhile, and its watch event requeues it.
      if (!(error instanceof StoreError) || (error.reason !== 'Invalid' && error.reason !== 'NotFound')) throw error
    }
  }

  async #collect(namespace: string): Promise<Outcome> {
    const { api, clock, clusterOf } = this.#options
    const cluster = clusterOf(namespace)
    if (cluster === 'unknown' || cluster?.spec.security === undefined) {
      this.#collectors.delete(namespace)
      return 'done'
    }
    // Verifiers that Kafka clients set cannot be recreated, so their Users are read consistently.
    const { items } = await api.list(USER, { namespace })
    const used = new Set([...items.map(received<User>), ...this.#usersOf(namespace)].map(verifierIdOf))
    await this.#collectors.get(namespace)?.collect(this.#verifierStore(cluster), used, clock.monotonicMs())
    return 'done'
  }

  #verifierStore({ metadata: { namespace, name } }: Cluster): SecretVerifierStore {
    return new SecretVerifierStore(
      this.#options.api,
      { namespace, name: verifierSecretName(name) },
      this.#options.logger,
    )
  }
}

/** RBAC, a quota or an admission policy of the User's namespace. */
function forbiddenOutcome(error: unknown): UserOutcome {
  if (error instanceof ApiError && error.status === 403) return failure('SecretsForbidden', error.message)
  throw error
}

function keyOf({ metadata }: User): string {
  return `${metadata.namespace}/${metadata.name}`
}

function homeOf({ metadata, spec }: User): string {
  return spec.clusterNamespace ?? metadata.namespace
}
