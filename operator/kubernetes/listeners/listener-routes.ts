/**
 * Reconciles the TLSRoutes, Ingresses and Routes of a Cluster's listeners.
 *
 *  1. A kind is recorded in `status.routeKinds` before its first route is created, and until its last is deleted. So the routes of a
 *     removed listener are found after a restart, and a Cluster without routes causes no request.
 *  2. Every failure is a listener problem. Other projects' CRDs, webhooks and controllers must not hold up the brokers.
 *  3. Nothing is watched, since the kind may not exist. Each reconcile finds the served version again.
 */
import type { Cluster, RouteKind } from '../../../crds/types/cluster.ts'
import { refOf } from '../../../crds/types/resource.ts'
import type { ApiClient, ApiKind } from '../../../store/kubernetes/api-client.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { StoreError } from '../../../store/resource-store.ts'
import type { ClusterProblem } from '../../resources/cluster-problem.ts'
import type { KubernetesObject } from '../../resources/kubernetes-object.ts'
import { isRouted, listenersOf, serviceOrdinals, type RoutedListener } from '../../resources/listeners.ts'
import { labelsOf, selectorText } from '../../resources/names.ts'
import { route, ROUTE_KINDS, type RouteState } from '../../resources/routes.ts'
import { externalServiceName } from '../../resources/services.ts'
import type { LiveObject } from '../api.ts'
import { excerpt } from '../excerpt.ts'
import { APPLIED_ANNOTATION, applyObject, RefusedObjectError } from '../object-applier.ts'
import { listed, ROUTE_UNCONFIRMED } from './listener-problems.ts'

type LiveRoute = LiveObject & RouteState

interface Served {
  readonly type: ApiKind<LiveRoute>
  readonly routes: readonly LiveRoute[]
}

export interface RouteFindings {
  /** For `status.routeKinds`. */
  readonly kinds: readonly RouteKind[]
  readonly problems: readonly ClusterProblem[]
  /** Messages about routes that may work although no controller has confirmed them. */
  readonly doubts: readonly string[]
}

export class ListenerRoutes {
  readonly #api: ApiClient
  /** By route name, as are the hosts. */
  readonly #usable = new Set<string>()
  readonly #hosts = new Map<string, string>()

  constructor(api: ApiClient) {
    this.#api = api
  }

  /** Whether the last reconcile found that the route can carry connections. */
  isUsable(name: string): boolean {
    return this.#usable.has(name)
  }

  /** The host that the last reconcile found in an OpenShift Route. */
  generatedHost(name: string): string | undefined {
    return this.#hosts.get(name)
  }

  async reconcile(cluster: Cluster, brokerCount: number): Promise<RouteFindings> {
    this.#usable.clear()
    this.#hosts.clear()
    const routed = listenersOf(cluster).filter(isRouted)
    const kinds: RouteKind[] = []
    const problems: ClusterProblem[] = []
    for (const kind of new Set([...(cluster.status?.routeKinds ?? []), ...routed.map(({ type }) => type)])) {
      const listeners = routed.filter(({ type }) => type === kind)
      const found = await this.#reconcileKind(cluster, kind, listeners, brokerCount).catch((error: unknown) => [
        failure(`${kind} objects cannot be listed or deleted`, error),
      ])
      if (listeners.length > 0 || found.length > 0) kinds.push(kind)
      problems.push(...found)
    }
    const isDoubt = ({ reason }: ClusterProblem): boolean => reason === ROUTE_UNCONFIRMED
    const doubts = problems.filter(isDoubt).map(({ message }) => message)
    return { kinds, problems: problems.filter((each) => !isDoubt(each)), doubts }
  }

  async #reconcileKind(
    cluster: Cluster,
    kind: RouteKind,
    listeners: readonly RoutedListener[],
    brokerCount: number,
  ): Promise<ClusterProblem[]> {
    const each = (reason: string, text: string): ClusterProblem[] =>
      listeners.map(({ name }) => ({ reason, message: `listener ${name}: ${text}` }))
    if (cluster.status?.routeKinds?.includes(kind) !== true) return each('RoutePending', 'its routes are being created')
    const served = await this.#list(cluster, kind)
    if (served === undefined) {
      const { group, ifMissing } = ROUTE_KINDS[kind]
      return each('RouteCrdMissing', `the API server does not serve ${kind} of ${group}. ${ifMissing}`)
    }
    const ordinals = serviceOrdinals(brokerCount)
    // First: a stale route may hold a host that another one now needs.
    const names = listeners.flatMap(({ name }) =>
      ordinals.map((ordinal) => externalServiceName(cluster, name, ordinal)),
    )
    await this.#deleteOthers(cluster, served, new Set(names))
    const problems: ClusterProblem[] = []
    for (const listener of listeners) problems.push(...(await this.#apply(cluster, listener, ordinals, served)))
    return problems
  }

  /** Undefined if no version of the kind is served. */
  async #list(cluster: Cluster, kind: RouteKind): Promise<Served | undefined> {
    const { group, versions, plural } = ROUTE_KINDS[kind]
    const selection = { namespace: cluster.metadata.namespace, labelSelector: selectorText(labelsOf(cluster)) }
    for (const version of versions) {
      const type: ApiKind<LiveRoute> = { apiVersion: `${group}/${version}`, kind, plural }
      try {
        return { type, routes: (await this.#api.list(type, selection)).items }
      } catch (error) {
        if (!(error instanceof ApiError) || error.status !== 404) throw error
      }
    }
    return undefined
  }

  async #deleteOthers(cluster: Cluster, { type, routes }: Served, wanted: ReadonlySet<string>): Promise<void> {
    for (const live of routes) {
      const { name, uid, deletionTimestamp, annotations = {}, ownerReferences = [] } = live.metadata
      // Labels prove nothing: `oc expose` copies a Service's, and OpenShift an Ingress's. A restore may drop the owner.
      const isOwn =
        ownerReferences.length === 0
          ? APPLIED_ANNOTATION in annotations
          : ownerReferences.some((owner) => owner.uid === cluster.metadata.uid)
      if (wanted.has(name) || !isOwn || deletionTimestamp !== undefined) continue
      await this.#api.delete(type, refOf(live), { preconditions: { uid } })
    }
  }

  /** Returns at most one problem of each reason, the most specific first. */
  async #apply(
    cluster: Cluster,
    listener: RoutedListener,
    ordinals: readonly (number | undefined)[],
    { type, routes }: Served,
  ): Promise<ClusterProblem[]> {
    const definition = ROUTE_KINDS[listener.type]
    const subject = (name: string): string => `listener ${listener.name}: ${listener.type} ${name}`
    const check = async (wanted: KubernetesObject): Promise<ClusterProblem | 'accepted' | 'pending'> => {
      const { name } = wanted.metadata
      const live = routes.find(({ metadata }) => metadata.name === name)
      if (live?.spec.host !== undefined) this.#hosts.set(name, live.spec.host)
      const isChanged = await applyObject(this.#api, cluster, wanted)
      const verdict = isChanged || live === undefined ? 'pending' : definition.verdict(live)
      if (verdict === 'accepted' || definition.isStatusOptional === true) this.#usable.add(name)
      if (typeof verdict === 'string') return verdict
      const why = excerpt([verdict.reason, verdict.message].filter(Boolean).join(': '))
      return { reason: 'RouteRejected', message: `${subject(name)} is rejected: ${why}` }
    }
    // A broker that is being drained may have no host left in the spec. Its route then stays as it is.
    const wanted = ordinals.flatMap((ordinal) => route(cluster, listener, ordinal, type.apiVersion) ?? [])
    const results = await Promise.all(
      wanted.map((each) =>
        check(each).catch((error: unknown) => failure(`${subject(each.metadata.name)} cannot be applied`, error)),
      ),
    )
    const problems = results.filter((result) => typeof result === 'object')
    const pending = wanted.filter((_, index) => results[index] === 'pending').map(({ metadata }) => metadata.name)
    if (pending.length > 0) {
      const reason = definition.isStatusOptional === true ? ROUTE_UNCONFIRMED : 'RoutePending'
      problems.push({ reason, message: `${subject(listed(pending))}: ${definition.ifPending}` })
    }
    return problems.filter((problem) => problems.find(({ reason }) => reason === problem.reason) === problem)
  }
}

/** Rethrows what did not come from the API server. */
function failure(what: string, error: unknown): ClusterProblem {
  if (!(error instanceof StoreError || error instanceof RefusedObjectError)) throw error
  if (error instanceof RefusedObjectError && error.reason === 'NameConflict') {
    return {
      reason: 'RouteFailed',
      message: `${what}: it exists, and is not the operator's. Delete it, or rename the listener`,
    }
  }
  const cause = error instanceof RefusedObjectError ? (error.cause ?? error) : error
  const message = `${what}: ${excerpt((cause as Error).message)}`
  // Quotas and admission policies also answer with 403.
  return cause instanceof ApiError && cause.status === 403 && /cannot \w+ resource/.test(cause.message)
    ? { reason: 'RouteForbidden', message: `${message}. The chart grants access with operator.manageRoutes=true` }
    : { reason: 'RouteFailed', message }
}
