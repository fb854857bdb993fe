/** Collects changes of the metadata, and decides whether the snapshot may lag behind them (docs/design/recovery.md, V22). */
import { isDeepStrictEqual } from 'node:util'
import { parsePartitionKey, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import {
  savedPartition,
  type MetadataSnapshot,
  type SavedPartition,
  type SavedTopic,
} from '../../crds/types/volume-contents.ts'
import type { MetadataCache, MetadataDelta } from '../metadata/metadata-cache.ts'
import { manifestOf, savedBrokers } from './take-snapshot.ts'

/** A tenth of the jump in a recovery (V11). */
const MAX_EPOCH_LAG = 100

export class SnapshotChanges {
  readonly #partitions = new Set<string>()
  readonly #topics = new Set<string>()
  #isUrgent = false

  /** Without a delta, the change is urgent. */
  add(delta?: MetadataDelta): void {
    this.#isUrgent ||= delta === undefined || delta.clusterChanged || delta.quotasChanged || delta.groups.size > 0
    for (const key of delta?.partitions ?? []) this.#partitions.add(key)
    for (const name of delta?.topics ?? []) this.#topics.add(name)
  }

  /** Whether `snapshot` lacks more of the changes than a few epochs. `topics` are its topics, by name. */
  isUrgent(metadata: MetadataCache, snapshot: MetadataSnapshot, topics: ReadonlyMap<string, SavedTopic>): boolean {
    const isEntrySaved = (key: string): boolean => {
      const { topicName = '', partition = 0 } = parsePartitionKey(key) ?? {}
      const [entry, topic] = [metadata.entry(key), topics.get(topicName)]
      return entry !== undefined && entry.topicId === topic?.topicId && isCovered(entry, topic.partitions[partition])
    }
    const isTopicSaved = (name: string): boolean => {
      const topic = metadata.topicResource(name)
      return isDeepStrictEqual(topic && manifestOf(topic), topics.get(name)?.resource)
    }
    return (
      this.#isUrgent ||
      metadata.brokers().some(({ brokerEpoch }) => brokerEpoch - snapshot.highestBrokerEpoch > MAX_EPOCH_LAG) ||
      !isDeepStrictEqual(savedBrokers(metadata), snapshot.brokers) ||
      !this.#partitions.values().every(isEntrySaved) ||
      !this.#topics.values().every(isTopicSaved)
    )
  }
}

function isCovered(entry: PartitionEntry, saved: SavedPartition | undefined): boolean {
  if (saved === undefined) return false
  const { leaderEpoch, partitionEpoch } = saved
  const lag = Math.max(entry.leaderEpoch - leaderEpoch, entry.partitionEpoch - partitionEpoch)
  return lag <= MAX_EPOCH_LAG && isDeepStrictEqual({ ...savedPartition(entry), leaderEpoch, partitionEpoch }, saved)
}
