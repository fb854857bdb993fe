/**
 * A cluster of `ottla/testing`, inside the worker thread: the system of `ottla start`, and the operations of `types.ts`.
 * Arguments may come from untyped code. Operations run one at a time; `close` interrupts them.
 */
import { asError } from '../../common/as-error.ts'
import { systemClock } from '../../common/clock.ts'
import { NodeDisk } from '../../common/disk-node.ts'
import { silentLogger } from '../../common/logger.ts'
import { sleep, type Timers } from '../../common/timers.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import { TopicCommander } from '../../broker/admin/topic-commander.ts'
import type { Broker } from '../../broker/broker.ts'
import { INTERNAL_LISTENER } from '../../broker/broker-server.ts'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { NO_LEADER, partitionKey, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { UsageError } from '../shared/errors.ts'
import type { Closer } from '../shared/service.ts'
import { LOOPBACK } from '../start/addresses.ts'
import { runStandalone, type RunningStandalone } from '../start/run-standalone.ts'
import { checkOptions, invalid, type CheckedOptions } from './cluster-options.ts'
import { Faults } from './faults.ts'
import type { Addresses, ClusterContext } from './messages.ts'
import { unsettled } from './unsettled.ts'

const TIMEOUT_MS = 60_000
const POLL_MS = 2

interface Parts extends RunningStandalone {
  readonly timers: Timers
  readonly faults: Faults
  readonly closers: Closer[]
}

interface FoundPartition {
  readonly topic: string
  readonly partition: number
  readonly entry: PartitionEntry
  /** Any running one. */
  readonly broker: Broker
}

export class EmbeddedCluster {
  readonly #parts: Parts
  #lastOperation: Promise<unknown> = Promise.resolve()
  #isClosed = false

  private constructor(parts: Parts) {
    this.#parts = parts
  }

  /** After an error, nothing of the cluster runs. The caller deletes the data directory. */
  static async start(options: unknown, { dataDir, ...counts }: ClusterContext): Promise<EmbeddedCluster> {
    const { brokers, config, topics } = checkOptions(options)
    const closers: Closer[] = []
    const timers = clusterTimers(closers)
    const faults = new Faults(counts)
    const address = { host: LOOPBACK, port: 0 }
    const listeners = [{ name: INTERNAL_LISTENER, ...address, advertised: address }]
    try {
      const running = await runStandalone(
        { host: LOOPBACK, advertisedHost: LOOPBACK, httpPort: 0, listeners, dataDir, brokers, config, topics: [] },
        {
          ...{ disk: new NodeDisk({ syncs: false }), timers, logger: silentLogger },
          brokerDependencies: () => ({ wrapHandler: (handler) => faults.wrap(handler) }),
          explain: (error) => error,
        },
        closers,
      )
      closers.push(() => running.brokers.close({ isImmediate: true }))
      const cluster = new EmbeddedCluster({ ...running, timers, faults, closers })
      await cluster.#createTopics(topics)
      return cluster
    } catch (error) {
      const failures = await closeAll(closers)
      throw failures.length === 0 ? error : new AggregateError([error, ...failures], asError(error).message)
    }
  }

  get addresses(): Addresses {
    const { ports } = this.#parts.brokers
    return {
      bootstrapServers: ports.map(({ listenerPorts: [port = 0] }) => `${LOOPBACK}:${port}`),
      consoleUrl: `http://${LOOPBACK}:${ports[0]?.httpPort ?? 0}`,
    }
  }

  /** Runs `operation` after those that were passed before. */
  inTurn(operation: () => unknown): Promise<unknown> {
    const result = this.#lastOperation.then(() => {
      this.#checkIsOpen()
      return operation()
    })
    this.#lastOperation = Promise.allSettled([result])
    return result
  }

  async stopBroker(brokerId: unknown): Promise<void> {
    await this.#change('stop', brokerId)
  }

  async startBroker(brokerId: unknown): Promise<void> {
    await this.#change('start', brokerId)
  }

  leaderOf(topic: unknown, partition: unknown): number {
    return this.#find(topic, partition).entry.leader
  }

  async moveLeader(topicName: unknown, partitionIndex: unknown, toBrokerId: unknown): Promise<number> {
    await this.#settle()
    const { topic, partition, entry, broker } = this.#find(topicName, partitionIndex)
    const { leader, replicas, isr } = entry
    const key = partitionKey(topic, partition)
    const target =
      toBrokerId === undefined ? replicas.find((id) => id !== leader && isr.includes(id)) : this.#brokerId(toBrokerId)
    if (target === undefined) throw new UsageError(`${key} has no in-sync replica besides its leader, broker ${leader}`)
    if (!isr.includes(target))
      throw new UsageError(`broker ${target} is not an in-sync replica of ${key}; those are ${isr.join(', ')}`)
    // As with Kafka's tools: reorder the replicas, then elect the first.
    const commander = new TopicCommander({ ...this.#parts, metadata: broker.metadata })
    const order = [target, ...replicas.filter((id) => id !== target)]
    await commander.reassign(topic, new Map([[partition, order]]), TIMEOUT_MS)
    await commander.elect('Preferred', topic, [partition], TIMEOUT_MS)
    await this.#settle()
    if (this.leaderOf(topic, partition) !== target) throw new Error(`broker ${target} was not elected for ${key}`)
    return target
  }

  loseNextAck(): void {
    this.#parts.faults.loseNextAck()
  }

  failNext(api: unknown, error: unknown): void {
    this.#parts.faults.failNext(api, error)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#lastOperation
    const failures = await closeAll(this.#parts.closers)
    if (failures.length > 0) throw new AggregateError(failures, failures.map(({ message }) => message).join('; '))
  }

  async #createTopics(topics: CheckedOptions['topics']): Promise<void> {
    // The first broker must know of the others before it accepts a replication factor.
    await this.#settle()
    const options = { timeoutMs: TIMEOUT_MS, isValidateOnly: false }
    const outcomes = await this.#anyBroker().topicAdmin.createTopics(topics, options)
    for (const [index, { errorCode, errorMessage }] of outcomes.entries()) {
      if (errorCode === ErrorCode.NONE) continue
      throw new UsageError(`cannot create the topic '${topics[index]?.name ?? ''}': ${errorMessage ?? errorCode}`)
    }
    await this.#settle()
  }

  async #change(change: 'stop' | 'start', given: unknown): Promise<void> {
    const { brokers, controllers } = this.#parts
    const brokerId = this.#brokerId(given)
    brokers[change](brokerId)
    await brokers.settled(brokerId)
    const problem = brokers.brokers()[brokerId]?.problem
    if (problem !== undefined) throw new Error(`broker ${brokerId} did not ${change} cleanly: ${problem}`)
    // Fencing by the lease would take up to two seconds.
    if (change === 'stop') await controllers.processEnded(brokerId, () => true)
    await this.#settle()
  }

  async #settle(): Promise<void> {
    const deadlineMs = systemClock.monotonicMs() + TIMEOUT_MS
    for (;;) {
      const problem = unsettled(this.#running())
      if (problem === undefined) return
      this.#checkIsOpen()
      if (systemClock.monotonicMs() > deadlineMs) throw new Error(`after ${TIMEOUT_MS / 1000} s, ${problem}`)
      await sleep(this.#parts.timers, POLL_MS)
    }
  }

  #running(): Map<number, Broker> {
    const { brokers } = this.#parts
    return new Map(
      brokers.brokers().flatMap(({ brokerId }) => {
        const broker = brokers.broker(brokerId)
        return broker ? [[brokerId, broker] as const] : []
      }),
    )
  }

  #anyBroker(): Broker {
    const [broker] = this.#running().values()
    if (broker === undefined) throw new UsageError('all brokers are stopped')
    return broker
  }

  #brokerId(given: unknown): number {
    const ids = this.#parts.brokers.brokers().map(({ brokerId }) => brokerId)
    const brokerId = ids.find((id) => id === given)
    if (brokerId === undefined) throw invalid('the broker id', ids.length > 1 ? `0 to ${ids.length - 1}` : '0', given)
    return brokerId
  }

  /** A partition that has a leader. */
  #find(topic: unknown, partition: unknown): FoundPartition {
    if (typeof topic !== 'string') throw invalid('the topic', 'a string', topic)
    const broker = this.#anyBroker()
    const partitions = broker.metadata.listedTopic(topic)?.partitions
    if (partitions === undefined) throw new UsageError(`there is no topic '${topic}'`)
    const entry = typeof partition === 'number' ? partitions.get(partition) : undefined
    if (typeof partition !== 'number' || entry === undefined)
      throw invalid(`the partition of '${topic}'`, partitions.size > 1 ? `0 to ${partitions.size - 1}` : '0', partition)
    if (entry.leader === NO_LEADER)
      throw new UsageError(`${partitionKey(topic, partition)} has no leader: its in-sync replicas are stopped`)
    return { topic, partition, entry, broker }
  }

  #checkIsOpen(): void {
    if (this.#isClosed) throw new UsageError('the cluster is closed')
  }
}

/** A closed wheel throws. A request that ends after its cluster must not crash the thread, which has other clusters. */
function clusterTimers(closers: Closer[]): Timers {
  let wheel: TimingWheel | undefined = new TimingWheel(systemClock)
  closers.push(() => {
    wheel?.close()
    wheel = undefined
  })
  return { schedule: (delayMs, fire) => wheel?.schedule(delayMs, fire) ?? { cancel: () => undefined } }
}

/** Undoes every step, also after a failure. Resolves with the failures. */
async function closeAll(closers: readonly Closer[]): Promise<Error[]> {
  const failures: Error[] = []
  for (const close of closers.toReversed()) {
    try {
      await close()
    } catch (error) {
      failures.push(asError(error))
    }
  }
  return failures
}
