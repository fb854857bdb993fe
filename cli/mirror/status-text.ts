/** What `ottla mirror status` prints. */
import type { MirroredTopicView, MirrorView, OrphanedCopy } from '../../broker/web/api/mirrors.ts'
import { blockerMessage, type OffsetCopyStatus } from '../../crds/types/mirror.ts'
import { linesText, textTable } from '../shared/text-table.ts'
import { namesText, noteLines, type Note } from './summary.ts'

/** More topics than `maxListed` get a summary. */
export function statusText(mirror: MirrorView, nowMs: number, maxListed = Infinity): string {
  const { name, bootstrapServers, topics, offsets, problem } = mirror
  const promoted = topics.filter(({ state }) => state === 'Promoted').length
  const lines = [
    `Mirror ${name}, from ${bootstrapServers.join(', ')}: ${promoted} of ${topics.length} topics promoted`,
    ...(mirror.isCurrent ? [] : ['The status does not reflect the latest spec yet.']),
    ...(problem === undefined ? [] : [`Not ready: ${problemText(problem)}`]),
    ...(mirror.hasHiddenTopics ? ['It has more topics, which you may not describe.'] : []),
    ...offsetLines(offsets, nowMs),
  ]
  const isSummary = topics.length > maxListed
  const alike = Map.groupBy(topics, (topic) =>
    isSummary ? [topic.state, topic.promotion, topic.blockedBy, topic.quietSeconds].join() : topic.name,
  )
  const rows = [...alike.values()].map((group) => row(group, nowMs))
  const header = ['topic', 'state', 'partitions', 'lag', 'caught up', 'promotion']
  const notes = noteLines(
    topics.flatMap((topic) => [...problemNotes(topic), ...lossNotes(topic)]),
    isSummary,
  )
  if (isSummary) notes.push('--verbose lists every topic.')
  const parts = [linesText(lines), rows.length === 0 ? '' : textTable([header, ...rows]), linesText(notes)]
  return parts.filter((part) => part !== '').join('\n')
}

/** Of topics that are in the same state, and wait for the same. Those that lag most are named. */
function row(topics: readonly MirroredTopicView[], nowMs: number): string[] {
  const sorted = topics.toSorted((a, b) => (b.lag ?? 0) - (a.lag ?? 0))
  const [first] = sorted
  if (first === undefined) return []
  const lag = topics.reduce((sum, topic) => sum + (topic.lag ?? NaN), 0)
  const times = topics.flatMap(({ caughtUpAt }) => caughtUpAt ?? []).sort()
  const { blockedBy, quietSeconds } = first
  const shared = topics.length > 1 &&
    blockedBy && { blockedByMessage: blockerMessage(blockedBy, undefined, quietSeconds) }
  return [
    namesText(
      sorted.map(({ name }) => name),
      true,
    ),
    first.state,
    String(topics.reduce((sum, { partitions }) => sum + partitions, 0)),
    isCopying(first) ? String(Number.isNaN(lag) ? 'unknown' : lag) : '-',
    isCopying(first) ? ago(times.length === topics.length ? times[0] : undefined, nowMs) : '-',
    promotionText({ ...first, ...shared }),
  ]
}

export function problemText({ reason, message }: NonNullable<MirrorView['problem']>): string {
  return message === '' ? reason : `${reason}: ${message}`
}

export function problemNotes({ name, problem }: MirroredTopicView): Note[] {
  return problem === undefined ? [] : [[name, problemText(problem), problem.reason]]
}

export function lossNotes({ name, lostOffsets }: MirroredTopicView): Note[] {
  return lostOffsets ? [[name, `the source deleted ${lostOffsets} offsets before they were copied`]] : []
}

/** What a forced promotion loses. */
export function uncopiedText({ lag, lastKnownLag }: MirroredTopicView): string {
  return `offsets not copied: ${lag ?? (lastKnownLag === undefined ? 'unknown' : `unknown, last seen ${lastKnownLag}`)}`
}

export function orphansText(orphans: readonly OrphanedCopy[]): string {
  return linesText(
    [...Map.groupBy(orphans, ({ mirror }) => mirror)].map(
      ([mirror, copies]) =>
        `The Mirror ${mirror} was deleted, and its copies stay read-only: ${copies.map(({ topic }) => topic).join(', ')}. Create it again to continue or promote them, or delete them.`,
    ),
  )
}

export function skippedGroupsText({ skippedGroups, skippedGroupNames }: OffsetCopyStatus): string {
  const more = skippedGroups - skippedGroupNames.length
  const names = [...skippedGroupNames, ...(more > 0 ? [`${more} more`] : [])].join(', ')
  return `Groups left alone, because they have members or commits here: ${names}`
}

function offsetLines(offsets: OffsetCopyStatus | undefined, nowMs: number): string[] {
  if (offsets === undefined) return ['Group offsets: not copied']
  const { groups, copiedAt, skippedGroups, problem } = offsets
  return [
    `Group offsets: ${groups} ${groups === 1 ? 'group' : 'groups'}, last complete copy ${ago(copiedAt, nowMs)}`,
    ...(skippedGroups === 0 ? [] : [skippedGroupsText(offsets)]),
    ...(problem === undefined ? [] : [`Group offsets: ${problemText(problem)}`]),
  ]
}

function isCopying({ state }: MirroredTopicView): boolean {
  return state === 'Following' || state === 'Stopped'
}

function promotionText({ state, promotion, blockedByMessage }: MirroredTopicView): string {
  if (state === 'Promoted') return 'done'
  if (state === 'NotCopied') return '-'
  if (promotion === undefined && state !== 'Promoting')
    return blockedByMessage ? `blocked: ${blockedByMessage}` : 'ready'
  return `${promotion?.toLowerCase() ?? 'under way'}${blockedByMessage ? `, waiting: ${blockedByMessage}` : ''}`
}

function ago(time: string | undefined, nowMs: number): string {
  if (time === undefined) return 'unknown'
  const seconds = Math.max(0, Math.floor((nowMs - Date.parse(time)) / 1000))
  if (seconds < 120) return `${seconds} s ago`
  return seconds < 7200 ? `${Math.floor(seconds / 60)} min ago` : `${Math.floor(seconds / 3600)} h ago`
}
