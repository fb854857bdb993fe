/** Looks into the processes of a run from outside of it, and compares what they hold. */
import type { TopicPlan } from './topic-plan.ts'
import { isReassigned } from '../crds/rules/replica-moves.ts'
import type { PartitionEntry } from '../crds/types/partition-slice.ts'
import type { PartitionSlice } from '../crds/types/partition-slice.ts'
import { releaseAll } from '../common/block-pool.ts'
import type { Partition } from '../broker/replication/partition.ts'
import type { BrokerNode } from './broker-node.ts'
import type { Ledger } from './invariants.ts'
import type { StoreServer } from './store-server.ts'
import { valuesIn } from './workload.ts'

export interface ProbeTargets {
  readonly brokers: readonly BrokerNode[]
  readonly store: StoreServer
  readonly ledger: Ledger
}

export class Probe {
  readonly #targets: ProbeTargets
  #slices: readonly PartitionSlice[] = []

  constructor(targets: ProbeTargets) {
    this.#targets = targets
    targets.store.onOpen((store) => {
      store.watch('PartitionSlice', () => {
        void store.list('PartitionSlice').then((slices) => {
          this.#slices = slices
          // Leaders have not heard of it yet.
          this.look()
        })
      })
    })
  }

  /** Checks what holds at every moment. */
  look(): void {
    const { brokers, ledger } = this.#targets
    for (const node of brokers) {
      for (const partition of node.broker?.replicas.partitions() ?? []) {
        if (!partition.isLeader || !partition.isOnline) continue
        const { topicId, leaderEpoch, highWatermark } = partition
        const at = { topicId, partition: partition.partition }
        ledger.leaderHighWatermark(node.incarnation, at, leaderEpoch, highWatermark)
        const entry = this.#entry(partition.key)
        // Only the present leader speaks for the ISR of the store.
        if (entry?.topicId !== topicId || entry.leader !== node.brokerId || entry.leaderEpoch !== leaderEpoch) continue
        // Until the brokers were started anew, the ISR of a store that went back is not the one that they keep.
        if (this.#targets.store.restoreCount > 0) continue
        for (const member of entry.isr) this.#lookAtMember(member, partition, entry)
      }
    }
  }

  /** The replica that leads a partition in the leader epoch that the store has. */
  leader(topicName: string, index: number): Partition | undefined {
    const entry = this.#entry(`${topicName}-${index}`)
    const replica = entry && this.#targets.brokers[entry.leader]?.broker?.replicas.partition(topicName, index)
    return replica?.isLeader === true && replica.leaderEpoch === entry?.leaderEpoch ? replica : undefined
  }

  hasTopicId(topicId: string): boolean {
    return this.#slices.some(({ spec }) => Object.values(spec.entries).some((entry) => entry.topicId === topicId))
  }

  isWhole(topics: readonly TopicPlan[]): boolean {
    return this.whatIsMissing(topics).length === 0
  }

  /** For each partition that is not fully replicated under a leader that serves: why. */
  whatIsMissing(topics: readonly TopicPlan[]): string[] {
    const missing: string[] = []
    for (const { name, partitions } of topics) {
      for (let index = 0; index < partitions; index++) {
        const key = `${name}-${index}`
        const entry = this.#entry(key)
        const leader = entry && this.#targets.brokers[entry.leader]?.broker?.replicas.partition(name, index)
        if (entry === undefined) missing.push(`${key} has no entry`)
        else if (entry.isr.length < entry.replicas.length || entry.leader < 0 || isReassigned(entry)) {
          missing.push(`${key}: ${JSON.stringify(entry)}`)
        } else if (leader?.isLeader !== true || leader.highWatermark < leader.log.logEndOffset) {
          missing.push(`${key}: broker ${entry.leader} does not lead, or its high watermark stands`)
        }
      }
    }
    return missing
  }

  /**
   * Compares the bytes of all replicas, or what those of compacted topics hold. Calls `done` with false while not all follow their leader, as a broker that was fenced
   * late has yet to cut off what only it has; while their ends differ; or if one can't be read.
   */
  compareReplicas(topics: readonly TopicPlan[], done: (isSame: boolean) => void): void {
    if (!this.isWhole(topics)) {
      done(false)
      return
    }
    const all = topics.flatMap(({ name, partitions, isCompacted }) =>
      Array.from({ length: partitions }, (_, index) => {
        const replicas = this.#targets.brokers.flatMap((node) => {
          const isReplica = this.#entry(`${name}-${index}`)?.replicas.includes(node.brokerId) === true
          return (isReplica ? node.broker?.replicas.partition(name, index) : undefined) ?? []
        })
        return { replicas, isCompacted }
      }),
    )
    for (const { replicas } of all) {
      if (new Set(replicas.map(({ log }) => log.logEndOffset)).size !== 1) {
        done(false)
        return
      }
    }
    const compare = all.map(({ replicas, isCompacted }) =>
      isCompacted ? this.#readEach(replicas) : this.#compare(replicas),
    )
    Promise.all(compare).then(
      () => done(true),
      (error: unknown) => {
        if (!(error instanceof UnreadableReplica)) throw error
        done(false)
      },
    )
  }

  async #compare(replicas: readonly Partition[]): Promise<void> {
    // Clients may still write, and retention may go at other times on each broker.
    const start = Math.max(...replicas.map(({ log }) => log.logStartOffset))
    const end = Math.min(...replicas.map(({ log }) => log.logEndOffset))
    const [first, ...others] = await Promise.all(replicas.map((replica) => bytesOf(replica, start, end)))
    for (const other of others) {
      if (first?.equals(other) === true) continue
      this.#targets.ledger.fail('replicas are equal', `the logs of ${replicas[0]?.key ?? ''} differ`)
    }
  }

  /** Compaction comes at other times on each broker, and must leave the same to readers. */
  async #readEach(replicas: readonly Partition[]): Promise<void> {
    const { ledger } = this.#targets
    await Promise.all(
      replicas.map(async (replica) => {
        const { topicId, partition, log } = replica
        const known = ledger.known({ topicId, partition })
        const { logStartOffset, logEndOffset } = log
        const values = valuesIn(await bytesOf(replica, logStartOffset, logEndOffset))
        ledger.readWhole({ topicId, partition }, known, values, logEndOffset, true)
      }),
    )
  }

  #lookAtMember(member: number, leader: Partition, entry: PartitionEntry): void {
    const node = this.#targets.brokers[member]
    const replica = node?.broker?.replicas.partition(leader.topicName, leader.partition)
    if (node === undefined || replica?.topicId !== entry.topicId || !replica.isOnline) return
    const at = { topicId: leader.topicId, partition: leader.partition }
    const { flushedOffset, logEndOffset } = replica.log
    if (flushedOffset >= leader.highWatermark) return
    const views = { store: entry, leader: leader.entry, follower: replica.entry, logEndOffset }
    this.#targets.ledger.memberLacks(node.name, at, leader.highWatermark, flushedOffset, JSON.stringify(views))
  }

  #entry(key: string): PartitionEntry | undefined {
    for (const { spec } of this.#slices) if (spec.entries[key] !== undefined) return spec.entries[key]
    return undefined
  }
}

/** A log was closed, or cut, while it was read: the comparison is to be made again. */
class UnreadableReplica extends Error {
  override readonly name = 'UnreadableReplica'
}

/** What a replica holds from `start` to `end` (exclusive). Errors: {@link UnreadableReplica}. */
async function bytesOf({ log }: Partition, start: number, end: number): Promise<Buffer> {
  const parts: Buffer[] = []
  for (let offset = start; offset < end;) {
    const next = await new Promise<number>((resolve, reject) => {
      const options = { maxBytes: 1 << 20, minOneMessage: true, upperBoundOffset: end }
      log.read(offset, options, (result) => {
        if (!result.ok) {
          reject(new UnreadableReplica(result.message))
          return
        }
        parts.push(Buffer.concat(result.buffers))
        releaseAll(result.blocks)
        resolve(result.nextOffset)
      })
    })
    if (next === offset) break
    offset = next
  }
  return Buffer.concat(parts)
}
