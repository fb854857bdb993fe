/** `ottla mirror promote`: requests promotions, and prints their steps until they are done. */
import type { MirroredTopicView, MirrorView } from '../../broker/web/api/mirrors.ts'
import { sleep } from '../../common/timers.ts'
import type { Promotion } from '../../crds/types/mirror.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { POLL_INTERVAL_MS, StepPrinter } from '../shared/polling.ts'
import { allTopics, chosenTopics, findMirror } from './mirror-target.ts'
import { lossNotes, problemNotes, problemText, skippedGroupsText, uncopiedText } from './status-text.ts'
import { namesText, noteLines, type Note } from './summary.ts'
import { readWhileWaiting, type CommandContext } from './waiting.ts'

export interface PromoteRequest {
  readonly mirror: string
  readonly topics: readonly string[] | 'all'
  readonly mode: NonNullable<Promotion['mode']>
  readonly offsetGap?: number | undefined
  readonly quietSeconds?: number | undefined
  /** More topics than this get a summary. */
  readonly maxListed: number
  /** 0: do not wait. */
  readonly timeoutMs: number
}

/** A cluster that has not seen the request by then never will. */
const PICK_UP_MS = 20_000
const CUTOVER_POLL_INTERVAL_MS = 250
const LATE_WRITES = "A later write to the source is not copied: 'ottla mirror status' reports it as SourceAdvanced."
export const NO_GROUPS =
  "No group offsets are copied, so consumers will start at auto.offset.reset. Check the Mirror's 'groups' (* is the only wildcard), and its user's right to describe them"

/** Resolves with the topics that are not ready for clients: left out, or written to on the source. Errors: UsageError, CommandFailure. */
export async function promote(context: CommandContext, request: PromoteRequest): Promise<string[]> {
  const { target, print } = context
  const { mode, offsetGap, quietSeconds } = request
  const mirror = findMirror(await target.read(), request.mirror)
  const chosen = chosenTopics(mirror, request.topics)
  const isSummary = chosen.length > request.maxListed
  const report = (notes: readonly Note[]): void => noteLines(notes, isSummary).forEach((line) => print(line))
  const done = chosen.filter(({ state }) => state === 'Promoted')
  report(done.map(({ name }) => [name, 'already promoted']))
  const open = chosen.filter(({ state }) => state !== 'Promoted')
  const reportLacking = (latest: MirrorView): string[] => {
    const own = new Set(chosen.map(({ name }) => name))
    const notes = [
      ...latest.topics.filter(({ name }) => own.has(name)).flatMap(lateWriteNotes),
      ...(request.topics === 'all' ? leftOutNotes(latest, own) : []),
    ]
    report(notes)
    return notes.map(([name]) => name)
  }
  if (open.length === 0) return reportLacking(mirror)
  const requested = open.filter(
    ({ promotion }) =>
      mode === 'Forced' || promotion === undefined || (promotion === 'Planned' && quietSeconds !== undefined),
  )
  for (const topic of requested) checkPromotable(topic, request)
  const options = { ...(offsetGap !== undefined && { offsetGap }), ...(quietSeconds !== undefined && { quietSeconds }) }
  const changes = new Map(requested.map(({ name: topic }) => [topic, { topic, mode, ...options }]))
  if (changes.size > 0) await target.changePromotions(request.mirror, changes)
  report(
    requested.map((topic) => {
      const loss = mode === 'Forced' && topic.state !== 'Promoting' ? `; ${uncopiedText(topic)}` : ''
      return [topic.name, `${mode.toLowerCase()} promotion requested${loss}`]
    }),
  )
  report(open.flatMap(lossNotes))
  if (hasNoGroups(mirror)) print(NO_GROUPS)
  const names = open.map(({ name }) => name)
  return reportLacking(request.timeoutMs === 0 ? mirror : await awaitPromoted(context, request, names))
}

/** What `--all` does not cover, although its user is about to switch every client. */
function leftOutNotes(mirror: MirrorView, names: ReadonlySet<string>): Note[] {
  return allTopics(mirror)
    .filter(({ name, state }) => !names.has(name) && state !== 'Promoted')
    .map(({ name, state, problem }): Note =>
      state === 'NotCopied'
        ? [
            name,
            `WARNING: left out, because it is not copied${problem ? ` (${problemText(problem)})` : ''}`,
            problem?.reason ?? state,
          ]
        : [name, 'WARNING: left out, because its copy began meanwhile; run this command again'],
    )
}

/** Withdraws the requests of promotions that have not begun. Errors: UsageError, CommandFailure. */
export async function cancelPromotion(context: CommandContext, request: PromoteRequest): Promise<void> {
  const { target, print } = context
  const mirror = findMirror(await target.read(), request.mirror)
  const chosen = request.topics === 'all' ? allTopics(mirror) : chosenTopics(mirror, request.topics)
  const hasBegun = ({ state }: MirroredTopicView): boolean => state === 'Promoting' || state === 'Promoted'
  const begun = chosen.find(hasBegun)
  if (begun !== undefined && request.topics !== 'all')
    throw new UsageError(`${begun.name} is ${begun.state}, which cannot be undone`)
  const names = chosen.filter((topic) => !hasBegun(topic)).map(({ name }) => name)
  await target.changePromotions(request.mirror, new Map(names.map((name) => [name, null])))
  const { topics } = request.timeoutMs === 0 ? mirror : await awaitWithdrawn(context, request, new Set(names))
  const tooLate = topics
    .filter((each) => hasBegun(each) && chosen.some(({ name }) => name === each.name))
    .map(({ name }) => name)
  if (tooLate.length > 0)
    throw new CommandFailure(
      `the waiting requests are withdrawn, but these promotions cannot be undone: ${namesText(tooLate, tooLate.length > request.maxListed)}`,
    )
  print('No promotion of these topics is requested now.')
}

/** Until the operator has read the change, a promotion can still begin. */
async function awaitWithdrawn(
  context: CommandContext,
  request: PromoteRequest,
  names: ReadonlySet<string>,
): Promise<MirrorView> {
  const { clock, timers } = context
  const deadlineMs = clock.monotonicMs() + Math.min(request.timeoutMs, PICK_UP_MS)
  const steps = new StepPrinter(context)
  while (clock.monotonicMs() < deadlineMs) {
    await sleep(timers, POLL_INTERVAL_MS)
    const mirror = await readWhileWaiting(context, request.mirror, steps)
    if (mirror?.isCurrent && !mirror.topics.some(({ name, promotion }) => promotion && names.has(name))) return mirror
  }
  throw new CommandFailure(
    "the withdrawal is not confirmed: the operator is down, or 'ottla start' reads another file or logs a mistake in this one",
  )
}

/** A count without a complete copy says nothing, as after a restart during the source's outage. */
export function hasNoGroups({ offsets }: MirrorView): boolean {
  return offsets === undefined || (offsets.copiedAt !== undefined && offsets.groups + offsets.skippedGroups === 0)
}

function checkPromotable({ name, state, problem }: MirroredTopicView, request: PromoteRequest): void {
  const why = problem === undefined ? '' : ` (${problemText(problem)})`
  if (state === 'NotCopied') throw new UsageError(`${name} is not copied${why}`)
  if (state === 'Stopped' && request.mode === 'Planned')
    throw new UsageError(
      `the copy of ${name} has stopped${why}; --force promotes what it has. Name only that topic: --force --all would force the others too`,
    )
}

async function awaitPromoted(
  context: CommandContext,
  request: PromoteRequest,
  names: readonly string[],
): Promise<MirrorView> {
  const { clock, timers, print } = context
  const startMs = clock.monotonicMs()
  const steps = new StepPrinter(context)
  const isSummary = names.length > request.maxListed
  const waiting = new Set(names)
  for (;;) {
    await sleep(timers, request.quietSeconds === undefined ? POLL_INTERVAL_MS : CUTOVER_POLL_INTERVAL_MS)
    const mirror = await readWhileWaiting(context, request.mirror, steps)
    const elapsedMs = clock.monotonicMs() - startMs
    const topics = mirror === undefined ? [] : chosenTopics(mirror, [...waiting])
    for (const topic of topics) {
      const { name, state, promotion, blockedBy, lag } = topic
      if (state === 'Promoted') {
        waiting.delete(name)
        if (!isSummary) print(`${name}: promoted`)
      } else if (state !== 'Promoting' && promotion !== request.mode && promotion !== 'Forced') {
        if (elapsedMs >= PICK_UP_MS) throw notRequested(name)
      } else if (mirror?.isCurrent === true) {
        if (state !== 'Promoting' && promotion === 'Planned') checkPromotable(topic, request)
        if (!isSummary)
          steps.show(name, stepOf(topic, mirror), blockedBy === 'Lagging' ? ` (lag ${lag ?? 'unknown'})` : '')
      } else steps.show(isSummary ? request.mirror : name, 'waiting: the operator has not read the request yet')
    }
    if (mirror !== undefined && waiting.size === 0) {
      if (isSummary) print(`${namesText(names, true)}: promoted`)
      if (mirror.offsets?.skippedGroups) print(skippedGroupsText(mirror.offsets))
      if (request.quietSeconds !== undefined) print(LATE_WRITES)
      return mirror
    }
    if (isSummary && mirror?.isCurrent === true) {
      const requested = topics.filter(({ name, promotion }) => waiting.has(name) && promotion !== undefined)
      for (const [blocker, [first, ...others]] of Map.groupBy(requested, ({ blockedBy }) => blockedBy))
        if (first && blocker)
          steps.show(
            blocker,
            '',
            `${others.length + 1} of ${names.length} topics, such as ${first.name}, ${stepOf(first, mirror)}`,
          )
    }
    if (elapsedMs >= request.timeoutMs)
      throw new CommandFailure(
        `not promoted yet: ${namesText([...waiting], isSummary)}. The request stays, unless you --cancel it`,
      )
  }
}

export function lateWriteNotes(topic: MirroredTopicView): Note[] {
  return topic.problem?.reason === 'SourceAdvanced' ? problemNotes(topic) : []
}

function notRequested(name: string): CommandFailure {
  return new CommandFailure(
    `the Mirror does not list the promotion of ${name}: it was withdrawn, or 'ottla start' reads another file or logs a mistake in this one`,
  )
}

function stepOf({ blockedBy, blockedByMessage, problem }: MirroredTopicView, mirror: MirrorView): string {
  const cause =
    blockedBy === 'GroupOffsets'
      ? mirror.offsets?.problem
      : blockedBy === 'Problem' && (problem ?? mirror.problem ?? mirror.offsets?.problem)
  return `waiting: ${blockedByMessage ?? 'the promotion is about to begin'}${cause ? ` (${problemText(cause)})` : ''}`
}
