/**
 * Bounds what the Topics of a metadata snapshot take. Whoever may write a Topic can fill it with a megabyte of annotations or configs,
 * and a snapshot that is too large cannot be saved for any topic. Pure.
 */
import { jsonBytes, largestOver } from '../../common/largest-over.ts'
import { memoized } from '../../common/memoized.ts'
import { CONFIG_LOST_LABEL, KEEP_ALL_RECORDS } from '../../crds/types/topic.ts'
import type { SavedTopic, TopicManifest } from '../../crds/types/volume-contents.ts'

/** Half of what an object in the bucket may have. The rest is for partitions, quotas and group configs. */
const MAX_MANIFESTS_BYTES = 32 * 1024 * 1024

type Strings = Readonly<Record<string, string>>

const manifestBytes = memoized<object, number>(jsonBytes)

/** Cuts the largest manifests down to an equal share of `maxBytes`, until all fit. */
export function fitManifests(topics: readonly SavedTopic[], maxBytes = MAX_MANIFESTS_BYTES): SavedTopic[] {
  const shareBytes = maxBytes / topics.length
  const largest = largestOver(topics, ({ resource = {} }) => manifestBytes(resource), maxBytes, shareBytes)
  return topics.map((topic) =>
    topic.resource && largest.has(topic) ? { ...topic, resource: trimmed(topic.resource, shareBytes) } : topic,
  )
}

/** Configs come first, then assignments, labels and annotations. The replicas of each partition are saved anyway. */
function trimmed({ metadata, spec }: TopicManifest, maxBytes: number): TopicManifest {
  const { namespace, name } = metadata
  const { assignments, config: wanted, ...rest } = spec
  let leftBytes = maxBytes - jsonBytes({ metadata: { namespace, name }, spec: rest })
  const take = (value: unknown): boolean => {
    const sizeBytes = jsonBytes(value)
    if (sizeBytes > leftBytes) return false
    leftBytes -= sizeBytes
    return true
  }
  const shortest = (strings: Strings = {}): Strings =>
    Object.fromEntries(
      Object.entries(strings)
        .sort((a, b) => a.join().length - b.join().length)
        .filter(take),
    )
  const config = shortest(wanted)
  const isConfigLost = Object.keys(config).length < Object.keys(wanted).length
  const hasAssignments = assignments !== undefined && take(assignments)
  const labels = { ...shortest(metadata.labels), ...(isConfigLost && { [CONFIG_LOST_LABEL]: 'true' }) }
  return {
    metadata: { namespace, name, labels, annotations: shortest(metadata.annotations) },
    spec: {
      ...rest,
      config: { ...config, ...(isConfigLost && KEEP_ALL_RECORDS) },
      ...(hasAssignments && { assignments }),
    },
  }
}
