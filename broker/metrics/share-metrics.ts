/** Delivery to share groups, by the partitions that this broker leads or has led. Imported only once a share consumer has fetched. */
import type { ShareCounts, SharePartitionView } from '../share/share-view.ts'
import { MAX_GROUP_ID_LENGTH } from './group-metrics.ts'
import { familiesText, labelsOf, labelText, type LabelledRow, type MetricFamily } from './metric-family.ts'

export interface ShareSources {
  readonly sessionCount: number
  views(): Iterable<SharePartitionView>
}

type Row = LabelledRow & SharePartitionView

const counter = (name: string, count: keyof ShareCounts, help: string): MetricFamily<Row> => ({
  name: `ottla_sharegroup_${name}_records_total`,
  type: 'counter',
  help,
  value: ({ counts }) => counts[count],
})

/** Alerts depend on these. */
const FAILURE_FAMILIES = [
  counter('exhausted', 'exhausted', 'Records that reached the delivery limit'),
  counter('dead_lettered', 'deadLettered', 'Records whose dead letter was committed'),
]

const PARTITION_FAMILIES: readonly MetricFamily<Row>[] = [
  {
    name: 'ottla_sharegroup_in_flight_records',
    type: 'gauge',
    help: 'Records that members hold',
    value: ({ inFlightCount }) => inFlightCount,
  },
  counter('delivered', 'acquired', 'Deliveries, including redeliveries'),
  counter('redelivered', 'redelivered', "Deliveries after a record's first"),
  counter('accepted', 'accepted', 'Records that members accepted'),
  counter('released', 'released', 'Records that members released'),
  counter('rejected', 'rejected', 'Records that members rejected'),
  counter('renewed', 'renewed', 'Locks that members renewed'),
  counter('expired', 'expired', 'Records whose lock ran out or whose session closed'),
  ...FAILURE_FAMILIES,
]

const SESSION_FAMILY: MetricFamily<number> = {
  name: 'kafka_server_sharesessioncache_sharesessionscount',
  type: 'gauge',
  help: 'Open share sessions',
  value: (count) => count,
}

/** The numbers are taken together, when the first chunk is requested. Unless `isPerPartition`, only failures are told. */
export function* shareMetrics(shares: ShareSources, isPerPartition = true): Generator<string, void> {
  const rows: Row[] = []
  for (const view of shares.views()) {
    if (view.groupId.length > MAX_GROUP_ID_LENGTH) continue
    if (!isPerPartition && view.counts.exhausted + view.counts.deadLettered === 0) continue
    const labels = labelText({ sharegroup: view.groupId, topic: view.topicName, partition: view.partition })
    rows.push({ ...view, counts: { ...view.counts }, labels })
  }
  yield* familiesText([SESSION_FAMILY], [shares.sessionCount], () => '')
  yield* familiesText(isPerPartition ? PARTITION_FAMILIES : FAILURE_FAMILIES, rows, labelsOf)
}
