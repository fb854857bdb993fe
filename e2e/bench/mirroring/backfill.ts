/** A backlog on Kafka, copied to one broker by a Mirror and by MirrorMaker 2 in turn. */
import { deploymentOf } from '../deployment.ts'
import { createTopic, type Topic } from '../generator/topic.ts'
import { hasStoppedFalling } from '../matrix/warm-up.ts'
import { format, rotated } from '../measure.ts'
import { higher, lower, PARTITIONS } from '../tiering/scenario.ts'
import { measureUsage, settle } from '../usage.ts'
import { startMirrorMaker } from './mirror-maker.ts'
import { addressOf, bytesOf, Destination, fill, filledSource, record, type Scenario, untilAtLeast } from './scenario.ts'

interface Sample {
  /** MB/s. */
  readonly rate: number
  /** CPU seconds per GB. */
  readonly cost: number
  /** Likewise, of the JVMs' compilers. Not part of `cost`. */
  readonly compilerCost: number
}

const MAX_WARM_UP_MS = 60_000

export async function backfill(scenario: Scenario): Promise<void> {
  const { kafka, gigabytes, cleanup, options } = scenario
  const destination = cleanup.use(await Destination.start(scenario, 'destination'))
  const deployment = deploymentOf('ottla-fsync', destination.broker)
  const brokerPids = [kafka.pid, destination.broker.pid]
  const forMirror = await filledSource(scenario, 'mirror', PARTITIONS)
  const forMirrorMaker = await createTopic(addressOf(kafka), 'mirror-maker', PARTITIONS, 1)
  const remade = await createTopic(destination.address, forMirrorMaker.name, PARTITIONS, 1, { 'retention.bytes': '1' })
  const mirrorMaker = await startMirrorMaker(scenario, destination, forMirrorMaker.name)
  await fill(forMirrorMaker, 0.001)
  await untilAtLeast(remade, await bytesOf(forMirrorMaker), 200)

  /** The clock runs from the first records to the last, so neither pays for finding the topic. */
  const sample = async (pids: number[], from: number, to: number, start: () => Promise<Topic>): Promise<Sample> => {
    await settle(deployment)
    const { rate, cpuSeconds, compilerCpuSeconds } = await measureUsage({ ...deployment, pids }, [], async () => {
      const copy = await start()
      const first = await untilAtLeast(copy, from + 1)
      const startMs = performance.now()
      await untilAtLeast(copy, to)
      return { rate: (to - first) / (performance.now() - startMs) / 1000 }
    })
    const copied = (to - from) / 1e9
    return { rate, cost: (cpuSeconds - compilerCpuSeconds) / copied, compilerCost: compilerCpuSeconds / copied }
  }
  const byMirror = async (): Promise<Sample> => {
    const result = await sample(brokerPids, 0, await bytesOf(forMirror), () => destination.startCopy(forMirror))
    await destination.dropCopy(forMirror)
    return result
  }
  const byMirrorMaker = async (): Promise<Sample> => {
    const before = await bytesOf(forMirrorMaker)
    mirrorMaker.signal('SIGSTOP')
    await fill(forMirrorMaker, gigabytes)
    return await sample([...brokerPids, mirrorMaker.pid], before, await bytesOf(forMirrorMaker), () => {
      mirrorMaker.signal('SIGCONT')
      return Promise.resolve(remade)
    })
  }

  await byMirror()
  const costs: number[] = []
  const warmUpEndMs = performance.now() + (options.quick ? 0 : MAX_WARM_UP_MS)
  while (!hasStoppedFalling(costs) && performance.now() < warmUpEndMs) {
    costs.push((await byMirrorMaker()).cost)
    console.error(`warm-up of MirrorMaker: ${costs.map(format).join(', ')} CPU s/GB`)
  }
  const pids = (): number[] => [destination.broker.pid, mirrorMaker.pid]
  await record(scenario, `Backfill of ${gigabytes} GB`, pids, async (round) => {
    const [first = byMirror, second = byMirrorMaker] = rotated([byMirror, byMirrorMaker], round)
    const samples = [await first(), await second()] as const
    const [mirror, other] = first === byMirror ? samples : [samples[1], samples[0]]
    return [
      higher('Mirror', 'MB/s', mirror.rate),
      higher('MirrorMaker 2', 'MB/s', other.rate),
      higher('faster by', 'times', mirror.rate / other.rate),
      lower('total CPU with a Mirror', 's/GB', mirror.cost),
      lower('total CPU with MirrorMaker 2', 's/GB', other.cost),
      lower('total CPU, relative', '%', (100 * mirror.cost) / other.cost),
      lower('JIT compilation with MirrorMaker 2, not counted', 's/GB', other.compilerCost),
    ]
  })
}
