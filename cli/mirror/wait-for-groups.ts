/** `ottla mirror wait`: returns once the offsets that stopped groups have on the source are here too. */
import type { MirrorView } from '../../broker/web/api/mirrors.ts'
import { sleep } from '../../common/timers.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { POLL_INTERVAL_MS, StepPrinter } from '../shared/polling.ts'
import { findMirror } from './mirror-target.ts'
import { problemText } from './status-text.ts'
import { readWhileWaiting, type CommandContext } from './waiting.ts'

export interface WaitRequest {
  readonly mirror: string
  readonly groups: readonly string[]
  readonly timeoutMs: number
}

/**
 * A group is done once two copies have found nothing to change, and the second began after the command did. The first one guards
 * against a clock here that is behind the brokers'. Errors: UsageError, CommandFailure.
 */
export async function waitForGroups(context: CommandContext, request: WaitRequest): Promise<void> {
  const { target, clock, timers, print } = context
  const view = await target.read()
  const startMs = clock.monotonicMs()
  const steps = new StepPrinter(context)
  /** By group: when the first copy began that changed nothing. */
  const waiting = new Map<string, string | undefined>(request.groups.map((group) => [group, undefined]))
  let mirror: MirrorView | undefined = findMirror(view, request.mirror)
  if (mirror.isCurrent && mirror.offsets === undefined)
    throw new UsageError(`the Mirror ${mirror.name} copies no group offsets: set its 'groups'`)
  for (;;) {
    for (const [group, firstAt] of mirror === undefined ? [] : waiting) {
      const copiedAt = mirror?.offsets?.settledGroups?.find(({ names }) => names.includes(group))?.copiedAt
      if (copiedAt === undefined) {
        waiting.set(group, undefined)
        steps.show(group, `waiting: ${obstacleOf(group, mirror)}`)
      } else if (firstAt !== undefined && copiedAt !== firstAt && Date.parse(copiedAt) >= view.nowMs) {
        waiting.delete(group)
        print(`${group}: its offsets equal the source's`)
      } else {
        waiting.set(group, firstAt ?? copiedAt)
        steps.show(group, 'waiting: the next copy has to confirm its offsets')
      }
    }
    if (waiting.size === 0) return
    if (clock.monotonicMs() - startMs >= request.timeoutMs)
      throw new CommandFailure(`the offsets of these groups are not confirmed yet: ${[...waiting.keys()].join(', ')}`)
    await sleep(timers, POLL_INTERVAL_MS)
    mirror = await readWhileWaiting(context, request.mirror, steps)
  }
}

function obstacleOf(group: string, mirror: MirrorView | undefined): string {
  const { problem, skippedGroupNames = [] } = mirror?.offsets ?? {}
  if (skippedGroupNames.includes(group))
    return 'it has members or commits here, so it is left alone. To copy it again, stop them and delete its offsets here'
  if (problem !== undefined) return problemText(problem)
  return "its offsets still change, lie beyond the end of the copy, or are not copied. If this lasts, check that its consumers have stopped, its name, the Mirror's 'groups', and that all of its topics are copied"
}
