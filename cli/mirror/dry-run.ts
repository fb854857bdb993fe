/** `ottla mirror promote --dry-run`: what a promotion would change, lose and wait for, by the Mirror's status. Pure. */
import type { MirroredTopicView, MirrorsView, MirrorView } from '../../broker/web/api/mirrors.ts'
import { blockerMessage, QUIET_MS, TRANSACTION_REMEDY, type ConfigDifference } from '../../crds/types/mirror.ts'
import { chosenTopics, findMirror } from './mirror-target.ts'
import { hasNoGroups, lateWriteNotes, NO_GROUPS, type PromoteRequest } from './promote.ts'
import { lossNotes, problemNotes, problemText, skippedGroupsText, uncopiedText } from './status-text.ts'
import { noteLines, type Note } from './summary.ts'

/** Errors: UsageError. */
export function dryRun(view: MirrorsView, request: PromoteRequest): { lines: string[]; isBlocked: boolean } {
  const mirror = findMirror(view, request.mirror)
  const chosen = chosenTopics(mirror, request.topics)
  const leftOut = request.topics === 'all' ? mirror.topics.filter(({ state }) => state === 'NotCopied') : []
  const isSummary = chosen.length + leftOut.length > request.maxListed
  const isForced = request.mode === 'Forced'
  const promoted = chosen.filter(({ state }) => state === 'Promoted')
  const copies = chosen.filter(({ state }) => state === 'Following' || state === 'Stopped')
  const blockers = chosen.flatMap((topic) => blockerNotes(topic, mirror, request))
  const blockedCount = new Set(blockers.map(([name]) => name)).size
  const hasTransactions = !isForced && copies.some((topic) => transactionNotes(topic).length > 0)
  const forcedLosses = (isForced ? copies : []).flatMap((topic): Note[] => [
    ...(topic.lag === 0 ? [] : [[topic.name, uncopiedText(topic)] as const]),
    ...transactionNotes(topic),
  ])
  const lines = [
    ...section('Configs that will differ', configLines(mirror, copies, isSummary)),
    ...section('Left out, because they are not copied', noteLines(leftOut.flatMap(notCopiedNotes), isSummary)),
    ...section('Lost or aborted by --force', noteLines(forcedLosses, isSummary)),
    ...section('Warnings', [
      ...noteLines([...chosen.flatMap(lossNotes), ...promoted.flatMap(problemNotes)], isSummary),
      ...(hasNoGroups(mirror) ? [NO_GROUPS] : []),
      ...(mirror.offsets?.skippedGroups ? [skippedGroupsText(mirror.offsets)] : []),
    ]),
    ...section('Blocked', [
      ...noteLines(blockers, isSummary),
      ...(hasTransactions ? [`For each open transaction on the source, ${TRANSACTION_REMEDY}.`] : []),
    ]),
    `Topics: ${chosen.length - promoted.length - blockedCount} ready, ${blockedCount} blocked, ${promoted.length} already promoted${leftOut.length > 0 ? `, ${leftOut.length} not copied` : ''}. Nothing was changed.`,
  ]
  return { lines, isBlocked: blockedCount + leftOut.length + promoted.flatMap(lateWriteNotes).length > 0 }
}

function section(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [`${title}:`, ...lines.map((line) => `  ${line}`), '']
}

function configLines({ configs = [] }: MirrorView, copies: readonly MirroredTopicView[], isSummary: boolean): string[] {
  const byTopic = new Map(configs.flatMap(({ topics, differences }) => topics.map((name) => [name, differences])))
  const notes = copies.flatMap(
    ({ name }): Note[] =>
      byTopic.get(name)?.map((each) => [name, differenceText(each), each.name]) ?? [
        [name, 'unknown: no broker has reported on these configs, or you may not describe them'],
      ],
  )
  if (isSummary) return noteLines(notes, true)
  return [...Map.groupBy(notes, ([, text]) => text)].map(
    ([text, equal]) => `${equal.map(([name]) => name).join(', ')}: ${text}`,
  )
}

function differenceText({ name, source, copy }: ConfigDifference): string {
  if (copy === undefined) return `${name} is set on the source, and does not exist here`
  const shown = (value = 'something else'): string => value || 'empty'
  return `${name} is ${shown(source)} on the source, and ${shown(copy)} here`
}

/** The status names only the first blocker, and judges by the quiet time that is requested already. */
function blockerNotes(topic: MirroredTopicView, mirror: MirrorView, request: PromoteRequest): Note[] {
  const { name, state, blockedBy, lag } = topic
  if (state === 'NotCopied') return notCopiedNotes(topic)
  if (state === 'Promoted' || request.mode === 'Forced') return []
  if (!mirror.isCurrent) return [[name, 'the status does not reflect the latest spec yet']]
  const notes: Note[] = []
  const problem = blockedBy === 'Problem' && (topic.problem ?? mirror.offsets?.problem ?? mirror.problem)
  if (problem) notes.push([name, problemText(problem), problem.reason])
  else if (blockedBy && !['Lagging', 'OpenTransactions', 'SourceActive'].includes(blockedBy))
    notes.push([name, blockerMessage(blockedBy)])
  if (lag) notes.push([name, `${blockerMessage('Lagging')} (lag ${lag})`])
  notes.push(...transactionNotes(topic))
  const quietSeconds = request.quietSeconds ?? topic.quietSeconds ?? QUIET_MS / 1000
  const idleSeconds = topic.idleSeconds ?? (blockedBy === undefined ? QUIET_MS / 1000 : 0)
  if (notes.length === 0 && idleSeconds < quietSeconds)
    notes.push([name, blockerMessage(blockedBy ?? 'SourceActive', undefined, quietSeconds)])
  return notes
}

function transactionNotes(topic: MirroredTopicView): Note[] {
  const { name, openTransaction, transactions = openTransaction ? [openTransaction] : [], openTransactions = 0 } = topic
  const notes = transactions.map(({ partition, producerId, firstOffset }): Note => [
    name,
    `open transaction of producer ${producerId} in partition ${partition} from offset ${firstOffset}`,
  ])
  return openTransactions > notes.length ? [...notes, [name, `${openTransactions} open transactions in all`]] : notes
}

function notCopiedNotes(topic: MirroredTopicView): Note[] {
  return topic.problem ? problemNotes(topic) : [[topic.name, blockerMessage('PartitionsMissing')]]
}
