/** `ottla mirror promote`: requests promotions, and prints their steps until they are done. */
import type { MirroredTopicView, MirrorView } from '../../broker/web/api/mirrors.ts'
import { sleep } from '../../common/timers.ts'
import type { Promotion } from '../../crds/types/mirror.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { POLL_INTERVAL_MS, StepPrinter } from '../shared/polling.ts'
import { findMirror } from './mirror-target.ts'
import { lossLines, problemText, skippedGroupsText } from './status-text.ts'
import { readWhileWaiting, type CommandContext } from './waiting.ts'

export interface PromoteRequest {
  readonly mirror: string
  readonly topics: readonly string[] | 'all'
  readonly mode: NonNullable<Promotion['mode']>
  readonly offsetGap?: number | undefined
  /** 0: do not wait. */
  readonly timeoutMs: number
}

/** A cluster that has not seen the request by then never will. */
const PICK_UP_MS = 20_000
const NO_GROUPS =
  "No group offsets are copied, so consumers will start at auto.offset.reset. Check the Mirror's 'groups' (* is the only wildcard), and its user's right to describe them"

/** Errors: UsageError, CommandFailure. */
export async function promote(context: CommandContext, request: PromoteRequest): Promise<void> {
  const { target, print } = context
  const { mode, offsetGap } = request
  const mirror = findMirror(await target.read(), request.mirror)
  const chosen = chosenTopics(mirror, request)
  for (const { name, state } of chosen) if (state === 'Promoted') print(`${name}: already promoted`)
  const open = chosen.filter(({ state }) => state !== 'Promoted')
  if (open.length === 0) return
  const requested = open.filter(({ promotion }) => mode === 'Forced' || promotion === undefined)
  for (const topic of requested) checkPromotable(topic, request)
  const gap = offsetGap === undefined ? {} : { offsetGap }
  const changes = new Map(requested.map(({ name: topic }) => [topic, { topic, mode, ...gap }]))
  if (changes.size > 0) await target.changePromotions(request.mirror, changes)
  for (const { name, lag, lastKnownLag, state } of requested) {
    const lost = lag ?? (lastKnownLag === undefined ? 'unknown' : `unknown, last seen ${lastKnownLag}`)
    const loss = mode === 'Forced' && state !== 'Promoting' ? `; offsets not copied: ${lost}` : ''
    print(`${name}: ${mode.toLowerCase()} promotion requested${loss}`)
  }
  for (const line of open.flatMap(lossLines)) print(line)
  if (hasNoGroups(mirror)) print(NO_GROUPS)
  if (request.timeoutMs === 0) return
  await awaitPromoted(context, request, new Set(open.map(({ name }) => name)))
}

/** Withdraws the requests of promotions that have not begun. Errors: UsageError, CommandFailure. */
export async function cancelPromotion({ target, print }: CommandContext, request: PromoteRequest): Promise<void> {
  const chosen = chosenTopics(findMirror(await target.read(), request.mirror), request)
  const hasBegun = ({ state }: MirroredTopicView): boolean => state === 'Promoting' || state === 'Promoted'
  const begun = chosen.find(hasBegun)
  if (begun !== undefined && request.topics !== 'all')
    throw new UsageError(`${begun.name} is ${begun.state}, which cannot be undone`)
  const names = chosen.filter((topic) => !hasBegun(topic)).map(({ name }) => name)
  await target.changePromotions(request.mirror, new Map(names.map((name) => [name, null])))
  print("No promotion of these topics is requested now. 'ottla mirror status' shows whether one had just begun.")
}

function chosenTopics({ name, topics }: MirrorView, request: PromoteRequest): MirroredTopicView[] {
  if (request.topics === 'all') {
    const copied = topics.filter(({ state }) => state !== 'NotCopied')
    if (copied.length === 0) throw new UsageError(`the Mirror ${name} has copied no topic (see ottla mirror status)`)
    return copied
  }
  return [...new Set(request.topics)].map((wanted) => {
    const found = topics.find((topic) => topic.name === wanted)
    if (found === undefined)
      throw new UsageError(`the Mirror ${name} has no topic '${wanted}' (see ottla mirror status)`)
    return found
  })
}

/** A count without a complete copy says nothing, as after a restart during the source's outage. */
function hasNoGroups({ offsets }: MirrorView): boolean {
  return offsets === undefined || (offsets.copiedAt !== undefined && offsets.groups + offsets.skippedGroups === 0)
}

function checkPromotable({ name, state, problem }: MirroredTopicView, request: PromoteRequest): void {
  const why = problem === undefined ? '' : ` (${problemText(problem)})`
  if (state === 'NotCopied') throw new UsageError(`${name} is not copied${why}`)
  if (state === 'Stopped' && request.mode === 'Planned')
    throw new UsageError(`the copy of ${name} has stopped${why}; --force promotes what it has`)
}

async function awaitPromoted(context: CommandContext, request: PromoteRequest, waiting: Set<string>): Promise<void> {
  const { clock, timers, print } = context
  const startMs = clock.monotonicMs()
  const steps = new StepPrinter(context)
  for (;;) {
    await sleep(timers, POLL_INTERVAL_MS)
    const mirror = await readWhileWaiting(context, request.mirror, steps)
    const elapsedMs = clock.monotonicMs() - startMs
    for (const topic of mirror === undefined ? [] : chosenTopics(mirror, { ...request, topics: [...waiting] })) {
      const { name, state, promotion } = topic
      if (state === 'Promoted') {
        waiting.delete(name)
        print(`${name}: promoted`)
      } else if (state !== 'Promoting' && promotion !== request.mode && promotion !== 'Forced') {
        if (elapsedMs >= PICK_UP_MS) throw notRequested(name)
      } else if (mirror?.isCurrent === true) {
        if (state !== 'Promoting' && promotion === 'Planned') checkPromotable(topic, request)
        steps.show(name, stepOf(topic, mirror), topic.blockedBy === 'Lagging' ? ` (lag ${topic.lag ?? 'unknown'})` : '')
      } else steps.show(name, 'waiting: the operator has not read the request yet')
    }
    if (waiting.size === 0) {
      if (mirror?.offsets?.skippedGroups) print(skippedGroupsText(mirror.offsets))
      return
    }
    if (elapsedMs >= request.timeoutMs)
      throw new CommandFailure(
        `not promoted yet: ${[...waiting].join(', ')}. The request stays, unless you --cancel it`,
      )
  }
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
