/**
 * Metrics of consumer groups by kafka_exporter's names, for the groups that this broker coordinates, with or without
 * members. Share groups have the same series under names of their own, so that dashboards of consumer groups don't count them.
 *
 * The snapshot is taken in one turn of the event loop: a lag is what lay between a committed offset and the high watermark
 * at one moment, or the one that another leader told just before. A commit beyond it counts as 0.
 * Partitions that no longer exist have no metrics. Bounded: with more committed offsets than a limit only sums per
 * topic are told.
 */
import { progressOf, type CommittedOffsetView, type GroupViews } from '../coordinator/group/group-view.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { familiesText, labelsOf, labelText, type LabelledRow, type MetricFamily } from './metric-family.ts'
import type { Ends } from '../replication/partition-ends.ts'

export interface GroupSources {
  readonly groups: GroupViews
  readonly metadata: Pick<MetadataCache, 'partition'>
  /** As far as they are known. */
  readonly ends: Ends
  /** The most series of one metric. */
  readonly maxSeries: number
  /** `ottla.metrics.partition.enable`; default: true. */
  readonly isPerPartition?: boolean
}

/** A name longer than this is no label that anybody can use, and thousands of them would fill the memory of who scrapes. */
export const MAX_GROUP_ID_LENGTH = 1024

interface GroupRow extends LabelledRow {
  readonly memberCount: number
}

interface TopicRow {
  readonly group: GroupRow
  readonly topicName: string
  offset: number
  /** Undefined where the lag of a partition is not known here. */
  lag: number | undefined
}

interface OffsetRow {
  readonly topic: TopicRow
  readonly partition: number
  readonly offset: number
  readonly lag: number | undefined
  readonly pendingDeadLetterCount: number | undefined
}

/** The text of all metrics of groups, as of the call. */
export function groupMetrics(sources: GroupSources): Iterable<string> {
  const [consumers, shares] = [new Snapshot(sources), new Snapshot(sources)]
  for (const group of sources.groups.groups()) {
    const [snapshot, label] = group.type === 'share' ? [shares, 'sharegroup'] : [consumers, 'consumergroup']
    if (group.groupId.length > MAX_GROUP_ID_LENGTH || snapshot.groups.length >= sources.maxSeries) {
      snapshot.leftOut++
      continue
    }
    const row = { labels: labelText({ [label]: group.groupId }), memberCount: group.memberCount }
    snapshot.groups.push(row)
    for (const offset of group.offsets()) snapshot.add(row, offset)
  }
  return textOf(consumers, shares)
}

/** Numbers and references alone: the text is made afterwards, a little at a time. */
class Snapshot {
  readonly groups: GroupRow[] = []
  readonly topics: TopicRow[] = []
  readonly offsets: OffsetRow[] = []
  /** Those with pending dead letters. They stay when other offsets are left out, since an alert depends on them. */
  readonly pending: OffsetRow[] = []
  leftOut = 0
  readonly #sources: GroupSources
  #topicsOfGroup = new Map<string, TopicRow>()
  #arePartitionsTold = true

  constructor(sources: GroupSources) {
    this.#sources = sources
  }

  /** The offsets of one group come one after the other. */
  add(group: GroupRow, committed: CommittedOffsetView): void {
    const { topicName, partition, offset, pendingDeadLetterCount } = committed
    const { metadata, maxSeries, ends, isPerPartition = true } = this.#sources
    const end = ends.get(topicName)?.[partition]
    if (end === undefined && metadata.partition(topicName, partition) === undefined) return
    const lag = end === undefined ? undefined : Math.max(0, end - progressOf(committed))
    const topic = this.#topicOf(group, topicName)
    if (topic === undefined) return
    topic.offset += offset
    topic.lag = lag === undefined || topic.lag === undefined ? undefined : topic.lag + lag
    const row = { topic, partition, offset, lag, pendingDeadLetterCount }
    if ((pendingDeadLetterCount ?? 0) > 0 && this.pending.length < maxSeries) this.pending.push(row)
    if (!isPerPartition) return
    if (!this.#arePartitionsTold) this.leftOut++
    else if (this.offsets.length < maxSeries) this.offsets.push(row)
    else {
      // A part of the groups would look like the whole: then rather none.
      this.#arePartitionsTold = false
      this.leftOut += this.offsets.length + 1
      this.offsets.length = 0
    }
  }

  #topicOf(group: GroupRow, topicName: string): TopicRow | undefined {
    if (this.topics.at(-1)?.group !== group) this.#topicsOfGroup = new Map()
    let topic = this.#topicsOfGroup.get(topicName)
    if (topic !== undefined) return topic
    if (this.topics.length >= this.#sources.maxSeries) {
      this.leftOut++
      return undefined
    }
    topic = { group, topicName, offset: 0, lag: 0 }
    this.#topicsOfGroup.set(topicName, topic)
    this.topics.push(topic)
    return topic
  }
}

interface Families {
  readonly offsets: readonly MetricFamily<OffsetRow>[]
  readonly topics: readonly MetricFamily<TopicRow>[]
  readonly groups: readonly MetricFamily<GroupRow>[]
}

const labelsOfTopic = ({ group, topicName }: TopicRow): string => `${group.labels},topic="${topicName}"`
const labelsOfOffset = ({ topic, partition }: OffsetRow): string => `${labelsOfTopic(topic)},partition="${partition}"`

function* snapshotText({ groups, topics, offsets }: Snapshot, families: Families): Generator<string, void> {
  yield* familiesText(families.offsets, offsets, labelsOfOffset)
  yield* familiesText(families.topics, topics, labelsOfTopic)
  yield* familiesText(families.groups, groups, labelsOf)
}

function* textOf(consumers: Snapshot, shares: Snapshot): Generator<string, void> {
  yield* snapshotText(consumers, { offsets: OFFSET_FAMILIES, topics: TOPIC_FAMILIES, groups: GROUP_FAMILIES })
  yield* snapshotText(shares, SHARE_FAMILIES)
  yield* familiesText([PENDING_FAMILY], shares.offsets.length > 0 ? shares.offsets : shares.pending, labelsOfOffset)
  const leftOut = consumers.leftOut + shares.leftOut
  yield [
    '# HELP ottla_metrics_consumergroup_leftout Groups and offsets whose series are omitted because of ottla.metrics.group.series.max',
    '# TYPE ottla_metrics_consumergroup_leftout gauge',
    `ottla_metrics_consumergroup_leftout ${leftOut}\n`,
  ].join('\n')
}

const OFFSET_FAMILIES: readonly MetricFamily<OffsetRow>[] = [
  {
    name: 'kafka_consumergroup_current_offset',
    type: 'gauge',
    help: 'Committed offset of the group in the partition',
    value: ({ offset }) => offset,
  },
  {
    name: 'kafka_consumergroup_lag',
    type: 'gauge',
    help: 'Offsets between the committed one and the end of the partition',
    value: ({ lag }) => lag,
  },
]

const TOPIC_FAMILIES: readonly MetricFamily<TopicRow>[] = [
  {
    name: 'kafka_consumergroup_current_offset_sum',
    type: 'gauge',
    help: 'Sum of the committed offsets of the group in the topic',
    value: ({ offset }) => offset,
  },
  {
    name: 'kafka_consumergroup_lag_sum',
    type: 'gauge',
    help: 'Sum of the lags of the group in the topic',
    value: ({ lag }) => lag,
  },
]

const GROUP_FAMILIES: readonly MetricFamily<GroupRow>[] = [
  {
    name: 'kafka_consumergroup_members',
    type: 'gauge',
    help: 'Members of the group',
    value: ({ memberCount }) => memberCount,
  },
]

const shareGauge = <Row>(name: string, help: string, value: MetricFamily<Row>['value']): MetricFamily<Row> => ({
  name: `ottla_sharegroup_${name}`,
  type: 'gauge',
  help,
  value,
})

const PENDING_FAMILY = shareGauge<OffsetRow>(
  'pending_dead_letters',
  'Records that wait for their dead letter to be written',
  ({ pendingDeadLetterCount }) => pendingDeadLetterCount,
)

const SHARE_FAMILIES: Families = {
  offsets: [
    shareGauge('start_offset', 'First unfinished offset of the group in the partition', ({ offset }) => offset),
    shareGauge('lag', 'Offsets of the partition that are neither accepted nor archived', ({ lag }) => lag),
  ],
  topics: [
    shareGauge('start_offset_sum', 'Sum of the start offsets of the group in the topic', ({ offset }) => offset),
    shareGauge('lag_sum', 'Sum of the lags of the group in the topic', ({ lag }) => lag),
  ],
  groups: [shareGauge('members', 'Members of the group', ({ memberCount }) => memberCount)],
}
