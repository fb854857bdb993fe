/** AlterReplicaLogDirs, versions 1 and 2. A broker has one log directory, so a replica is either there already or cannot go there. */
import { MAX_TOPIC_NAME_LENGTH } from '../../crds/types/topic.ts'
import { distinctBy } from '../../common/duplicates.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import {
  alterReplicaLogDirsApi,
  type AlterReplicaLogDirsRequest,
} from '../protocol/messages/34-alter-replica-log-dirs.ts'
import type { Input } from '../protocol/schema.ts'
import type { BrokerContext } from './support/broker-context.ts'

interface Move {
  readonly topicName: string
  readonly partitionIndex: number
  readonly path: string
}

export function alterReplicaLogDirsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(alterReplicaLogDirsApi, {
    handle: (request) => respond(request, (move) => check(broker, move)),
    errorResponse: (request, errorCode) => respond(request, () => errorCode),
  })
}

function check({ logDir, replicas }: BrokerContext, { topicName, partitionIndex, path }: Move): number {
  if (topicName.length > MAX_TOPIC_NAME_LENGTH) return ErrorCode.INVALID_TOPIC_EXCEPTION
  if (path !== logDir.path) return ErrorCode.LOG_DIR_NOT_FOUND
  if (logDir.isOffline()) return ErrorCode.KAFKA_STORAGE_ERROR
  const found = replicas.find(topicName, partitionIndex)
  // `kafka-reassign-partitions` retries this error until the new replica exists.
  if (found === ErrorCode.NOT_LEADER_OR_FOLLOWER) return ErrorCode.REPLICA_NOT_AVAILABLE
  return typeof found === 'number' ? found : ErrorCode.NONE
}

/** Of a partition that is named more than once the last mention counts, as in Kafka. */
function respond(
  { dirs }: AlterReplicaLogDirsRequest,
  errorOf: (move: Move) => number,
): Input<typeof alterReplicaLogDirsApi.response> {
  const moves = dirs.flatMap(({ path, topics }) =>
    topics.flatMap(({ name, partitions }) =>
      partitions.map((partitionIndex): Move => ({ topicName: name, partitionIndex, path })),
    ),
  )
  return {
    results: [...Map.groupBy(moves, (move) => move.topicName)].map(([topicName, ofTopic]) => ({
      topicName,
      partitions: distinctBy(ofTopic, (move) => move.partitionIndex).map((move) => ({
        partitionIndex: move.partitionIndex,
        errorCode: errorOf(move),
      })),
    })),
  }
}
