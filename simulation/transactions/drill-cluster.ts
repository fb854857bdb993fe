/** Three brokers in known roles, and the faults that transaction drills place exactly. */
import assert from 'node:assert/strict'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { Admin } from '../admin.ts'
import type { BrokerNode } from '../broker-node.ts'
import type { SimClient } from '../client.ts'
import type { InterceptedRequest } from '../network.ts'
import { SimConsumer } from './consumer.ts'
import { topicPlans, type TransactionContext } from './context.ts'
import { coordinatorOf } from './invariants.ts'
import { SimProducer, type ProducerOptions } from './producer.ts'

const TRANSACTIONAL_ID = 'drill'
export const SEGMENT_MS = 1000

export class DrillCluster {
  readonly context: TransactionContext
  readonly client: SimClient
  readonly consumer: SimConsumer
  readonly coordinator: BrokerNode
  /** Leads all topics. */
  readonly leader: BrokerNode
  /** Next in line to lead them. */
  readonly follower: BrokerNode

  private constructor(context: TransactionContext, coordinatorId: number) {
    this.context = context
    this.client = context.newClient()
    this.consumer = new SimConsumer(context)
    this.coordinator = this.node(coordinatorId)
    this.leader = this.node((coordinatorId + 1) % 3)
    this.follower = this.node((coordinatorId + 2) % 3)
  }

  static async create(context: TransactionContext): Promise<DrillCluster> {
    const producer = new SimProducer(context, { transactionalId: TRANSACTIONAL_ID, version: 2, timeoutMs: 1000 })
    while (context.brokers.some(({ broker }) => broker === undefined)) await producer.client.sleep(500)
    await producer.init()
    const cluster = new DrillCluster(context, coordinatorOf(context, TRANSACTIONAL_ID) ?? -1)
    const assignment = [cluster.leader, cluster.follower, cluster.coordinator].map(({ brokerId }) => brokerId)
    const configs = { 'delete.retention.ms': '1000' }
    for (const plan of topicPlans(3, configs)) await new Admin().createTopic(cluster.client, { ...plan, assignment })
    await cluster.consumer.stableOffset()
    await cluster.sleep(1000)
    return cluster
  }

  node(brokerId: number | undefined): BrokerNode {
    const node = this.context.brokers[brokerId ?? -1]
    assert.ok(node, 'a broker has the role')
    return node
  }

  /** A new producer that has begun a transaction. */
  async begin(version: 1 | 2, options: Partial<ProducerOptions> = {}): Promise<SimProducer> {
    const producer = new SimProducer(this.context, {
      transactionalId: TRANSACTIONAL_ID,
      version,
      timeoutMs: 60_000,
      ...options,
    })
    await producer.init()
    producer.begin()
    return producer
  }

  /** Takes the next such request off the network. */
  intercept(name: string): Promise<InterceptedRequest> {
    return new Promise((resolve) => {
      this.context.world.network.interceptor = (request) => {
        if (request.name !== name) return false
        this.context.world.network.interceptor = undefined
        resolve(request)
        return true
      }
    })
  }

  /** What the broker appends from now on reaches no follower, until `crash`. */
  async stopReplication({ name }: BrokerNode): Promise<void> {
    this.context.world.network.interceptor = (request) => {
      if (request.name !== 'FetchRequest' || request.to !== name) return false
      request.fail()
      return true
    }
    // Fetches that wait at the broker run out.
    await this.sleep(1000)
  }

  /** Returns once other brokers lead its partitions. */
  async crash(node: BrokerNode): Promise<void> {
    const replaced = this.whenReplaced(node)
    node.crash(false)
    this.context.world.network.interceptor = undefined
    await replaced
  }

  async whenReplaced({ broker, brokerId }: BrokerNode): Promise<void> {
    const replicas = [...(broker?.replicas.partitions() ?? [])]
    await this.client.untilSeen(() =>
      replicas.every(
        ({ topicName, partition }) =>
          this.context.probe.leader(topicName, partition)?.entry.isr.includes(brokerId) === false,
      ),
    )
  }

  async shortenSegments(name: string): Promise<void> {
    const operation = { op: 'add', path: '/spec/config/segment.ms', value: String(SEGMENT_MS) } as const
    await this.context.world.store.current?.patch('Topic', { namespace: LOCAL_NAMESPACE, name }, [operation])
    await this.sleep()
  }

  async checkpoint(): Promise<void> {
    for (const { broker } of this.context.brokers) await broker?.logs.checkpointAll()
  }

  /** By default, long enough for everything under way that no fault holds up. */
  sleep(ms = 300): Promise<void> {
    return this.client.sleep(ms)
  }
}
