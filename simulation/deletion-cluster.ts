/** A simulated cluster for the deletion drills, which look at the brokers' disks directly. */
import type { TopicPlan } from './topic-plan.ts'
import { parsePartitionMetadata, PARTITION_METADATA } from '../broker/storage/recovery/log-loader.ts'
import { silentLogger } from '../common/logger.ts'
import { invariant } from '../common/invariant.ts'
import { randomInt, SeededRandom } from '../common/random.ts'
import { clusterStateRef } from '../crds/types/cluster-state.ts'
import { LOCAL_NAMESPACE, refOf } from '../crds/types/resource.ts'
import { topicObjectName, type Topic } from '../crds/types/topic.ts'
import { StoreError, type Kind, type ResourceStore } from '../store/resource-store.ts'
import { Admin } from './admin.ts'
import { BrokerNode, CLUSTER_ID, type World } from './broker-node.ts'
import { SimClient } from './client.ts'
import { NO_STORE_FAULTS } from './faulty-store.ts'
import { InvariantViolation, Ledger } from './invariants.ts'
import { SimNetwork } from './network.ts'
import { OperatorNode } from './operator-node.ts'
import { Scheduler } from './scheduler.ts'
import { SimProcess } from './sim-process.ts'
import { StoreServer } from './store-server.ts'
import { Trace } from './trace.ts'
import { Workload } from './workload.ts'

const WAIT_SECONDS = 240

export class DeletionCluster {
  readonly scheduler = new Scheduler()
  readonly world: World
  readonly brokers: readonly BrokerNode[]
  readonly operator: OperatorNode
  /** What Kubernetes is deleting around the Topics. */
  teardown: string | undefined

  constructor(seed: number, brokerCount: number, traceLines = 20) {
    const random = new SeededRandom(seed)
    const trace = new Trace(this.scheduler, traceLines)
    this.world = {
      network: new SimNetwork(this.scheduler, random),
      store: new StoreServer(this.scheduler, trace, random),
      trace,
      random,
      storeFaults: { ...NO_STORE_FAULTS },
      diskFaults: { errorRate: 0, slowRate: 0 },
      config: { 'offsets.topic.num.partitions': '1', 'log.segment.delete.delay.ms': '1000' },
      loggerOf: () => silentLogger,
      findTeardown: () => Promise.resolve(this.teardown),
    }
    this.brokers = Array.from({ length: brokerCount }, (_, id) => new BrokerNode(id, this.world))
    this.operator = new OperatorNode('operator', this.world)
  }

  get store(): ResourceStore {
    const { current } = this.world.store
    invariant(current !== undefined, 'the store is up')
    return current
  }

  /** Starts everything, writes records to each topic and commits a group offset. */
  async start(topicNames: readonly string[]): Promise<void> {
    await this.world.store.start()
    const spec = { clusterId: CLUSTER_ID, brokers: this.brokers.length, config: {}, nextProducerId: 0 }
    await this.store.create({ kind: 'ClusterState', metadata: clusterStateRef(LOCAL_NAMESPACE), spec })
    for (const node of [this.operator, ...this.brokers]) node.start()
    await this.until('all brokers join', () => this.brokers.every(({ broker }) => broker !== undefined))
    const ledger = new Ledger((violation) => {
      throw violation
    })
    const workload = new Workload(ledger, { topicIdAt: () => undefined, isCoordinator: () => true }, 250)
    const process = new SimProcess('client', this.scheduler, this.world.trace)
    for (const name of topicNames) {
      const plan = await this.createTopic(name)
      void workload.commit(this.#client(process), name, plan)
      for (const partition of [0, 1])
        void workload.produce(this.#client(process), `${name}-${partition}`, plan, partition, false)
    }
    await this.until(
      'records are written',
      () => workload.progress.size === 2 * topicNames.length && ledger.commitCount > 0,
    )
    process.kill()
    await this.sleep(2000)
  }

  async createTopic(name: string): Promise<TopicPlan> {
    const plan = { name, partitions: 2, replicas: 3, minIsr: 2, isCompacted: false }
    await new Admin().createTopic(this.#client(new SimProcess('client', this.scheduler, this.world.trace)), plan)
    return plan
  }

  async topic(name: string): Promise<Topic | undefined> {
    return await this.store.get('Topic', { namespace: LOCAL_NAMESPACE, name: topicObjectName(name) })
  }

  async topicId(name: string): Promise<string> {
    const topicId = (await this.topic(name))?.status?.topicId
    invariant(topicId !== undefined, `${name} is placed`)
    return topicId
  }

  async deleteAll(kind: Kind): Promise<void> {
    for (const object of await this.store.list(kind)) {
      await this.store.delete(kind, refOf(object)).catch((error: unknown) => {
        if (!(error instanceof StoreError) || error.reason !== 'NotFound') throw error
      })
    }
  }

  /** By broker id, the bytes in the segment files of a topic id, whatever their directories are called. */
  async bytesOnDisk(topicId: string): Promise<number[]> {
    return await Promise.all(
      this.brokers.map(async (node) => {
        const disk = node.disk.copy({ defer: (run) => queueMicrotask(run) })
        let bytes = 0
        for (const { name, isFolder } of await disk.list('/data')) {
          const path = `/data/${name}`
          if (!isFolder || parsePartitionMetadata(await disk.readFile(`${path}/${PARTITION_METADATA}`)) !== topicId)
            continue
          for (const file of await disk.list(path)) {
            if (file.name.endsWith('.log')) bytes += (await disk.stat(`${path}/${file.name}`))?.sizeBytes ?? 0
          }
        }
        return bytes
      }),
    )
  }

  pick<T>(items: readonly T[]): T {
    const item = items[randomInt(this.world.random, 0, items.length - 1)]
    invariant(item !== undefined, 'there is something to pick')
    return item
  }

  /** For a random time between the two. */
  sleep(minMs: number, maxMs = minMs): Promise<void> {
    return new Promise((resolve) => {
      this.scheduler.schedule(randomInt(this.world.random, minMs, maxMs), resolve)
    })
  }

  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    for (let seconds = 0; !(await holds()); seconds++) {
      if (seconds === WAIT_SECONDS) throw new InvariantViolation(what, `not within ${WAIT_SECONDS} s`)
      await this.sleep(1000)
    }
  }

  #client(process: SimProcess): SimClient {
    const { network, random, trace } = this.world
    return new SimClient(process, network.of(process), random, trace, this.brokers.length)
  }
}
