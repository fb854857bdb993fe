/**
 * Reads fail on all disks, and bits flip in the segments of one broker. Its volume is replaced when the cluster is healed, so the
 * checks of the other parts then show that no damage was copied, and that the good copies have survived.
 */
import * as recordBatch from '../../broker/protocol/records/record-batch.ts'
import type { UnifiedLog } from '../../broker/storage/log/unified-log.ts'
import { releaseAll } from '../../common/block-pool.ts'
import { randomInt } from '../../common/random.ts'
import { INTERNAL_TOPICS } from '../../crds/types/topic.ts'
import type { BrokerNode } from '../broker-node.ts'
import type { PartRun, SimCluster } from '../cluster.ts'
import { BASE_OFFSET_BYTE, flip, LEADER_EPOCH_BYTE, storedBatches, type StoredBatch } from './stored-batches.ts'

export class DamageRun implements PartRun {
  readonly #cluster: SimCluster
  /** Each file is damaged once. */
  readonly #damagedPaths = new Set<string>()
  readonly #namedPaths = new Set<string>()
  #victim: BrokerNode | undefined
  #isHealed = false

  constructor(cluster: SimCluster) {
    this.#cluster = cluster
  }

  get summary(): string {
    return `${this.#damagedPaths.size} segments damaged, ${this.#namedPaths.size} named`
  }

  startWorkload({ world: { random, diskFaults, config }, brokers }: SimCluster): void {
    diskFaults.readErrorRate = 0.02 * random.next() ** 2
    // As for a lost disk: otherwise it may hold the only copy of a record.
    if (brokers.length < 3 || 'log.flush.interval.messages' in config) return
    this.#victim = brokers[randomInt(random, 0, brokers.length - 1)]
    if (this.#victim !== undefined) void this.#decay(this.#victim)
  }

  look(): void {
    for (const node of this.#cluster.brokers) {
      for (const { segment, message } of node.broker?.logs.damagedSegments ?? []) {
        if (message.includes('EIO')) continue
        if (node === this.#victim && !this.#isHealed) this.#namedPaths.add(segment.file.path)
        else this.#cluster.ledger.fail('damage stays on its disk', `${node.name}: ${message}`)
      }
    }
  }

  heal(): void {
    this.#isHealed = true
    this.#cluster.world.diskFaults.readErrorRate = 0
    this.#victim?.crash(true)
    this.#victim?.loseDisk()
    this.#victim?.start()
  }

  async #decay(node: BrokerNode): Promise<void> {
    const { topics, newClient } = this.#cluster
    const client = newClient()
    const { random } = client
    for (;;) {
      await client.sleep(randomInt(random, 500, 8000))
      if (this.#isHealed) return
      const logs = [...(node.broker?.logs.logs() ?? [])].filter(
        ({ topicName }) => INTERNAL_TOPICS.has(topicName) || topics.some(({ name }) => name === topicName),
      )
      for (const log of logs) if (random.next() < 0.4) this.#damage(node, log)
      // Recovery meets the damage, and reads no longer come from memory.
      if (node.broker === undefined || node.process.isFrozen || random.next() < 0.8) continue
      node.crash(false)
      node.start()
    }
  }

  /** Leaves out what docs/design/storage.md lists as undetectable. */
  #damage(node: BrokerNode, log: UnifiedLog): void {
    const { random, trace } = this.#cluster.world
    const batches = log
      .segments()
      .filter(({ file }) => !this.#damagedPaths.has(file.path))
      .flatMap((segment) =>
        storedBatches(node, segment)
          .filter(({ offset }) => offset < log.highWatermark)
          .slice(0, -1),
      )
    const batch = batches[Math.floor(random.next() * batches.length)]
    if (batch === undefined) return
    const byte = randomInt(
      random,
      0,
      (random.next() < 0.6 ? recordBatch.HEADER_SIZE_UP_TO_MAGIC : batch.bytes.length) - 1,
    )
    const mayHaveGap = log.config.cleanupPolicy.compact || batch.position === 0
    if (byte === LEADER_EPOCH_BYTE || (mayHaveGap && (byte === BASE_OFFSET_BYTE || byte === BASE_OFFSET_BYTE - 1)))
      return
    const bit = randomInt(random, 0, 7)
    trace.add(node.name, `disk: bit ${bit} of byte ${byte} flips in batch ${batch.offset} of ${batch.path}`)
    flip(node, batch, byte, 1 << bit)
    this.#damagedPaths.add(batch.path)
    if (!log.config.cleanupPolicy.compact) this.#checkRead(log, batch)
  }

  #checkRead(log: UnifiedLog, { path, offset, bytes }: StoredBatch): void {
    log.read(offset, { maxBytes: 1, minOneMessage: true, upperBoundOffset: Infinity }, (result) => {
      if (!result.ok) return
      if (!Buffer.concat(result.buffers).equals(bytes))
        this.#cluster.ledger.fail('a damaged batch is not read', `${path}@${offset}`)
      releaseAll(result.blocks)
    })
  }
}
