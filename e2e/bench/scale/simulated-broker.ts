/** What a broker writes to the Kubernetes API. It has no log, and catches up at once. */
import { systemClock } from '../../../common/clock.ts'
import { silentLogger } from '../../../common/logger.ts'
import type { PeriodicTask } from '../../../common/periodic-task.ts'
import { randomUuid, systemRandom } from '../../../common/random.ts'
import type { Timers } from '../../../common/timers.ts'
import { LeaseKeeper } from '../../../broker/metadata/lease-keeper.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { FEATURES, KNOWN_FEATURES } from '../../../crds/rules/features.ts'
import { brokerObjectName, type BrokerStatus } from '../../../crds/types/broker.ts'
import { entryPointer } from '../../../crds/types/partition-slice.ts'
import type { ObjectRef } from '../../../crds/types/resource.ts'
import { StoreError, type PatchOperation, type ResourceStore } from '../../../store/resource-store.ts'
import { NAMESPACE } from './api.ts'
import type { Progress } from './progress.ts'
import { startReports } from './simulated-reports.ts'

const RACKS = 3
/** Detection is not measured, and an API server that shares its cores with the benchmark must not get a broker fenced. */
const SESSION_TIMEOUT_MS = 3_600_000

export class SimulatedBroker {
  readonly id: number
  readonly #store: ResourceStore
  readonly #timers: Timers
  readonly #progress: Progress
  readonly #ref: ObjectRef
  #lease: LeaseKeeper | undefined
  #reports: PeriodicTask | undefined
  #incarnation = ''

  constructor(id: number, store: ResourceStore, timers: Timers, progress: Progress) {
    this.id = id
    this.#store = store
    this.#timers = timers
    this.#progress = progress
    this.#ref = { namespace: NAMESPACE, name: brokerObjectName(id) }
  }

  /** Registers a new incarnation, and returns it. */
  async start(): Promise<string> {
    const { id } = this
    await this.resume(randomUuid(systemRandom))
    if ((await this.#store.get('Broker', this.#ref)) === undefined) {
      await this.#store.create({ kind: 'Broker', metadata: this.#ref, spec: { brokerId: id } })
    }
    const { status } = (await this.#store.get('Broker', this.#ref)) ?? {}
    const value: BrokerStatus = {
      directoryId: randomUuid(systemRandom),
      endpoints: { PLAINTEXT: { host: `ottla-${id}.ottla-brokers.${NAMESPACE}.svc`, port: 9092 } },
      rack: `zone-${id % RACKS}`,
      node: `node-${id}`,
      topicSpecVersion: FEATURES['topic.spec.version'].level,
      features: { supported: KNOWN_FEATURES, onVolume: {} },
      ...status,
      incarnation: this.#incarnation,
    }
    await this.#patchStatus({ op: 'add', path: '/status', value })
    return this.#incarnation
  }

  /** Holds the Lease of an incarnation, and reports its load. */
  async resume(incarnation: string): Promise<void> {
    this.#incarnation = incarnation
    this.#lease = new LeaseKeeper({
      store: this.#store,
      namespace: NAMESPACE,
      brokerId: this.id,
      incarnation,
      clock: systemClock,
      timers: this.#timers,
      logger: silentLogger,
      probe: { check: () => Promise.resolve() },
      report: () => ({
        reachable: [...this.#progress.liveBrokers.keys()].filter((id) => id !== this.id),
        unreachable: [],
        isDiskFull: false,
      }),
      heartbeatIntervalMs: new BrokerConfig().get('broker.heartbeat.interval.ms'),
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      onLost: (reason) => {
        throw reason
      },
    })
    await this.#lease.acquire()
    this.#reports = await startReports({ brokerId: this.id, incarnation }, this.#store, this.#timers, this.#progress)
  }

  kill(): void {
    this.#lease?.close()
    this.#reports?.cancel()
  }

  async beginShutdown(): Promise<void> {
    await this.#patchStatus({ op: 'add', path: '/status/shuttingDown', value: this.#incarnation })
  }

  /** Adds a follower to the ISRs that this broker leads in a slice, with one patch. */
  async expandIsrs(slice: string, follower: number): Promise<void> {
    const ref = { namespace: NAMESPACE, name: slice }
    const { entries = {} } = (await this.#store.get('PartitionSlice', ref))?.spec ?? {}
    const operations = Object.entries(entries).flatMap(([key, entry]): PatchOperation[] => {
      const { leader, replicas, isr, partitionEpoch } = entry
      if (leader !== this.id || !replicas.includes(follower) || isr.includes(follower)) return []
      const path = entryPointer(key)
      const value = { ...entry, isr: [...isr, follower], partitionEpoch: partitionEpoch + 1 }
      return [
        { op: 'test', path, value: entry },
        { op: 'replace', path, value },
      ]
    })
    try {
      if (operations.length > 0) await this.#store.patch('PartitionSlice', ref, operations)
    } catch (error) {
      if (!(error instanceof StoreError) || error.reason !== 'Invalid') throw error
      // The operator changed an entry meanwhile.
      await this.expandIsrs(slice, follower)
    }
  }

  async #patchStatus(operation: PatchOperation): Promise<void> {
    await this.#store.patch('Broker', this.#ref, [operation], { subresource: 'status' })
  }
}
