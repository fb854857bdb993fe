import type { Clock } from '../../../common/clock.ts'
import {
  MAX_LISTED_TRANSACTIONS,
  MAX_QUIET_SECONDS,
  QUIET_MS,
  type MirrorProblem,
  type OpenTransaction,
  type TopicCopyReport,
} from '../../../crds/types/mirror.ts'
import { FIRST_MIRRORED_PRODUCER_ID } from '../../protocol/producer-ids.ts'
import { openTransactions } from './own-batches.ts'
import type { PartitionCopy } from './partition-copy.ts'

interface CopyState {
  readonly copy: PartitionCopy
  readonly problem: MirrorProblem | undefined
}

/** By topic name. A partition is quiet only if the source was asked about it after `notBeforeMs`. */
export function topicReports(
  states: readonly CopyState[],
  notBeforeMs: number,
  clock: Clock,
): Record<string, TopicCopyReport> {
  const topics = [...Map.groupBy(states, ({ copy }) => copy.partition.topicName)]
  return Object.fromEntries(topics.map(([name, ofTopic]) => [name, topicReport(ofTopic, notBeforeMs, clock)]))
}

function topicReport(states: readonly CopyState[], notBeforeMs: number, clock: Clock): TopicCopyReport {
  const nowMs = clock.monotonicMs()
  let lag = 0
  let caughtUpMs = nowMs
  let quietPartitions = 0
  let idleSeconds = MAX_QUIET_SECONDS
  let openCount = 0
  const blocking: { transaction: OpenTransaction; heldOffsets: number }[] = []
  let lostOffsets = 0
  for (const { copy, problem } of states) {
    const { log } = copy.partition
    const ownLag = copy.progress.lag(log.highWatermark, nowMs)
    const isStable = log.lastStableOffset === log.nextOffset
    lag += ownLag ?? NaN
    caughtUpMs = Math.min(caughtUpMs, copy.progress.caughtUpMs ?? NaN)
    const idleMs = ownLag === 0 && isStable && problem === undefined ? copy.progress.idleMs(notBeforeMs) : 0
    if (idleMs >= QUIET_MS) quietPartitions++
    idleSeconds = Math.min(idleSeconds, Math.floor(idleMs / 1000))
    const open = isStable ? [] : openTransactions(log)
    openCount += open.length
    for (const { producerId, currentTxnFirstOffset: firstOffset, lastDataOffset } of open) {
      if (lastDataOffset < log.logStartOffset) continue
      const transaction = {
        partition: copy.partition.partition,
        producerId: producerId - FIRST_MIRRORED_PRODUCER_ID,
        firstOffset,
      }
      blocking.push({ transaction, heldOffsets: log.nextOffset - firstOffset })
    }
    lostOffsets += copy.lostOffsets
  }
  // Under load, a hanging transaction must not hide behind those that are about to end.
  const transactions = blocking
    .sort((a, b) => b.heldOffsets - a.heldOffsets)
    .slice(0, MAX_LISTED_TRANSACTIONS)
    .map(({ transaction }) => transaction)
  const [openTransaction] = transactions
  const first = states.find(({ copy }) => copy.stopped !== undefined) ?? states.find(({ problem }) => problem)
  return {
    partitions: states.length,
    quietPartitions,
    ...(idleSeconds > 0 && { idleSeconds }),
    ...(!Number.isNaN(lag) && { lag }),
    ...(!Number.isNaN(caughtUpMs) && { caughtUpAt: new Date(clock.wallMs() - (nowMs - caughtUpMs)).toISOString() }),
    ...(openCount > 0 && { openTransactions: openCount }),
    ...(openTransaction && { openTransaction }),
    ...(transactions.length > 1 && { transactions }),
    ...(lostOffsets > 0 && { lostOffsets }),
    ...(first?.problem && { problem: first.problem }),
  }
}
