/** A simulated cluster for scripted disasters: it remembers what clients were told, and verifies that all of it comes back. */
import assert from 'node:assert/strict'
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { offsetCommitApi } from '../../broker/protocol/messages/08-offset-commit.ts'
import { offsetFetchApi } from '../../broker/protocol/messages/09-offset-fetch.ts'
import { deleteRecordsApi } from '../../broker/protocol/messages/21-delete-records.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { silentLogger } from '../../common/logger.ts'
import { SeededRandom, type Random } from '../../common/random.ts'
import type { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { clusterStateRef, type ClusterState } from '../../crds/types/cluster-state.ts'
import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE, refOf } from '../../crds/types/resource.ts'
import type { Topic, TopicSpec } from '../../crds/types/topic.ts'
import { createIfAbsent } from '../../store/create-if-absent.ts'
import type { Kind, Kinds, ResourceStore } from '../../store/resource-store.ts'
import { BrokerNode, CLUSTER_ID, type World } from '../broker-node.ts'
import { type Condition, SimClient } from '../client.ts'
import { NO_STORE_FAULTS } from '../faulty-store.ts'
import { Ledger } from '../invariants.ts'
import { SimNetwork } from '../network.ts'
import { OperatorNode } from '../operator-node.ts'
import { runScript, type RunOptions, type SimulationResult } from '../result.ts'
import { Scheduler } from '../scheduler.ts'
import * as shareApis from '../share/apis.ts'
import { SimProcess } from '../sim-process.ts'
import { StoreServer } from '../store-server.ts'
import { SimBucket } from '../tiering/bucket.ts'
import { Trace } from '../trace.ts'
import { initProducerId } from '../transactions/apis.ts'
import { Workload } from '../workload.ts'

const PRODUCE = { ...produceApi, apiVersion: 11 }
const OFFSET_COMMIT = { ...offsetCommitApi, apiVersion: 8 }
const OFFSET_FETCH = { ...offsetFetchApi, apiVersion: 7 }
const DELETE_RECORDS = { ...deleteRecordsApi, apiVersion: 2 }
const GROUP = 'readers'
const PATIENCE_MS = 180_000
export const STATE = clusterStateRef(LOCAL_NAMESPACE)
export const BACKED_UP_KINDS = ['Broker', 'ClusterState', 'Lease', 'PartitionSlice', 'Topic'] as const

type Script = (drill: RecoveryDrill) => Promise<void>

/** By topic: the values that each of its partitions has acknowledged. */
type Written = Map<string, { topicId: string; partitions: number; values: string[] }>

/** The disks of the store and the brokers at one instant. */
export interface ClusterCopy {
  readonly store: MemoryDisk
  readonly volumes: readonly MemoryDisk[]
  readonly written: Written
}

export class RecoveryDrill {
  /** The static config of processes that start from now on. */
  readonly config: Record<string, string> = { 'offsets.topic.num.partitions': '2', 'min.insync.replicas': '2' }
  readonly world: World
  readonly brokers: readonly BrokerNode[]
  readonly operator: OperatorNode
  /** Outlives every disaster, and ignores leader epochs that go back, as Kafka's clients do. */
  readonly client: SimClient
  readonly #scheduler: Scheduler
  readonly #reader: Workload
  #written: Written

  /** Runs `script` on simulated time, against a cluster that has just started. With `bucketConfig`, it has tiered storage. */
  static simulate(
    brokerCount: number,
    script: Script,
    { seed, traceLines }: RunOptions,
    bucketConfig?: Record<string, string>,
  ): Promise<SimulationResult> {
    const drill = new RecoveryDrill(brokerCount, new SeededRandom(seed), bucketConfig, undefined, traceLines)
    return runScript(
      drill.#begin().then(() => script(drill)),
      drill.world,
    )
  }

  /** The same for a test, which fails by throwing. */
  static async run(
    brokerCount: number,
    script: Script,
    seed = 1,
    bucketConfig?: Record<string, string>,
  ): Promise<void> {
    const { violation } = await RecoveryDrill.simulate(brokerCount, script, { seed }, bucketConfig)
    if (violation !== undefined) throw violation
  }

  private constructor(
    brokerCount: number,
    random: Random,
    bucketConfig?: Record<string, string>,
    former?: RecoveryDrill,
    traceLines = 20,
  ) {
    this.#scheduler = former ? former.#scheduler : new Scheduler()
    this.#written = new Map(former ? structuredClone(former.#written) : [])
    Object.assign(this.config, bucketConfig)
    const trace = former?.world.trace ?? new Trace(this.#scheduler, traceLines)
    const network = new SimNetwork(this.#scheduler, random)
    this.world = {
      network,
      trace,
      random,
      store: new StoreServer(this.#scheduler, trace, random),
      storeFaults: { ...NO_STORE_FAULTS },
      diskFaults: { errorRate: 0, slowRate: 0 },
      config: this.config,
      loggerOf: () => silentLogger,
      bucket: former?.world.bucket ?? (bucketConfig && new SimBucket(this.#scheduler, random, trace)),
    }
    this.brokers = Array.from({ length: brokerCount }, (_, brokerId) => new BrokerNode(brokerId, this.world))
    this.operator = new OperatorNode('operator', this.world)
    const process = new SimProcess('client', this.#scheduler, trace)
    this.client = new SimClient(process, network.of(process), random, trace, brokerCount)
    const ledger = new Ledger((violation) => assert.fail(violation))
    this.#reader = new Workload(ledger, { topicIdAt: () => undefined, isCoordinator: () => true }, 0)
  }

  get store(): ResourceStore {
    return this.world.store.current ?? assert.fail('the store is down')
  }

  broker(brokerId: number): BrokerNode {
    return this.brokers[brokerId] ?? assert.fail(`no broker ${brokerId}`)
  }

  async state(): Promise<ClusterState['spec']> {
    return (await this.store.get('ClusterState', STATE))?.spec ?? assert.fail('no ClusterState')
  }

  topic(name: string): Promise<Topic | undefined> {
    return this.store.get('Topic', { namespace: LOCAL_NAMESPACE, name })
  }

  async readyReason(name: string): Promise<string | undefined> {
    return (await this.topic(name))?.status?.conditions?.find(({ type }) => type === 'Ready')?.reason
  }

  async entries(): Promise<Record<string, PartitionEntry>> {
    const slices = await this.store.list('PartitionSlice')
    return Object.fromEntries(slices.flatMap(({ spec }) => Object.entries(spec.entries)))
  }

  /** Starts the operator and the brokers. Unless one was restored, a new ClusterState with a new cluster id comes first. */
  async install({ brokers = 3, late = [] as readonly number[], clusterId = 'new-id' } = {}): Promise<void> {
    const spec = { clusterId, brokers, config: {}, nextProducerId: 0 }
    await createIfAbsent(this.store, { kind: 'ClusterState', metadata: STATE, spec })
    this.operator.start()
    for (const node of this.brokers) if (!late.includes(node.brokerId)) node.start()
  }

  /** Installs a second cluster, with its own store, volumes and network, on the same bucket. */
  async installAnother(spec: Partial<ClusterState['spec']>): Promise<RecoveryDrill> {
    const next = new RecoveryDrill(this.brokers.length, this.world.random, this.config, this)
    await next.world.store.start()
    const initial = { clusterId: 'new-id', brokers: this.brokers.length, config: {}, nextProducerId: 0 }
    await next.store.create({ kind: 'ClusterState', metadata: STATE, spec: { ...initial, ...spec } })
    await next.install()
    return next
  }

  copy(): ClusterCopy {
    const volumes = this.brokers.map(({ disk }) => disk.copy())
    return { store: this.world.store.backUp(), volumes, written: structuredClone(this.#written) }
  }

  /** Starts a copy with its own network, on the same bucket. Without its metadata, it recovers from the volumes. */
  async startCopy({ store, volumes, written }: ClusterCopy, hasMetadata = true): Promise<RecoveryDrill> {
    const next = new RecoveryDrill(volumes.length, this.world.random, this.config, this)
    next.#written = structuredClone(written)
    await (hasMetadata ? next.world.store.restore(store) : next.world.store.start())
    for (const [brokerId, volume] of volumes.entries()) next.broker(brokerId).restoreDisk(volume)
    await next.install()
    return next
  }

  /** The values that {@link verify} expects in each partition. */
  values(name: string): string[] {
    return this.#written.get(name)?.values ?? assert.fail(`no topic ${name}`)
  }

  async applyTopic(name: string, spec: Partial<TopicSpec> = {}): Promise<void> {
    const metadata = { namespace: LOCAL_NAMESPACE, name, labels: { team: 'a' } }
    await this.store.create({ kind: 'Topic', metadata, spec: { partitions: 5, replicas: 3, config: {}, ...spec } })
  }

  async createTopic(name: string, spec: Partial<TopicSpec> = {}): Promise<void> {
    await this.applyTopic(name, spec)
    await this.until(`${name} is ready`, async () => (await this.readyReason(name)) === 'Placed')
    const topic = await this.topic(name)
    assert.ok(topic?.status?.topicId !== undefined)
    this.#written.set(name, { topicId: topic.status.topicId, partitions: topic.spec.partitions, values: [] })
    await this.write(name)
  }

  async deleteTopic(name: string): Promise<void> {
    if ((await this.topic(name))?.spec.deletionPolicy !== 'Retain') this.#written.delete(name)
    await this.store.delete('Topic', { namespace: LOCAL_NAMESPACE, name })
    await this.until(`${name} is deleted`, async () => (await this.topic(name)) === undefined)
  }

  /** Appends a record to every partition, and commits the number of such rounds as a group offset. */
  async write(name: string): Promise<void> {
    await this.append(name)
    await this.commit(name, this.values(name).length)
  }

  async append(name: string): Promise<void> {
    const { client } = this
    const { partitions, values, topicId } = this.#written.get(name) ?? assert.fail(`no topic ${name}`)
    const value = `${topicId}:${values.length}@${Math.floor(this.#scheduler.nowMs)}`
    for (let index = 0; index < partitions; index++) {
      await this.until(`a partition takes records\n${name}-${index}`, async () => {
        const leader = (await client.topic(name))?.leaders.get(index)
        return leader !== undefined && (await this.produce(leader, name, index, value, -1))
      })
    }
    values.push(value)
  }

  async commit(name: string, committedOffset: number, groupId = GROUP): Promise<void> {
    const { client } = this
    const topics = [{ name, partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: null }] }]
    await this.until('a commit', async () => {
      const body = { groupId, memberId: '', topics }
      return await client.call(
        await this.#coordinator(groupId),
        OFFSET_COMMIT,
        body,
        (answer) => answer.topics[0]?.partitions[0]?.errorCode === 0,
      )
    })
  }

  /** The producer id that a new instance gets. */
  initProducer(transactionalId: string): Promise<number> {
    const body = { transactionalId, transactionTimeoutMs: 60_000, producerId: -1, producerEpoch: -1 }
    return this.until('a producer id', async () => {
      const coordinator = await this.client.coordinator(transactionalId, 'transaction')
      if (coordinator === undefined) return undefined
      return await this.client.call(coordinator, initProducerId, body, ({ errorCode, producerId }) =>
        errorCode === 0 ? producerId : undefined,
      )
    })
  }

  /** Sends one record once, and returns whether it was acknowledged. */
  produce(leader: number, name: string, index: number, value: string, acks: 1 | -1): Promise<boolean | undefined> {
    const { client } = this
    const records = encodeBatch({ records: [{ key: value, value, timestamp: Math.floor(client.process.wallMs()) }] })
    const body = { acks, timeoutMs: 4000, topicData: [{ name, partitionData: [{ index, records }] }] }
    return client.call(leader, PRODUCE, body, ({ responses }) => responses[0]?.partitionResponses[0]?.errorCode === 0)
  }

  /** Asks once to delete the records of partition 0 below `offset`, and returns whether that was acknowledged. */
  async deleteRecords(name: string, offset: number): Promise<boolean | undefined> {
    const leader = (await this.client.topic(name))?.leaders.get(0)
    if (leader === undefined) return undefined
    const body = { timeoutMs: 4000, topics: [{ name, partitions: [{ partitionIndex: 0, offset }] }] }
    return await this.client.call(
      leader,
      DELETE_RECORDS,
      body,
      ({ topics }) => topics[0]?.partitions[0]?.errorCode === 0,
    )
  }

  /** The first successful read of each partition and group offset must already be complete. */
  async verify(names: Iterable<string> = this.#written.keys()): Promise<void> {
    for (const name of names) {
      const { topicId, partitions, values } = this.#written.get(name) ?? assert.fail(`no topic ${name}`)
      for (let index = 0; index < partitions; index++) {
        const records = new Map<number, string>()
        let offset = 0
        await this.until(`a partition can be read\n${name}-${index}`, async () => {
          const topic = await this.client.topic(name)
          const leaderId = topic?.leaders.get(index)
          if (topic === undefined || leaderId === undefined) return undefined
          assert.equal(topic.topicId, topicId)
          const isCommitted = this.broker(leaderId).broker?.replicas.partition(name, index)?.isEndOffsetKnown === true
          const read = isCommitted ? await this.#reader.fetch(this.client, topic, index, offset, 0) : undefined
          if (read === undefined) return undefined
          // A read from the bucket takes several fetches.
          for (const [at, value] of read.records) records.set(at, value)
          offset = read.nextOffset
          return offset >= read.highWatermark
        })
        // A write that timed out was sent again.
        assert.deepEqual([...new Set(records.values())], values, `acknowledged records stay\n${name}-${index}`)
      }
      assert.equal(await this.committed(name), values.length, `committed group offsets stay\n${name}`)
    }
  }

  /** The first answer about partition 0. */
  committed(name: string, groupId = GROUP): Promise<number | bigint> {
    const body = { groupId, topics: [{ name, partitionIndexes: [0] }], requireStable: false }
    return this.until('the group offset', async () =>
      this.client.call(await this.#coordinator(groupId), OFFSET_FETCH, body, ({ errorCode, topics }) =>
        errorCode === 0 ? topics[0]?.partitions[0]?.committedOffset : undefined,
      ),
    )
  }

  /** Sets where a share group starts in partition 0. */
  async resetShareGroup(topicName: string, groupId: string, startOffset: number): Promise<void> {
    const body = { groupId, topics: [{ topicName, partitions: [{ partitionIndex: 0, startOffset }] }] }
    await this.until('a reset', async () =>
      this.client.call(
        await this.#coordinator(groupId),
        shareApis.alterOffsets,
        body,
        ({ responses }) => responses[0]?.partitions[0]?.errorCode === 0,
      ),
    )
  }

  /** The first answer about partition 0. */
  shareStartOffset(topicName: string, groupId: string): Promise<number> {
    const body = { groups: [{ groupId, topics: [{ topicName, partitions: [0] }] }] }
    return this.until('the start offset', async () =>
      this.client.call(
        await this.#coordinator(groupId),
        shareApis.describeOffsets,
        body,
        ({ groups }) => groups[0]?.topics[0]?.partitions[0]?.startOffset,
      ),
    )
  }

  async untilInSync(): Promise<void> {
    await this.until('all replicas are in sync', async () =>
      Object.values(await this.entries()).every(
        ({ leader, isr, replicas, removingReplicas }) =>
          leader !== NO_LEADER && isr.length === replicas.length && removingReplicas === undefined,
      ),
    )
  }

  /** Cuts the power of a broker and waits until it has left the ISRs. */
  async fail(brokerId: number): Promise<void> {
    this.broker(brokerId).crash(true)
    await this.until('a dead broker leaves the ISRs', async () =>
      Object.values(await this.entries()).every(({ isr }) => !isr.includes(brokerId)),
    )
  }

  /** Every process loses power, and the store comes back empty. By default the snapshots have had their second. */
  async loseKubernetes(afterMs = 1500): Promise<void> {
    await this.client.sleep(afterMs)
    this.operator.crash()
    for (const node of this.brokers) node.crash(true)
    await this.world.store.wipe()
  }

  async backUp(): Promise<Kinds[Kind][]> {
    return (await Promise.all(BACKED_UP_KINDS.map((kind) => this.store.list(kind)))).flat()
  }

  /** As a backup tool does it: new UIDs, no status, and what exists is skipped. */
  async restore(backup: readonly Kinds[Kind][], kinds: readonly Kind[] = BACKED_UP_KINDS): Promise<void> {
    for (const object of backup.filter(({ kind }) => kinds.includes(kind))) {
      await createIfAbsent(this.store, { kind: object.kind, metadata: refOf(object), spec: object.spec })
    }
  }

  async requestRecovery(): Promise<void> {
    await this.store.patch('ClusterState', STATE, [{ op: 'add', path: '/spec/recovery', value: {} }])
    await this.until('the recovery', async () => (await this.state()).recovery === undefined)
  }

  until<T>(what: string, probe: Condition<T>): Promise<T> {
    const describe = async (): Promise<unknown> => [
      await this.state(),
      await this.entries(),
      this.world.trace.lastLines,
    ]
    return this.client.until(what, probe, { patienceMs: PATIENCE_MS, describe })
  }

  #coordinator(groupId: string): Promise<number> {
    return this.until('a coordinator', () => this.client.coordinator(groupId))
  }

  async #begin(): Promise<void> {
    await this.world.store.start()
    await this.install({ brokers: this.brokers.length, clusterId: CLUSTER_ID })
    await this.until('all brokers have joined', () => this.brokers.every(({ broker }) => broker !== undefined))
  }
}
