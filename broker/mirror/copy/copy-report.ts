import type { Clock } from '../../../common/clock.ts'
import type { MirrorProblem, OpenTransaction, TopicCopyReport } from '../../../crds/types/mirror.ts'
import { FIRST_MIRRORED_PRODUCER_ID } from '../../storage/producer/producer-state.ts'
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
  let openCount = 0
  let openTransaction: OpenTransaction | undefined
  let lostOffsets = 0
  for (const { copy, problem } of states) {
    const { log } = copy.partition
    const ownLag = copy.progress.lag(log.highWatermark, nowMs)
    const isStable = log.lastStableOffset === log.nextOffset
    lag += ownLag ?? NaN
    caughtUpMs = Math.min(caughtUpMs, copy.progress.caughtUpMs ?? NaN)
    if (ownLag === 0 && isStable && problem === undefined && copy.progress.isQuiet(notBeforeMs)) quietPartitions++
    const open = isStable ? [] : openTransactions(log)
    openCount += open.length
    const oldest = open.find(
      (each) => each.currentTxnFirstOffset <= log.lastStableOffset && each.lastDataOffset >= log.logStartOffset,
    )
    openTransaction ??= oldest && {
      partition: copy.partition.partition,
      producerId: oldest.producerId - FIRST_MIRRORED_PRODUCER_ID,
      firstOffset: oldest.currentTxnFirstOffset,
    }
    lostOffsets += copy.lostOffsets
  }
  const first = states.find(({ copy }) => copy.stopped !== undefined) ?? states.find(({ problem }) => problem)
  return {
    partitions: states.length,
    quietPartitions,
    ...(!Number.isNaN(lag) && { lag }),
    ...(!Number.isNaN(caughtUpMs) && { caughtUpAt: new Date(clock.wallMs() - (nowMs - caughtUpMs)).toISOString() }),
    ...(openCount > 0 && { openTransactions: openCount }),
    ...(openTransaction && { openTransaction }),
    ...(lostOffsets > 0 && { lostOffsets }),
    ...(first?.problem && { problem: first.problem }),
  }
}
