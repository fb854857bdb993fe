/**
 * Sends a request to the operator and waits for the result. A request that the operator has not accepted when the command ends
 * is withdrawn: an operator that returns hours later would otherwise act on it.
 */
import { randomUUID } from 'node:crypto'
import { MAX_VIEW_AGE_MS, type BalanceView } from '../../broker/web/api/balance-view.ts'
import type { BalanceAction, BalanceRequest } from '../../broker/web/balance-requests.ts'
import { asError } from '../../common/as-error.ts'
import { sleep } from '../../common/timers.ts'
import { isActive, type RebalancePreview, type RebalanceProgress } from '../../crds/types/cluster-balance.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { POLL_INTERVAL_MS, StepPrinter, type PollContext } from '../shared/polling.ts'
import type { BalanceTarget } from './balance-target.ts'
import { progressText } from './rebalance-text.ts'

export interface RebalanceContext extends PollContext {
  readonly target: BalanceTarget
  /** For the operator's answer, and for the end of an outage. */
  readonly timeoutMs: number
  /** Aborted by Ctrl-C. */
  readonly signal: AbortSignal
  /** The command with the options that select this cluster. */
  readonly command: string
}

/** Behind a load balancer, another broker can answer with the state from before the request. */
const STALE_VIEW_MS = 2 * MAX_VIEW_AGE_MS
const QUIET_WAIT_MS = 5000

export async function preview(context: RebalanceContext): Promise<RebalancePreview> {
  return await ask(context, 'preview', (view, { id, written, waitedMs }) => {
    // Another user's later preview may have replaced this one, and is as good.
    const isLater = waitedMs > STALE_VIEW_MS && view.preview?.id !== written.preview?.id
    return view.preview?.id === id || isLater ? view.preview : undefined
  })
}

/** Resolves when the rebalance is done or cancelled. */
export async function execute(context: RebalanceContext): Promise<RebalanceProgress> {
  const accepted = await ask(context, 'execute', ({ rebalance, requests }, { id, waitedMs }) => {
    if (rebalance?.id === id) return rebalance
    if (requests.execute === id || waitedMs <= STALE_VIEW_MS) return undefined
    throw new CommandFailure('the request was cancelled, or lost in a restart, before the operator accepted it')
  })
  return await follow(context, accepted)
}

/** Resolves with the rebalance that has ended, or null if none was running. */
export async function cancel(context: RebalanceContext): Promise<RebalanceProgress | null> {
  return await ask(context, 'cancel', ({ requests, rebalance }, { written, waitedMs }) => {
    if (requests.cancel === true) return undefined
    if (rebalance === undefined) return null
    if (isActive(rebalance) && waitedMs <= STALE_VIEW_MS) return undefined
    return written.rebalance?.id !== rebalance.id || isActive(written.rebalance) ? rebalance : null
  })
}

interface Pending {
  /** Another user's, if theirs was first. */
  readonly id: string
  readonly written: BalanceView
  readonly waitedMs: number
}

async function ask<Answer>(
  context: RebalanceContext,
  action: BalanceAction,
  answerIn: (view: BalanceView, pending: Pending) => Answer | undefined,
): Promise<Answer> {
  const { target, clock, signal, timeoutMs } = context
  const request = { action, id: randomUUID() }
  const steps = new StepPrinter(context)
  // A cluster that cannot be reached fails here, where it is certain that nothing was written.
  await target.read()
  if (signal.aborted) throw new CommandFailure('interrupted')
  let written: BalanceView | undefined
  try {
    written = await target.write(request)
    const id = (action === 'cancel' ? undefined : written.requests[action]) ?? request.id
    if (action === 'execute' && id !== request.id) context.print('Following the rebalance that was already requested.')
    const startMs = clock.monotonicMs()
    for (let view: BalanceView | undefined = written; ; view = await poll(context, steps)) {
      const waitedMs = clock.monotonicMs() - startMs
      const answer = view && answerIn(view, { id, written, waitedMs })
      if (answer !== undefined) return answer
      if (context.signal.aborted) throw new CommandFailure('interrupted')
      if (waitedMs >= timeoutMs) {
        throw new CommandFailure(
          `the operator did not answer within ${timeoutMs / 1000} s; check that it runs, and is of this release`,
        )
      }
      if (waitedMs >= QUIET_WAIT_MS) steps.show('Request', 'waiting for the operator')
    }
  } catch (error) {
    if (written === undefined && error instanceof UsageError) throw error
    if (!(error instanceof CommandFailure || error instanceof UsageError)) throw error
    throw new CommandFailure(`${error.message}. ${await withdraw(context, request)}`, { cause: error })
  }
}

/** Resolves with a sentence on what is left. */
async function withdraw(context: RebalanceContext, request: BalanceRequest): Promise<string> {
  try {
    const { requests, rebalance } = await context.target.write({ ...request, withdraw: true })
    if (request.action !== 'preview' && (requests.execute !== undefined || isActive(rebalance)))
      return `A rebalance is still requested or running. ${advice(context)}`
    return 'The request is no longer pending.'
  } catch (error) {
    const sentence = `The request may still be pending, because it could not be withdrawn: ${asError(error).message}.`
    return request.action === 'execute' ? `${sentence} ${advice(context)}` : sentence
  }
}

async function follow(context: RebalanceContext, accepted: RebalanceProgress): Promise<RebalanceProgress> {
  const { clock, signal, timeoutMs, command } = context
  const steps = new StepPrinter(context)
  let progress = accepted
  let seenMs = clock.monotonicMs()
  while (isActive(progress)) {
    const { state, message } = progress
    steps.show('Rebalance', `${state.toLowerCase()}${message ? ` (${message})` : ''}`, `, ${progressText(progress)}`)
    if (signal.aborted) throw new CommandFailure(`interrupted, but the rebalance continues. ${advice(context)}`)
    const view = await poll(context, steps)
    const unseenMs = clock.monotonicMs() - seenMs
    if (view?.rebalance?.id === accepted.id) {
      progress = view.rebalance
      seenMs = clock.monotonicMs()
    } else if (view === undefined && unseenMs >= timeoutMs) {
      throw new CommandFailure(`no status for ${timeoutMs / 1000} s; the rebalance may continue. ${advice(context)}`)
    } else if (view !== undefined && unseenMs > STALE_VIEW_MS) {
      const cause = view.rebalance
        ? 'another one has started'
        : "its status is gone, as after a restart of 'ottla start'"
      throw new CommandFailure(`the rebalance has ended: ${cause}. To see what is left to move: ${command}`)
    }
  }
  return progress
}

/** Undefined during an outage: a broker or the API server may restart meanwhile. */
async function poll({ target, timers }: RebalanceContext, steps: StepPrinter): Promise<BalanceView | undefined> {
  await sleep(timers, POLL_INTERVAL_MS)
  try {
    return await target.read()
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error
    steps.show('The status cannot be read', error.message)
    return undefined
  }
}

function advice({ command }: RebalanceContext): string {
  return `Follow it with '${command} --execute', or end it with '${command} --cancel'.`
}
