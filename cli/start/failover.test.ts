import assert from 'node:assert/strict'
import { systemClock } from '../../common/clock.ts'
import { silentLogger } from '../../common/logger.ts'
import { SeededRandom } from '../../common/random.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import { openLocalStore, type LocalStore } from '../../store/local/local-store.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { metadataApi } from '../../broker/protocol/messages/03-metadata.ts'
import { createTopicsApi } from '../../broker/protocol/messages/19-create-topics.ts'
import { electLeadersApi } from '../../broker/protocol/messages/43-elect-leaders.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { BrokerServer, defaultListener } from '../../broker/broker-server.ts'
import type { BrokersView, BrokerSummary } from '../../broker/web/api/brokers.ts'
import type { RecordsView } from '../../broker/web/api/records.ts'
import type { TopicView } from '../../broker/web/api/topics.ts'
import { startControllers, type Controllers } from '../../operator/controllers/controller-manager.ts'
import { RawClient } from '../../broker/testing/raw-client.ts'
import { freePort } from '../../common/testing/net.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { Standalone } from './standalone.ts'

const HOST = '127.0.0.1'
/** As behind a proxy: from here it leads nowhere. */
const ADVERTISED_HOST = 'ottla.invalid'
const TOPIC = 'numbers'
const PARTITIONS = 6
const WAIT_MS = 15_000

describe('a failover in one process', function () {
  this.timeout(60_000)
  let timers: TimingWheel
  let store: LocalStore
  let controllers: Controllers
  let brokers: Standalone

  beforeEach(async () => {
    timers = new TimingWheel(systemClock)
    const disk = new MemoryDisk()
    const dependencies = { disk, clock: systemClock, timers, random: new SeededRandom(5), logger: silentLogger }
    store = await openLocalStore({ ...dependencies, folder: '/data/metadata' })
    const ref = clusterStateRef(LOCAL_NAMESPACE)
    const spec = { clusterId: 'Cluster-0', brokers: 3, config: {}, nextProducerId: 0 }
    await store.create({ kind: 'ClusterState', metadata: ref, spec })
    const config = new BrokerConfig({
      staticBroker: {
        'default.replication.factor': '3',
        'min.insync.replicas': '2',
      },
    })
    controllers = startControllers({ ...dependencies, store, config })
    const firstPort = await freePort(6)
    brokers = new Standalone({
      brokerCount: 3,
      host: HOST,
      advertisedHost: ADVERTISED_HOST,
      webHosts: [],
      portsOf: (brokerId) => ({ listenerPorts: [firstPort + brokerId], httpPort: firstPort + 3 + brokerId }),
      makeServer: (brokerId, { listenerPorts: [port = 0], httpPort }, shared) => {
        const options = { brokerId, clusterId: 'Cluster-0', folder: `/data/broker-${brokerId}`, version: '0', config }
        return new BrokerServer(
          {
            ...options,
            httpPort,
            listeners: [defaultListener(port, ADVERTISED_HOST)],
            host: HOST,
            resolvePeer: (peer) => ({ ...peer, host: HOST }),
            advertisedHost: ADVERTISED_HOST,
          },
          { ...dependencies, store },
          shared,
        )
      },
      explain: String,
      logger: silentLogger,
    })
    await brokers.listen()
    await brokers.join()
    await brokers.serve()
  })
  afterEach(async () => {
    await brokers.close()
    await controllers.close()
    await store.close()
    timers.close()
  })

  const urlOf = (brokerId: number, path: string): string =>
    `http://${HOST}:${brokers.ports[brokerId]?.httpPort ?? 0}/api/v1/${path}`
  const get = async (brokerId: number, path: string): Promise<unknown> => {
    const answer = await fetch(urlOf(brokerId, path))
    assert.equal(answer.status, 200, `${path}: ${answer.status}`)
    return answer.json()
  }
  const topicAt = async (brokerId: number): Promise<TopicView> => (await get(brokerId, `topics/${TOPIC}`)) as TopicView
  const brokerAt = async (asked: number, brokerId: number): Promise<BrokerSummary> => {
    const found = ((await get(asked, 'brokers')) as BrokersView).brokers[brokerId]
    assert.ok(found)
    return found
  }
  const change = async (asked: number, brokerId: number, what: 'stop' | 'start'): Promise<void> => {
    const headers = { 'Content-Type': 'application/json' }
    const answer = await fetch(urlOf(asked, `brokers/${brokerId}/${what}`), { method: 'POST', headers })
    assert.equal(answer.status, 202)
  }

  const withClient = async (use: (client: RawClient) => Promise<void>): Promise<void> => {
    const client = await RawClient.connect(brokers.ports[0]?.listenerPorts[0] ?? 0)
    try {
      await use(client)
    } finally {
      await client.close()
    }
  }

  it('is seen over HTTP: leaders move, nothing acknowledged is lost, leaders come back', async () => {
    await withClient(async (client) => {
      const { topics } = await client.call(createTopicsApi, 7, {
        topics: [{ name: TOPIC, numPartitions: PARTITIONS, replicationFactor: -1 }],
        timeoutMs: WAIT_MS,
      })
      assert.equal(topics[0]?.errorCode, 0)
    })
    const producer = new Producer(() => brokers.ports.flatMap(({ listenerPorts }) => listenerPorts))
    const producing = producer.run()
    try {
      await until('records in all partitions', () => producer.hasGrownBy(1))
      await until('every follower to be known and in sync', async () => {
        const { partitions } = await topicAt(0)
        return partitions.every(({ followers }) => followers.every(({ isInSync, lag }) => isInSync && lag !== null))
      })
      const before = await topicAt(0)
      assert.deepEqual(new Set(before.partitions.map(({ leader }) => leader)), new Set([0, 1, 2]))
      assert.equal(before.ledHereCount, PARTITIONS, 'each page shows what the others lead')
      assert.equal((await brokerAt(0, 1)).leaderCount, 2)

      // Asked of itself, it answers before it stops.
      await change(1, 1, 'stop')
      await until('broker 1 to stop', async () => (await brokerAt(1, 1)).state === 'stopped')
      await until('acknowledgements without it', () => producer.hasGrownBy(20))
      const without = await topicAt(0)
      for (const { leader, isr, preferredLeader, followers } of without.partitions) {
        assert.notEqual(leader, 1)
        assert.deepEqual(isr.toSorted(), [0, 2])
        assert.deepEqual(
          followers.filter(({ isInSync }) => !isInSync).map(({ brokerId }) => brokerId),
          [1],
        )
        if (preferredLeader !== 1) assert.equal(leader, preferredLeader)
      }
      assert.equal(without.underReplicatedCount, PARTITIONS)
      const stopped = await brokerAt(1, 1)
      assert.deepEqual([stopped.leaderCount, stopped.replicaCount, stopped.outOfSyncCount], [0, PARTITIONS, PARTITIONS])
      const other = await brokerAt(1, 0)
      assert.deepEqual([other.state, other.underReplicatedCount], ['running', other.leaderCount])

      await change(1, 1, 'start')
      await until('broker 1 to be in sync', async () => {
        const { state, outOfSyncCount } = await brokerAt(0, 1)
        return state === 'running' && outOfSyncCount === 0
      })
      // They would come back by themselves, a minute later.
      await withClient(async (client) => {
        const { errorCode } = await client.call(electLeadersApi, 2, {
          electionType: 0,
          topicPartitions: null,
          timeoutMs: WAIT_MS,
        })
        assert.equal(errorCode, 0)
      })
      await until('broker 1 to lead again', async () => (await brokerAt(1, 1)).leaderCount === 2)
      await until('acknowledgements with it', () => producer.hasGrownBy(20))
    } finally {
      producer.stop()
      await producing
    }
    // Every page reads every partition.
    for (const brokerId of [0, 1, 2]) {
      for (let partition = 0; partition < PARTITIONS; partition++) {
        const values = new Set<string>()
        for (let offset = 0; ;) {
          const path = `topics/${TOPIC}/records?partition=${partition}&offset=${offset}&limit=500`
          const { records } = (await get(brokerId, path)) as RecordsView
          for (const { value } of records) values.add(value?.shown ?? '')
          if (records.length === 0) break
          offset = (records.at(-1)?.offset ?? 0) + 1
        }
        const lost = producer.acknowledged(partition).filter((value) => !values.has(value))
        assert.deepEqual(lost, [], `partition ${partition} on the page of broker ${brokerId}`)
      }
    }
  })
})

async function until(what: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
  await waitFor(what, WAIT_MS, async () => ((await isTrue()) ? true : undefined))
}

/** Sends one record after another to each partition with acks=all, and goes to the leader that the metadata name. */
class Producer {
  readonly #ports: () => readonly number[]
  readonly #acknowledged = new Map<number, string[]>()
  readonly #clients = new Map<number, RawClient>()
  #leaders = new Map<number, number>()
  #mark: number[] | undefined
  #isStopped = false

  constructor(ports: () => readonly number[]) {
    this.#ports = ports
  }

  acknowledged(partition: number): readonly string[] {
    return this.#acknowledged.get(partition) ?? []
  }

  /** Whether each partition has so many more acknowledged records than when this was first asked; the next one asks anew. */
  hasGrownBy(count: number): boolean {
    const counts = Array.from({ length: PARTITIONS }, (_, partition) => this.acknowledged(partition).length)
    const mark = (this.#mark ??= counts)
    if (!counts.every((now, partition) => now >= (mark[partition] ?? 0) + count)) return false
    this.#mark = undefined
    return true
  }

  stop(): void {
    this.#isStopped = true
  }

  async run(): Promise<void> {
    for (let i = 0; !this.#isStopped; i++) {
      for (let partition = 0; partition < PARTITIONS; partition++) await this.#send(partition, `value ${i}`)
    }
    for (const client of this.#clients.values()) await client.close()
  }

  async #send(index: number, value: string): Promise<void> {
    const leader = this.#leaders.get(index)
    try {
      if (leader === undefined) throw new Error('the leader is not known')
      const client = await this.#client(leader)
      const records = encodeBatch({ records: [{ timestamp: Date.now(), key: null, value }] })
      const { responses } = await client.call(produceApi, 9, {
        acks: -1,
        timeoutMs: 5000,
        topicData: [{ name: TOPIC, partitionData: [{ index, records }] }],
      })
      if (responses[0]?.partitionResponses[0]?.errorCode !== 0) throw new Error('refused')
      const acknowledged = this.#acknowledged.get(index) ?? []
      acknowledged.push(value)
      this.#acknowledged.set(index, acknowledged)
    } catch {
      await this.#refresh()
    }
  }

  async #client(brokerId: number): Promise<RawClient> {
    const known = this.#clients.get(brokerId)
    if (known?.isEnded === false) return known
    const client = await RawClient.connect(this.#ports()[brokerId] ?? 0)
    client.socket.once('end', () => client.socket.destroy())
    this.#clients.set(brokerId, client)
    return client
  }

  async #refresh(): Promise<void> {
    for (const brokerId of [0, 1, 2]) {
      try {
        const client = await this.#client(brokerId)
        const { topics } = await client.call(metadataApi, 9, { topics: [{ name: TOPIC }] })
        this.#leaders = new Map(topics[0]?.partitions.map(({ partitionIndex, leaderId }) => [partitionIndex, leaderId]))
        return
      } catch {
        // That one is stopped; another one knows.
      }
    }
  }
}
