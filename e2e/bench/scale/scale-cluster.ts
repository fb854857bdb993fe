/** The real controllers and simulated brokers on a Kubernetes API, each through the real store and client, and the events that are measured. */
import { readBalance, writeRequest } from '../../../broker/web/balance-requests.ts'
import { createOperatorClients } from '../../../cli/operator/operator-clients.ts'
import { systemClock } from '../../../common/clock.ts'
import { forEachConcurrently } from '../../../common/for-each-concurrently.ts'
import { createLogger } from '../../../common/logger.ts'
import { randomUuid, SeededRandom } from '../../../common/random.ts'
import { sleep } from '../../../common/testing/wait.ts'
import type { Timers } from '../../../common/timers.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { clusterStateRef } from '../../../crds/types/cluster-state.ts'
import { TOPIC_FINALIZER } from '../../../crds/types/topic.ts'
import { startControllers, type Controllers } from '../../../operator/controllers/controller-manager.ts'
import { createApiClient, type ApiClient } from '../../../store/kubernetes/api-client.ts'
import { createKubernetesStore } from '../../../store/kubernetes/kubernetes-store.ts'
import type { Transport } from '../../../store/kubernetes/transport.ts'
import type { Kind, ResourceStore } from '../../../store/resource-store.ts'
import { NAMESPACE, targetOf, type Api, type Usage } from './api.ts'
import { DYING_BROKER, Progress, STOPPING_BROKER } from './progress.ts'
import { SimulatedBroker } from './simulated-broker.ts'

export interface Shape {
  readonly topics: number
  /** Of each topic. */
  readonly partitions: number
  readonly brokers: number
}

/** Requests that were sent, also those that were refused. */
interface Counts {
  sliceWrites: number
  /** Of whole slices, not of their metadata. */
  sliceLists: number
  topicWrites: number
}

/** From the start of an event until its goal is reached. */
export interface Figures extends Readonly<Counts>, Usage {
  readonly seconds: number
}

/** What a broker watches. */
const BROKER_KINDS: readonly Kind[] = [
  'ClusterState',
  'ClientQuota',
  'GroupConfig',
  'Broker',
  'Topic',
  'PartitionSlice',
  'Mirror',
  'User',
]
const TOPICS_CREATED_AT_ONCE = 4
const POLL_MS = 50
const QUIET_MS = 3000
const EVENT_TIMEOUT_MS = 3_600_000
const REST_MS = 60_000
/** Long enough for the rarest comparison of a watch with a list to come. */
const WATCH_REST_MS = 6 * 3_600_000

/** Not a `TimingWheel`, whose every tick would be an event of the simulation. */
const timers: Timers = {
  schedule: (delayMs, fire) => {
    const timer = setTimeout(fire, delayMs)
    return { cancel: () => clearTimeout(timer) }
  },
}

export class ScaleCluster {
  readonly progress = new Progress()
  readonly #api: Api
  readonly #shape: Shape
  readonly #logger = createLogger('error')
  readonly #brokers: readonly SimulatedBroker[]
  readonly #clients: Pick<ApiClient, 'close'>[] = []
  readonly #stores: { close(): void }[] = []
  readonly #transport: Transport
  #counts: Counts = { sliceWrites: 0, sliceLists: 0, topicWrites: 0 }
  #controllers: Controllers | undefined
  /** Batches that the controllers' queues have begun, and those of them that have not ended. */
  #begun = 0
  #working = 0

  constructor(api: Api, shape: Shape) {
    this.#api = api
    this.#shape = shape
    api.observe((object) => this.progress.observe(object))
    this.#transport = {
      dropConnections: () => api.transport.dropConnections(),
      send: (request, signal) => {
        const { verb, plural, selectedName, isMetadataOnly } = targetOf(request)
        const isWrite = request.method !== 'GET'
        const isList = verb === 'list' && selectedName === undefined && !isMetadataOnly
        if (plural === 'topics' && isWrite) this.#counts.topicWrites++
        if (plural === 'partitionslices' && isWrite) this.#counts.sliceWrites++
        if (plural === 'partitionslices' && isList && !request.url.searchParams.has('continue'))
          this.#counts.sliceLists++
        return api.transport.send(request, signal)
      },
    }
    this.#brokers = Array.from(
      { length: shape.brokers },
      (_, id) => new SimulatedBroker(id, this.#openStore(), timers, this.progress),
    )
  }

  /** Starts an empty cluster, and measures from the first Topic's creation until all are ready. */
  async create(): Promise<Figures> {
    const { topics, partitions, brokers } = this.#shape
    const store = this.#openStore(Infinity)
    const spec = { clusterId: randomUuid(new SeededRandom(1)), brokers, config: {}, nextProducerId: 0 }
    await store.create({ kind: 'ClusterState', metadata: clusterStateRef(NAMESPACE), spec })
    this.#startOperator()
    await Promise.all(this.#brokers.map((broker) => broker.start()))
    await this.#until('all brokers to be acknowledged', () => this.progress.liveBrokers.size === brokers)
    await this.untilQuiet()
    const names = Array.from({ length: topics }, (_, index) => `application-topic-${index}`)
    return await this.#measure(async () => {
      await forEachConcurrently(names, TOPICS_CREATED_AT_ONCE, (name) =>
        store.create({
          kind: 'Topic',
          metadata: { namespace: NAMESPACE, name, finalizers: [TOPIC_FINALIZER] },
          spec: { partitions, replicas: 3, config: { 'min.insync.replicas': '2' } },
        }),
      )
      await this.#until('all Topics to be ready', () => this.progress.readyTopics.size === topics)
    })
  }

  /** On loaded resources: from the operator's start until it has looked at everything. */
  async start(): Promise<Figures> {
    await this.#until('the loaded Brokers', () => this.progress.liveBrokers.size === this.#shape.brokers)
    for (const [id, { incarnation }] of this.progress.liveBrokers) await this.#broker(id).resume(incarnation)
    return await this.#measure(async () => {
      this.#startOperator()
      await this.#until('the operator to begin', () => this.#begun > 0 && this.#working === 0)
    })
  }

  /** From the request for a preview of a rebalance until its answer, which includes a check of the balance. */
  async preview(): Promise<Figures> {
    const store = this.#openStore()
    return await this.#measure(async () => {
      let balance = await writeRequest(store, { action: 'preview', id: 'bench' })
      await this.#until('the preview', async () => (balance = await readBalance(store))?.status?.preview !== undefined)
      if (balance?.status?.preview?.before.brokers.every(({ capacityBytes }) => capacityBytes !== undefined) !== true)
        throw new Error('the operator planned without the load reports')
    })
  }

  /** From when the operator knows that a broker's process has ended, until that broker leads nothing and is in no ISR. */
  async death(): Promise<Figures> {
    return await this.#measure(async () => {
      this.#broker(DYING_BROKER).kill()
      this.#api.asOperator(() => void this.#controllers?.processEnded(DYING_BROKER, () => true))
      await this.#untilMoved('onDyingBroker')
    })
  }

  /** From the dead broker's registration until it is in all its ISRs. Each leader writes one slice at a time. */
  async return(): Promise<Figures> {
    const { liveBrokers, laggingLeaders } = this.progress
    return await this.#measure(async () => {
      const incarnation = await this.#broker(DYING_BROKER).start()
      await this.#until('its acknowledgement', () => liveBrokers.get(DYING_BROKER)?.incarnation === incarnation)
      const expand = async (leader: SimulatedBroker): Promise<void> => {
        for (const [slice, leaders] of laggingLeaders) {
          if (leaders.has(leader.id)) await leader.expandIsrs(slice, DYING_BROKER)
        }
      }
      await Promise.all(this.#brokers.map(expand))
      await this.#until('full ISRs', () => this.progress.slices('lagging') === 0)
    })
  }

  /** After a return: until every partition has its preferred leader. */
  async rebalance(): Promise<Figures> {
    return await this.#measure(() => this.#until('preferred leaders', () => this.progress.slices('displaced') === 0))
  }

  /** From a broker's request to shut down until it leads nothing and is in no ISR, however long that takes. */
  async shutdown(): Promise<Figures> {
    return await this.#measure(async () => {
      await this.#broker(STOPPING_BROKER).beginShutdown()
      await this.#untilMoved('onStoppingBroker')
    })
  }

  /** Until the last write: after a failover, that is the status of the Topics. */
  async untilQuiet(): Promise<Figures> {
    const startMs = performance.now()
    const lastMs = (): number => Math.max(startMs, this.progress.lastWriteMs)
    const figures = await this.#measure(() =>
      this.#until('the writes to end', () => this.#working === 0 && performance.now() - lastMs() > QUIET_MS),
    )
    return { ...figures, seconds: (lastMs() - startMs) / 1000 }
  }

  /** A minute of the operator and the brokers' Leases. */
  async rest(): Promise<Figures> {
    return await this.#measure(() => sleep(REST_MS))
  }

  /** Ends the cluster, and measures the watches of one broker alone, after their first lists. */
  async watchesAtRest(): Promise<Figures> {
    // Not awaited: that would resume in a turn of the operator.
    let isClosed = false
    void this.close().then(() => (isClosed = true))
    await this.#until('the operator to stop', () => isClosed)
    const store = this.#openStore()
    await Promise.all(BROKER_KINDS.map((kind) => new Promise((resolve) => store.watch(kind, resolve))))
    return await this.#measure(() => sleep(WATCH_REST_MS))
  }

  async close(): Promise<void> {
    for (const broker of this.#brokers) broker.kill()
    await this.#controllers?.close()
    for (const each of [...this.#stores.splice(0), ...this.#clients.splice(0)]) each.close()
  }

  #broker(id: number): SimulatedBroker {
    const broker = this.#brokers[id]
    if (broker === undefined) throw new Error(`there is no broker ${id}`)
    return broker
  }

  #openStore(requestsPerSecond?: number): ResourceStore {
    const access = { connection: this.#api.connection, storeTransport: this.#transport, fieldManager: 'ottla-broker' }
    const client = createApiClient({ ...access, ...(requestsPerSecond !== undefined && { requestsPerSecond }) })
    this.#clients.push(client)
    return this.#storeOn(client)
  }

  #storeOn(client: ApiClient): ResourceStore {
    const store = createKubernetesStore({ client, namespace: NAMESPACE, logger: this.#logger })
    this.#stores.push(store)
    return store
  }

  #startOperator(): void {
    const logger = this.#logger
    const begin = (): (() => void) => {
      this.#begun++
      this.#working++
      return () => this.#working--
    }
    this.#api.asOperator(() => {
      const clients = createOperatorClients(
        { connection: this.#api.connection, storeTransport: this.#transport },
        logger,
      )
      this.#clients.push(clients)
      this.#controllers = startControllers({
        store: this.#storeOn(clients.elections),
        clock: systemClock,
        timers,
        logger,
        random: new SeededRandom(2),
        config: new BrokerConfig(),
        observer: { opened: () => undefined, closed: () => undefined, begin },
        movePolicy: () => ({ repairDelayMs: 300_000 }),
      })
    })
  }

  async #measure(event: () => Promise<void>): Promise<Figures> {
    this.#counts = { sliceWrites: 0, sliceLists: 0, topicWrites: 0 }
    this.#api.takeUsage()
    const startMs = performance.now()
    await event()
    return { ...this.#counts, ...this.#api.takeUsage(), seconds: (performance.now() - startMs) / 1000 }
  }

  async #untilMoved(measure: 'onDyingBroker' | 'onStoppingBroker'): Promise<void> {
    const { progress } = this
    await this.#until('other leaders', () => progress.slices(measure) + progress.slices('leaderless') === 0)
  }

  async #until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + EVENT_TIMEOUT_MS
    while (!(await holds())) {
      if (performance.now() > deadlineMs) throw new Error(`waited an hour for ${what}`)
      await sleep(POLL_MS)
    }
  }
}
