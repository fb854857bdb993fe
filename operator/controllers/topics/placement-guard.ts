/** Keeps the operator from placing an empty partition where the volumes have its records (docs/design/recovery.md, V14 and V15). Pure. */
import type { BrokerStorage } from '../../../crds/types/broker-storage.ts'
import type { ClusterState } from '../../../crds/types/cluster-state.ts'
import { recordedDeletions } from '../../../crds/types/deletions.ts'
import { NO_LEADER } from '../../../crds/types/partition-slice.ts'
import { placedCount, timelineOf } from '../../../crds/rules/recovery.ts'
import { topicNameOf, type Topic, type TopicStatus } from '../../../crds/types/topic.ts'
import type { BrokerFacts } from '../broker-facts.ts'
import type { LocatedEntry } from '../slice-view.ts'
import type { TopicProblem } from './topic-status.ts'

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
  const remedy = remedyOf(state)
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
  for (const { spec, status } of brokers.all()) {
    if (status?.storage === undefined || !mayOmit(status.storage, topicNameOf(topic))) continue
    const message = `broker ${spec.brokerId} has more stray data than its status can list, possibly under this name. To see the rest, delete listed stray data that you do not need. ${remedy}`
    return { reason: 'RecoveryNeeded', message }
  }
  return undefined
}

/** Explains a partition that its replicas refuse to open while a volume has another topic of its name. */
export function supersededProblem(
  topic: Topic,
  entries: readonly LocatedEntry[],
  state: ClusterState | undefined,
  brokers: BrokerFacts,
): TopicProblem | undefined {
  const refused = entries.find(
    ({ key, entry }) => entry.leader === NO_LEADER && entry.replicas.some((id) => brokers.isOffline(id, key)),
  )
  if (refused === undefined || state === undefined) return undefined
  const holder = [...brokers.all()].find(({ status }) =>
    status?.storage?.stray.some(
      ({ topicName, topicId, isSetAside }) =>
        topicName === topicNameOf(topic) && !isSetAside && topicId !== undefined && topicId !== refused.entry.topicId,
    ),
  )
  if (holder === undefined) return undefined
  const message = `partition ${refused.partition} is offline, and broker ${holder.spec.brokerId} has data of another topic id under this name. ${remedyOf(state)}`
  return { reason: 'RecoveryNeeded', message }
}

/** Whether the list, which is sorted by name, was cut off before it was past `topicName`. */
function mayOmit({ stray, strayCount }: BrokerStorage, topicName: string): boolean {
  const last = stray.at(-1)
  return strayCount > stray.length && last?.isSetAside === false && last.topicName <= topicName
}

function remedyOf(state: ClusterState): string {
  const { name, namespace } = state.metadata
  return `To recover from the volumes, which restarts all brokers, run: kubectl patch clusterstate ${name} -n ${namespace} --type merge -p '{"spec":{"recovery":{}}}'`
}
