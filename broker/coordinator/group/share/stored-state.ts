/**
 * How the stored delivery state of a share partition changes (docs/design/share-groups.md, Q1 and Q2). Pure.
 *
 * Its batches ascend, do not overlap, and lie at or above the start offset. An offset without a batch was never delivered.
 */
import { randomInt, type Random } from '../../../../common/random.ts'
import type { SharePartitionState } from '../records/share-schemas.ts'

export type StateBatch = SharePartitionState['stateBatches'][number]
export type Progress = Pick<SharePartitionState, 'startOffset' | 'stateBatches'>

export const NO_START_OFFSET = -1
const NO_LEADER_EPOCH = -1
/** In its place while a state is as a Mirror copied it. A leader's load and a reset both replace it. */
export const MIRRORED_LEADER_EPOCH = -2

const ARCHIVED_STATE = 4
const ARCHIVING = 1
const FINAL = 2
/** By delivery state: Available, Acknowledged, Archiving, Archived. Acquisitions are not stored. */
const STAGES: Readonly<Record<number, number | undefined>> = { 0: 0, 2: FINAL, 3: ARCHIVING, 4: FINAL }
const stageOf = ({ deliveryState }: StateBatch): number => STAGES[deliveryState] ?? -1

/** A state that no leader has loaded. Its random epoch fences the leaders of every earlier one, a deleted one too (Q5). */
export function newState(
  fields: Pick<SharePartitionState, 'topicName' | 'initialPartitionCount' | 'startOffset' | 'writeTimestamp'>,
  random: Random,
): SharePartitionState {
  return {
    ...fields,
    stateEpoch: newStateEpoch(random),
    leaderEpoch: NO_LEADER_EPOCH,
    stateBatches: [],
    deadLetterWriter: null,
  }
}

export function newStateEpoch(random: Random): number {
  return randomInt(random, 1, 2 ** 31 - 1)
}

export function isWellFormed({ startOffset, stateBatches }: Progress): boolean {
  let end = 0
  for (const batch of stateBatches) {
    const { firstOffset, lastOffset, deliveryCount } = batch
    if (firstOffset < end || lastOffset < firstOffset || deliveryCount < 0 || stageOf(batch) < 0) return false
    end = lastOffset + 1
  }
  return startOffset >= NO_START_OFFSET && Number.isSafeInteger(startOffset) && Number.isSafeInteger(end)
}

/** Final states stay, and counts and the start offset only rise, so the order of writes does not matter. */
export function merged(stored: Progress, written: Progress): Progress {
  let startOffset = Math.max(stored.startOffset, written.startOffset)
  const batches: StateBatch[] = []
  for (let offset = startOffset, i = 0, j = 0; ;) {
    while ((stored.stateBatches[i]?.lastOffset ?? Infinity) < offset) i++
    while ((written.stateBatches[j]?.lastOffset ?? Infinity) < offset) j++
    const [a, b] = [stored.stateBatches[i], written.stateBatches[j]]
    offset = Math.max(offset, Math.min(a?.firstOffset ?? Infinity, b?.firstOffset ?? Infinity))
    const [old, update] = [covering(a, offset), covering(b, offset)]
    const winner = old && update ? (stageOf(update) > stageOf(old) ? update : old) : (old ?? update)
    if (winner === undefined) return { startOffset, stateBatches: batches }
    const lastOffset = Math.min(lastUnchanged(a, offset), lastUnchanged(b, offset))
    const deliveryCount = Math.max(old?.deliveryCount ?? 0, update?.deliveryCount ?? 0)
    if (offset === startOffset && stageOf(winner) === FINAL) startOffset = lastOffset + 1
    else append(batches, { firstOffset: offset, lastOffset, deliveryState: winner.deliveryState, deliveryCount })
    offset = lastOffset + 1
  }
}

function covering(batch: StateBatch | undefined, offset: number): StateBatch | undefined {
  return batch !== undefined && batch.firstOffset <= offset ? batch : undefined
}

/** The last offset before the next edge of `batch`. */
function lastUnchanged(batch: StateBatch | undefined, offset: number): number {
  if (batch === undefined) return Infinity
  return batch.firstOffset > offset ? batch.firstOffset - 1 : batch.lastOffset
}

function append(batches: StateBatch[], batch: StateBatch): void {
  const last = batches.at(-1)
  const isContinued =
    last?.lastOffset === batch.firstOffset - 1 &&
    last.deliveryState === batch.deliveryState &&
    last.deliveryCount === batch.deliveryCount
  if (isContinued) batches[batches.length - 1] = { ...last, lastOffset: batch.lastOffset }
  else batches.push(batch)
}

/** Without what it says of the offsets from `endOffset` on; undefined if it says nothing of them. */
export function truncated({ startOffset, stateBatches }: Progress, endOffset: number): Progress | undefined {
  if (startOffset <= endOffset && (stateBatches.at(-1)?.lastOffset ?? -1) < endOffset) return undefined
  return {
    startOffset: Math.min(startOffset, endOffset),
    stateBatches: stateBatches
      .filter(({ firstOffset }) => firstOffset < endOffset)
      .map((batch) => ({ ...batch, lastOffset: Math.min(batch.lastOffset, endOffset - 1) })),
  }
}

/** What users are shown. In a group without a dead-letter topic, Archiving records only wait for a check of its config (Q15). */
export function reported(progress: Progress, groupConfig: Readonly<Record<string, string>>): Progress {
  if (groupConfig['errors.deadletterqueue.topic.name']?.trim() || pendingDeadLetterCount(progress) === 0)
    return progress
  const pending = progress.stateBatches.filter((batch) => stageOf(batch) === ARCHIVING)
  return merged(progress, {
    ...progress,
    stateBatches: pending.map((batch) => ({ ...batch, deliveryState: ARCHIVED_STATE })),
  })
}

/** The finished offsets above the start offset. */
export function finishedCount(progress: Progress): number {
  return countIn(FINAL, progress)
}

export function pendingDeadLetterCount(progress: Progress): number {
  return countIn(ARCHIVING, progress)
}

function countIn(stage: number, { stateBatches }: Progress): number {
  let count = 0
  for (const batch of stateBatches) if (stageOf(batch) === stage) count += batch.lastOffset - batch.firstOffset + 1
  return count
}
