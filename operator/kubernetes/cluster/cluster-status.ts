import type { Clock } from '../../../common/clock.ts'
import { DRAINED_CONDITION, isFenced, type Broker, type DrainedReason } from '../../../crds/types/broker.ts'
import type { Cluster, ClusterStatus } from '../../../crds/types/cluster.ts'
import { BALANCED_CONDITION } from '../../../crds/types/cluster-balance.ts'
import type { Condition } from '../../../crds/types/resource.ts'
import { withCondition } from '../../controllers/conditions.ts'
import type { ClusterSize } from '../../planner/cluster-size.ts'
import type { Collocation } from '../../planner/collocation.ts'
import type { RollStep } from '../../planner/rolling.ts'
import type { ClusterProblem } from '../../resources/cluster-problem.ts'
import { canonicalText } from '../../resources/hash.ts'
import { BROKER_CONTAINER, podName, selectorLabels, selectorText } from '../../resources/names.ts'
import { isPodReady, podCondition, type Pod } from '../api.ts'
import { lastValidConfig } from './cluster-config.ts'
import { isHeld, stoppedCondition } from './cluster-hold.ts'
import type { ClusterView } from '../cluster-view.ts'
import { excerpt, namesOf } from '../excerpt.ts'
import { brokerFinding, type Incident } from '../incidents.ts'
import { listenersReady } from '../listeners/listener-problems.ts'
import type { RouteFindings } from '../listeners/listener-routes.ts'
import { orphanedData } from './orphaned-data.ts'
import { tooManyPartitions } from './partition-count.ts'
import { collocatedReplicas } from './shared-nodes.ts'
import { TIERED_STORAGE_READY } from './tiered-storage.ts'
import { VOLUMES_EXPANDABLE, type VolumeGrowth } from '../volumes/volume-expander.ts'
import type { Replacing } from '../volumes/volume-replacer.ts'
import type { Connector } from '../../../crds/types/connect.ts'
import { readyCondition } from '../connect/status.ts'
import { rotationCondition } from '../security/authority-secret.ts'
import type { BrokerSecrets } from '../security/broker-secrets.ts'

type Told = Omit<Condition, 'lastTransitionTime' | 'observedGeneration' | 'type'>

/** What one look at a cluster found and did. */
export interface ClusterFindings {
  readonly view: ClusterView | undefined
  /** Undefined where the spec is refused or held. */
  readonly size: ClusterSize | undefined
  /** Undefined while the StatefulSet is being changed. */
  readonly roll: RollStep | undefined
  readonly problem: ClusterProblem | undefined
  /** The most severe first. */
  readonly incidents?: readonly Incident[]
  readonly collocation?: Collocation
  /** Of a secured cluster whose spec is applied. */
  readonly secrets?: BrokerSecrets | undefined
  /** Undefined where the spec is refused. */
  readonly listenerProblems?: readonly ClusterProblem[]
  /** Undefined where the spec is refused. */
  readonly routes?: RouteFindings
  /** Undefined without `spec.tieredStorage`. */
  readonly tieredStorage?: Told | undefined
  /** Undefined without `spec.storage.maxSize`. */
  readonly growth?: VolumeGrowth | undefined
  readonly replacing?: Replacing | undefined
  readonly balance?: Told | undefined
  /** Of all namespaces. */
  readonly connectors?: readonly Connector[] | undefined
  readonly clusterId: string | undefined
  readonly listeners: ClusterStatus['listeners']
}

/** The status that a Cluster should have; the very object that it has when nothing differs. Pure. */
export function clusterStatus(cluster: Cluster, findings: ClusterFindings, clock: Clock): ClusterStatus {
  const { view, clusterId, listeners, listenerProblems, secrets, collocation, tieredStorage, growth } = findings
  const { generation } = cluster.metadata
  // A condition that is left out stays as it is, and one that is undefined is removed.
  const told: readonly (readonly [string, Told | undefined])[] = [
    ['Ready', readiness(cluster, findings)],
    ['Progressing', progress(cluster, findings)],
    ['Degraded', degradation(findings)],
    ...(secrets ? [['RotatingCa', rotationCondition(cluster, secrets.authorities)] as const] : []),
    ['OrphanedData', orphanedData([...(view?.brokers.values() ?? [])])],
    ...(listenerProblems
      ? [['ListenersReady', listenersReady(listenerProblems, findings.routes?.doubts)] as const]
      : []),
    ['TooManyPartitions', tooManyPartitions(view)],
    ...(collocation ? [['CollocatedReplicas', collocatedReplicas(cluster, collocation)] as const] : []),
    [TIERED_STORAGE_READY, tieredStorage],
    [VOLUMES_EXPANDABLE, growth?.condition],
    [BALANCED_CONDITION, findings.balance],
    ['ReplacingVolumes', findings.replacing?.condition],
    ['ConnectorsReady', failingConnectors(cluster, findings)],
    ['Stopped', stoppedCondition(view)],
  ]
  let conditions: readonly Condition[] | undefined = cluster.status?.conditions
  const isBucketUsed =
    tieredStorage !== undefined &&
    [...(view?.brokers.values() ?? [])].some(({ status }) => status?.tieredStorage?.hasWritten)
  for (const [type, condition] of told) {
    if (condition === undefined) {
      conditions = conditions?.filter((each) => each.type !== type)
      continue
    }
    const before = conditions?.find((each) => each.type === type)
    const next = { type, ...condition, observedGeneration: generation }
    if (before !== undefined && canonicalText({ ...before, ...next }) === canonicalText(before)) continue
    conditions = withCondition(conditions, next, clock)
  }
  const { volumeSizes, volumeReplacement, routeKinds: knownKinds = [], ...kept } = cluster.status ?? {}
  const routeKinds = findings.routes?.kinds ?? knownKinds
  const status: ClusterStatus = {
    ...kept,
    ...(findings.replacing?.record !== undefined && { volumeReplacement: findings.replacing.record }),
    ...(growth !== undefined && { volumeSizes: growth.sizes }),
    ...(routeKinds.length > 0 && { routeKinds }),
    observedGeneration: generation,
    lastValidConfig: lastValidConfig(cluster),
    ...(conditions !== undefined && { conditions }),
    ...(view !== undefined && {
      brokers: view.pods.size,
      readyBrokers: [...view.pods.keys()].filter((brokerId) => isBrokerReady(brokerId, findings)).length,
      selector: selectorText(selectorLabels(cluster)),
    }),
    ...(view !== undefined && versionsOf(view)),
    ...(isBucketUsed && { tieredStorageInUse: true }),
    ...(clusterId !== undefined && { clusterId }),
    ...(listeners !== undefined && { listeners }),
  }
  const isSame = cluster.status !== undefined && canonicalText(cluster.status) === canonicalText(status)
  return isSame ? cluster.status : status
}

function isBrokerReady(brokerId: number, { view, incidents = [] }: ClusterFindings): boolean {
  const pod = view?.pods.get(brokerId)
  const hasIncident = incidents.some((incident) => incident.brokerId === brokerId && incident.kind === 'broker')
  return pod !== undefined && isPodReady(pod) && view?.isLive(brokerId) === true && !hasIncident
}

/** For the brokers' health check, which may not read Connectors. It does not affect `Ready`. */
function failingConnectors(cluster: Cluster, { connectors = [] }: ClusterFindings): Told | undefined {
  const names = connectors
    .filter((each) => each.metadata.namespace === cluster.metadata.namespace && readyCondition(each)?.status !== 'True')
    .map(({ metadata }) => metadata.name)
  if (names.length === 0) return undefined
  const message = `see the status of ${names.sort().slice(0, 3).join(', ')}${names.length > 3 ? ' and others' : ''}`
  return { status: 'False', reason: 'ConnectorsNotReady', message }
}

function degradation({ incidents = [] }: ClusterFindings): Told {
  const failures = incidents.filter(({ kind }) => kind !== 'pending')
  const [worst] = failures
  if (worst === undefined)
    return { status: 'False', reason: 'NoIncident', message: 'no node, network or disk fault is known' }
  const more = failures.length > 3 ? [`And ${failures.length - 3} more.`] : []
  const message = [...failures.slice(0, 3).map((each) => each.message), ...more].join(' ')
  return { status: 'True', reason: worst.reason, message }
}

function readiness(cluster: Cluster, findings: ClusterFindings): Told {
  const { view, size, problem, incidents } = findings
  const stopped = stoppedCondition(view)
  if (stopped !== undefined) return { ...stopped, status: 'False' }
  if (problem !== undefined) return { status: 'False', ...problem }
  const degraded = degradation(findings)
  if (degraded.status === 'True') {
    const reason = incidents?.[0]?.kind === 'broker' ? 'BrokersNotReady' : degraded.reason
    return { status: 'False', reason, message: degraded.message }
  }
  const heldCount = view !== undefined && isHeld(view) ? (view.statefulSet?.spec.replicas ?? 0) : 0
  const count = heldCount > 0 ? heldCount : countOf(cluster, size)
  const message = notReadyText(cluster, count, view)
  return message === undefined
    ? { status: 'True', reason: 'BrokersReady', message: `all ${count} brokers are ready` }
    : { status: 'False', reason: 'BrokersNotReady', message }
}

/** How many brokers there are to be: as many as before, while fewer are refused. */
function countOf(cluster: Cluster, size: ClusterSize | undefined): number {
  return size?.refusal === undefined ? cluster.spec.brokers : size.brokers
}

/** Which of the first `count` brokers aren't ready, and why; undefined if all are. */
function notReadyText(cluster: Cluster, count: number, view: ClusterView | undefined): string | undefined {
  const missing: string[] = []
  for (let ordinal = 0; ordinal < count; ordinal++) {
    const pod = view?.pods.get(ordinal)
    if (pod !== undefined && isPodReady(pod) && view?.isLive(ordinal) === true) continue
    missing.push(
      `${podName(cluster, ordinal)} ${pod === undefined ? 'does not exist yet' : stateOf(pod, view?.brokers.get(ordinal))}`,
    )
  }
  if (missing.length === 0) return undefined
  const more = missing.length > 3 ? `; and ${missing.length - 3} more` : ''
  return `${missing.slice(0, 3).join('; ')}${more}`
}

function progress(cluster: Cluster, { view, size, roll, problem, replacing, incidents = [] }: ClusterFindings): Told {
  const blocked: Told = { status: 'False', reason: 'Blocked', message: 'see the condition Ready' }
  const stopped = stoppedCondition(view)
  if (stopped !== undefined) return { ...stopped, status: stopped.status === 'True' ? 'False' : 'True' }
  if (view !== undefined && isHeld(view))
    return {
      status: 'False',
      reason: 'Paused',
      message: 'changes of the spec and moves of replicas wait for the end of spec.paused',
    }
  if (size === undefined) return blocked
  if (replacing?.condition.status === 'True') return replacing.condition
  if (size.refusal !== undefined) return { status: 'False', reason: 'TooFewBrokers', message: size.refusal }
  const pods = view?.pods.size ?? 0
  if (size.drainFrom < size.brokers) {
    const [first, last] = [podName(cluster, size.drainFrom), podName(cluster, size.brokers - 1)]
    const whose = first === last ? first : `${first} to ${last}`
    const left = view?.entries.filter(([, { replicas }]) => replicas.some((id) => id >= size.drainFrom)).length ?? 0
    const message = `${whose} will be removed once the others have their replicas: ${left} partitions left`
    const hindrance = hindranceOf(view, size.drainFrom)
    return { status: 'True', reason: 'ScalingIn', message: hindrance ? `${message}. ${hindrance}` : message }
  }
  const isRestarting = roll?.type === 'wait' && roll.cause === 'Missing' && view?.brokers.has(roll.brokerId) === true
  if (size.brokers !== pods && !isRestarting) {
    const message = `scaling from ${pods} to ${size.brokers} broker pods`
    return { status: 'True', reason: size.brokers > pods ? 'ScalingOut' : 'ScalingIn', message }
  }
  // Who is to be restarted for that shows next.
  if (roll === undefined) {
    return { status: 'True', reason: 'Updating', message: 'the StatefulSet has just been changed' }
  }
  if (roll.type === 'restart') {
    return { status: 'True', reason: 'Restarting', message: `${podName(cluster, roll.brokerId)} restarts` }
  }
  if (roll.type === 'wait') return { status: 'True', reason: 'Restarting', message: waitText(cluster, roll, view) }
  const [incident] = incidents
  if (incident !== undefined && incident.kind !== 'pending') return blocked
  const notReady = notReadyText(cluster, countOf(cluster, size), view)
  if (notReady !== undefined) return { status: 'True', reason: 'Starting', message: notReady }
  if (problem !== undefined) return blocked
  if (incident !== undefined) return { status: 'True', reason: incident.reason, message: incident.message }
  return { status: 'False', reason: 'UpToDate', message: 'every broker matches the spec' }
}

/** Why brokers from `drainFrom` on can't give all their replicas away. */
function hindranceOf(view: ClusterView | undefined, drainFrom: number): string | undefined {
  const leaving = [...(view?.brokers.values() ?? [])].filter(({ spec }) => spec.brokerId >= drainFrom)
  const conditions = leaving.flatMap(({ status }) => status?.conditions ?? [])
  const reason: DrainedReason = 'NotEnoughBrokers'
  return conditions.find((condition) => condition.type === DRAINED_CONDITION && condition.reason === reason)?.message
}

function waitText(cluster: Cluster, step: RollStep & { type: 'wait' }, view: ClusterView | undefined): string {
  const name = podName(cluster, step.brokerId)
  const pod = view?.pods.get(step.brokerId)
  switch (step.cause) {
    case 'Missing':
      return `${name} restarts; the next follows when it is ready`
    case 'NotReady':
      return `no more brokers are restarted until ${name} is ready: it ${pod === undefined ? 'is missing' : stateOf(pod, view?.brokers.get(step.brokerId))}`
    case 'CatchingUp':
      return `the next broker follows when ${name} has caught up with ${namesOf(step.partitions)}`
    case 'SeveralBudgets':
      return `${name} can't be restarted: its pod has more than one PodDisruptionBudget; remove those that the operator did not create`
    case 'OthersCatchingUp':
      return step.partitions.length === 0
        ? `${name} restarts when its PodDisruptionBudget allows it`
        : `${name} restarts when other replicas have caught up with ${namesOf(step.partitions)}`
  }
}

/** What a pod that isn't ready is about, as the end of a sentence. */
function stateOf(pod: Pod, broker: Broker | undefined): string {
  if (pod.metadata.deletionTimestamp !== undefined) return 'is being stopped'
  const scheduled = podCondition(pod, 'PodScheduled')
  if (scheduled?.status === 'False') return `can't be scheduled: ${scheduled.message ?? scheduled.reason ?? ''}`
  const container = pod.status?.containerStatuses?.find(({ name }) => name === BROKER_CONTAINER)
  const waiting = container?.state?.waiting
  if (waiting?.reason !== undefined && waiting.reason !== 'ContainerCreating' && waiting.reason !== 'PodInitializing') {
    return `waits with ${waiting.reason}${waiting.message === undefined ? '' : `: ${excerpt(waiting.message)}`}`
  }
  const ended = container?.state?.terminated
  if (ended !== undefined) return `has ended (${ended.reason ?? 'Error'}, exit code ${ended.exitCode}) and starts again`
  if (container?.state?.running === undefined) return 'is being created'
  const problem = brokerFinding(broker, pod)
  if (problem !== undefined) return `is not ready (${problem.reason})`
  return isPodReady(pod) && broker !== undefined && isFenced(broker)
    ? 'is running but does not renew its Lease: check its log and its access to the Kubernetes API'
    : 'is starting or catching up'
}

/** A rollout replaces pods, so their age gives its direction. A version reported from a pod that is gone counts as oldest. */
function versionsOf({ brokers, pods }: ClusterView): Pick<ClusterStatus, 'version' | 'versionSummary'> {
  const reports = [...pods].map(([brokerId, { metadata }]) => {
    const { version, podUid } = brokers.get(brokerId)?.status ?? {}
    return { version, since: podUid === metadata.uid ? Date.parse(metadata.creationTimestamp) : 0 }
  })
  const versions = new Set(reports.sort((a, b) => a.since - b.since).map(({ version }) => version))
  const versionSummary = [...versions].filter((version) => version !== undefined).join(' -> ')
  return versionSummary === '' ? {} : { versionSummary, ...(versions.size === 1 && { version: versionSummary }) }
}
