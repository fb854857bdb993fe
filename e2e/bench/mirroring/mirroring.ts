/** What a Mirror achieves and costs, from one Kafka broker to one Ottla broker. Each ratio compares samples of one round. */
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'

import { createBroker } from '../../lib/create-broker.ts'
import { brokerConfig } from '../contestants.ts'
import type { BenchContext } from '../parts.ts'
import { backfill } from './backfill.ts'
import { lag } from './lag.ts'
import { memory } from './memory.ts'
import { neighbor } from './neighbor.ts'

/** `backfill` also warms Kafka up, and the partitions of `memory` would slow it down. */
const SCENARIOS = { backfill, lag, neighbor, memory }

export async function mirroring(context: BenchContext): Promise<void> {
  const { options, tools, file } = context
  await using cleanup = new AsyncDisposableStack()
  const kafkaOptions = { folder: join(context.folder, 'kafka'), config: brokerConfig.kafka }
  const kafka = await createBroker('kafka', tools, kafkaOptions)
  await kafka.start()
  cleanup.defer(() => kafka.kill())
  const size = { rounds: options.isScheduled ? 3 : options.rounds, gigabytes: options.quick ? 0.1 : 0.5 }
  for (const [name, run] of Object.entries(SCENARIOS)) {
    await file.attempt(`mirroring, ${name}`, async () => {
      await using own = new AsyncDisposableStack()
      const folder = mkdtempSync(join(context.folder, `${name}-`))
      own.defer(() => rmSync(folder, { recursive: true, force: true }))
      await run({ ...context, ...size, folder, kafka, cleanup: own })
    })
  }
}
