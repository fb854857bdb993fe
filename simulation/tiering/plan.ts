/** The configs of a tiered run, scaled so that a minute sees many uploads and deletions. */
import { randomInt, type Random } from '../../common/random.ts'
import type { TopicPlan } from '../topic-plan.ts'

type Configs = Readonly<Record<string, string>>

export function drawBrokerConfigs(random: Random): Configs {
  // Some runs have more objects than one manifest lists.
  const isEager = random.next() < 0.1
  return {
    'log.retention.check.interval.ms': String(randomInt(random, 300, 3000)),
    'remote.log.manager.task.interval.ms': String(isEager ? 50 : randomInt(random, 300, 3000)),
    'ottla.remote.upload.interval.ms': String(isEager ? 0 : randomInt(random, 500, 10_000)),
    // Sweeps recur after 144 delays, which a run must be able to wait for.
    'ottla.remote.delete.delay.ms': String(random.next() < 0.3 ? 0 : randomInt(random, 1, 500)),
  }
}

/** With `mayExpire`, half of the topics also get a total retention. */
export function drawTieredTopic(random: Random, plan: TopicPlan, mayExpire: boolean): TopicPlan {
  const kind = mayExpire ? random.next() : 1
  const retentionBytes = randomInt(random, 1000, 15_000)
  return {
    ...plan,
    isCompacted: false,
    configs: {
      ...plan.configs,
      'remote.storage.enable': String(random.next() < 0.8),
      'segment.ms': String(randomInt(random, 300, 4000)),
      'local.retention.ms': String(randomInt(random, 1, 5000)),
      ...(kind < 0.25 && { 'retention.ms': String(randomInt(random, 5000, 30_000)) }),
      ...(kind >= 0.25 && kind < 0.5 && { 'retention.bytes': String(retentionBytes) }),
    },
  }
}
