/** Bulk produce on one broker, to a topic that is being uploaded and to one that is not. */
import { deploymentOf } from '../deployment.ts'
import { produce } from '../generator/producer.ts'
import { createTopic, type Topic } from '../generator/topic.ts'
import { cpuSecondsOf } from '../machine.ts'
import { rotated } from '../measure.ts'
import { measureUsage } from '../usage.ts'
import {
  BULK,
  higher,
  lower,
  PARTITIONS,
  record,
  type Scenario,
  startStandalone,
  type StoreKind,
  TIERED,
  topicView,
  untilUploaded,
} from './scenario.ts'

interface Sample {
  readonly rate: number
  readonly uploadRate: number
  readonly brokerCost: number
  readonly storeCost: number
}

export async function produceWhileUploading(scenario: Scenario, kind: StoreKind): Promise<void> {
  const { broker } = await startStandalone(scenario, 'broker', kind)
  const address = { host: broker.host, port: broker.port }
  const plain = await createTopic(address, 'plain', PARTITIONS, 1, { 'retention.bytes': '1' })
  const tiered = await createTopic(address, 'tiered', PARTITIONS, 1, TIERED)
  const [leadInSeconds, sampleSeconds] = scenario.options.quick ? [0.3, 0.5] : [1, 2]
  const uploadedBytes = async ({ name }: Topic): Promise<number> =>
    (await topicView(broker.webUrl, name)).remoteSizeBytes

  const sample = async (topic: Topic): Promise<Sample> => {
    const storeBefore = cpuSecondsOf([scenario.storePid])
    const { rate, uploadRate, gigabytes, cpuSeconds } = await measureUsage(
      deploymentOf('ottla-fsync', broker),
      [],
      async () => {
        // Uploads are under way before the clock starts.
        const leadIn = await produce(topic, { ...BULK, connections: 4, seconds: leadInSeconds })
        const before = await uploadedBytes(topic)
        const { bytes, seconds } = await produce(topic, { ...BULK, connections: 4, seconds: sampleSeconds })
        const uploaded = (await uploadedBytes(topic)) - before
        if (topic === tiered) await untilUploaded(broker.webUrl, topic.name)
        const gigabytes = (leadIn.bytes + bytes) / 1e9
        return { rate: bytes / seconds / 1e6, uploadRate: uploaded / seconds / 1e6, gigabytes }
      },
    )
    const storeSeconds = cpuSecondsOf([scenario.storePid]) - storeBefore
    return { rate, uploadRate, brokerCost: cpuSeconds / gigabytes, storeCost: storeSeconds / gigabytes }
  }

  await produce(tiered, { ...BULK, seconds: leadInSeconds })
  await untilUploaded(broker.webUrl, tiered.name)
  const measure = async (round: number): Promise<ReturnType<typeof higher>[]> => {
    const [first = plain, second = tiered] = rotated([plain, tiered], round)
    const samples = [await sample(first), await sample(second)] as const
    const [without, uploading] = first === plain ? samples : [samples[1], samples[0]]
    return [
      higher('throughput without tiering', 'MB/s', without.rate),
      higher('throughput while uploading, relative', '%', (100 * uploading.rate) / without.rate),
      higher('uploaded meanwhile', 'MB/s', uploading.uploadRate),
      lower("broker's CPU without tiering", 's/GB', without.brokerCost),
      lower("broker's CPU with the upload", 's/GB', uploading.brokerCost),
      ...(kind === 'SeaweedFS' ? [lower("store's CPU", 's/GB', uploading.storeCost)] : []),
    ]
  }
  await record(scenario, `Produce, with ${kind}`, scenario.rounds, () => [broker.pid], measure)
}
