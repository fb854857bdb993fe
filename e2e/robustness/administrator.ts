/** Administers the cluster while it has faults: every request is repeated until it succeeds. */
import { electLeadersApi } from '../../broker/protocol/messages/43-elect-leaders.ts'
import { alterPartitionReassignmentsApi } from '../../broker/protocol/messages/45-alter-partition-reassignments.ts'
import { sleep } from '../../common/testing/wait.ts'
import { isReassigned } from '../../crds/rules/replica-moves.ts'
import { parsePartitionKey, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { checkError, describeTopic, endOffsets, type Offsets, withConnection } from '../bench/generator/topic.ts'
import type { Address } from '../bench/wire-client.ts'
import { parseBootstrap } from '../lib/bootstrap.ts'
import { ConfigResource, setConfigs } from '../lib/share-group.ts'
import type { Cluster } from './cluster.ts'
import { RemoteStore } from './remote-store.ts'

/** Covers the longest fault, and a minute after it. */
const TIMEOUT_MS = 90_000

export class Administrator {
  readonly store: RemoteStore
  readonly #addresses: readonly [Address, ...Address[]]
  #isClosed = false

  constructor(cluster: Cluster) {
    this.store = new RemoteStore(cluster.storePort)
    this.#addresses = parseBootstrap(cluster.bootstrap)
  }

  /** Repeats `attempt`, with one broker after the other, until it neither throws nor returns false. */
  async persist<T>(what: string, attempt: (broker: Address) => Promise<T | false>, timeoutMs = TIMEOUT_MS): Promise<T> {
    const endMs = performance.now() + timeoutMs
    let cause: unknown
    for (let count = 0; !this.#isClosed && performance.now() < endMs; count++) {
      try {
        const result = await attempt(this.#addresses[count % this.#addresses.length] ?? this.#addresses[0])
        if (result !== false) return result
      } catch (error) {
        cause = error
      }
      await sleep(250)
    }
    throw new Error(`waited in vain for ${what}; the last error: ${String(cause)}`)
  }

  /** By partition key. */
  async entries(): Promise<Map<string, PartitionEntry>> {
    const slices = await this.persist('the store', () => this.store.list('PartitionSlice'))
    return new Map(slices.flatMap(({ spec }) => Object.entries(spec.entries)))
  }

  async untilInSync(): Promise<void> {
    await this.persist('all replicas to be in sync', async () => {
      for (const [key, entry] of await this.entries()) {
        if (entry.leader < 0 || entry.isr.length < entry.replicas.length || isReassigned(entry))
          throw new Error(`${key} is ${JSON.stringify(entry)}`)
      }
    })
  }

  endOffsets(topic: string): Promise<Offsets> {
    return this.persist(`the end of ${topic}`, async (broker) => endOffsets(await describeTopic(broker, topic)))
  }

  configure(topic: string, configs: Readonly<Record<string, string>>): Promise<void> {
    return this.persist(`new configs of ${topic}`, (broker) => setConfigs(broker, ConfigResource.TOPIC, topic, configs))
  }

  /** Begins the move, and asks for the preferred leader, which may not be in sync yet. */
  async reassign(key: string, replicas: readonly number[]): Promise<void> {
    const { topicName: name = '', partition: partitionIndex = -1 } = parsePartitionKey(key) ?? {}
    await this.persist(`a reassignment of ${key}`, (broker) =>
      withConnection(broker, async (connection) => {
        const topics = [{ name, partitions: [{ partitionIndex, replicas: [...replicas] }] }]
        const response = await connection.call(alterPartitionReassignmentsApi, 1, { timeoutMs: 5000, topics })
        for (const { errorCode } of [response, ...response.responses.flatMap(({ partitions }) => partitions)])
          checkError('AlterPartitionReassignments', errorCode)
        const topicPartitions = [{ topic: name, partitions: [partitionIndex] }]
        await connection.call(electLeadersApi, 2, { electionType: 0, topicPartitions, timeoutMs: 1000 })
      }),
    )
  }

  /** Also ends what is being repeated. */
  close(): void {
    this.#isClosed = true
    this.store.close()
  }
}
