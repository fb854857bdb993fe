/** Clients of a tiered run: consumers of old records, and an admin who turns tiering on and off. */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { fetchApi } from '../../broker/protocol/messages/01-fetch.ts'
import { listOffsetsApi } from '../../broker/protocol/messages/02-list-offsets.ts'
import { incrementalAlterConfigsApi } from '../../broker/protocol/messages/44-incremental-alter-configs.ts'
import * as recordBatch from '../../broker/protocol/records/record-batch.ts'
import type { Partition } from '../../broker/replication/partition.ts'
import { randomInt } from '../../common/random.ts'
import type { SimClient } from '../client.ts'
import type { TopicPlan } from '../topic-plan.ts'
import { validBatches } from '../workload.ts'
import type { TieringInvariants } from './invariants.ts'

const FETCH = { ...fetchApi, apiVersion: 13 }
const LIST_OFFSETS = { ...listOffsetsApi, apiVersion: 6 }
const ALTER_CONFIGS = { ...incrementalAlterConfigsApi, apiVersion: 1 }
const TOPIC_RESOURCE = 2
/** Followers answer it too. */
const DEBUGGING_REPLICA_ID = -2

/** Reads a partition from its start again and again, each time through another broker, and looks up timestamps. */
export async function reread(
  client: SimClient,
  invariants: TieringInvariants,
  topicName: string,
  index: number,
): Promise<void> {
  const { random } = client
  for (;;) {
    await client.sleep(randomInt(random, 200, 3000))
    const brokerId = client.anyBroker()
    const replica = invariants.cluster.brokers[brokerId]?.broker?.replicas.partition(topicName, index)
    if (replica === undefined) continue
    await findTimestamp(client, invariants, brokerId, replica)
    const { logStartOffset, highWatermark } = replica.log
    let offset: number | undefined =
      random.next() < 0.5 ? logStartOffset : randomInt(random, logStartOffset, highWatermark)
    for (let count = 0; count < 8 && offset !== undefined && offset < highWatermark; count++) {
      offset = await fetchFrom(client, invariants, brokerId, replica, offset)
    }
  }
}

/** Returns the offset to go on at; undefined after an error. `offset` is below the replica's high watermark. */
export function fetchFrom(
  client: SimClient,
  invariants: TieringInvariants,
  brokerId: number,
  replica: Partition,
  offset: number,
): Promise<number | undefined> {
  const { topicId, partition, key } = replica
  const { ledger } = invariants.cluster
  const maxBytes = randomInt(client.random, 1, 3000)
  const body = {
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes,
    isolationLevel: randomInt(client.random, 0, 1),
    sessionId: 0,
    sessionEpoch: -1,
    topics: [{ topicId, partitions: [{ partition, fetchOffset: offset, partitionMaxBytes: maxBytes }] }],
    forgottenTopicsData: [],
    rackId: '',
  }
  return client.call(brokerId, FETCH, body, ({ responses }) => {
    const found = responses[0]?.partitions[0]
    const what = `broker ${brokerId} was asked for ${key}@${offset}`
    if (found?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE && invariants.isRetained(replica, offset)) {
      ledger.fail('retained offsets are in range', what)
    }
    if (found?.errorCode !== ErrorCode.NONE) return undefined
    const records = validBatches(found.records)
    let nextOffset = offset
    for (const position of recordBatch.batchPositions(records)) {
      const baseOffset = recordBatch.baseOffset(records, position)
      if (baseOffset > nextOffset && !isGap(invariants, replica, nextOffset, baseOffset))
        ledger.fail('reads skip nothing', `${what}, and went on at ${baseOffset}`)
      nextOffset = recordBatch.nextOffset(records, position)
    }
    invariants.sawCommitted(replica, records, `a fetch from broker ${brokerId}`)
    return nextOffset
  })
}

/** Whether the offsets lie in a Mirror's empty batches, which consumers are not sent. */
function isGap(invariants: TieringInvariants, replica: Partition, fromOffset: number, toOffset: number): boolean {
  const batches = invariants.reference(replica).between(fromOffset, toOffset)
  return replica.entry.mirror !== undefined && batches.every(({ bytes }) => recordBatch.recordsCount(bytes, 0) === 0)
}

/** Asks for the timestamp of a stable batch. The answer must be the first retained batch that is as new. */
async function findTimestamp(
  client: SimClient,
  invariants: TieringInvariants,
  brokerId: number,
  replica: Partition,
): Promise<void> {
  const batches = invariants
    .reference(replica)
    .between(replica.log.logStartOffset, replica.log.lastStableOffset)
    .filter(
      ({ bytes, endOffset }) => recordBatch.recordsCount(bytes, 0) > 0 && endOffset <= replica.log.lastStableOffset,
    )
  const sought = batches[randomInt(client.random, 0, batches.length)]
  if (sought === undefined) return
  const timestamp = recordBatch.maxTimestamp(sought.bytes, 0)
  const topics = [{ name: replica.topicName, partitions: [{ partitionIndex: replica.partition, timestamp }] }]
  const body = { replicaId: DEBUGGING_REPLICA_ID, isolationLevel: 0, topics }
  const found = await client.call(brokerId, LIST_OFFSETS, body, (response) => response.topics[0]?.partitions[0])
  const current = invariants.cluster.brokers[brokerId]?.broker?.replicas.partition(replica.topicName, replica.partition)
  if (found?.errorCode !== ErrorCode.NONE || current !== replica) return
  const first = batches.find(
    ({ bytes, endOffset }) =>
      recordBatch.maxTimestamp(bytes, 0) >= timestamp && invariants.isRetained(replica, endOffset - 1),
  )
  if (first === undefined || (found.offset >= 0 && found.offset < first.endOffset)) return
  invariants.cluster.ledger.fail(
    'timestamps are found in both tiers',
    `broker ${brokerId} found ${timestamp} at ${replica.key}@${found.offset}, not at ${first.baseOffset}`,
  )
}

/** Turns tiering on. With `mayDisable` it then stops uploads or turns tiering off now and then, and turns it on again. */
export async function switchTiering(
  client: SimClient,
  invariants: TieringInvariants,
  { name, configs }: TopicPlan,
  mayDisable: boolean,
  isDone: () => boolean,
): Promise<void> {
  const localRetentionMs = configs?.['local.retention.ms']
  assert.ok(localRetentionMs !== undefined)
  const on = {
    'remote.storage.enable': 'true',
    'remote.log.copy.disable': 'false',
    'local.retention.ms': localRetentionMs,
  }
  const readOnly = { 'remote.log.copy.disable': 'true', 'local.retention.ms': '-2' }
  const off = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }
  for (let isOn = configs?.['remote.storage.enable'] === 'true'; !isOn || mayDisable;) {
    await client.sleep(randomInt(client.random, 3000, 30_000))
    if (isDone()) return
    const change: Record<string, string> = !isOn ? on : client.random.next() < 0.3 ? readOnly : off
    if (change === off) invariants.allowDisabling(name)
    if (await alterTopic(client, name, change)) isOn = !isOn
  }
}

/** Returns whether the change was acknowledged. */
async function alterTopic(
  client: SimClient,
  resourceName: string,
  change: Readonly<Record<string, string>>,
): Promise<boolean> {
  const configs = Object.entries(change).map(([name, value]) => ({ name, configOperation: 0, value }))
  const body = { resources: [{ resourceType: TOPIC_RESOURCE, resourceName, configs }], validateOnly: false }
  const code = await client.call(client.anyBroker(), ALTER_CONFIGS, body, ({ responses }) => responses[0]?.errorCode)
  client.trace.add('admin', `${resourceName} is to have ${JSON.stringify(change)}: ${code ?? 'no answer'}`)
  return code === ErrorCode.NONE
}
