/** The dead-letter topic of a run. */
import { batchPositions, nextOffset } from '../../broker/protocol/records/record-batch.ts'
import { decodeRecords } from '../../broker/protocol/records/record.ts'
import type { SimClient } from '../client.ts'
import type { TopicPlan } from '../topic-plan.ts'
import { fetch } from '../transactions/apis.ts'
import { DEAD_LETTERS } from './context.ts'

export function deadLetterPlan(brokerCount: number): TopicPlan {
  const replicas = Math.min(3, brokerCount)
  const configs = { 'errors.deadletterqueue.group.enable': 'true' }
  return { name: DEAD_LETTERS, partitions: 1, replicas, minIsr: replicas === 3 ? 2 : 1, isCompacted: false, configs }
}

/** The offset of each record's first letter, by `group partition offset`. */
export async function readDeadLetters(client: SimClient): Promise<Map<string, number>> {
  const letters = new Map<string, number>()
  for (let fetchOffset = 0, attempt = 0; ; attempt++) {
    if (attempt > 0) await client.sleep(100)
    const leader = (await client.topic(DEAD_LETTERS))?.leaders.get(0)
    if (leader === undefined) continue
    const topics = [{ topic: DEAD_LETTERS, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000_000 }] }]
    const isRead = await client.call(leader, fetch, { topics }, ({ responses }) => {
      const found = responses[0]?.partitions[0]
      const records = found?.records ?? Buffer.alloc(0)
      for (const position of batchPositions(records)) {
        fetchOffset = nextOffset(records, position)
        for (const { offset, headers } of decodeRecords(records, position)) {
          const key = ['group', 'partition', 'offset']
            .map((name) => String(headers.find((header) => header.key === `__dlq.errors.${name}`)?.value))
            .join(' ')
          if (!letters.has(key)) letters.set(key, offset)
        }
      }
      return found?.errorCode === 0 && fetchOffset >= found.highWatermark
    })
    if (isRead === true) return letters
  }
}
