import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { judgeStop, laggingPartitions } from '../../planner/stop-gate.ts'
import { nextRestart, type RollingPod, type RollStep } from '../../planner/rolling.ts'
import { BROKER_CONTAINER, podName, POD_HASH_ANNOTATION, START_CONFIG_ANNOTATION } from '../../resources/names.ts'
import type { PodTemplateObject } from '../../resources/pod-template.ts'
import { evict, isPodReady, POD, type Pod, type StatefulSet } from '../api.ts'
import type { ClusterView } from '../cluster-view.ts'
import type { Events } from '../events.ts'
import { namesOf } from '../excerpt.ts'

/** Set by `kubectl rollout restart`. */
const RESTARTED_ANNOTATION = 'kubectl.kubernetes.io/restartedAt'

/** The next step of a rolling restart, as `planner/rolling.ts` chooses it. Pure. */
export function nextRollStep(view: ClusterView, template: PodTemplateObject): RollStep {
  return nextRestart(view.statefulSet?.spec.replicas ?? 0, rollingPods(view, template), (brokerId) =>
    judgeStop(brokerId, view.entriesOf(brokerId), view),
  )
}

/**
 * Takes the next step of a rolling restart, and tells its reason; answers the step, or what it waits for. `view` was read right
 * before, as who is in sync may change at any time. The pod goes through the Eviction API, so that the PodDisruptionBudget is the
 * one lock, also beside `kubectl drain` and another operator. A broker that serves nobody is deleted outright, as it was read.
 * So is an unready pod that the stop gate lets go: the budget already counts it as down, and two of them would block each other.
 */
export async function rollCluster(
  api: ApiClient,
  events: Events,
  view: ClusterView,
  template: PodTemplateObject,
): Promise<RollStep> {
  const { cluster, pods, statefulSet } = view
  const { generation } = statefulSet?.metadata ?? {}
  const step = nextRollStep(view, template)
  if (step.type !== 'restart') return step
  const pod = pods.get(step.brokerId)
  const held = { type: 'wait', brokerId: step.brokerId, cause: 'OthersCatchingUp', partitions: [] } as const
  // The pod that follows is made from what the StatefulSet's controller has seen.
  if (pod === undefined || (statefulSet?.status?.observedGeneration ?? 0) < (generation ?? 0)) return held
  const { uid, resourceVersion } = pod.metadata
  if (step.isIdle || !isPodReady(pod)) await api.delete(POD, refOf(pod), { preconditions: { uid, resourceVersion } })
  else {
    const outcome = await evict(api, pod)
    if (outcome !== 'evicted') return outcome === 'held' ? held : { ...held, cause: 'SeveralBudgets' }
  }
  const name = podName(cluster, step.brokerId)
  events.tell(cluster, {
    type: 'Normal',
    reason: 'RestartingBroker',
    message: `${name}: ${restartReason(view, pod, template) ?? 'restarted'}`,
  })
  if (step.interrupted.length > 0) {
    const message = `${name} restarts, and ${namesOf(step.interrupted)} can't be written with acks=all meanwhile: more replicas than min.insync.replicas would keep them writable`
    events.tell(cluster, { type: 'Warning', reason: 'PartitionsInterrupted', message })
  }
  return step
}

/** Whether `kubectl rollout restart` was asked for and isn't through yet. Only the StatefulSet knows of it. Pure. */
export function isRestartRequested({ statefulSet, pods }: ClusterView): boolean {
  const requested = restartRequestOf(statefulSet)
  return requested !== undefined && [...pods.values()].some((pod) => !wasRestartedFor(pod, requested))
}

function restartRequestOf(statefulSet: StatefulSet | undefined): string | undefined {
  return statefulSet?.spec.template.metadata?.annotations?.[RESTARTED_ANNOTATION]
}

function wasRestartedFor({ metadata }: Pod, request: string): boolean {
  return metadata.annotations?.[RESTARTED_ANNOTATION] === request
}

function rollingPods(view: ClusterView, template: PodTemplateObject): RollingPod[] {
  return [...view.pods].map(([brokerId, pod]) => {
    const isServing = view.isLive(brokerId) || (hasServed(view, brokerId, pod) && !isTokenVoid(view, pod))
    return {
      brokerId,
      isDue: restartReason(view, pod, template) !== undefined && !(isServing && isLeaving(view, brokerId)),
      isServing,
      isReady: isPodReady(pod) && view.isLive(brokerId),
      isTerminating: pod.metadata.deletionTimestamp !== undefined,
      lagging: laggingPartitions(brokerId, view.incompleteOf(brokerId), view),
    }
  })
}

/** Whether the broker gives its replicas away since fewer brokers are wanted: its pod goes then, as it is. */
function isLeaving({ cluster, brokers }: ClusterView, brokerId: number): boolean {
  return brokerId >= cluster.spec.brokers && brokers.get(brokerId)?.spec.drain === true
}

/** Whether the broker was acknowledged in this pod, and its process runs still. */
function hasServed({ brokers }: ClusterView, brokerId: number, pod: Pod): boolean {
  const { podUid, incarnation, acknowledged } = brokers.get(brokerId)?.status ?? {}
  const container = pod.status?.containerStatuses?.find(({ name }) => name === BROKER_CONTAINER)
  const isAcknowledged = acknowledged !== undefined && acknowledged.incarnation === incarnation
  return podUid === pod.metadata.uid && isAcknowledged && container?.state?.running !== undefined
}

/** Whether the pod's ServiceAccount was deleted and made anew: its broker is nobody to the Kubernetes API, maybe for an hour. */
function isTokenVoid({ serviceAccount }: ClusterView, { metadata, spec }: Pod): boolean {
  if (serviceAccount === undefined || spec.serviceAccountName !== serviceAccount.metadata.name) return false
  return Date.parse(metadata.creationTimestamp) < Date.parse(serviceAccount.metadata.creationTimestamp)
}

/** Why a pod is to be replaced; undefined if it is as it should be. */
function restartReason(view: ClusterView, pod: Pod, template: PodTemplateObject): string | undefined {
  const { statefulSet } = view
  const has = pod.metadata.annotations ?? {}
  const wants = template.metadata.annotations
  const requested = restartRequestOf(statefulSet)
  if (requested !== undefined && !wasRestartedFor(pod, requested)) return `a restart was requested at ${requested}`
  if (isTokenVoid(view, pod)) return 'its ServiceAccount was recreated'
  if (has[POD_HASH_ANNOTATION] === wants[POD_HASH_ANNOTATION]) return undefined
  const imageOf = (containers: unknown): string | undefined =>
    (containers as Pod['spec']['containers']).find(({ name }) => name === BROKER_CONTAINER)?.image
  const [before, after] = [imageOf(pod.spec.containers), imageOf(template.spec['containers'])]
  if (before !== after) return `its image changes from ${before ?? '?'} to ${after ?? '?'}`
  return has[START_CONFIG_ANNOTATION] === wants[START_CONFIG_ANNOTATION]
    ? 'its pod template changed'
    : 'static configs or listeners changed'
}
