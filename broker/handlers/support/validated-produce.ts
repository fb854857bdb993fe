/**
 * The steps of Produce before the append: batches that need a codec go through the validation pool, and those that may be retries
 * are compared with the log.
 */
import { asError } from '../../../common/as-error.ts'
import { pauseEachTurn } from '../../../common/pause.ts'
import type { RequestContext } from '../../network/api-handler.ts'
import { framePool } from '../../network/frame-decoder.ts'
import type { PartitionRecords } from '../../replication/produce/append-partition.ts'
import { needsComparison, StoredBatches } from '../../storage/log/stored-batches.ts'
import { needsCodec, type ValidatorConfig } from '../../storage/validation/log-validator.ts'
import type { ValidationTask } from '../../storage/validation/validation-thread.ts'
import type { BrokerContext } from './broker-context.ts'

/**
 * Calls `append` before it returns, unless a thread or a read comes first. Either way that is before the connection's next
 * request starts, and the records of `batches` are valid only during that call.
 */
export function validateThen(
  { replicas, validation, clock, timers }: BrokerContext,
  batches: readonly PartitionRecords[],
  context: RequestContext,
  append: () => void,
): void {
  const tasks: ValidationTask[] = []
  // One object per topic, because each distinct one is cloned for the thread.
  let configs: Map<string, ValidatorConfig> | undefined
  for (const batch of batches) {
    const leader = batch.replica
    if (typeof leader === 'number' || !leader.isLeader || !needsCodec(batch.records, leader.log.config)) continue
    const { topicPartition } = leader.log
    configs ??= new Map()
    const config = configs.get(batch.topicName) ?? leader.log.config
    configs.set(batch.topicName, config)
    tasks.push({
      batch,
      config,
      context: { topicPartition, nowMs: clock.wallMs(), origin: 'client', produceVersion: context.apiVersion },
    })
  }
  const remaining = tasks.length === 0 ? tasks : validation.validateInline(tasks)
  if (remaining.length === 0 && !batches.some(mayBeRetry)) {
    append()
    return
  }
  const block = framePool.take(batches.reduce((sum, { records }) => sum + records.length, 0))
  let position = 0
  for (const batch of batches) {
    batch.records = block.bytes.subarray(position, (position += batch.records.copy(block.bytes, position)))
  }
  const appended = validation.validate(remaining).then(async () => {
    if (batches.some(mayBeRetry))
      await compare(batches, new StoredBatches(context.apiVersion, pauseEachTurn(clock, timers)))
    for (const batch of batches) batch.replica = replicas.find(batch.topicName, batch.partition)
    append()
  })
  context.holdConnectionFor(appended.finally(() => block.release())).catch((error: unknown) => context.fail(error))
}

function mayBeRetry({ replica, records }: PartitionRecords): boolean {
  return typeof replica !== 'number' && needsComparison(replica.log, records)
}

async function compare(batches: readonly PartitionRecords[], stored: StoredBatches): Promise<void> {
  for (const batch of batches) {
    const leadership = typeof batch.replica === 'number' ? undefined : batch.replica.leadership
    if (leadership === undefined || !mayBeRetry(batch)) continue
    const result = await stored.compare(leadership.partition.log, batch.records).catch(asError)
    batch.compared = { leadership, result }
  }
}
