import type { Clock } from '../../../common/clock.ts'
import { randomUuid, type Random } from '../../../common/random.ts'
import type { Cluster } from '../../../crds/types/cluster.ts'
import { securityLevel } from '../../../crds/types/cluster-security.ts'
import { clusterStateRef, type ClusterState } from '../../../crds/types/cluster-state.ts'
import type { ApiClient, ApiKind } from '../../../store/kubernetes/api-client.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { refOf, type ObjectRef } from '../../../crds/types/resource.ts'
import { StoreError, type ResourceStore } from '../../../store/resource-store.ts'
import { noteRestore } from '../../../store/note-restore.ts'
import { BrokerFacts } from '../../controllers/broker-facts.ts'
import type { SliceCache } from '../../controllers/slice-cache.ts'
import { findCollocation } from '../../planner/collocation.ts'
import type { ClusterSize } from '../../planner/cluster-size.ts'
import type { RollStep } from '../../planner/rolling.ts'
import { withoutBalanceAccess } from '../../resources/access.ts'
import { clusterObjects } from '../../resources/cluster-objects.ts'
import { clusterProblem, type ClusterProblem } from '../../resources/cluster-problem.ts'
import { withInstallation, withPullSecrets, type Installation } from '../../resources/installation.ts'
import type { KubernetesObject } from '../../resources/kubernetes-object.ts'
import { CLUSTER_LABEL } from '../../resources/names.ts'
import { podTemplate } from '../../resources/pod-template.ts'
import { CLUSTER, SERVICE, type LiveObject } from '../api.ts'
import { balanceCondition } from './balance-condition.ts'
import { BrokerAddresses } from '../listeners/broker-addresses.ts'
import { BrokerSize } from './broker-size.ts'
import { isOfDeleted, noteDeletionPolicy, removeDeletedData } from './cluster-data.ts'
import { currentSize, isHeld, reconcileHeld } from './cluster-hold.ts'
import { recoveryProblem, restoreProblem, sizeDuringRecovery } from './cluster-recovery.ts'
import { isRestartRequested, nextRollStep, rollCluster } from './cluster-roll.ts'
import { clusterStatus, type ClusterFindings } from './cluster-status.ts'
import { hasWantedSize, readCluster, type ClusterView } from '../cluster-view.ts'
import type { Events } from '../events.ts'
import { findIncidents, type Incident } from '../incidents.ts'
import { LastingWarnings } from './lasting-warnings.ts'
import { deferToLimitRanges } from './limit-ranges.ts'
import { findListenerProblems } from '../listeners/listener-problems.ts'
import { ListenerRoutes, type RouteFindings } from '../listeners/listener-routes.ts'
import { reconcileMirrorAccess } from './mirror-access.ts'
import { NewClaims, readClaims } from '../volumes/new-claims.ts'
import { applyObject, RefusedObjectError, removeOthers } from '../object-applier.ts'
import { opensGate, refreshConfigFiles, setBootstrapLabels, setReadinessGates } from './pod-marks.ts'
import { reconcileBrokerSecrets, type BrokerSecrets } from '../security/broker-secrets.ts'
import { renewCertificates } from './certificate-renewal.ts'
import { clientAccess, type ClientAccess } from '../security/client-access.ts'
import { downgradeProblem, recordSecurity, securityStage, type SecurityStage } from '../security/migration.ts'
import { warnOfIgnoredConfigs } from './ignored-configs.ts'
import { warnOfUnencryptedSasl } from '../listeners/unencrypted-sasl.ts'
import { guardReusedPorts } from '../listeners/reused-ports.ts'
import { warnOfSharedNodes } from './shared-nodes.ts'
import { namespacesBeyondReach, removeGrants, withinReach } from '../topics/topic-grants.ts'
import { tieredStorageReady } from './tiered-storage.ts'
import { countRetainedVolumes } from '../volumes/retained-volumes.ts'
import { deleteUnboundClaims } from '../volumes/unused-claims.ts'
import { VolumeExpander } from '../volumes/volume-expander.ts'
import { protectVolumes } from '../volumes/volume-protection.ts'
import { VolumeReplacer, withFormerClaims } from '../volumes/volume-replacer.ts'
import { makeWay, resizeVolumes, withFeasibleClaims } from '../volumes/volumes.ts'

/**
 * Makes a Cluster what its spec says. Level-based: each look reads the Cluster, what was made for it, and where its replicas
 * are, takes the steps that are due, and says in `status` how it is.
 *
 *  1. The ClusterState, with the cluster id, comes before the first broker. What is left of a deleted Cluster goes before that.
 *  2. The readiness gates and bootstrap labels come before all that can fail: without them no pod gets ready, or clients.
 *  3. How many brokers there are to be now (`planner/cluster-size.ts`), and who is drained.
 *  4. The objects of the cluster, by server-side apply, where they differ. A secured cluster's Secrets come first.
 *  5. One step of a rolling restart, if pods are due (`planner/rolling.ts`).
 *  6. What brokers and pods are told: racks, addresses, that their config has changed.
 *  7. One step of a volume's replacement (`volume-replacer.ts`).
 * A spec that can't be carried out stops steps 3 to 5 and leaves everything that runs as it is. Certificates are still renewed,
 * volumes still grow, and Mirrors still get their hosts and Secrets. So it is while the Cluster is paused or stopped (`cluster-hold.ts`).
 */
export interface ClusterControllerOptions {
  readonly api: ApiClient
  readonly store: ResourceStore
  readonly slices: SliceCache
  /** Another one of its name is none of its business. */
  readonly cluster: ObjectRef & { readonly uid: string }
  readonly clock: Clock
  readonly random: Random
  readonly events: Events
  /** Where Topics are looked after; undefined: everywhere. */
  readonly namespaces: readonly string[] | undefined
  /** Of brokers whose Cluster names none. */
  readonly defaultImage: string
  readonly installation?: Installation | undefined
  readonly connectors?: (() => ClusterFindings['connectors']) | undefined
}

/** What one reconcile has read. */
interface Pass {
  /** As requested. The one in `view` is the current stage of a migration to security. */
  readonly cluster: Cluster
  readonly view: ClusterView
  readonly state: ClusterState
}

/** What applying a spec has found. */
interface Applied extends Pick<ClusterFindings, 'roll' | 'problem' | 'secrets' | 'listenerProblems'> {
  readonly size: ClusterSize
  readonly routes: RouteFindings
}

type Outcome = 'done' | 'waiting'

/** Of these, objects are removed that a Cluster wants no more. */
const PRUNED_TYPES: readonly ApiKind<LiveObject>[] = [
  SERVICE,
  { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', plural: 'networkpolicies' },
]

/** How long a recovery waits for access to the granted namespaces: Helm brings it back after the Cluster is restored. */
const MAX_ACCESS_WAIT_MS = 60_000

export class ClusterController {
  readonly #options: ClusterControllerOptions
  readonly #size: BrokerSize
  readonly #addresses: BrokerAddresses
  readonly #routes: ListenerRoutes
  readonly #newClaims: NewClaims
  readonly #warnings: LastingWarnings
  readonly #expander: VolumeExpander
  readonly #replacer: VolumeReplacer
  #incidents: readonly Incident[] = []
  #collocatedPartitions: number | undefined
  #clientAccess: ClientAccess | undefined
  /** While brokers cannot be given access to a granted namespace. */
  #grantRefusedSinceMs: number | undefined

  constructor(options: ClusterControllerOptions) {
    this.#options = options
    this.#size = new BrokerSize(options.api, options.store, options.clock)
    this.#expander = new VolumeExpander(options)
    this.#replacer = new VolumeReplacer(options)
    this.#newClaims = new NewClaims(options.api)
    this.#warnings = new LastingWarnings(options.events, options.clock)
    this.#routes = new ListenerRoutes(options.api)
    this.#addresses = new BrokerAddresses(options.api, options.store, options.clock, this.#routes)
  }

  /** As the last reconcile found them. */
  get incidents(): readonly Incident[] {
    return this.#incidents
  }

  /** As the last reconcile counted them; undefined before the first. */
  get collocatedPartitions(): number | undefined {
    return this.#collocatedPartitions
  }

  /** As of the last secured spec that was applied. */
  get clientAccess(): ClientAccess | undefined {
    return this.#clientAccess
  }

  /** One look; `waiting`: something is under way, and is to be looked at again soon. Errors: StoreError. */
  async reconcile(): Promise<Outcome> {
    const { api, store, cluster: ref, namespaces, installation } = this.#options
    const found = await api.get(CLUSTER, ref)
    if (found?.metadata.uid !== ref.uid || found.metadata.deletionTimestamp !== undefined) return 'done'
    this.#tellOfReach(found)
    const installed = withInstallation(withinReach(found, namespaces), installation)
    const cluster = await deferToLimitRanges(api, installed)
    const state = await this.#ensureState(cluster)
    if (isOfDeleted(state, cluster) && (await removeDeletedData(api, store.namespace))) return 'waiting'
    await noteDeletionPolicy(api, cluster, state)
    const requested = await this.#readCluster(cluster, state)
    const stage = securityStage(requested, state)
    const view = { ...requested, cluster: withPullSecrets(stage.cluster, installation, requested.serviceAccount) }
    const pass = { cluster, view, state }
    await this.#prepare(pass)
    const problem = clusterProblem(cluster) ?? downgradeProblem(requested, state)
    if (problem !== undefined) return await this.#refuse(pass, problem)
    if (isHeld(view)) return await this.#heldSteps(pass, await this.#resizeWhileHeld(pass))
    return await this.#appliedSteps(pass, stage)
  }

  /** Comes before both lists of steps. */
  async #prepare({ cluster, view, state }: Pass): Promise<void> {
    const { api, store, events, clock } = this.#options
    await setReadinessGates(api, view, clock)
    await setBootstrapLabels(api, view)
    await this.#newClaims.mark(cluster, state)
    warnOfIgnoredConfigs(events, cluster)
    warnOfUnencryptedSasl(events, cluster)
    warnOfSharedNodes(events, view)
    const mirrorProblem = await reconcileMirrorAccess(api, store, view)
    if (mirrorProblem !== undefined) events.tell(cluster, { type: 'Warning', ...mirrorProblem })
  }

  async #appliedSteps(pass: Pass, stage: SecurityStage): Promise<Outcome> {
    const { cluster, view, state } = pass
    const applied = await this.#carryOut(view, state, stage)
    if ('reason' in applied) return await this.#refuse(pass, applied)
    const { size, roll, secrets, routes } = applied
    await this.#addresses.update(view, false, secrets)
    // A kubelet that looks before the ConfigMap has changed would see the change much later.
    await refreshConfigFiles(this.#options.api, view, secrets?.hash)
    await this.#ensureSize(state, size)
    const listeners = await this.#addresses.bootstrapServers(view)
    if (secrets !== undefined) this.#clientAccess = clientAccess(cluster, secrets, listeners)
    const rollout = roll?.type === 'done' ? 'done' : 'rolling'
    const replacing = await this.#replacer.reconcile(view, state.spec.recovery ? 'held' : rollout)
    const outcome = await this.#conclude(pass, { ...applied, listeners, replacing })
    // No watch reports that a route was accepted.
    return rollout === 'rolling' || size.drainFrom < size.brokers || routes.problems.length > 0 ? 'waiting' : outcome
  }

  /** For a Cluster that is paused or stopped, or whose spec is refused. */
  async #heldSteps(pass: Pass, problem: ClusterProblem | undefined): Promise<Outcome> {
    const { cluster, view, state } = pass
    await reconcileHeld(this.#options.api, view, state)
    await this.#addresses.update(view, true, undefined)
    const replacing = await this.#replacer.reconcile(view, 'held')
    const unchanged = { size: undefined, roll: { type: 'done' }, listeners: cluster.status?.listeners } as const
    const outcome = await this.#conclude(pass, { ...unchanged, problem, replacing })
    await this.#renewCertificates(view, state)
    return outcome
  }

  async #refuse(pass: Pass, problem: ClusterProblem): Promise<Outcome> {
    this.#options.events.tell(pass.cluster, { type: 'Warning', ...problem })
    return await this.#heldSteps(pass, problem)
  }

  /** Resolves with the problem to report, if any. */
  async #resizeWhileHeld({ view, state }: Pass): Promise<ClusterProblem | undefined> {
    const { api, events } = this.#options
    const claims = await readClaims(api, view.cluster, currentSize(view, state))
    return (await resizeVolumes(api, events, view.cluster, claims)) ?? recoveryProblem(state) ?? restoreProblem(state)
  }

  /** Part of both lists of steps: grows and protects the volumes, and writes the status. */
  async #conclude(
    { cluster, view, state }: Pass,
    findings: Omit<ClusterFindings, 'view' | 'clusterId'>,
  ): Promise<Outcome> {
    const { api, store } = this.#options
    const growth = await this.#expander.reconcile(view)
    const incidents = await this.#reportIncidents(view)
    this.#incidents = [...incidents, ...(growth?.incidents ?? [])]
    const collocation = findCollocation(view.entries, new BrokerFacts([...view.brokers.values()]).placement())
    this.#collocatedPartitions = collocation.collocated.length
    const { clusterId } = state.spec
    const tieredStorage = await tieredStorageReady(api, view, state)
    await this.#writeStatus(cluster, {
      view,
      incidents,
      growth,
      collocation,
      tieredStorage,
      balance: await balanceCondition(store),
      clusterId,
      ...findings,
    })
    this.#warnings.report(cluster)
    await protectVolumes(api, cluster)
    // No watch reports that a namespace is available again.
    const isWaiting = this.#grantRefusedSinceMs !== undefined || findings.replacing?.condition.status === 'True'
    return isWaiting ? 'waiting' : 'done'
  }

  /** From the cached slices, unless brokers may be added or removed, or a readiness gate opens (R7). */
  async #readCluster(cluster: Cluster, state: ClusterState): Promise<ClusterView> {
    const { api, store, slices } = this.#options
    const cached = await readCluster(api, store, cluster, await slices.latest())
    const isRoutine =
      state.spec.recovery === undefined && (hasWantedSize(cached) || isHeld(cached)) && !opensGate(cached)
    return isRoutine ? cached : await readCluster(api, store, cluster, await slices.read())
  }

  async #reportIncidents(view: ClusterView): Promise<readonly Incident[]> {
    const { api, events } = this.#options
    const incidents = view.cluster.spec.stopped === true ? [] : await findIncidents(api, view)
    for (const { kind, reason, message } of incidents) {
      events.tell(view.cluster, { type: kind === 'pending' ? 'Normal' : 'Warning', reason, message })
    }
    return incidents
  }

  #tellOfReach(cluster: Cluster): void {
    const beyond = namespacesBeyondReach(cluster, this.#options.namespaces)
    if (beyond.length === 0) return
    const message = `Topics of ${beyond.join(', ')} are ignored, as the operator does not watch that namespace: add it to watchNamespaces of the operator's chart`
    this.#warnings.add({ reason: 'NamespaceNotWatched', message })
  }

  /** Steps 3 to 5. Resolves with the problem if the spec is refused on the way. */
  async #carryOut(view: ClusterView, state: ClusterState, stage: SecurityStage): Promise<Applied | ClusterProblem> {
    const { api, events } = this.#options
    const { cluster } = view
    const recovering = recoveryProblem(state)
    let size = await this.#size.plan(view, currentSize(view, state))
    if (recovering === undefined) {
      await this.#size.drain(view, size)
      await this.#size.shrinkInternalTopics(size)
      await this.#size.announce(view, size)
    } else size = await sizeDuringRecovery(api, view, state, size)
    try {
      const secrets = await this.#secure(view, state, stage, size)
      if (secrets !== undefined && 'reason' in secrets) return secrets
      const { isSettled, problem: hindrance } = await this.#apply(view, size, recovering !== undefined)
      // New pods are made from what the StatefulSet's controller has seen: a change of it comes first.
      const roll = isSettled ? await this.#roll(view) : undefined
      if (recovering === undefined) await this.#size.removeGone(view, size)
      if (isSettled) await deleteUnboundClaims(api, events, view, state, this.#newClaims)
      const routes = await this.#routes.reconcile(cluster, size.brokers)
      const listenerProblems = [
        ...routes.problems,
        ...(await findListenerProblems(api, view, size.brokers, secrets?.files)),
      ]
      for (const each of listenerProblems) this.#warnings.add(each)
      const problem = hindrance ?? recovering ?? restoreProblem(state) ?? stage.problem ?? secrets?.problem
      return { size, roll, secrets, listenerProblems, routes, problem }
    } catch (error) {
      if (!(error instanceof RefusedObjectError)) throw error
      return { reason: error.reason, message: error.message }
    }
  }

  /** Undefined without `spec.security`. Errors: StoreError, RefusedObjectError. */
  async #secure(
    view: ClusterView,
    state: ClusterState,
    { isMigrating }: SecurityStage,
    size: ClusterSize,
  ): Promise<BrokerSecrets | ClusterProblem | undefined> {
    const { api, store, events, clock } = this.#options
    const { security } = view.cluster.spec
    if (security === undefined) return undefined
    const externalHosts = await this.#addresses.externalHosts(view)
    const secrets = await reconcileBrokerSecrets({
      api,
      events,
      view,
      state,
      isMigrating,
      externalHosts,
      brokerCount: size.brokers,
      nowMs: clock.wallMs(),
    })
    if ('reason' in secrets) return secrets
    if (secrets.problem !== undefined) events.tell(view.cluster, { type: 'Warning', ...secrets.problem })
    const caGeneration = secrets.authorities?.generation ?? state.spec.security?.caGeneration ?? 0
    await recordSecurity(store, state, { ...securityLevel(security), caGeneration }, isMigrating)
    return secrets
  }

  async #renewCertificates(view: ClusterView, state: ClusterState): Promise<void> {
    const { api, events, clock } = this.#options
    const inputs = { api, events, view, state, addresses: this.#addresses, nowMs: clock.wallMs() }
    this.#clientAccess = (await renewCertificates(inputs)) ?? this.#clientAccess
  }

  /** Step 4. Answers whether the StatefulSet was as it should be. Errors: StoreError, RefusedObjectError. */
  async #apply(
    view: ClusterView,
    { brokers }: ClusterSize,
    isRecovering: boolean,
  ): Promise<{ isSettled: boolean; problem: ClusterProblem | undefined }> {
    const { cluster, statefulSet, pods } = view
    const { api, events, clock, defaultImage, namespaces } = this.#options
    const owners = [...pods.values()].map(({ metadata: { name, uid } }) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      name,
      uid,
    }))
    const claims = await readClaims(api, cluster, brokers)
    const problem = await resizeVolumes(api, events, cluster, claims)
    // A StatefulSet that is made anew knows nothing of a restart that was asked for.
    const mayReplace = !isRestartRequested(view)
    const feasible = withFormerClaims(
      withFeasibleClaims(cluster, statefulSet, { mayReplace, mayGrow: problem === undefined }),
    )
    const image = cluster.spec.image ?? defaultImage
    const wanted = await guardReusedPorts(api, view, brokers, clusterObjects(feasible, image, brokers, owners))
    const isOfPods = ({ kind }: KubernetesObject): boolean => kind === 'StatefulSet'
    // Kubernetes refuses a binding to a Role that does not exist yet.
    const isBinding = ({ kind }: KubernetesObject): boolean => kind === 'RoleBinding'
    const refusals = new Map<string, Error>()
    for (const objects of [wanted.filter((each) => !isOfPods(each) && !isBinding(each)), wanted.filter(isBinding)])
      await Promise.all(objects.map((each) => this.#applyBesidePods(cluster, each, refusals)))
    this.#grantRefusedSinceMs = refusals.size === 0 ? undefined : (this.#grantRefusedSinceMs ?? clock.monotonicMs())
    await Promise.all(PRUNED_TYPES.map((type) => removeOthers(api, cluster, type, cluster.metadata.namespace, wanted)))
    await removeGrants(api, cluster, namespaces)
    const [forbidden] = [...refusals].find(([, error]) => error instanceof ApiError && error.status === 403) ?? []
    const mayWait = clock.monotonicMs() - (this.#grantRefusedSinceMs ?? 0) < MAX_ACCESS_WAIT_MS
    // The recovery could not recreate the Topics of that namespace, and brokers would refuse its Users.
    if (isRecovering && statefulSet === undefined && forbidden !== undefined && mayWait) {
      const message = `waiting up to ${MAX_ACCESS_WAIT_MS / 1000} s for the operator's access to the namespace ${forbidden}. If it was recreated, run helm upgrade`
      return { isSettled: false, problem: { reason: 'Recovering', message } }
    }
    // Last: what is refused before leaves the StatefulSet where it is.
    const isInTheWay = await makeWay(api, feasible, statefulSet, image, brokers)
    let isSettled = !isInTheWay
    for (const object of isInTheWay ? [] : wanted.filter(isOfPods)) {
      if (await applyObject(api, cluster, object)) isSettled = false
      this.#newClaims.expectAbsent(claims)
    }
    return { isSettled, problem }
  }

  /** A namespace that is granted, and is missing, being deleted, or takes no such object, holds up nothing but its own Topics. */
  async #applyBesidePods(cluster: Cluster, object: KubernetesObject, refusals: Map<string, Error>): Promise<void> {
    const { api } = this.#options
    const { namespace } = object.metadata
    try {
      await applyObject(api, cluster, object)
    } catch (error) {
      const reduced = error instanceof RefusedObjectError ? withoutBalanceAccess(object) : undefined
      if (reduced !== undefined) {
        await applyObject(api, cluster, reduced)
        const message =
          "brokers cannot report their load, as the operator may not grant access to LoadReports and ClusterBalances. Apply the RBAC of the operator's release"
        this.#warnings.add({ reason: 'BalancingForbidden', message })
        return
      }
      // NotFound: the object itself, where the server doesn't know yet what it refers to.
      const isOfNamespace =
        error instanceof RefusedObjectError ||
        (error instanceof ApiError && (error.status === 403 || error.status === 404) && error.reason !== 'NotFound')
      if (namespace === cluster.metadata.namespace || !isOfNamespace) throw error
      const message = `brokers can't be allowed to read the Topics of the namespace ${namespace}: ${error.message}. Fix that, or remove the namespace from spec.topicNamespaces`
      refusals.set(namespace, error)
      this.#warnings.add({ reason: 'NamespaceUnavailable', message })
    }
  }

  async #roll(view: ClusterView): Promise<RollStep> {
    const { api, store, slices, events, defaultImage } = this.#options
    const { cluster } = view
    const template = podTemplate(cluster, cluster.spec.image ?? defaultImage)
    const step = nextRollStep(view, template)
    // The stop gate needs a consistent read, and all objects were compared since the view was taken.
    return step.type === 'restart'
      ? await rollCluster(api, events, await readCluster(api, store, cluster, await slices.read()), template)
      : step
  }

  /** Step 1. The id that a Cluster was told before stays, should its ClusterState be lost: volumes know it. */
  async #ensureState(cluster: Cluster): Promise<ClusterState> {
    const { api, store, random, defaultImage } = this.#options
    const ref = clusterStateRef(store.namespace)
    const known = await store.get('ClusterState', ref)
    if (known !== undefined) return await noteRestore(store, known, cluster.spec.tieredStorage)
    const { restoreFrom, drillFrom } = cluster.spec.tieredStorage ?? {}
    const clusterId = cluster.status?.clusterId ?? randomUuid(random)
    const volumeCount = await countRetainedVolumes(api, cluster)
    const brokers = Math.max(cluster.spec.brokers, volumeCount)
    // A pinned image may be too old to report its volume. If it is not, its brokers request the recovery themselves.
    const isRecovery =
      (restoreFrom ?? drillFrom) !== undefined ||
      (volumeCount > 0 && (cluster.spec.image ?? defaultImage) === defaultImage)
    return await store.create({
      kind: 'ClusterState',
      metadata: { ...ref, labels: { [CLUSTER_LABEL]: cluster.metadata.name } },
      spec: {
        clusterId,
        brokers,
        config: {},
        nextProducerId: 0,
        ...(isRecovery && { recovery: {} }),
        ...(restoreFrom !== undefined && { restoreFrom }),
        ...(drillFrom !== undefined && { drillFrom }),
      },
    })
  }

  /** Brokers read there how many they are. */
  async #ensureSize(state: ClusterState, size: ClusterSize): Promise<void> {
    if (size.brokers === state.spec.brokers) return
    await this.#options.store.patch('ClusterState', refOf(state), [
      { op: 'test', path: '/spec/brokers', value: state.spec.brokers },
      { op: 'replace', path: '/spec/brokers', value: size.brokers },
    ])
  }

  async #writeStatus(cluster: Cluster, findings: ClusterFindings): Promise<void> {
    const { api, clock, connectors } = this.#options
    const status = clusterStatus(cluster, { ...findings, connectors: connectors?.() }, clock)
    if (status === cluster.status) return
    const { resourceVersion } = cluster.metadata
    try {
      await api.patch(
        CLUSTER,
        refOf(cluster),
        [
          { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion },
          { op: 'add', path: '/status', value: status },
        ],
        { subresource: 'status' },
      )
    } catch (error) {
      // It was changed meanwhile: the next look, which that change sets off, says how it is.
      if (!(error instanceof StoreError) || (error.reason !== 'Invalid' && error.reason !== 'NotFound')) throw error
    }
  }
}
