/** One sample a minute of the numbers whose trend shows a problem, and of the Cluster. It starts empty with each process. */
import { asError } from '../../../common/as-error.ts'
import type { Cluster } from '../../../crds/types/cluster.ts'
import { isInternalTopic, type Topic } from '../../../crds/types/topic.ts'
import type { Broker } from '../../broker.ts'
import { progressOf, topicsReadBy, type GroupViews } from '../../coordinator/group/group-view.ts'
import { MAX_GROUP_ID_LENGTH } from '../../metrics/group-metrics.ts'
import { GroupStalls } from '../../metrics/group-stalls.ts'
import type { Subject } from './problems.ts'

export type Measure =
  | 'brokerEpoch'
  | 'recordsIn'
  | 'progress'
  | 'consumerLag'
  | 'shareLag'
  | 'deadLetterOffset'
  | 'exhausted'
  | 'mirrorLost'
  | 'mirrorBehind'
  | 'staleTopicStatus'
  | 'staleClusterStatus'

export interface Series {
  readonly measure: Measure
  readonly subject: Subject
  /** The index is the age in minutes. A series ends when a sample lacks it. */
  readonly values: readonly number[]
}

/** Readings of the same measure and subject are added up. */
export type Reading = readonly [Measure, Subject, value: number]
export type ReadCluster = () => Promise<Cluster | undefined>

export const SAMPLE_INTERVAL_MS = 60_000
const MAX_AGE_MINUTES = 75
const MAX_SERIES = 10_000

const keyOf = (measure: Measure, { brokerId, topic, group }: Subject): string =>
  [measure, brokerId, topic, group].join()

export class HealthHistory {
  /** Only on Kubernetes. */
  cluster: Cluster | undefined
  /** Why the last sample is incomplete. */
  failure: string | undefined
  readonly stalls = new GroupStalls()
  #series = new Map<string, Series>()

  async sample(broker: Broker, groups: GroupViews, nowMs: number, readCluster?: ReadCluster): Promise<void> {
    try {
      const active = [...groups.groups()].filter(({ memberCount }) => memberCount > 0)
      await broker.ends.refresh(topicsReadBy(active))
      this.stalls.sample(active, broker.ends)
      this.add(brokerReadings(broker, nowMs), statusReadings(broker, this.cluster), groupReadings(broker, groups))
      this.cluster = await readCluster?.()
      this.failure = undefined
    } catch (error) {
      this.cluster = undefined
      this.failure = asError(error).message
    }
  }

  add(...sample: readonly Iterable<Reading>[]): void {
    const next = new Map<string, Series & { values: [number, ...number[]] }>()
    for (const [measure, subject, value] of sample.values().flatMap((readings) => readings)) {
      const key = keyOf(measure, subject)
      const series = next.get(key)
      if (series !== undefined) series.values[0] += value
      else if (next.size < MAX_SERIES && (subject.group?.length ?? 0) <= MAX_GROUP_ID_LENGTH)
        next.set(key, { measure, subject, values: [value, ...this.values(measure, subject).slice(0, MAX_AGE_MINUTES)] })
    }
    this.#series = next
  }

  all(): Iterable<Series> {
    return this.#series.values()
  }

  values(measure: Measure, subject: Subject = {}): readonly number[] {
    return this.#series.get(keyOf(measure, subject))?.values ?? []
  }
}

function* brokerReadings({ metadata, replicas, shares, mirroring }: Broker, nowMs: number): Generator<Reading> {
  for (const { brokerId, brokerEpoch } of metadata.brokers()) yield ['brokerEpoch', { brokerId }, brokerEpoch]
  let recordsIn = 0
  for (const { topicName, stats } of replicas.partitions())
    if (!isInternalTopic(topicName)) recordsIn += stats.recordsIn
  yield ['recordsIn', {}, recordsIn]
  for (const { groupId: group, topicName: topic, counts } of shares?.views() ?? [])
    if (counts.exhausted > 0) yield ['exhausted', { group, topic }, counts.exhausted]
  for (const { report } of mirroring?.mirrors ?? []) {
    for (const [topic, { partitions, lostOffsets = 0, caughtUpAt }] of Object.entries(report.topics)) {
      if (lostOffsets > 0) yield ['mirrorLost', { topic }, lostOffsets]
      if (caughtUpAt === undefined || nowMs - Date.parse(caughtUpAt) > SAMPLE_INTERVAL_MS)
        yield ['mirrorBehind', { topic }, partitions]
    }
  }
}

/** Brokers may not read the operator's Lease, so they watch for work that it leaves undone. */
function* statusReadings({ metadata }: Broker, cluster: Cluster | undefined): Generator<Reading> {
  if (cluster !== undefined && isStatusStale(cluster))
    yield ['staleClusterStatus', {}, cluster.status?.observedGeneration ?? 0]
  const stale = [...metadata.topicResources()].filter(isStatusStale).length
  if (stale > 0) yield ['staleTopicStatus', {}, stale]
}

function isStatusStale({ metadata, status }: Cluster | Topic): boolean {
  return metadata.deletionTimestamp === undefined && status?.observedGeneration !== metadata.generation
}

function* groupReadings({ ends }: Broker, groups: GroupViews): Generator<Reading> {
  for (const group of groups.groups()) {
    const isShare = group.type === 'share'
    if (group.memberCount === 0 && !isShare) continue
    for (const [topic, offsets] of Map.groupBy(group.offsets(), ({ topicName }) => topicName)) {
      const subject = { group: group.groupId, topic }
      let [progress, lag] = [0, 0]
      for (const committed of offsets) {
        const behind = ends.lag(topic, committed.partition, progressOf(committed), { skipsDeleted: true })
        if (typeof behind === 'number') lag += behind
        progress += committed.offset
        if ((committed.pendingDeadLetterCount ?? 0) > 0) yield ['deadLetterOffset', subject, committed.offset]
      }
      if (lag === 0 || group.memberCount === 0) continue
      yield ['progress', subject, progress]
      yield [isShare ? 'shareLag' : 'consumerLag', subject, lag]
    }
  }
}
