/** A new broker's peak memory during the same backfill, with 100 partitions and with 1,000. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'

import { deploymentOf } from '../deployment.ts'
import type { Topic } from '../generator/topic.ts'
import { lower } from '../tiering/scenario.ts'
import { measureUsage } from '../usage.ts'
import { bytesOf, Destination, filledSource, record, type Scenario, untilAtLeast } from './scenario.ts'

const FEW = 100
const MANY = 1000

export async function memory(scenario: Scenario): Promise<void> {
  const few = await filledSource(scenario, 'few', FEW)
  const many = await filledSource(scenario, 'many', MANY)
  const peakMegabytes = async (source: Topic): Promise<number> => {
    rmSync(join(scenario.folder, source.name), { recursive: true, force: true })
    await using destination = await Destination.start(scenario, source.name)
    const bytes = await bytesOf(source)
    const { peakResidentBytes } = await measureUsage(deploymentOf('ottla-fsync', destination.broker), [], async () => {
      return { bytes: await untilAtLeast(await destination.startCopy(source), bytes, 250) }
    })
    return peakResidentBytes / 1e6
  }
  await record(
    scenario,
    `Peak memory in a backfill of ${scenario.gigabytes} GB`,
    () => [],
    async () => {
      const [small, large] = [await peakMegabytes(few), await peakMegabytes(many)]
      return [
        lower(`${FEW} partitions`, 'MB', small),
        lower(`${MANY} partitions`, 'MB', large),
        lower('relative', '%', (100 * large) / small),
      ]
    },
  )
}
