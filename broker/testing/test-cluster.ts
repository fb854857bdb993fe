/**
 * A whole cluster in memory, of one broker where a test asks for no more: the real controllers, store, log and handlers on a disk in memory, without
 * sockets. Requests go in and responses come out as frames, so that the codec is part of what is tested.
 */
import { withoutRegions } from '../../common/file-region.ts'
import { releaseAll } from '../../common/block-pool.ts'
import { systemClock } from '../../common/clock.ts'
import { silentLogger, type Logger } from '../../common/logger.ts'
import { SeededRandom } from '../../common/random.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import { openLocalStore, type LocalStore } from '../../store/local/local-store.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { startControllers, type Controllers } from '../../operator/controllers/controller-manager.ts'
import { mainLoopProbe, type HealthProbe } from '../metadata/health-probe.ts'
import { decodeResponse, encodeRequest } from '../protocol/frame.ts'
import { createTopicsApi } from '../protocol/messages/19-create-topics.ts'
import type { Api, Decoded, Input, Message } from '../protocol/schema.ts'
import type { ObjectStore } from '../storage/remote/object-store.ts'
import { Broker, type BrokerOptions } from '../broker.ts'
import type { RequestContext } from '../network/api-handler.ts'
import { RequestMetrics } from '../network/request-metrics.ts'
import { RequestProcessor } from '../network/request-processor.ts'
import { TestConnection } from './test-connection.ts'
import { TestNetwork } from './test-network.ts'

export { TestConnection } from './test-connection.ts'

export const TEST_LISTENER = 'PLAINTEXT'

export interface TestClusterOptions {
  readonly disk?: MemoryDisk
  readonly brokers?: number
  /** Of all brokers. */
  readonly config?: Readonly<Record<string, string>>
  readonly logger?: Logger
  readonly objectStore?: ObjectStore
  readonly security?: BrokerOptions['security']
  /** The health probe of a broker, where the main loop is not enough. */
  readonly probeOf?: (brokerId: number) => HealthProbe
}

export class TestCluster {
  readonly brokers: readonly Broker[]
  /** The first. */
  readonly broker: Broker
  readonly network: TestNetwork
  readonly store: LocalStore
  readonly disk: MemoryDisk
  readonly connection = new TestConnection()
  readonly #controllers: Controllers
  readonly #timers: TimingWheel
  #correlationId = 0

  private constructor(
    brokers: readonly [Broker, ...Broker[]],
    network: TestNetwork,
    store: LocalStore,
    disk: MemoryDisk,
    controllers: Controllers,
    timers: TimingWheel,
  ) {
    this.brokers = brokers
    this.broker = brokers[0]
    this.network = network
    this.store = store
    this.disk = disk
    this.#controllers = controllers
    this.#timers = timers
  }

  static async start({
    disk = new MemoryDisk(),
    brokers: brokerCount = 1,
    config = {},
    logger = silentLogger,
    security,
    objectStore,
    probeOf = () => mainLoopProbe,
  }: TestClusterOptions = {}): Promise<TestCluster> {
    const timers = new TimingWheel(systemClock)
    const dependencies = { disk, clock: systemClock, timers, random: new SeededRandom(11), logger }
    const brokerConfig = new BrokerConfig({ staticBroker: config })
    const store = await openLocalStore({ ...dependencies, folder: '/data/metadata' })
    const ref = clusterStateRef(LOCAL_NAMESPACE)
    if ((await store.get('ClusterState', ref)) === undefined) {
      const spec = { clusterId: 'Cluster-0', brokers: brokerCount, config: {}, nextProducerId: 0 }
      await store.create({ kind: 'ClusterState', metadata: ref, spec })
    }
    const controllers = startControllers({ ...dependencies, store, config: brokerConfig })
    const network = new TestNetwork(TEST_LISTENER)
    const open = async (brokerId: number): Promise<Broker> => {
      const host = hostOf(brokerId)
      const broker = new Broker(
        {
          brokerId,
          clusterId: 'Cluster-0',
          folder: `/data/broker-${brokerId}`,
          version: '0',
          security,
          interBrokerListener: TEST_LISTENER,
          config: new BrokerConfig({ staticBroker: { 'broker.rack': `rack-${brokerId}`, ...config } }),
        },
        { ...dependencies, store, objectStore, peers: network, probe: probeOf(brokerId) },
      )
      network.attach(host, broker.processor)
      await broker.join({ [TEST_LISTENER]: { host, port: 9092 } })
      return broker
    }
    const first = await open(0)
    const others = await Promise.all(Array.from({ length: brokerCount - 1 }, (_, i) => open(i + 1)))
    return new TestCluster([first, ...others], network, store, disk, controllers, timers)
  }

  async close(): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.close()))
    await this.#controllers.close()
    await this.store.close()
    this.#timers.close()
  }

  /** As when the operator is down. */
  async stopControllers(): Promise<void> {
    await this.#controllers.close()
  }

  /** For a cluster whose process or machine the test has ended: nothing of it runs on. */
  abandon(): void {
    this.#timers.close()
  }

  /** Sends a request and resolves with its response; null where there is none (Produce with acks=0). */
  async call<Request extends Message, Response extends Message>(
    { request, response }: Api<Request, Response>,
    version: number,
    body: Input<Request>,
    connection = this.connection,
    broker = this.broker,
  ): Promise<Decoded<Response>> {
    const answer = await this.#send(request, version, body, connection, broker.processor)
    if (answer === null) throw new Error(`${request.name} v${version} was not answered`)
    return decodeResponse(response, version, answer)
  }

  /** As {@link call}, but an error that nobody foresaw is thrown: by the handler, or when its pending response is encoded. */
  async callFailing(
    messages: Api,
    version: number,
    body: object,
    stage: 'handle' | 'respond' = 'handle',
  ): Promise<unknown> {
    const fail = (): never => {
      throw new Error('unforeseen')
    }
    const handlers = this.broker.handlers.map((handler) => ({
      ...handler,
      handle: (request: unknown, context: RequestContext) => {
        if (stage === 'handle') fail()
        context.pending.rewrite(fail)
        return handler.handle(request, context)
      },
    }))
    const processor = new RequestProcessor(handlers, new RequestMetrics(), systemClock, silentLogger)
    const answer = await this.#send(messages.request, version, body, new TestConnection(), processor)
    return answer === null ? null : decodeResponse(messages.response, version, answer)
  }

  /** Sends a request that gets no response. */
  async send(request: Message, version: number, body: object, connection = this.connection): Promise<void> {
    const answer = await this.#send(request, version, body, connection)
    if (answer !== null) throw new Error(`${request.name} v${version} was answered`)
  }

  async createTopic(
    name: string,
    {
      partitions = 1,
      replicas = -1,
      configs = {},
    }: { partitions?: number; replicas?: number; configs?: Record<string, string> } = {},
  ): Promise<string> {
    const { topics } = await this.call(createTopicsApi, 7, {
      topics: [
        {
          name,
          numPartitions: partitions,
          replicationFactor: replicas,
          configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
        },
      ],
      timeoutMs: 10_000,
    })
    const [created] = topics
    if (created?.errorCode !== 0)
      throw new Error(`topic ${name}: ${created?.errorCode ?? ''} ${created?.errorMessage ?? ''}`)
    return created.topicId
  }

  async #send(
    request: Message,
    version: number,
    body: object,
    connection: TestConnection,
    processor = this.broker.processor,
  ): Promise<Buffer | null> {
    const frame = Buffer.concat(encodeRequest(request, version, ++this.#correlationId, 'test', body)).subarray(4)
    const { promise, resolve } = Promise.withResolvers<Buffer | null>()
    const outcome = processor.process(
      frame,
      connection,
      connection.listener ?? TEST_LISTENER,
      (buffers, blocks) => {
        resolve(buffers === null ? null : Buffer.concat(withoutRegions(buffers)).subarray(4))
        releaseAll(blocks)
      },
      connection.identity,
    )
    // As on a real connection: the memory of a request is used again as soon as its handler was called.
    frame.fill(0xee)
    if (typeof outcome === 'string') throw new Error(outcome)
    return promise
  }
}

export function hostOf(brokerId: number): string {
  return `broker-${brokerId}.test`
}
