/** What a throttled backfill costs a producer that saturates the same broker with another topic. */
import { deploymentOf } from '../deployment.ts'
import { produce } from '../generator/producer.ts'
import { createTopic } from '../generator/topic.ts'
import { rotated } from '../measure.ts'
import { BULK, higher, PARTITIONS } from '../tiering/scenario.ts'
import { settle } from '../usage.ts'
import { bytesOf, Destination, filledSource, record, type Scenario, untilAtLeast } from './scenario.ts'

/** MB/s. */
const THROTTLES = [10, 50]
const ALONE = 0

export async function neighbor(scenario: Scenario): Promise<void> {
  const destination = scenario.cleanup.use(await Destination.start(scenario, 'destination'))
  const source = await filledSource(scenario, 'throttled', PARTITIONS)
  const other = await createTopic(destination.address, 'other', PARTITIONS, 1, { 'retention.bytes': '1' })
  const [leadInSeconds, seconds] = scenario.options.quick ? [0.2, 0.5] : [1, 3]
  const load = (duration: number): ReturnType<typeof produce> =>
    produce(other, { ...BULK, connections: 4, seconds: duration })

  const sample = async (throttle: number): Promise<{ produced: number; copied: number }> => {
    await settle(deploymentOf('ottla-fsync', destination.broker))
    const limit = { maxBytesPerSecond: throttle * 1e6 }
    const copy = throttle === ALONE ? undefined : await destination.startCopy(source, limit)
    const copiedBytes = async (): Promise<number> => (copy === undefined ? 0 : await bytesOf(copy))
    if (copy !== undefined) await untilAtLeast(copy, 1)
    await load(leadInSeconds)
    const before = await copiedBytes()
    const sent = await load(seconds)
    const copied = (await copiedBytes()) - before
    if (copy !== undefined) await destination.dropCopy(copy)
    return { produced: sent.bytes / sent.seconds / 1e6, copied: copied / sent.seconds / 1e6 }
  }

  await load(seconds)
  await record(
    scenario,
    'Produce to another topic',
    () => [destination.broker.pid],
    async (round) => {
      const samples = new Map<number, Awaited<ReturnType<typeof sample>>>()
      for (const throttle of rotated([ALONE, ...THROTTLES], round)) samples.set(throttle, await sample(throttle))
      const alone = samples.get(ALONE)?.produced ?? NaN
      const beside = THROTTLES.flatMap((throttle) => {
        const { produced = NaN, copied = NaN } = samples.get(throttle) ?? {}
        return [
          higher(`beside a backfill at ${throttle} MB/s, relative`, '%', (100 * produced) / alone),
          higher(`copied meanwhile, of ${throttle} MB/s`, 'MB/s', copied),
        ]
      })
      return [higher('alone', 'MB/s', alone), ...beside]
    },
  )
}
