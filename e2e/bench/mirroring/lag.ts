/** The time from a producer on Kafka to a consumer of the copy, at half of the rate at which the copy keeps up. */
import { tail } from '../generator/consumer.ts'
import { produce, type ProduceOptions } from '../generator/producer.ts'
import { createTopic } from '../generator/topic.ts'
import { BULK, higher, lower, PARTITIONS } from '../tiering/scenario.ts'
import { addressOf, Destination, record, type Scenario } from './scenario.ts'

export async function lag(scenario: Scenario): Promise<void> {
  const destination = scenario.cleanup.use(await Destination.start(scenario, 'destination'))
  const source = await createTopic(addressOf(scenario.kafka), 'lag', PARTITIONS, 1)
  const copy = await destination.startCopy(source)
  const seconds = scenario.options.quick ? 1 : 5
  const burst = { seconds: Infinity, maxBytes: scenario.gigabytes * 1e9 }
  const follow = (load: Omit<ProduceOptions, 'batches'>): ReturnType<typeof tail> =>
    tail(copy, (onSend) => produce(source, { ...BULK, ...load, connections: 3, isOrdered: true, onSend }))
  await follow(burst)
  const full = await follow(burst)
  const bytesPerSecond = full.bytes / full.seconds / 2
  await record(
    scenario,
    'Lag at half load',
    () => [destination.broker.pid],
    async () => {
      const { p50Ms, p99Ms } = await follow({ seconds, bytesPerSecond })
      return [higher('load', 'MB/s', bytesPerSecond / 1e6), lower('p50', 'ms', p50Ms), lower('p99', 'ms', p99Ms)]
    },
  )
}
