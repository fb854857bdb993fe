/**
 * One copy of the offsets of the groups that this broker coordinates (docs/design/mirroring.md, M10).
 *
 * Invariants:
 * - The source's ids and leader epochs are read after its offsets, so none is copied from a recreated or diverged log.
 * - No offset passes the end of the copied records.
 * - A shard is written only in the leader epoch in which the round began, so a slow round cannot undo a later one.
 * - A failure holds back only the groups that it concerns.
 */
import { forEachConcurrently } from '../../../common/for-each-concurrently.ts'
import { matchesAny } from '../../../crds/rules/name-patterns.ts'
import type { MirroredFrom, MirrorProblem } from '../../../crds/types/mirror.ts'
import { partitionKey } from '../../../crds/types/partition-slice.ts'
import { GROUP_METADATA_TOPIC } from '../../../crds/types/topic.ts'
import type { GroupCoordinator } from '../../coordinator/group/group-coordinator.ts'
import type { GroupShard } from '../../coordinator/group/group-shard.ts'
import type { MirroredCommit, MirroredTopicOffsets } from '../../coordinator/group/offsets/mirrored-offsets.ts'
import type { GroupRecord } from '../../coordinator/group/records/group-record.ts'
import { areMirrored } from '../../coordinator/group/share/share-states.ts'
import type { CoordinatorResult } from '../../coordinator/runtime/coordinator-shard.ts'
import type { MetadataCache, TopicImage } from '../../metadata/metadata-cache.ts'
import type { PeerPool } from '../../peers/peer-pool.ts'
import { SourceError } from '../../peers/source-error.ts'
import { ErrorCode, KafkaError } from '../../protocol/error-codes.ts'
import { isSelected } from '../../../crds/rules/mirror-selection.ts'
import type { SourceCluster } from '../source-cluster.ts'
import { OTHER_CLUSTER } from '../source-metadata.ts'
import { mirroredEnds, withSourceEpochs, type DescribedTopic } from './mirrored-ends.ts'
import { fetchOffsets, fetchShareOffsets, findCoordinators, listGroups, type SourceGroup } from './source-groups.ts'

export interface RoundContext {
  readonly metadata: Pick<MetadataCache, 'partition'>
  readonly groups: Pick<GroupCoordinator, 'partitionFor' | 'readShard' | 'writeShard' | 'withShares'>
  readonly peers: Pick<PeerPool, 'send'>
}

export type OffsetSource = Pick<SourceCluster, 'mirror' | 'brokerIds' | 'describe' | 'send'>

export interface MirroredTopic extends TopicImage {
  readonly from: MirroredFrom
}

export interface RoundPlan {
  readonly patterns: readonly string[]
  /** The leader epochs of the partitions of `__consumer_offsets` that this broker leads. */
  readonly shards: ReadonlyMap<number, number>
  readonly topics: ReadonlyMap<string, MirroredTopic>
  /** Set if consumers wait for these groups' offsets (M19). No other groups are copied then. */
  readonly awaitedGroups?: readonly string[]
  /** A round that began earlier, and so must not overwrite what this one writes. */
  readonly earlier?: OffsetRound | undefined
}

/** For each broker and Mirror. */
export const MAX_GROUPS = 10_000
const GROUPS_PER_REQUEST = 200
const CONCURRENT_BROKERS = 4
/** What a Kafka string holds, and so all that a client can have committed. */
const MAX_METADATA_BYTES = 32_767
/** Too long an id, and too many groups or partitions. A retry does not help. */
const SHARE_LIMIT_ERRORS: readonly number[] = [ErrorCode.INVALID_REQUEST, ErrorCode.GROUP_MAX_SIZE_REACHED]

export class OffsetRound {
  /** False if a group may have been missed. */
  isListed = true
  readonly copiedGroups = new Set<string>()
  readonly skippedGroups = new Set<string>()
  /** Some of their offsets were not copied. */
  readonly incompleteGroups = new Set<string>()
  /** The first one. */
  problem: MirrorProblem | undefined
  /** Some of their offsets were lowered to the end of the copy. */
  readonly #cappedGroups = new Set<string>()
  readonly #changedGroups = new Set<string>()
  /** They have offsets in a topic that the Mirror selects, but whose copy is missing or has stopped. */
  readonly #partialGroups = new Set<string>()
  /** A later round has copied them. */
  readonly #overtakenGroups = new Set<string>()
  readonly #incompleteTopics = new Set<string>()
  #hasFailed = false
  readonly #context: RoundContext
  readonly #source: OffsetSource
  readonly #plan: RoundPlan

  constructor(context: RoundContext, source: OffsetSource, plan: RoundPlan) {
    this.#context = context
    this.#source = source
    this.#plan = plan
  }

  /** After the run: whether every group's offsets in the topic were copied, or left alone on purpose. */
  isComplete(topicName: string): boolean {
    return this.isListed && !this.#hasFailed && !this.#incompleteTopics.has(topicName)
  }

  /** After the run: whether the group has the source's offsets, except where it is left alone. */
  isExact(groupId: string): boolean {
    return this.isListed && !this.incompleteGroups.has(groupId) && !this.#cappedGroups.has(groupId)
  }

  /** After the run: the groups that already had all of the source's offsets. */
  get settledGroups(): string[] {
    const unsettled = [
      this.skippedGroups,
      this.incompleteGroups,
      this.#cappedGroups,
      this.#changedGroups,
      this.#partialGroups,
    ]
    return [...this.copiedGroups].filter((groupId) => !unsettled.some((groups) => groups.has(groupId)))
  }

  async run(): Promise<void> {
    if (this.#plan.topics.size === 0) return
    const groupIds = new Set<string>()
    await this.#attempt(null, () => this.#list(groupIds))
    const located: { groupId: string; nodeId: number }[] = []
    await this.#inChunks([...groupIds], async (chunk) => {
      for (const [groupId, nodeId] of await findCoordinators(this.#source, chunk)) {
        if (nodeId instanceof SourceError) this.#fail([groupId], nodeId)
        else located.push({ groupId, nodeId })
      }
    })
    const byNode = [...Map.groupBy(located, ({ nodeId }) => nodeId)]
    await forEachConcurrently(byNode, CONCURRENT_BROKERS, ([nodeId, groups]) =>
      this.#inChunks(
        groups.map(({ groupId }) => groupId),
        (chunk) => this.#copy(nodeId, chunk),
      ),
    )
  }

  async #list(groupIds: Set<string>): Promise<void> {
    const { groups } = this.#context
    const { patterns, shards, topics, awaitedGroups } = this.#plan
    const add = (found: readonly string[]): void => {
      for (const groupId of found) {
        if (groupIds.has(groupId) || !shards.has(groups.partitionFor(groupId) ?? -1)) continue
        if (!matchesAny(patterns, groupId)) continue
        if (groupIds.size === MAX_GROUPS)
          throw new SourceError(
            'Unsupported',
            `spec.groups matches over ${MAX_GROUPS} groups of one broker: narrow it, or add brokers`,
          )
        groupIds.add(groupId)
      }
    }
    const { clusterId } = await this.#source.describe([])
    for (const [name, { from }] of topics) if (from.clusterId !== clusterId) this.#incompleteTopics.add(name)
    if (this.#incompleteTopics.size === topics.size) throw new SourceError('SourceGone', OTHER_CLUSTER)
    const names = patterns.filter((pattern) => !pattern.includes('*'))
    add(awaitedGroups ?? names)
    if (awaitedGroups !== undefined || names.length === patterns.length) return
    // No broker lists a group while its coordinator moves.
    for (const partition of shards.keys())
      await this.#attempt(null, async () => add(await groups.readShard(partition, (shard) => copiedIn(shard, topics))))
    await forEachConcurrently(this.#source.brokerIds, CONCURRENT_BROKERS, (nodeId) =>
      this.#attempt(null, async () => add(await listGroups(this.#source, nodeId))),
    )
  }

  async #copy(nodeId: number, groupIds: readonly string[]): Promise<void> {
    const fetched = new Map<string, SourceGroup['topics']>()
    const committed = await fetchOffsets(this.#source, nodeId, groupIds)
    // Only a group without committed offsets can be a share group.
    const others = [...committed].flatMap(([id, topics]) =>
      topics instanceof SourceError || topics.length > 0 ? [] : [id],
    )
    const shared = await fetchShareOffsets(this.#source, nodeId, others)
    for (const [groupId, topics] of new Map([...committed, ...shared])) {
      if (topics instanceof SourceError) this.#fail([groupId], topics)
      else fetched.set(groupId, topics)
    }
    const names = new Set(fetched.values().flatMap((topics) => topics.map(({ name }) => name)))
    const topics = await this.#stillAtSource([...this.#plan.topics.values()].filter(({ name }) => names.has(name)))
    const ends = await mirroredEnds(this.#context.peers, [...topics.values()])
    const commits = [...fetched].map(([groupId, ofGroup]) => {
      const offsets = ofGroup.flatMap(({ name, partitions }) => {
        const topic = topics.get(name)
        const isLeftOut = partitions.some(({ partitionIndex, committedOffset }) => {
          const mirror = topic?.partitions.get(partitionIndex)?.mirror
          return committedOffset >= 0 && (!mirror || mirror.stopped !== undefined)
        })
        if (isLeftOut && isSelected(this.#source.mirror.spec, name)) this.#partialGroups.add(groupId)
        return topic === undefined ? [] : [this.#capped(groupId, topic, partitions, ends)]
      })
      return this.#attempt([groupId], () => this.#commit(groupId, offsets, shared.has(groupId)))
    })
    await Promise.all(commits)
  }

  async #stillAtSource(topics: readonly MirroredTopic[]): Promise<Map<string, DescribedTopic>> {
    const same = new Map<string, DescribedTopic>()
    if (topics.length === 0) return same
    const described = await this.#source.describe(topics.map(({ name }) => name))
    for (const topic of topics) {
      const { name, from } = topic
      const found = described.original(name, from)
      if (found instanceof SourceError) this.#incompleteTopics.add(name)
      else same.set(name, withSourceEpochs(topic, found))
    }
    return same
  }

  #capped(
    groupId: string,
    { name, topicId, partitions: entries }: TopicImage,
    fetched: SourceGroup['topics'][number]['partitions'],
    ends: ReadonlyMap<string, number>,
  ): MirroredTopicOffsets {
    // A partition that a response repeats would be rewritten without end.
    const distinct = new Map(fetched.map((each) => [each.partitionIndex, each]))
    const partitions = [...distinct].flatMap(([partition, { errorCode, committedOffset, metadata }]) => {
      const mirror = entries.get(partition)?.mirror
      if (mirror === undefined || mirror.stopped !== undefined) return []
      if (errorCode === ErrorCode.NONE && committedOffset < 0) return []
      const endOffset = ends.get(partitionKey(name, partition))
      if (errorCode !== ErrorCode.NONE || endOffset === undefined) {
        this.incompleteGroups.add(groupId)
        this.#incompleteTopics.add(name)
        return []
      }
      if (Buffer.byteLength(metadata ?? '') > MAX_METADATA_BYTES) {
        this.#fail(
          [groupId],
          new SourceError(
            'Unsupported',
            `an offset of ${partitionKey(name, partition)} has over ${MAX_METADATA_BYTES} bytes of metadata: leave its group out of spec.groups`,
          ),
        )
        return []
      }
      // The metadata describes the source's position, such as the stream time of Kafka Streams.
      if (committedOffset > endOffset) {
        this.#cappedGroups.add(groupId)
        return [{ partition, offset: endOffset, metadata: '' }]
      }
      return [{ partition, offset: Number(committedOffset), metadata: metadata ?? '' }]
    })
    return { name, topicId, partitions }
  }

  async #commit(groupId: string, offsets: readonly MirroredTopicOffsets[], isShare: boolean): Promise<void> {
    const topics = offsets.filter(({ partitions }) => partitions.length > 0)
    if (topics.length === 0) return
    const isAwaited = this.#plan.awaitedGroups !== undefined
    if (!isShare) return this.#write(groupId, (shard) => shard.offsets.commitMirrored(groupId, topics, isAwaited))
    try {
      await this.#context.groups.withShares(() =>
        this.#write(groupId, ({ share }) => share.states.commitMirrored(groupId, topics)),
      )
    } catch (error) {
      if (!(error instanceof KafkaError && SHARE_LIMIT_ERRORS.includes(error.code))) throw error
      throw new SourceError(
        'Unsupported',
        `a share group cannot be copied, so leave it out of spec.groups: ${error.message}`,
      )
    }
  }

  async #write(
    groupId: string,
    commit: (shard: GroupShard) => CoordinatorResult<GroupRecord, MirroredCommit>,
  ): Promise<void> {
    const { groups, metadata } = this.#context
    const { earlier } = this.#plan
    const partition = groups.partitionFor(groupId) ?? -1
    for (let isDone = false; !isDone;) {
      if (metadata.partition(GROUP_METADATA_TOPIC, partition)?.leaderEpoch !== this.#plan.shards.get(partition))
        throw new KafkaError(ErrorCode.NOT_COORDINATOR)
      const result = await groups.writeShard(partition, (shard) => {
        const { records, reply } = commit(shard)
        if (records.length > 0) this.#changedGroups.add(groupId)
        if (this.#overtakenGroups.has(groupId)) return { records: [], reply: { ...reply, isDone: true } }
        if (earlier !== undefined && !this.incompleteGroups.has(groupId)) earlier.#overtakenGroups.add(groupId)
        return { records, reply }
      })
      isDone = result.isDone
      if (isDone) (result.isSkipped ? this.skippedGroups : this.copiedGroups).add(groupId)
    }
  }

  /** Stops at the first failure: each further request to a silent broker would wait for its timeout. */
  async #inChunks(groupIds: readonly string[], work: (chunk: readonly string[]) => Promise<void>): Promise<void> {
    for (let start = 0; start < groupIds.length; start += GROUPS_PER_REQUEST) {
      const rest = groupIds.slice(start)
      if (!(await this.#attempt(rest, () => work(rest.slice(0, GROUPS_PER_REQUEST))))) return
    }
  }

  /** `groupIds`: those that a failure holds back; null if they are unknown. Returns whether it succeeded. */
  async #attempt(groupIds: readonly string[] | null, work: () => Promise<void>): Promise<boolean> {
    try {
      await work()
      return true
    } catch (error) {
      if (!(error instanceof SourceError || error instanceof KafkaError)) throw error
      this.#fail(groupIds, error)
      return false
    }
  }

  /** A local coordinator's error is no problem of the Mirror: it shows in the age of the offsets. */
  #fail(groupIds: readonly string[] | null, error: SourceError | KafkaError): void {
    this.#hasFailed = true
    if (error instanceof SourceError) this.problem ??= error.problem
    if (groupIds === null) this.isListed = false
    else for (const groupId of groupIds) this.incompleteGroups.add(groupId)
  }
}

/** The groups with copied offsets in one of the topics. */
function copiedIn({ offsets: { offsets }, share }: GroupShard, topics: ReadonlyMap<string, TopicImage>): string[] {
  const topicIds = new Set(topics.values().map(({ topicId }) => topicId))
  const shareGroups = share.groups
    .values()
    .filter(({ states }) => states.entries().some(([topicId, each]) => topicIds.has(topicId) && areMirrored(each)))
  const consumerGroups = [...offsets.groupIds()].filter((groupId) =>
    offsets
      .of(groupId)
      .entries()
      .some(([name, partitions]) => topics.has(name) && partitions.values().every(({ isMirrored }) => isMirrored)),
  )
  return [...consumerGroups, ...shareGroups.map(({ groupId }) => groupId)]
}
