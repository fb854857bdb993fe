/** One broker of a simulation: its disk, and the process that runs it, if any; a process that ends is started again. */
// Loaded ahead, since a first import takes real time.
import '../broker/lifecycle/load-reporter.ts'
import { InlineKernel } from '../broker/storage/testing/inline-kernel.ts'
import type { Logger } from '../common/logger.ts'
import { randomInt, type Random } from '../common/random.ts'
import { MemoryDisk, type DiskCall, type DiskFault, type MemoryDiskOptions } from '../common/testing/memory-disk.ts'
import { BrokerConfig } from '../config/resolve.ts'
import { Broker } from '../broker/broker.ts'
import { awaitMetadata } from '../broker/recovery/await-metadata.ts'
import type { MovePolicy } from '../operator/controllers/moves/move-policy.ts'
import type { TeardownCheck } from '../operator/controllers/topics/topic-deletion.ts'
import { endpointOf, LISTENER, type SimNetwork } from './network.ts'
import { FaultyStore, type StoreFaults, type StoreLink } from './faulty-store.ts'
import { sourceNetwork, type OldRelease } from './mirroring/source-network.ts'
import { SimProcess } from './sim-process.ts'
import type { StoreServer } from './store-server.ts'
import type { SimBucket } from './tiering/bucket.ts'
import type { Trace } from './trace.ts'

export interface World {
  readonly network: SimNetwork
  readonly store: StoreServer
  readonly trace: Trace
  readonly random: Random
  readonly storeFaults: StoreFaults
  readonly diskFaults: DiskFaults
  readonly config: Readonly<Record<string, string>>
  readonly loggerOf: (name: string) => Logger
  readonly movePolicy?: MovePolicy | undefined
  readonly findTeardown?: TeardownCheck
  /** The brokers whose nodes Kubernetes takes for not ready. */
  readonly notReady?: Set<number>
  /** By host: the brokers of a Mirror's source that run an old Kafka. */
  readonly oldSources?: Map<string, OldRelease>
  /** With it, brokers have tiered storage. */
  readonly bucket?: SimBucket | undefined
}

export interface DiskFaults {
  /** Of a write or fsync, to fail. */
  errorRate: number
  /** Of a read, to fail. */
  readErrorRate?: number
  /** Of an operation, to take up to half a second. */
  slowRate: number
}

/** Far more than real clocks drift. */
const MAX_CLOCK_DRIFT = 0.01

export const CLUSTER_ID = 'Cluster-0'

export class BrokerNode {
  readonly brokerId: number
  readonly name: string
  readonly storeLink: StoreLink = { isCut: false }
  /** Its disk takes no more bytes. */
  isDiskFull = false
  /** Added to every operation of its disk. */
  diskDelayMs = 0
  readonly #world: World
  #process: SimProcess
  #disk: MemoryDisk
  #broker: Broker | undefined
  #isJoined = false
  #starts = 0
  /** `restoreCount` of the store when it was started last. */
  #startedAtRestore = 0

  constructor(brokerId: number, world: World) {
    this.brokerId = brokerId
    this.name = endpointOf(brokerId).host
    this.#world = world
    this.#process = this.#newProcess()
    this.#disk = new MemoryDisk({ folders: ['/'], ...this.#diskOptions() })
  }

  get process(): SimProcess {
    return this.#process
  }

  /** The broker, once it is part of the cluster and while its process lives. */
  get broker(): Broker | undefined {
    return this.#isJoined ? this.#broker : undefined
  }

  get disk(): MemoryDisk {
    return this.#disk
  }

  get isStarted(): boolean {
    return this.#broker !== undefined
  }

  /** Only another start helps them. */
  get hasFailedLogs(): boolean {
    const logs = this.#broker?.logs
    return (
      logs !== undefined &&
      (logs.isOffline || logs.failedLogs().size > 0 || [...logs.logs()].some((log) => log.failure))
    )
  }

  /** Which start of it this is. */
  get incarnation(): string {
    return `${this.name}#${this.#starts}`
  }

  start(): void {
    const { network, store, trace, random, storeFaults, config, loggerOf, bucket } = this.#world
    const process = this.#process
    this.#starts++
    this.#startedAtRestore = store.restoreCount
    trace.add(this.name, 'starts')
    const ownStore = new FaultyStore(store, process, random, trace, storeFaults, this.storeLink)
    const broker = new Broker(
      {
        brokerId: this.brokerId,
        clusterId: CLUSTER_ID,
        folder: '/data',
        version: '0',
        interBrokerListener: LISTENER,
        config: new BrokerConfig({ staticBroker: config }),
      },
      {
        store: ownStore,
        peers: network.of(process),
        sources: () => sourceNetwork(network.of(process), this.#world.oldSources),
        disk: this.#disk,
        clock: process,
        timers: process,
        random,
        logger: loggerOf(this.name),
        cleanerKernel: new InlineKernel(),
        ...(bucket !== undefined && { objectStore: bucket.connect(process) }),
        onLeaseLost: (reason) => this.#exit(process, reason.message),
      },
    )
    this.#broker = broker
    const volume = { brokerId: this.brokerId, folder: '/data', disk: this.#disk }
    awaitMetadata({
      ...volume,
      store: ownStore,
      objectStore: bucket?.connect(process),
      timers: process,
      logger: loggerOf(this.name),
    })
      .then(() => broker.join({ [LISTENER]: endpointOf(this.brokerId) }))
      .then(
        () => {
          if (process.isDead) return
          this.#isJoined = true
          network.attach(this.name, process, broker.processor)
          trace.add(this.name, 'has joined')
        },
        (error: unknown) => this.#exit(process, String(error)),
      )
  }

  /** Ends the process, with its machine or without; what is left of its disk is there for the next. */
  crash(losesPower: boolean): void {
    const { network, trace, random } = this.#world
    trace.add(this.name, losesPower ? 'loses power' : 'is killed')
    network.detach(this.name)
    this.#isJoined = false
    this.#broker = undefined
    this.#process.kill()
    this.#process = this.#newProcess()
    const { defer } = this.#diskOptions()
    this.#disk = losesPower ? this.#disk.powerLoss(random, { defer }) : this.#disk.kill({ defer })
    this.#disk.setFault((call) => this.#fault(call))
  }

  /** Its disk is replaced by an empty one; the process has to have ended. */
  loseDisk(): void {
    this.#world.trace.add(this.name, 'has lost its disk')
    this.#disk = new MemoryDisk({ folders: ['/'], ...this.#diskOptions() })
  }

  /** Its disk is replaced by a `copy` of an earlier one; the process has to have ended. */
  restoreDisk(copy: MemoryDisk): void {
    this.#world.trace.add(this.name, 'has an older copy of its disk')
    this.#disk = copy.copy(this.#diskOptions())
  }

  /** What a person does where logs failed, or the metadata went back: both ask for another start. */
  restartIfNeeded(): void {
    const isOlder = this.isStarted && this.#startedAtRestore < this.#world.store.restoreCount
    if (!this.hasFailedLogs && !isOlder) return
    this.crash(false)
    this.start()
  }

  /** Stops in order, and calls `done` when the process has ended. */
  stop(done: () => void): void {
    const process = this.#process
    const broker = this.broker
    if (broker === undefined) {
      this.crash(false)
      done()
      return
    }
    this.#world.trace.add(this.name, 'stops')
    const end = (): void => {
      if (process.isDead) return
      this.crash(false)
      done()
    }
    broker
      .controlledShutdown()
      .then(() => broker.close())
      .then(end, end)
  }

  /** As a supervisor does: an ended process comes back after a moment. */
  #exit(process: SimProcess, reason: string): void {
    if (process.isDead) return
    const { network, trace, random } = this.#world
    trace.add(this.name, `exits: ${reason}`)
    this.crash(false)
    const next = this.#process
    network.scheduler.schedule(randomInt(random, 500, 3000), () => {
      if (this.#process === next && this.#broker === undefined) this.start()
    })
  }

  #newProcess(): SimProcess {
    const { network, trace, random } = this.#world
    return new SimProcess(this.name, network.scheduler, trace, 1 + MAX_CLOCK_DRIFT * (2 * random.next() - 1))
  }

  #diskOptions(): Required<Pick<MemoryDiskOptions, 'defer' | 'fault' | 'wallMs'>> {
    const { random, diskFaults } = this.#world
    const process = this.#process
    return {
      defer: (run) => {
        const isSlow = random.next() < diskFaults.slowRate
        process.schedule(this.diskDelayMs + (isSlow ? randomInt(random, 1, 500) : 0.02 + 0.2 * random.next()), run)
      },
      fault: (call) => this.#fault(call),
      wallMs: () => this.#process.wallMs(),
    }
  }

  #fault({ operation, path }: DiskCall): DiskFault | undefined {
    const { random, diskFaults, trace } = this.#world
    if (operation === 'read' && diskFaults.readErrorRate !== undefined && random.next() < diskFaults.readErrorRate) {
      trace.add(this.name, `disk: read ${path} fails with EIO`)
      return 'EIO'
    }
    if (operation !== 'writev' && operation !== 'datasync') return undefined
    if (this.isDiskFull && operation === 'writev') return 'ENOSPC'
    if (random.next() >= diskFaults.errorRate) return undefined
    const fault = operation === 'datasync' ? 'EIO' : (['EIO', 'short', 'ENOSPC'] as const)[randomInt(random, 0, 2)]
    trace.add(this.name, `disk: ${operation} ${path} fails with ${fault ?? ''}`)
    return fault
  }
}
