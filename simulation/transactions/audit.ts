/** The last step of a run: once all transactions have ended, reads every replica and the group's offset. */
import { randomInt } from '../../common/random.ts'
import { SimConsumer } from './consumer.ts'
import { COMPACTED, INPUT, OUTPUT, type TransactionContext } from './context.ts'
import type { CommittedRead } from './history.ts'

/** Fetches have a random size up to `maxFetchBytes`. Does not return while an offset is pending. */
export async function audit(context: TransactionContext, maxFetchBytes: number): Promise<void> {
  const { probe, history, world } = context
  const consumer = new SimConsumer(context)

  async function readReplica(brokerId: number, topic: string, endOffset: number): Promise<CommittedRead | undefined> {
    const whole = { topic, brokerId, startOffset: 0, endOffset, values: new Map<number, string>() }
    for (let offset = 0; offset < endOffset;) {
      const read = await consumer.fetch(brokerId, topic, offset, randomInt(world.random, 1, maxFetchBytes))
      if (read === undefined) return undefined
      if (read.startOffset > offset) whole.startOffset = read.startOffset
      for (const [at, value] of read.values) whole.values.set(at, value)
      offset = read.endOffset
    }
    history.readWhole(whole)
    return whole
  }

  async function readReplicas(topic: string): Promise<CommittedRead> {
    for (let attempt = 0; ; attempt++) {
      if (attempt > 0) await consumer.client.sleep(500)
      const leader = probe.leader(topic, 0)
      if (leader === undefined) continue
      const [first, ...others] = await Promise.all(
        leader.entry.replicas.map((id) => readReplica(id, topic, leader.log.nextOffset)),
      )
      if (first !== undefined && !others.includes(undefined)) return first
    }
  }

  await readReplicas(COMPACTED)
  history.checkExactlyOnce(await readReplicas(INPUT), await readReplicas(OUTPUT), await consumer.stableOffset())
}
