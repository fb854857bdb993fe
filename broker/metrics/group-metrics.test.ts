import assert from 'node:assert/strict'
import type { CommittedOffsetView } from '../coordinator/group/group-view.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { deleteTopicsApi } from '../protocol/messages/20-delete-topics.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { groupMetrics } from './group-metrics.ts'
import { partitionMetrics } from './partition-metrics.ts'
import { shareMetrics } from './share-metrics.ts'
import { newShareCounts } from '../share/share-view.ts'
import { committed, fakeGroup, fakeGroups } from '../testing/fake-groups.ts'
import { TestCluster } from '../testing/test-cluster.ts'

const MEMBER = { memberId: 'm', groupInstanceId: null, clientId: 'c', clientHost: '/127.0.0.1', assignment: [] }

describe('metrics of partitions and groups', () => {
  let cluster: TestCluster
  beforeEach(async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('orders', { partitions: 2 })
    for (const index of [0, 1]) {
      const records = encodeBatch({
        records: Array.from({ length: 10 * (index + 1) }, () => ({ timestamp: 1, key: null, value: 'v' })),
      })
      await cluster.call(produceApi, 9, {
        acks: -1,
        timeoutMs: 5000,
        topicData: [{ name: 'orders', partitionData: [{ index, records }] }],
      })
    }
  })
  afterEach(() => cluster.close())

  function scrape(
    groups: Readonly<Record<string, readonly CommittedOffsetView[]>> = {},
    maxSeries = 1000,
    isPerPartition = true,
  ): string[] {
    const { metadata, replicas } = cluster.broker
    const views = Object.entries(groups).map(([groupId, offsets]) =>
      fakeGroup(groupId, { committed: offsets, ...(groupId === 'busy' && { members: () => [MEMBER] }) }),
    )
    const text = [
      ...partitionMetrics({ brokerId: 0, metadata, replicas, isPerPartition }),
      ...groupMetrics({
        groups: fakeGroups(views),
        metadata,
        ends: cluster.broker.ends.all(),
        maxSeries,
        isPerPartition,
      }),
    ].join('')
    return text.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
  }

  const named = (lines: readonly string[], prefix: string): string[] => lines.filter((line) => line.startsWith(prefix))

  it('keep share groups apart, and leave their finished records out of the lag', () => {
    const { metadata, ends } = cluster.broker
    const offsets = [{ ...committed('orders', 0, 4), finishedCount: 2 }, committed('orders', 1, 20)]
    const groups = fakeGroups([fakeGroup('workers', { type: 'share', committed: offsets, members: () => [MEMBER] })])
    const lines = [...groupMetrics({ groups, metadata, ends: ends.all(), maxSeries: 10 })].join('').split('\n')
    assert.deepEqual(named(lines, 'kafka_consumergroup_'), [])
    assert.deepEqual(named(lines, 'ottla_sharegroup_'), [
      'ottla_sharegroup_start_offset{sharegroup="workers",topic="orders",partition="0"} 4',
      'ottla_sharegroup_start_offset{sharegroup="workers",topic="orders",partition="1"} 20',
      'ottla_sharegroup_lag{sharegroup="workers",topic="orders",partition="0"} 4',
      'ottla_sharegroup_lag{sharegroup="workers",topic="orders",partition="1"} 0',
      'ottla_sharegroup_start_offset_sum{sharegroup="workers",topic="orders"} 24',
      'ottla_sharegroup_lag_sum{sharegroup="workers",topic="orders"} 4',
      'ottla_sharegroup_members{sharegroup="workers"} 1',
    ])
  })

  it('keep pending dead letters when there are too many offsets', () => {
    const { metadata, ends } = cluster.broker
    const offsets = [0, 1].map((index) => ({ ...committed('orders', index, 4), pendingDeadLetterCount: 3 * index }))
    const groups = fakeGroups([fakeGroup('workers', { type: 'share', committed: offsets })])
    const lines = [...groupMetrics({ groups, metadata, ends: ends.all(), maxSeries: 1 })].join('').split('\n')
    assert.deepEqual(named(lines, 'ottla_sharegroup_pending'), [
      'ottla_sharegroup_pending_dead_letters{sharegroup="workers",topic="orders",partition="1"} 3',
    ])
  })

  it('have the names and labels of kafka_exporter', () => {
    const lines = scrape({ busy: [committed('orders', 0, 4), committed('orders', 1, 20)], empty: [] })
    assert.deepEqual(named(lines, 'kafka_consumergroup_'), [
      'kafka_consumergroup_current_offset{consumergroup="busy",topic="orders",partition="0"} 4',
      'kafka_consumergroup_current_offset{consumergroup="busy",topic="orders",partition="1"} 20',
      'kafka_consumergroup_lag{consumergroup="busy",topic="orders",partition="0"} 6',
      'kafka_consumergroup_lag{consumergroup="busy",topic="orders",partition="1"} 0',
      'kafka_consumergroup_current_offset_sum{consumergroup="busy",topic="orders"} 24',
      'kafka_consumergroup_lag_sum{consumergroup="busy",topic="orders"} 6',
      'kafka_consumergroup_members{consumergroup="busy"} 1',
      'kafka_consumergroup_members{consumergroup="empty"} 0',
    ])
    assert.deepEqual(named(lines, 'kafka_topic_partition'), [
      'kafka_topic_partition_current_offset{topic="orders",partition="0"} 10',
      'kafka_topic_partition_current_offset{topic="orders",partition="1"} 20',
      'kafka_topic_partition_oldest_offset{topic="orders",partition="0"} 0',
      'kafka_topic_partition_oldest_offset{topic="orders",partition="1"} 0',
      'kafka_topic_partitions{topic="orders"} 2',
      'kafka_topic_partition_leader{topic="orders",partition="0"} 0',
      'kafka_topic_partition_leader{topic="orders",partition="1"} 0',
      'kafka_topic_partition_leader_is_preferred{topic="orders",partition="0"} 1',
      'kafka_topic_partition_leader_is_preferred{topic="orders",partition="1"} 1',
      'kafka_topic_partition_replicas{topic="orders",partition="0"} 1',
      'kafka_topic_partition_replicas{topic="orders",partition="1"} 1',
      'kafka_topic_partition_in_sync_replica{topic="orders",partition="0"} 1',
      'kafka_topic_partition_in_sync_replica{topic="orders",partition="1"} 1',
      'kafka_topic_partition_under_replicated_partition{topic="orders",partition="0"} 0',
      'kafka_topic_partition_under_replicated_partition{topic="orders",partition="1"} 0',
    ])
    assert.deepEqual(named(lines, 'kafka_server_brokertopicmetrics_messagesin_total'), [
      'kafka_server_brokertopicmetrics_messagesin_total{topic="orders"} 30',
    ])
  })

  it('have totals in place of partitions, where those are turned off', () => {
    const groups = { busy: [committed('orders', 0, 4), committed('orders', 1, 20)] }
    const all = scrape(groups)
    const sizeBytes = named(all, 'kafka_log_log_size').reduce((sum, line) => sum + Number(line.split(' ')[1]), 0)
    const totals = [
      `ottla_topic_log_size_bytes{topic="orders"} ${sizeBytes}`,
      'ottla_topic_under_replicated_partitions{topic="orders"} 0',
    ]
    assert.ok(sizeBytes > 0)
    assert.deepEqual(
      new Set(scrape(groups, 1000, false)),
      new Set([...all.filter((line) => !line.includes('partition="')), ...totals]),
    )
  })

  it('keep what alerts need of share groups, where partitions are turned off', () => {
    const views = [0, 1].map((partition) => {
      const counts = { ...newShareCounts(), acquired: 5, exhausted: partition }
      return { groupId: 'g', topicName: 'orders', partition, inFlightCount: 1, counts }
    })
    const lines = [...shareMetrics({ sessionCount: 0, views: () => views }, false)].join('').split('\n')
    assert.deepEqual(named(lines, 'ottla_'), [
      'ottla_sharegroup_exhausted_records_total{sharegroup="g",topic="orders",partition="1"} 1',
      'ottla_sharegroup_dead_lettered_records_total{sharegroup="g",topic="orders",partition="1"} 0',
    ])
  })

  it('tell of a group without members, as long as it has offsets', () => {
    const lines = scrape({ idle: [committed('orders', 0, 3)] })
    assert.deepEqual(named(lines, 'kafka_consumergroup_lag{'), [
      'kafka_consumergroup_lag{consumergroup="idle",topic="orders",partition="0"} 7',
    ])
    assert.deepEqual(named(lines, 'kafka_consumergroup_members'), [
      'kafka_consumergroup_members{consumergroup="idle"} 0',
    ])
  })

  it('never tell a negative lag', () => {
    const lines = scrape({ ahead: [committed('orders', 0, 1000), committed('orders', 1, 15)] })
    assert.deepEqual(named(lines, 'kafka_consumergroup_lag'), [
      'kafka_consumergroup_lag{consumergroup="ahead",topic="orders",partition="0"} 0',
      'kafka_consumergroup_lag{consumergroup="ahead",topic="orders",partition="1"} 5',
      'kafka_consumergroup_lag_sum{consumergroup="ahead",topic="orders"} 5',
    ])
  })

  it('end with the topic', async () => {
    const groups = { g: [committed('orders', 0, 3), committed('never-was', 0, 3), committed('orders', 99, 3)] }
    assert.equal(named(scrape(groups), 'kafka_consumergroup_lag{').length, 1)
    await cluster.call(deleteTopicsApi, 4, { topicNames: ['orders'], timeoutMs: 5000 })
    await cluster.broker.metadata.waitFor(() => cluster.broker.metadata.topicCount === 0)
    const lines = scrape(groups)
    assert.deepEqual(
      lines.filter((line) => line.includes('topic=')),
      [],
    )
  })

  it('leave out what would be too much, and say so', () => {
    const offsets = [committed('orders', 0, 3), committed('orders', 1, 3)]
    const lines = scrape({ a: offsets, b: offsets, [`long${'g'.repeat(5000)}`]: offsets }, 3)
    assert.deepEqual(named(lines, 'kafka_consumergroup_lag{'), [], 'none rather than some')
    assert.equal(named(lines, 'kafka_consumergroup_lag_sum{').length, 2)
    assert.equal(named(lines, 'kafka_consumergroup_members{').length, 2)
    assert.deepEqual(named(lines, 'ottla_metrics_consumergroup_leftout'), ['ottla_metrics_consumergroup_leftout 5'])
    assert.deepEqual(named(scrape({ a: offsets }), 'ottla_metrics_consumergroup_leftout'), [
      'ottla_metrics_consumergroup_leftout 0',
    ])
  })

  it('escape the names of groups', () => {
    const lines = scrape({ 'a"b\nc': [committed('orders', 0, 3)] })
    assert.ok(lines.includes('kafka_consumergroup_members{consumergroup="a\\"b\\nc"} 0'))
  })
})
