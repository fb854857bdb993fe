import type { Clock } from '../../../common/clock.ts'
import { PeriodicTask } from '../../../common/periodic-task.ts'
import type { Timers } from '../../../common/timers.ts'
import { NO_LEADER, parsePartitionKey } from '../../../crds/types/partition-slice.ts'
import { describeLeaders, isUncleanElection, type WrittenChanges } from '../../../store/entry-changes.ts'
import type { Notice, Notices } from '../notices.ts'
import type { TopicView } from './topic-view.ts'

export interface LeaderEventsOptions {
  readonly clock: Clock
  readonly timers: Timers
  readonly notices: Notices
  readonly topics: Pick<TopicView, 'named'>
}

/** The leader changes of one topic since its last Event. */
interface Pending {
  readonly topicName: string
  /** Wall clock. */
  readonly sinceMs: number
  /** The latest changes, oldest first. */
  readonly latest: { readonly partition: number; readonly text: string }[]
  count: number
  uncleanCount: number
  wasOffline: boolean
}

const TICK_MS = 1000
const EVENTS_PER_TICK = 5
const TOPIC_PAUSE_MS = 30_000
/** So many fit into an Event's 1,024 characters. */
const MAX_LISTED_CHANGES = 8

/**
 * Reports leader changes as Events of their Topics. A failover may touch every topic, so Events are limited for each topic and
 * for the cluster. Changes that have to wait are merged into the topic's next Event.
 */
export class LeaderEvents {
  readonly task: PeriodicTask
  readonly #options: LeaderEventsOptions
  /** By topic id, longest waiting first. */
  readonly #pending = new Map<string, Pending>()
  /** By topic id: the monotonic time before which it gets no other Event. */
  readonly #pausedUntilMs = new Map<string, number>()

  constructor(options: LeaderEventsOptions) {
    this.#options = options
    this.task = new PeriodicTask(options.timers, TICK_MS, () => {
      this.#report()
      return Promise.resolve()
    })
  }

  add({ changes, isConfirmed }: WrittenChanges): void {
    if (!isConfirmed) return
    const sinceMs = this.#options.clock.wallMs()
    for (const change of changes) {
      const { key, from, to, reason } = change
      const parsed = from.leader === to.leader ? undefined : parsePartitionKey(key)
      if (parsed === undefined) continue
      const { topicName, partition } = parsed
      const pending = this.#pending.get(to.topicId) ?? {
        topicName,
        sinceMs,
        latest: [],
        count: 0,
        uncleanCount: 0,
        wasOffline: false,
      }
      this.#pending.set(to.topicId, pending)
      pending.count++
      if (isUncleanElection(change)) pending.uncleanCount++
      pending.wasOffline ||= to.leader === NO_LEADER
      pending.latest.push({ partition, text: `${describeLeaders(change)}: ${reason}` })
      if (pending.latest.length > MAX_LISTED_CHANGES) pending.latest.shift()
    }
  }

  #report(): void {
    const { clock, topics, notices } = this.#options
    const nowMs = clock.monotonicMs()
    for (const [topicId, untilMs] of this.#pausedUntilMs) if (untilMs <= nowMs) this.#pausedUntilMs.delete(topicId)
    let left = EVENTS_PER_TICK
    for (const [topicId, pending] of this.#pending) {
      if (this.#pausedUntilMs.has(topicId)) continue
      this.#pending.delete(topicId)
      const topic = topics.named(pending.topicName).find(({ status }) => status?.topicId === topicId)
      if (topic === undefined) continue
      this.#pausedUntilMs.set(topicId, nowMs + TOPIC_PAUSE_MS)
      notices.tell(topic, noticeOf(pending))
      if (--left === 0) return
    }
  }
}

function noticeOf({ sinceMs, latest, count, uncleanCount, wasOffline }: Pending): Notice {
  const parts = latest.map(({ partition, text }) => `partition ${partition}, ${text}`)
  if (count > latest.length) parts.unshift(`${count - latest.length} earlier changes (see the operator's log)`)
  if (uncleanCount > 0) parts.unshift(`records may be lost by unclean elections (${uncleanCount})`)
  return {
    type: wasOffline || uncleanCount > 0 ? 'Warning' : 'Normal',
    reason: 'LeaderChanged',
    message: `Since ${new Date(sinceMs).toISOString()}: ${parts.join('; ')}`,
  }
}
