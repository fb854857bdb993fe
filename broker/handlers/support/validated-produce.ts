/** The step of Produce before the append: batches that need a codec go through the validation pool. */
import type { RequestContext } from '../../network/api-handler.ts'
import { framePool } from '../../network/frame-decoder.ts'
import type { PartitionRecords } from '../../replication/produce/append-partition.ts'
import { needsCodec, type ValidatorConfig } from '../../storage/validation/log-validator.ts'
import type { ValidationTask } from '../../storage/validation/validation-thread.ts'
import type { BrokerContext } from './broker-context.ts'

/**
 * Calls `append` before it returns, unless a thread has to validate first. Either way that is before the connection's next
 * request starts, and the records of `batches` are valid only during that call.
 */
export function validateThen(
  { replicas, validation, clock }: BrokerContext,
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
  if (remaining.length === 0) {
    append()
    return
  }
  const block = framePool.take(batches.reduce((sum, { records }) => sum + records.length, 0))
  let position = 0
  for (const batch of batches) {
    batch.records = block.bytes.subarray(position, (position += batch.records.copy(block.bytes, position)))
  }
  const appended = validation.validate(remaining).then(() => {
    for (const batch of batches) batch.replica = replicas.find(batch.topicName, batch.partition)
    append()
  })
  context.holdConnectionFor(appended.finally(() => block.release())).catch((error: unknown) => context.fail(error))
}
