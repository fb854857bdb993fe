import assert from 'node:assert/strict'
import { sleep } from '../../common/testing/wait.ts'
import { NO_LEADER, entryPointer, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import type { HealthProbe } from '../metadata/health-probe.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { electLeadersApi } from '../protocol/messages/43-elect-leaders.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import type { Broker } from '../broker.ts'
import { hostOf, TestCluster, TestConnection } from '../testing/test-cluster.ts'

const PREFERRED = 0
const UNCLEAN = 1
const CONFIG = {
  'broker.session.timeout.ms': '1000',
  'broker.heartbeat.interval.ms': '100',
  'replica.lag.time.max.ms': '500',
  'replica.fetch.backoff.ms': '50',
  'min.insync.replicas': '1',
}

/** A broker that runs on, and can't renew its lease while a test wants that. */
class Heart implements HealthProbe {
  #stopped: PromiseWithResolvers<undefined> | undefined

  stop(): void {
    this.#stopped = Promise.withResolvers()
  }

  goOn(): void {
    this.#stopped?.resolve(undefined)
    this.#stopped = undefined
  }

  async check(): Promise<void> {
    await this.#stopped?.promise
  }

  close(): void {
    this.goOn()
  }
}

describe('elections by the ends of logs', function () {
  this.timeout(60_000)
  let cluster: TestCluster
  let hearts: Heart[]

  afterEach(async () => {
    for (const heart of hearts) heart.goOn()
    await cluster.close()
  })

  async function start(configs: Record<string, string> = {}): Promise<void> {
    hearts = [0, 1, 2].map(() => new Heart())
    const probeOf = (brokerId: number): Heart => hearts[brokerId] ?? new Heart()
    cluster = await TestCluster.start({ brokers: 3, config: CONFIG, probeOf })
    await cluster.createTopic('t', { replicas: 2, configs })
    await until('replicas', () => entry().isr.every((id) => broker(id).logs.getLog('t', 0) !== undefined))
  }

  async function until(what: string, condition: () => boolean): Promise<void> {
    const end = performance.now() + 30_000
    while (!condition()) {
      assert.ok(performance.now() < end, `waited too long for: ${what}; ${JSON.stringify(entry())}`)
      await sleep(2)
    }
  }

  function broker(brokerId: number): Broker {
    const found = cluster.brokers[brokerId]
    assert.ok(found)
    return found
  }

  /** As the newest of all brokers knows it. */
  function entry(): PartitionEntry {
    const known = cluster.brokers.flatMap(({ metadata }) => metadata.partition('t', 0) ?? [])
    const [newest] = known.sort((a, b) => b.partitionEpoch - a.partitionEpoch)
    assert.ok(newest)
    return newest
  }

  async function produce(value: string, brokerId = entry().leader, acks = -1): Promise<void> {
    const end = performance.now() + 30_000
    for (;;) {
      const records = encodeBatch({ records: [{ key: null, value, timestamp: Date.now() }] })
      const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }]
      const body = { acks, timeoutMs: 5000, topicData }
      const answer = await cluster.call(produceApi, 9, body, new TestConnection(), broker(brokerId))
      const { errorCode } = answer.responses[0]?.partitionResponses[0] ?? {}
      if (errorCode === ErrorCode.NONE) return
      assert.equal(errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER)
      assert.ok(performance.now() < end, 'nobody leads')
      await sleep(2)
    }
  }

  async function elect(electionType: number): Promise<number | undefined> {
    const topicPartitions = [{ topic: 't', partitions: [0] }]
    const messages = electLeadersApi
    const connection = new TestConnection()
    const { replicaElectionResults } = await cluster.call(
      messages,
      2,
      { topicPartitions, electionType, timeoutMs: 9000 },
      connection,
    )
    return replicaElectionResults[0]?.partitionResult[0]?.errorCode
  }

  /** Writes another entry over the one in the store, whatever rules there are. */
  async function changeEntry(change: (from: PartitionEntry) => Partial<PartitionEntry>): Promise<void> {
    const ref = { namespace: LOCAL_NAMESPACE, name: cluster.broker.metadata.sliceOf('t-0') ?? '' }
    const from = (await cluster.store.get('PartitionSlice', ref))?.spec.entries['t-0']
    assert.ok(from)
    const path = entryPointer('t-0')
    await cluster.store.patch('PartitionSlice', ref, [
      { op: 'test', path, value: from },
      { op: 'replace', path, value: { ...from, ...change(from), partitionEpoch: from.partitionEpoch + 1 } },
    ])
  }

  const endOf = (brokerId: number): number | undefined => broker(brokerId).logs.getLog('t', 0)?.nextOffset

  /** Three records on both replicas and two on the leader alone, which then dies: answers it and the other one. */
  async function loseLeader(): Promise<{ leader: number; other: number }> {
    for (let i = 0; i < 3; i++) await produce(`both ${i}`)
    const { leader, replicas } = entry()
    const other = replicas.find((id) => id !== leader) ?? -1
    await until('the other has all', () => endOf(other) === 3)
    cluster.network.cutOff(hostOf(leader))
    await produce('alone 0', leader, 1)
    await until('the leader is alone', () => entry().isr.length === 1)
    await produce('alone 1')
    hearts[leader]?.stop()
    return { leader, other }
  }

  async function bringBack(leader: number, other: number): Promise<void> {
    await produce('after', other)
    cluster.network.cut.delete(hostOf(leader))
    hearts[leader]?.goOn()
    await until('both in sync', () => entry().isr.length === 2)
    await until('the mark is gone', () => entry().unclean === undefined)
    assert.deepEqual([endOf(leader), endOf(other)], [4, 4])
    assert.equal(entry().leader, other)
    const epochs = [0, 1, 2, 3].map((offset) => broker(leader).logs.getLog('t', 0)?.epochForOffset(offset))
    assert.deepEqual(epochs, [0, 0, 0, entry().leaderEpoch])
  }

  it('nobody leads while only a replica lives that lacks records, unless a person asks for it', async () => {
    await start()
    const { leader, other } = await loseLeader()
    await until('nobody leads', () => entry().leader === NO_LEADER)
    const told = (): object | undefined => cluster.broker.metadata.brokerResource(other)?.status?.logEnds?.partitions
    await until('the other tells what it has', () => told() !== undefined && 't-0' in (told() ?? {}))
    assert.equal(await elect(PREFERRED), ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE)
    assert.deepEqual([entry().leader, entry().isr], [NO_LEADER, [leader]])
    const { leaderEpoch } = entry()
    assert.equal(await elect(UNCLEAN), ErrorCode.NONE)
    assert.deepEqual([entry().leader, entry().isr, entry().unclean], [other, [other], leaderEpoch + 1])
    assert.equal(entry().leaderEpoch, leaderEpoch + 1)
    await until('it leads', () => broker(other).replicas.uncleanElections === 1)
    assert.ok(broker(other).replicas.lastUncleanElectionMs > 0)
    assert.equal(await elect(UNCLEAN), ErrorCode.ELECTION_NOT_NEEDED)
    await bringBack(leader, other)
  })

  it('a topic may allow it', async () => {
    await start({ 'unclean.leader.election.enable': 'true' })
    const { leader, other } = await loseLeader()
    await until('the other leads', () => entry().leader === other)
    await bringBack(leader, other)
  })

  it('records of a later epoch are kept, though an older log ends behind them whose own were all deleted', async () => {
    await start({ 'unclean.leader.election.enable': 'true' })
    const { leader, other } = await loseLeader()
    await until('the other leads', () => entry().leader === other)
    assert.equal(await broker(leader).logs.getLog('t', 0)?.deleteRecordsBefore(5, 'test'), 5)
    await produce('after', other)
    // It lives again, and can't follow.
    hearts[leader]?.goOn()
    await until('both live', () => entry().brokerEpochs.every((epoch) => epoch >= 0))
    // As when the other one is back from a crash, and records count before they are flushed.
    const compared = entry().leaderEpoch + 1
    const marks = { leaderEpoch: compared, recovery: compared, unclean: compared }
    await changeEntry(() => ({ leader: NO_LEADER, isr: [], elr: [], ...marks }))
    await until('somebody leads', () => entry().leaderEpoch > compared && entry().leader !== NO_LEADER)
    assert.equal(entry().leader, other)
  })

  it('nobody is elected where no replica lives', async () => {
    await start()
    const { leader, other } = await loseLeader()
    await until('nobody leads', () => entry().leader === NO_LEADER)
    hearts[other]?.stop()
    const { metadata } = cluster.broker
    await until('both are dead', () => metadata.brokers().filter(({ isFenced }) => isFenced).length === 2)
    assert.equal(await elect(UNCLEAN), ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE)
    assert.deepEqual([entry().leader, entry().isr], [NO_LEADER, [leader]])
    assert.deepEqual(metadata.topicResource('t')?.metadata.annotations, {})
  })

  it('metadata that went back: nobody leads an epoch of which it has records of another leader', async () => {
    await start()
    await produce('of the first epoch')
    const [first = -1, second = -1] = entry().replicas
    const { leaderEpoch: oldEpoch } = entry()
    await changeEntry(() => ({ leader: second, leaderEpoch: oldEpoch + 1 }))
    await until('the second leads', () => entry().leader === second)
    await produce('of the next epoch')
    await until('both have both', () => endOf(first) === 2 && endOf(second) === 2)
    // As from a backup of a time at which the epoch was not given yet, and was then given to the first.
    await changeEntry(() => ({ leader: first }))
    await until('a later epoch', () => entry().leaderEpoch > oldEpoch + 1 && entry().leader !== NO_LEADER)
    await until('both in sync', () => entry().isr.length === 2 && entry().recovery === undefined)
    await produce('after')
    await until('both have all', () => endOf(first) === 3 && endOf(second) === 3)
    for (const id of [first, second]) {
      const epochs = [0, 1, 2].map((offset) => broker(id).logs.getLog('t', 0)?.epochForOffset(offset))
      assert.deepEqual(epochs, [oldEpoch, oldEpoch + 1, entry().leaderEpoch])
    }
  })

  it('metadata that went back: the records are there again, and nothing of them is lost', async () => {
    await start()
    for (let i = 0; i < 5; i++) await produce(`${i}`)
    const { replicas } = entry()
    await until('both have all', () => replicas.every((id) => endOf(id) === 5))
    await until('both know it', () =>
      replicas.every((id) => broker(id).replicas.partition('t', 0)?.highWatermark === 5),
    )
    // As from a backup: of a time at which a third broker led, alone, that has nothing now.
    const third = [0, 1, 2].find((id) => !replicas.includes(id)) ?? -1
    const epoch = cluster.broker.metadata.brokers()[third]?.brokerEpoch ?? -1
    await changeEntry((from) => ({
      replicas: [third, ...from.replicas],
      brokerEpochs: [epoch, ...from.brokerEpochs],
      leader: third,
      leaderEpoch: from.leaderEpoch + 1,
      isr: [third],
    }))
    await until('one that has them leads', () => replicas.includes(entry().leader))
    await until('all in sync', () => entry().isr.length === 3 && entry().recovery === undefined)
    await produce('after')
    await until('all have all', () => [0, 1, 2].every((id) => endOf(id) === 6))
    for (const id of [0, 1, 2]) assert.equal(broker(id).replicas.offlineReplicaCount, 0)
  })
})
