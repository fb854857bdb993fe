/** Three brokers with one tiered partition, what consumers must find in it, and the faults that tiering drills place exactly. */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import type { Partition } from '../../broker/replication/partition.ts'
import { randomInt } from '../../common/random.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { Admin, reassignApi } from '../admin.ts'
import type { BrokerNode, World } from '../broker-node.ts'
import type { Condition, SimClient } from '../client.ts'
import * as apis from '../transactions/apis.ts'
import { dropAborted } from '../transactions/consumer.ts'
import { TransactionHistory } from '../transactions/history.ts'
import { SimProducer } from '../transactions/producer.ts'
import type { HeldWrite, SimBucket } from './bucket.ts'
import type { TieringInvariants } from './invariants.ts'

export const TOPIC = 'tiered'
export const TIERING_DRILL_CONFIGS = {
  'log.retention.check.interval.ms': '500',
  'remote.log.manager.task.interval.ms': '200',
  'ottla.remote.upload.interval.ms': '0',
  'ottla.remote.delete.delay.ms': '500',
}
const PATIENCE_MS = 90_000

export class DrillCluster {
  readonly invariants: TieringInvariants
  readonly world: World
  readonly bucket: SimBucket
  readonly client: SimClient
  /** By offset: what a `read_committed` consumer must get. */
  readonly expected = new Map<number, string>()
  #count = 0

  constructor(invariants: TieringInvariants) {
    this.invariants = invariants
    this.world = invariants.cluster.world
    this.bucket = invariants.cluster.bucket
    this.client = invariants.cluster.newClient()
  }

  /** The first replica leads. By default, segments leave the disks about a second after their upload. */
  async createTopic(assignment: number[], overrides: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.#untilJoined()
    const configs = { 'remote.storage.enable': 'true', 'segment.ms': '500', 'local.retention.ms': '100', ...overrides }
    const replicas = assignment.length
    const plan = { name: TOPIC, partitions: 1, replicas, minIsr: Math.min(2, replicas), isCompacted: false, configs }
    this.invariants.plans.set(TOPIC, plan)
    await new Admin().createTopic(this.client, { ...plan, assignment })
    await this.untilInSync()
  }

  /** Changes the Topic in the store, and with it what the invariants allow. */
  async setConfig(name: string, value: string): Promise<void> {
    const plan = this.invariants.plans.get(TOPIC) ?? assert.fail('there is no topic')
    const operation = { op: 'add', path: `/spec/config/${name}`, value } as const
    await this.world.store.current?.patch('Topic', { namespace: LOCAL_NAMESPACE, name: TOPIC }, [operation])
    this.invariants.plans.set(TOPIC, { ...plan, configs: { ...plan.configs, [name]: value } })
  }

  setTaskInterval(ms: number): Promise<void> {
    return this.setBrokerConfig('remote.log.manager.task.interval.ms', ms)
  }

  async setBrokerConfig(name: string, value: number): Promise<void> {
    const operation = { op: 'add', path: `/spec/config/${name}`, value: String(value) } as const
    if (this.invariants.plans.size === 0) await this.#untilJoined()
    const store = this.world.store.current ?? assert.fail('the store is down')
    await store.patch('ClusterState', clusterStateRef(LOCAL_NAMESPACE), [operation])
  }

  #untilJoined(): Promise<unknown> {
    const { brokers } = this.invariants.cluster
    return this.until('all brokers join', () => brokers.every(({ broker }) => broker !== undefined))
  }

  node(brokerId: number): BrokerNode {
    return this.invariants.cluster.brokers[brokerId] ?? assert.fail(`there is no broker ${brokerId}`)
  }

  replica(brokerId: number): Partition | undefined {
    return this.node(brokerId).broker?.replicas.partition(TOPIC, 0)
  }

  leader(): Promise<Partition> {
    return this.until('a leader serves', () => this.invariants.cluster.probe.leader(TOPIC, 0))
  }

  async remoteEnd(): Promise<number> {
    return this.invariants.audit.remoteEnd(await this.leader())
  }

  /** Appends records, one batch each, and waits until they are acknowledged. */
  async write(count = 3, acks: 1 | -1 = -1): Promise<void> {
    for (let i = 0; i < count; i++) {
      const producerId = 1_000_000 + this.#count
      const value = `drill:${this.#count++}`
      const records = encodeBatch({
        records: [{ timestamp: this.client.process.wallMs(), key: null, value }],
        ...{ producerId, producerEpoch: 0, baseSequence: 0 },
      })
      const body = { acks, timeoutMs: 4000, topicData: [{ name: TOPIC, partitionData: [{ index: 0, records }] }] }
      const { baseOffset } = await this.until('a write is acknowledged', async () => {
        const { entry } = await this.leader()
        const result = await this.client.call(entry.leader, apis.produce, body, ({ responses }) => responses[0])
        return result?.partitionResponses.find(({ errorCode }) => errorCode === ErrorCode.NONE)
      })
      this.expected.set(baseOffset, value)
    }
  }

  /** Begins a transaction with one record. Returns the step that ends it, and waits for its marker. */
  async beginTransaction(outcome: 'commit' | 'abort'): Promise<() => Promise<void>> {
    const { cluster } = this.invariants
    const context = { ...cluster, history: new TransactionHistory(cluster.ledger) }
    const version = this.world.random.next() < 0.5 ? 1 : 2
    const producer = new SimProducer(context, { transactionalId: `txn-${this.#count++}`, version, timeoutMs: 600_000 })
    await producer.init()
    producer.begin()
    assert.ok(await producer.send(TOPIC), 'a transaction begins')
    const { acknowledged } = cluster.ledger.known(await this.leader())
    const [offset, value] = [...acknowledged].at(-1) ?? assert.fail('nothing was acknowledged')
    if (outcome === 'commit') this.expected.set(offset, value)
    return async () => {
      await this.until('a transaction ends', () => producer[outcome]())
      await this.sleep(500)
    }
  }

  /** Waits until the bucket has all that is stable, and says how far that is. */
  untilUploaded(): Promise<number> {
    return this.until('the upload catches up', async () => {
      const { log } = await this.leader()
      const isCommitted = log.highWatermark === log.nextOffset
      return isCommitted && (await this.remoteEnd()) === log.lastStableOffset && log.lastStableOffset
    })
  }

  /** Waits until the leader has records only in the bucket. */
  async untilOffloaded(): Promise<void> {
    const remoteEnd = await this.untilUploaded()
    await this.until(
      'the leader drops its segments',
      async () => (await this.leader()).log.localLogStartOffset >= remoteEnd,
    )
  }

  async untilInSync(): Promise<void> {
    const { cluster, plans } = this.invariants
    await this.until('all replicas are in sync', () => cluster.probe.isWhole([...plans.values()]))
  }

  /** Kills a broker, and waits until the partition goes on without it. */
  async fail(brokerId: number): Promise<void> {
    this.node(brokerId).crash(false)
    await this.until('a failover', async () => !(await this.leader()).entry.isr.includes(brokerId))
  }

  /** Returns once exactly these brokers have the partition. */
  async reassign(replicas: number[]): Promise<void> {
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, replicas }] }]
    await this.client.call(0, reassignApi, { timeoutMs: 5000, topics }, () => true)
    await this.until('the replicas move', () =>
      this.invariants.cluster.brokers.every(
        ({ brokerId }) => replicas.includes(brokerId) === (this.replica(brokerId) !== undefined),
      ),
    )
    await this.untilInSync()
  }

  /** Restarts a broker with an empty disk. */
  wipe(brokerId: number): void {
    const node = this.node(brokerId)
    node.crash(true)
    node.loseDisk()
    node.start()
  }

  startAll(): void {
    for (const node of this.invariants.cluster.brokers) if (!node.isStarted) node.start()
  }

  /** The coming election may lose what is not in the bucket. */
  mayLose(replica: Partition, fromOffset = this.invariants.audit.remoteEnd(replica)): void {
    this.invariants.mayLose(replica, fromOffset)
    for (const offset of this.expected.keys()) if (offset >= fromOffset) this.expected.delete(offset)
  }

  async deleteRecords(beforeOffset: number): Promise<void> {
    const leader = await this.leader()
    this.invariants.cluster.ledger.deletionBegins(leader, beforeOffset)
    await leader.log.deleteRecordsBefore(beforeOffset, 'test')
  }

  /** Resolves as such a request is sent. */
  nextRequest(call: HeldWrite['call']): Promise<void> {
    return new Promise((resolve) => {
      this.bucket.requestListeners.add((request) => {
        if (request.call === call) resolve()
      })
    })
  }

  /** The next such write fails, and takes effect when it is told to. */
  hold(call: HeldWrite['call']): Promise<HeldWrite> {
    return new Promise((resolve) => {
      this.bucket.interceptor = (write) => {
        if (write.call !== call || !write.key.includes('/0/')) return false
        this.bucket.interceptor = undefined
        resolve(write)
        return true
      }
    })
  }

  /** Every replica must give a `read_committed` consumer exactly the expected records, up to the end of the log. */
  async verify(): Promise<void> {
    await this.untilInSync()
    const { entry, log } = await this.leader()
    const { logStartOffset, nextOffset } = log
    const expected = new Map([...this.expected].filter(([offset]) => offset >= logStartOffset))
    for (const brokerId of entry.replicas) {
      const values = new Map<number, string>()
      for (let offset = logStartOffset; offset < nextOffset;) {
        const read = await this.until(
          `every replica serves every retained offset\nbroker ${brokerId}, offset ${offset}`,
          async () => {
            const found = await this.fetch(brokerId, offset)
            return typeof found === 'object' && found.endOffset > offset && found
          },
        )
        for (const [at, value] of read.values) values.set(at, value)
        offset = read.endOffset
      }
      assert.deepEqual(
        values,
        expected,
        `every replica serves exactly the committed records\nbroker ${brokerId} has ${JSON.stringify([...values])}, not ${JSON.stringify([...expected])}`,
      )
    }
  }

  /** What a `read_committed` consumer gets, or an error code; undefined without a response. */
  fetch(
    brokerId: number,
    fetchOffset: number,
    maxBytes = randomInt(this.world.random, 1, 40 * this.expected.size + 1),
  ): Promise<ReturnType<typeof dropAborted> | number | undefined> {
    const topics = [{ topic: TOPIC, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: maxBytes }] }]
    const body = { maxWaitMs: 500, minBytes: 1, maxBytes, isolationLevel: 1, sessionEpoch: -1, topics }
    return this.client.call(brokerId, apis.fetch, { ...body, forgottenTopicsData: [] }, ({ responses }) => {
      const found = responses[0]?.partitions[0]
      if (found?.errorCode !== ErrorCode.NONE) return found?.errorCode
      // librdkafka would apply a second entry to the producer's next transaction.
      const aborts =
        found.abortedTransactions?.map(({ producerId, firstOffset }) => `${producerId}@${firstOffset}`) ?? []
      assert.equal(new Set(aborts).size, aborts.length, `an abort is listed once\n${aborts.join()}`)
      return dropAborted(found.records ?? Buffer.alloc(0), found.abortedTransactions ?? [], fetchOffset)
    })
  }

  until<T>(what: string, probe: Condition<T>): Promise<T> {
    const describe = (): unknown => this.invariants.cluster.brokers.map(({ brokerId }) => this.replica(brokerId)?.entry)
    return this.client.until(what, probe, { intervalMs: 50, patienceMs: PATIENCE_MS, describe })
  }

  sleep(ms: number): Promise<void> {
    return this.client.sleep(ms)
  }
}
