/**
 * Repeats the copy of a Mirror's group offsets, and reports on it (docs/design/mirroring.md, M10 and M11).
 *
 * A topic's offsets are final once a round that began after this broker saw it promoted is complete. No clock takes part.
 */
import type { Clock } from '../../../common/clock.ts'
import { InvariantError } from '../../../common/invariant.ts'
import type { Logger } from '../../../common/logger.ts'
import type { TimerHandle, Timers } from '../../../common/timers.ts'
import { isReadOnly, MAX_SKIPPED_GROUP_NAMES, type OffsetCopyReport } from '../../../crds/types/mirror.ts'
import { GROUP_METADATA_TOPIC } from '../../../crds/types/topic.ts'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import {
  OffsetRound,
  type MirroredTopic,
  type OffsetSource,
  type RoundContext,
  type RoundPlan,
} from './offset-round.ts'

export interface OffsetCopierContext extends RoundContext {
  readonly brokerId: number
  readonly metadata: Pick<MetadataCache, 'partition' | 'topic' | 'topics'>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** What the rounds have achieved since the shards or the patterns last changed. */
interface Progress {
  readonly scope: string
  readonly finalTopicIds: Set<string>
  /** When the last round that listed all groups began (Unix, ms). */
  listedMs: number
  /** For each group that this round did not complete: when the last one began that did. */
  behindMs: Map<string, number>
}

export const OFFSET_COPY_INTERVAL_MS = 5000
const NEVER = -Infinity
const MAX_REPORTED_NAME_LENGTH = 255

export class OffsetCopier {
  /** Undefined while this broker coordinates no groups, or the Mirror names none. */
  report: OffsetCopyReport | undefined
  readonly #context: OffsetCopierContext
  readonly #source: OffsetSource
  #progress: Progress | undefined
  /** When the offsets were last current, or when this broker began to copy them (Unix, ms). */
  #currentMs: number | undefined
  #timer: TimerHandle
  #isClosed = false

  constructor(context: OffsetCopierContext, source: OffsetSource) {
    this.#context = context
    this.#source = source
    this.#timer = context.timers.schedule(0, () => void this.#repeat())
  }

  /** Of the oldest copy of a group. It also grows while a round hangs. */
  get ageMs(): number | undefined {
    return this.#currentMs === undefined ? undefined : Math.max(0, this.#context.clock.wallMs() - this.#currentMs)
  }

  close(): void {
    this.#isClosed = true
    this.#timer.cancel()
  }

  async #repeat(): Promise<void> {
    const { timers, logger } = this.#context
    try {
      await this.#copy()
    } catch (error) {
      if (error instanceof InvariantError) throw error
      logger.error({ mirror: this.#source.mirror.metadata.name, err: error }, 'could not copy group offsets; retrying')
    }
    if (!this.#isClosed) this.#timer = timers.schedule(OFFSET_COPY_INTERVAL_MS, () => void this.#repeat())
  }

  async #copy(): Promise<void> {
    const plan = this.#plan()
    if (plan === undefined) {
      this.report = this.#progress = this.#currentMs = undefined
      return
    }
    const startMs = this.#context.clock.wallMs()
    this.#currentMs ??= startMs
    const partitions = [...plan.shards.keys()].sort((a, b) => a - b)
    const scope = JSON.stringify([partitions, plan.patterns])
    if (this.#progress?.scope !== scope)
      this.#progress = { scope, finalTopicIds: new Set(), listedMs: NEVER, behindMs: new Map() }
    const progress = this.#progress
    const round = new OffsetRound(this.#context, this.#source, plan)
    await round.run()

    const promoted = [...plan.topics.values()].filter((topic) => !topic.partitions.values().some(isReadOnly))
    for (const { name, topicId } of promoted) if (round.isComplete(name)) progress.finalTopicIds.add(topicId)
    const copiedMs = advance(progress, round, startMs)
    if (copiedMs !== NEVER) this.#currentMs = copiedMs
    // A failed round does not know the groups, but their offsets are still here.
    const last = round.isListed ? undefined : this.report
    this.report = {
      partitions,
      promotedTopicIds: promoted.map(({ topicId }) => topicId).filter((id) => progress.finalTopicIds.has(id)),
      groups: last?.groups ?? round.copiedGroups.union(round.incompleteGroups).difference(round.skippedGroups).size,
      skippedGroups: last?.skippedGroups ?? round.skippedGroups.size,
      skippedGroupNames: last?.skippedGroupNames ?? someNames(round.skippedGroups),
      ...(copiedMs !== NEVER && { copiedAt: new Date(copiedMs).toISOString() }),
      ...(round.problem !== undefined && { problem: round.problem }),
    }
  }

  /** A snapshot: the cache changes its maps while a round runs. */
  #plan(): RoundPlan | undefined {
    const { metadata, groups, brokerId } = this.#context
    const { metadata: mirror, spec } = this.#source.mirror
    const patterns = spec.groups ?? []
    const shards = new Map<number, number>()
    for (const [partition, { leader, leaderEpoch }] of metadata.topic(GROUP_METADATA_TOPIC)?.partitions ?? [])
      if (leader === brokerId) shards.set(partition, leaderEpoch)
    if (patterns.length === 0 || shards.size === 0 || groups.partitionFor('') === undefined) return undefined
    const topics = new Map<string, MirroredTopic>()
    for (const { name, topicId, partitions } of metadata.topics()) {
      const from = partitions.get(0)?.mirror
      // After a forced promotion, nothing shows that the source's offsets still name the copied records.
      if (from?.name === mirror.name && from.offsetGap === undefined)
        topics.set(name, { name, topicId, partitions: new Map(partitions), from })
    }
    return { patterns, shards, topics }
  }
}

/** Returns the time since which the offsets of every group were read. */
function advance(progress: Progress, round: OffsetRound, startMs: number): number {
  const { behindMs, listedMs } = progress
  if (round.isListed) {
    progress.behindMs = new Map(round.incompleteGroups.values().map((id) => [id, behindMs.get(id) ?? listedMs]))
    progress.listedMs = startMs
  }
  return progress.behindMs.values().reduce((a, b) => Math.min(a, b), progress.listedMs)
}

function someNames(groupIds: ReadonlySet<string>): string[] {
  return [...groupIds]
    .sort()
    .slice(0, MAX_SKIPPED_GROUP_NAMES)
    .map((groupId) => groupId.slice(0, MAX_REPORTED_NAME_LENGTH).toWellFormed())
}
