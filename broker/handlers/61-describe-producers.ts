/** DescribeProducers, version 0 (KIP-664): the producers that the leader of a partition remembers. */
import { ErrorCode } from '../protocol/error-codes.ts'
import { describeProducersApi } from '../protocol/messages/61-describe-producers.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { mergeBy } from '../../common/duplicates.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { topicNameProblem } from '../../crds/types/topic.ts'

export function describeProducersHandler(broker: BrokerContext): ApiHandler {
  return defineApi(describeProducersApi, {
    handle: ({ topics }) => {
      const wanted = mergeBy(topics, ({ name, partitionIndexes }) => [name, partitionIndexes])
      return {
        topics: [...wanted].map(([name, indexes]) => ({
          name,
          partitions: [...indexes].map((partitionIndex) => {
            const found =
              topicNameProblem(name) !== undefined
                ? ErrorCode.INVALID_TOPIC_EXCEPTION
                : broker.replicas.findLeader(name, partitionIndex, -1)
            if (typeof found === 'number') return { partitionIndex, errorCode: found, errorMessage: null }
            const activeProducers = [...described(found.log)]
            return { partitionIndex, errorCode: ErrorCode.NONE, errorMessage: null, activeProducers }
          }),
        })),
      }
    },
    errorResponse: ({ topics }, errorCode, errorMessage) => ({
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode, errorMessage })),
      })),
    }),
  })
}

function* described(log: UnifiedLog): Generator<{
  producerId: number
  producerEpoch: number
  lastSequence: number
  lastTimestamp: number
  coordinatorEpoch: number
  currentTxnStartOffset: number
}> {
  for (const producer of log.activeProducers()) {
    yield {
      producerId: producer.producerId,
      producerEpoch: producer.producerEpoch,
      lastSequence: producer.lastSequence,
      lastTimestamp: producer.lastTimestamp,
      coordinatorEpoch: producer.coordinatorEpoch,
      currentTxnStartOffset: producer.currentTxnFirstOffset,
    }
  }
}
