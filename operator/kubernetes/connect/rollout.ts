/** The Ready condition of a ConnectCluster whose objects are applied. Pure. */
import { isPodReady, podCondition, type Pod } from '../api.ts'
import type { Deployment } from './kinds.ts'
import { notReady, type Verdict } from './status.ts'

const STARTING_REASONS = new Set(['ContainerCreating', 'PodInitializing'])

export function rolloutVerdict(workers: number, deployment: Deployment | undefined, pods: readonly Pod[]): Verdict {
  const { observedGeneration, replicas = 0, updatedReplicas = 0, conditions = [] } = deployment?.status ?? {}
  const readyCount = pods.filter(isPodReady).length
  const message = `${readyCount} of ${workers} workers are ready.`
  const isRolledOut =
    observedGeneration === deployment?.metadata.generation && replicas === workers && updatedReplicas === workers
  if (isRolledOut && readyCount === workers) return { status: 'True', reason: 'WorkersReady', message }
  const problem =
    pods
      .filter((pod) => !isPodReady(pod))
      .map(podProblem)
      .find((each) => each !== undefined) ??
    conditions.find(({ type, status }) => type === 'ReplicaFailure' && status === 'True')?.message
  return problem === undefined
    ? notReady('WorkersStarting', message)
    : notReady('WorkerFailed', `${message} ${problem}`)
}

function podProblem(pod: Pod): string | undefined {
  const {
    metadata: { name, namespace },
    status,
  } = pod
  const scheduled = podCondition(pod, 'PodScheduled')
  if (scheduled?.status === 'False') return `Pod ${name} cannot be scheduled: ${scheduled.message ?? ''}`
  for (const container of [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]) {
    const { waiting, terminated = container.lastState?.terminated } = container.state ?? {}
    if (terminated !== undefined && terminated.exitCode !== 0) {
      return `Container ${container.name} exited with code ${terminated.exitCode} (${terminated.reason ?? 'Error'}). See kubectl logs -n ${namespace} ${name} -c ${container.name} --previous`
    }
    if (waiting?.reason !== undefined && !STARTING_REASONS.has(waiting.reason)) {
      return `Container ${container.name} of pod ${name}: ${waiting.reason}: ${waiting.message ?? ''}`
    }
  }
  return undefined
}
