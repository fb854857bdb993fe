/**
 * The interleavings that the rules of docs/design/transactions.md exist for, each arranged step by step, so that it happens
 * with every seed. The invariants of an ordinary run judge the result.
 */
import assert from 'node:assert/strict'
import { reassignApi } from '../admin.ts'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { Admin } from '../admin.ts'
import * as apis from './apis.ts'
import { COMPACTED, INPUT, type TransactionContext } from './context.ts'
import { DrillCluster, SEGMENT_MS } from './drill-cluster.ts'
import { GROUP_PARTITION } from './invariants.ts'
import type { SimProducer } from './producer.ts'
import { transform } from './workload.ts'

const DRILLS = {
  lostPrepare,
  lostMarker,
  interruptedPrepare,
  deletedTopic,
  deposedCoordinator,
  timeout,
  commitAfterTimeout,
  lateEndTxn,
  lateProduce,
  repeatedAfterAbort,
  evictedProducers,
  lateConfirmation,
  overtakingBatch,
  lateMarker,
  markerForOldLeader,
  markerOfOldCoordinator,
  untaggedMarkers,
  abortAndPowerLoss,
  truncatedAbort,
  absentReplica,
  reassignedReplica,
  pendingOffset,
  abortedOffset,
  isolatedGroupCoordinator,
}
export type TransactionDrill = keyof typeof DRILLS
export const TRANSACTION_DRILLS = Object.keys(DRILLS) as TransactionDrill[]

/** Needs three brokers. */
export async function runTransactionDrill(drill: TransactionDrill, context: TransactionContext): Promise<void> {
  await DRILLS[drill](await DrillCluster.create(context))
  for (const node of context.brokers) if (!node.isStarted) node.start()
}

async function succeeds(step: Promise<boolean>): Promise<void> {
  assert.ok(await step, 'a request that has to succeed failed')
}

async function commitRecord(producer: SimProducer, topic = INPUT): Promise<void> {
  producer.begin()
  await succeeds(producer.send(topic))
  await succeeds(producer.commit())
}

/** T1: the decision to commit dies with its coordinator, and the next one aborts. */
async function lostPrepare(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(1)
  await succeeds(producer.send(INPUT))
  await cluster.stopReplication(cluster.coordinator)
  void producer.commit()
  await cluster.sleep()
  await cluster.crash(cluster.coordinator)
  await succeeds(producer.abort())
}

/** T2: a marker dies with its leader. */
async function lostMarker(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(2)
  await succeeds(producer.send(INPUT))
  await cluster.stopReplication(cluster.leader)
  await succeeds(producer.commit())
  await cluster.sleep()
  await cluster.crash(cluster.leader)
}

/** T2: the coordinator dies between Prepare and its markers. */
async function interruptedPrepare(cluster: DrillCluster): Promise<void> {
  void cluster.intercept('WriteTxnMarkersRequest')
  await commitRecord(await cluster.begin(2))
  await cluster.crash(cluster.coordinator)
}

/** T2: one topic of an open transaction is deleted. */
async function deletedTopic(cluster: DrillCluster): Promise<void> {
  const name = 'deleted'
  await new Admin().createTopic(cluster.client, { name, partitions: 1, replicas: 3, minIsr: 2, isCompacted: false })
  const producer = await cluster.begin(2)
  for (const topic of [name, INPUT]) await succeeds(producer.send(topic))
  await cluster.context.world.store.current?.delete('Topic', { namespace: LOCAL_NAMESPACE, name })
  await cluster.client.untilSeen(() => cluster.context.probe.leader(name, 0) === undefined)
  await succeeds(producer.commit())
}

/** T3: a commit is repeated at a coordinator that does not know that it was replaced. */
async function deposedCoordinator(cluster: DrillCluster): Promise<void> {
  const { coordinator, leader, follower } = cluster
  const { network } = cluster.context.world
  coordinator.storeLink.isCut = true
  for (const name of [leader.name, follower.name, 'client']) network.cut(name, coordinator.name)
  await cluster.whenReplaced(coordinator)
  const producer = await cluster.begin(2)
  await commitRecord(producer)
  network.mend('client', coordinator.name)
  await succeeds(producer.resumeCommit(coordinator.brokerId))
}

/** T4: a producer carries on after its transaction timed out. */
async function timeout(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(1, { timeoutMs: 1000 })
  await succeeds(producer.send(INPUT))
  await cluster.sleep(2000)
  if (await producer.send(COMPACTED)) await producer.commit()
  await producer.init(true)
  await commitRecord(producer)
}

/** T4: a commit that comes too late gets an error from which Kafka Streams recovers. */
async function commitAfterTimeout(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(2, { timeoutMs: 1000 })
  await succeeds(producer.send(INPUT))
  await cluster.sleep(2000)
  const { client, identity } = producer
  const coordinator = await client.until('a coordinator', () =>
    client.coordinator(identity.transactionalId, 'transaction'),
  )
  const answer = await client.call(
    coordinator,
    apis.endTxn2,
    { ...identity, committed: true },
    ({ errorCode }) => errorCode,
  )
  if (answer !== ErrorCode.PRODUCER_FENCED)
    cluster.context.ledger.fail('a late commit is fenced', `it got the error ${answer}`)
  await producer.init(true)
  await commitRecord(producer)
}

/** T4: a commit arrives after its retry, during the next transaction (KAFKA-17754). */
async function lateEndTxn(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(2)
  const committed = commitRecord(producer)
  const request = await cluster.intercept('EndTxnRequest')
  request.fail()
  await committed
  producer.begin()
  await succeeds(producer.send(INPUT))
  await request.deliver()
  await producer.abort()
}

/** T5: a batch arrives after its transaction was aborted. */
async function lateProduce(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(1)
  void producer.send(INPUT)
  const request = await cluster.intercept('ProduceRequest')
  await succeeds(producer.abort())
  await cluster.sleep()
  await request.deliver()
}

/** KafkaJS repeats an unanswered batch in its next transaction, under the same sequence. */
async function repeatedAfterAbort(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(1)
  const sent = producer.send(INPUT)
  const request = await cluster.intercept('ProduceRequest')
  await request.deliver()
  await succeeds(producer.abort())
  producer.begin()
  await succeeds(producer.add(INPUT))
  const respond = await request.deliver()
  respond()
  assert.ok(!(await sent), 'an aborted batch is not acknowledged again')
  await producer.abort()
}

/** The leader runs out of memory for producer state during a transaction. */
async function evictedProducers(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(2)
  await succeeds(producer.send(INPUT))
  const log = cluster.leader.broker?.replicas.partition(INPUT, 0)?.log ?? assert.fail('no leader')
  const all = new Map<number, number>()
  log.evictableProducers.countEvictable(all)
  log.evictableProducers.evict(all)
  await succeeds(producer.commit())
  await cluster.sleep(3000)
  assert.equal(log.lastStableOffset, log.nextOffset, 'an eviction leaves no transaction open')
}

/** T6: the abort marker overtakes the coordinator's confirmation. */
async function lateConfirmation(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(1)
  await succeeds(producer.add(INPUT))
  const sent = producer.send(INPUT)
  const respond = await (await cluster.intercept('AddPartitionsToTxnRequest')).deliver()
  await succeeds(producer.abort())
  await cluster.sleep()
  respond()
  await sent
}

/** T7: a new producer's second batch arrives while its first waits for a confirmation, or after that has failed. */
async function overtakingBatch(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(1)
  for (const topic of [INPUT, COMPACTED]) {
    await succeeds(producer.add(topic))
    const first = producer.send(topic)
    let held = await cluster.intercept('AddPartitionsToTxnRequest')
    if (topic === COMPACTED) {
      held.fail()
      held = await cluster.intercept('ProduceRequest')
    }
    const second = producer.send(topic)
    await cluster.sleep()
    const respond = await held.deliver()
    respond()
    assert.deepEqual([await first, await second], [true, true], 'no batch overtakes an earlier one')
  }
  await succeeds(producer.commit())
}

/** T8: an abort marker arrives after its retry, during the next transaction of the same epoch. */
async function lateMarker(cluster: DrillCluster, meanwhile?: (retry: () => void) => Promise<void>): Promise<void> {
  const producer = await cluster.begin(1)
  await succeeds(producer.send(INPUT))
  const [marker] = await Promise.all([cluster.intercept('WriteTxnMarkersRequest'), succeeds(producer.abort())])
  if (meanwhile === undefined) marker.fail()
  else await meanwhile(marker.fail)
  producer.begin()
  // The first attempt may go to a coordinator that is down.
  await producer.add(INPUT)
  await succeeds(producer.send(INPUT))
  void marker.deliver()
  await cluster.sleep()
  await succeeds(producer.commit())
}

/** T8: as {@link lateMarker}, at a broker that has restarted and leads again. */
function markerForOldLeader(cluster: DrillCluster): Promise<void> {
  return lateMarker(cluster, async (retry) => {
    retry()
    await cluster.crash(cluster.leader)
    cluster.leader.start()
    await cluster.client.untilSeen(
      () => cluster.context.probe.leader(INPUT, 0)?.entry.leader === cluster.leader.brokerId,
    )
  })
}

/** T8: as {@link lateMarker}, with the retry from the next coordinator. */
function markerOfOldCoordinator(cluster: DrillCluster): Promise<void> {
  return lateMarker(cluster, () => cluster.crash(cluster.coordinator))
}

/** T8: markers without a coordinator's tags, as from a manual abort, have only their epochs to be judged by. */
async function untaggedMarkers(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(2)
  await succeeds(producer.send(INPUT))
  await succeeds(producer.abort())
  await cluster.sleep()
  const { producerId, producerEpoch: epoch } = producer.identity
  const coordinatorEpoch = cluster.context.probe.leader(INPUT, 0)?.log.producerEntry(producerId)?.coordinatorEpoch ?? -1
  const abort = (producerEpoch: number, transactionVersion: number): Promise<number | undefined> => {
    const topics = [{ name: INPUT, partitionIndexes: [0] }]
    const markers = [
      { producerId, producerEpoch, coordinatorEpoch, transactionVersion, transactionResult: false, topics },
    ]
    return cluster.client.call(
      cluster.leader.brokerId,
      apis.writeTxnMarkers,
      { markers },
      (response) => response.markers[0]?.topics[0]?.partitions[0]?.errorCode,
    )
  }
  assert.equal(await abort(epoch, 2), ErrorCode.NONE, 'a repeated marker is accepted')
  producer.begin()
  await succeeds(producer.send(INPUT))
  await abort(epoch - 1, 0)
  await abort(epoch, 2)
  await succeeds(producer.commit())
}

/** T9 to T11: a transaction is read while it is open, is aborted in a later segment, and all brokers lose power. */
async function abortAndPowerLoss(cluster: DrillCluster): Promise<void> {
  await cluster.shortenSegments(INPUT)
  const producer = await cluster.begin(2)
  await succeeds(producer.send(INPUT))
  await cluster.sleep(2 * SEGMENT_MS)
  await cluster.consumer.poll()
  await succeeds(producer.abort())
  await commitRecord(producer)
  await cluster.checkpoint()
  await cluster.sleep(6000)
  for (const node of cluster.context.brokers) node.crash(true)
}

/** T10: a deposed leader truncates an aborted transaction, and a committed one takes its offsets. */
async function truncatedAbort(cluster: DrillCluster): Promise<void> {
  const producer = await cluster.begin(1)
  // The cut has to fall inside a segment.
  await commitRecord(producer)
  await cluster.sleep()
  await cluster.stopReplication(cluster.leader)
  producer.begin()
  void producer.send(INPUT, [{}, {}, {}])
  await cluster.sleep()
  await succeeds(producer.abort())
  await cluster.sleep()
  await cluster.crash(cluster.leader)
  await producer.init(true)
  await commitRecord(producer)
}

/** T12: a replica has a transaction's records, and is away for longer than `delete.retention.ms` after the abort. */
async function absentReplica(cluster: DrillCluster, whileAbsent?: () => Promise<void>): Promise<void> {
  await cluster.shortenSegments(COMPACTED)
  const producer = await cluster.begin(2)
  await succeeds(producer.send(COMPACTED))
  await cluster.crash(cluster.follower)
  await whileAbsent?.()
  await succeeds(producer.abort())
  for (let round = 0; round < 6; round++) {
    await commitRecord(producer, COMPACTED)
    await cluster.checkpoint()
    await cluster.sleep(2 * SEGMENT_MS)
  }
}

/** T12: the absent replica is moved away, and assigned again before it has deleted its log. */
async function reassignedReplica(cluster: DrillCluster): Promise<void> {
  const { leader, coordinator, follower, client, context } = cluster
  const reassign = async (...nodes: { brokerId: number }[]): Promise<void> => {
    const replicas = nodes.map(({ brokerId }) => brokerId)
    const topics = [{ name: COMPACTED, partitions: [{ partitionIndex: 0, replicas }] }]
    await client.call(leader.brokerId, reassignApi, { timeoutMs: 5000, topics }, () => true)
    await client.untilSeen(() => context.probe.leader(COMPACTED, 0)?.entry.replicas.length === replicas.length)
  }
  await absentReplica(cluster, () => reassign(leader, coordinator))
  await reassign(leader, coordinator, follower)
}

/** T13: the input's next owner starts just before the previous one commits. */
async function pendingOffset(cluster: DrillCluster): Promise<void> {
  const previous = await transformOneRecord(cluster)
  const next = await cluster.begin(2, { transactionalId: 'next' })
  const transformed = transform(cluster.consumer, next)
  await cluster.sleep()
  await succeeds(previous.commit())
  await succeeds(transformed)
  await succeeds(next.commit())
}

/** T13: a group coordinator loads an aborted offset. */
async function abortedOffset(cluster: DrillCluster): Promise<void> {
  await succeeds((await transformOneRecord(cluster)).abort())
  await cluster.sleep()
  await cluster.crash(cluster.node(cluster.context.probe.leader(...GROUP_PARTITION)?.entry.leader))
}

/** T13: a group coordinator has just lost its followers, which may have a new leader and newer offsets. */
async function isolatedGroupCoordinator(cluster: DrillCluster): Promise<void> {
  await succeeds((await transformOneRecord(cluster)).commit())
  const { consumer } = cluster
  const offset = await consumer.stableOffset()
  const node = cluster.node(cluster.context.probe.leader(...GROUP_PARTITION)?.entry.leader)
  await cluster.stopReplication(node)
  assert.equal(await consumer.fetchOffset(node.brokerId, false), offset)
  assert.equal(
    await consumer.fetchOffset(node.brokerId, true),
    undefined,
    'only a confirmed leader returns a stable offset',
  )
  await cluster.crash(node)
  assert.equal(await consumer.stableOffset(), offset)
}

/** Leaves the transaction open. */
async function transformOneRecord(cluster: DrillCluster): Promise<SimProducer> {
  const producer = await cluster.begin(1)
  await commitRecord(producer)
  await cluster.sleep(1000)
  producer.begin()
  await succeeds(transform(cluster.consumer, producer))
  return producer
}
