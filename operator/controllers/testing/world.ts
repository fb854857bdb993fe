import assert from 'node:assert/strict'
import { systemClock } from '../../../common/clock.ts'
import { silentLogger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import type { Timers } from '../../../common/timers.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { recordingLogger } from '../../../common/testing/recording-logger.ts'
import { brokerObjectName, type BrokerStatus } from '../../../crds/types/broker.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { openLocalStore, type LocalStore } from '../../../store/local/local-store.ts'
import { type PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../../../crds/types/resource.ts'
import { StoreError, type Kind, type ResourceStore } from '../../../store/resource-store.ts'
import { TOPIC_FINALIZER, topicObjectName, type Topic, type TopicSpec } from '../../../crds/types/topic.ts'
import { startControllers, type Controllers } from '../controller-manager.ts'

/** Real time, since these tests wait for conditions; back-offs are short. */
const timers: Timers = {
  schedule: (delayMs, fire) => {
    const timeout = setTimeout(fire, Math.min(delayMs, 20))
    return { cancel: () => clearTimeout(timeout) }
  },
}

/** A name in the only namespace of the store. */
export const ref = (name: string): { namespace: string; name: string } => ({ namespace: LOCAL_NAMESPACE, name })

/** Controllers on a store in memory, and the brokers that register there. */
export class World {
  readonly store: LocalStore
  /** Of the controllers. */
  readonly log = recordingLogger()
  readonly #controllers: Controllers[] = []
  #seed = 1

  constructor(store: LocalStore) {
    this.store = store
  }

  static async open(): Promise<World> {
    const clock = { wallMs: () => Date.UTC(2026, 0, 1), monotonicMs: () => 0 }
    const options = { disk: new MemoryDisk(), folder: '/m', clock, random: new SeededRandom(7), logger: silentLogger }
    return new World(await openLocalStore(options))
  }

  startControllers(store: ResourceStore = this.store, config = new BrokerConfig()): Controllers {
    const random = new SeededRandom(this.#seed++)
    const controllers = startControllers({ store, clock: systemClock, timers, logger: this.log.logger, random, config })
    this.#controllers.push(controllers)
    return controllers
  }

  async close(): Promise<void> {
    await Promise.all(this.#controllers.map((controllers) => controllers.close()))
    await this.store.close()
  }

  /** As a broker that starts: reports an incarnation and waits for its acknowledgement; returns the broker epoch. */
  async startBroker(brokerId: number, status: BrokerStatus = {}): Promise<number> {
    const incarnation = await this.registerBroker(brokerId, status)
    return await this.acknowledgement(brokerId, incarnation)
  }

  async registerBroker(brokerId: number, status: BrokerStatus = {}): Promise<string> {
    const incarnation = `incarnation-${this.#seed++}`
    const name = brokerObjectName(brokerId)
    await this.store
      .create({ kind: 'Broker', metadata: ref(name), spec: { brokerId } })
      .catch((error: unknown) => assert.ok(error instanceof StoreError && error.reason === 'AlreadyExists'))
    const acknowledged = (await this.store.get('Broker', ref(name)))?.status?.acknowledged
    const value = { directoryId: `directory-${brokerId}`, ...status, incarnation, acknowledged }
    await this.store.patch('Broker', ref(name), [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    return incarnation
  }

  async acknowledgement(brokerId: number, incarnation: string): Promise<number> {
    let epoch: number | undefined
    await untilAsync(async () => {
      const acknowledged = (await this.store.get('Broker', ref(brokerObjectName(brokerId))))?.status?.acknowledged
      epoch = acknowledged?.incarnation === incarnation ? acknowledged.brokerEpoch : undefined
      return epoch !== undefined
    })
    return epoch ?? -1
  }

  createTopic(name: string, spec: Partial<TopicSpec> = {}): Promise<Topic> {
    const objectName = topicObjectName(name)
    return this.store.create({
      kind: 'Topic',
      metadata: { ...ref(objectName), finalizers: [TOPIC_FINALIZER] },
      spec: { partitions: 1, replicas: 1, config: {}, ...(objectName === name ? {} : { topicName: name }), ...spec },
    })
  }

  async topic(name: string): Promise<Topic | undefined> {
    return await this.store.get('Topic', ref(topicObjectName(name)))
  }

  async ready(name: string): Promise<Topic> {
    return await this.condition(name, (topic) => readyReason(topic) === 'Placed')
  }

  async condition(name: string, holds: (topic: Topic) => boolean): Promise<Topic> {
    let found: Topic | undefined
    await untilAsync(async () => {
      found = await this.topic(name)
      return found !== undefined && found.status?.observedGeneration === found.metadata.generation && holds(found)
    })
    assert.ok(found)
    return found
  }

  /** All entries by key; fails on one that stands in two slices. */
  async entries(): Promise<Map<string, PartitionEntry>> {
    const entries = new Map<string, PartitionEntry>()
    for (const slice of await this.store.list('PartitionSlice')) {
      for (const [key, entry] of Object.entries(slice.spec.entries)) {
        assert.ok(!entries.has(key), `${key} stands in two slices`)
        entries.set(key, entry)
      }
    }
    return entries
  }

  async entry(key: string): Promise<PartitionEntry> {
    const entry = (await this.entries()).get(key)
    assert.ok(entry, key)
    return entry
  }
}

export function readyReason(topic: Topic): string | undefined {
  return topic.status?.conditions?.find((condition) => condition.type === 'Ready')?.reason
}

export async function untilAsync(condition: () => Promise<boolean>): Promise<void> {
  const deadline = Date.now() + 15_000
  while (!(await condition())) {
    if (Date.now() > deadline) assert.fail(`still not so: ${condition.toString()}`)
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
}

type Write = 'create' | 'patch' | 'delete'

/** A store whose writes go through `around`. */
export function wrapped(
  store: ResourceStore,
  around: <T>(write: Write, run: () => Promise<T>, kind: Kind) => Promise<T>,
): ResourceStore {
  return {
    namespace: store.namespace,
    get: (kind, at) => store.get(kind, at),
    list: (kind) => store.list(kind),
    watch: (kind, listener) => store.watch(kind, listener),
    create: (resource) => around('create', () => store.create(resource), resource.kind),
    patch: (kind, at, operations, options) => around('patch', () => store.patch(kind, at, operations, options), kind),
    delete: (kind, at, preconditions) => around('delete', () => store.delete(kind, at, preconditions), kind),
  }
}
