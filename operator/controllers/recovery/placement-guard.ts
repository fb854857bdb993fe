/** Keeps the operator from placing an empty partition where the volumes have its records (docs/design/recovery.md, V14). Pure. */
import type { ClusterState } from '../../../crds/cluster-state.ts'
import { recordedDeletions } from '../../../crds/deletions.ts'
import { timelineOf } from '../../../crds/recovery.ts'
import { topicNameOf, type Topic, type TopicStatus } from '../../../crds/topic.ts'
import type { BrokerFacts } from '../broker-facts.ts'
import type { TopicProblem } from '../topic-status.ts'

/** `status.placed` of a Topic that has these entries now. It never shrinks within a timeline. */
export function placedRecord(
  topic: Topic,
  entries: readonly { readonly partition: number }[],
  state: ClusterState | undefined,
): TopicStatus['placed'] {
  if (state === undefined) return topic.status?.placed
  const present = new Set(entries.map(({ partition }) => partition))
  let partitions = placedCount(topic, state)
  while (present.has(partitions)) partitions++
  return partitions === 0 ? undefined : { timeline: timelineOf(state), partitions }
}

/** Why the `missing` partitions, in ascending order, must not be placed. */
export function placementProblem(
  topic: Topic,
  missing: readonly number[],
  state: ClusterState | undefined,
  brokers: BrokerFacts,
): TopicProblem | undefined {
  const [first] = missing
  if (first === undefined) return undefined
  if (state === undefined) {
    const message = `the ClusterState and the PartitionSlice entry of partition ${first} are missing`
    return first < (topic.status?.placed?.partitions ?? 0) ? { reason: 'RecoveryNeeded', message } : undefined
  }
  const { name, namespace } = state.metadata
  const remedy = `To recover from the volumes, which restarts all brokers, run: kubectl patch clusterstate ${name} -n ${namespace} --type merge -p '{"spec":{"recovery":{}}}'`
  if (first < placedCount(topic, state)) {
    return { reason: 'RecoveryNeeded', message: `the PartitionSlice entry of partition ${first} was lost. ${remedy}` }
  }
  for (const { spec, status } of brokers.all()) {
    const stray = status?.storage?.stray.find(
      ({ topicName, topicId, isSetAside }) =>
        topicName === topicNameOf(topic) &&
        !isSetAside &&
        topicId !== undefined &&
        // An established topic may grow beside the remains of an earlier one.
        (first === 0 || topicId === topic.status?.topicId) &&
        !recordedDeletions(state).has(topicId),
    )
    if (stray === undefined) continue
    const message = `broker ${spec.brokerId} has data under this name that the metadata does not list. To start empty, delete its stray data ${stray.id}. ${remedy}`
    return { reason: 'RecoveryNeeded', message }
  }
  return undefined
}

function placedCount({ status }: Topic, state: ClusterState): number {
  return status?.placed?.timeline === timelineOf(state) ? status.placed.partitions : 0
}
