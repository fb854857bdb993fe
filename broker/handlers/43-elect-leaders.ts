/**
 * ElectLeaders, versions 0 to 2 (KIP-460). The operator carries the elections out: preferred leaders get their partitions, and
 * partitions that nobody leads get a leader even where that loses records (unclean).
 */
import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { electLeadersApi } from '../protocol/messages/43-elect-leaders.ts'
import { nameToSay, outcomeOf, SUCCESS, type AdminOutcome } from '../admin/admin-outcome.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'

const PREFERRED = 0
const UNCLEAN = 1

const NOT_NEEDED: AdminOutcome = {
  errorCode: ErrorCode.ELECTION_NOT_NEEDED,
  errorMessage: 'The partition does not need an election.',
}
const PREFERRED_LEADER_MISSING: AdminOutcome = {
  errorCode: ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE,
  errorMessage: 'The preferred leader is not available.',
}
const NO_ELIGIBLE_LEADER: AdminOutcome = {
  errorCode: ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE,
  errorMessage: 'No replica is eligible as leader.',
}

type PartitionResult = AdminOutcome & { readonly partitionId: number }

export function electLeadersHandler(broker: BrokerContext): ApiHandler {
  const missing = (topic: string, partition: number): AdminOutcome | undefined => {
    const image = broker.metadata.topic(topic)
    if (image?.partitions.has(partition) === true) return undefined
    const what = image === undefined ? `topic as ${nameToSay(topic)}` : `partition as ${topic}-${partition}`
    return { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: `No such ${what}` }
  }

  const elect = async (
    topic: string,
    partitions: readonly number[],
    electionType: number,
    timeoutMs: number,
  ): Promise<PartitionResult[]> => {
    const entryOf = (partition: number): PartitionEntry | undefined => broker.metadata.partition(topic, partition)
    const isElected = ({ leader, replicas }: PartitionEntry): boolean =>
      electionType === PREFERRED ? leader === replicas[0] : leader !== NO_LEADER
    const due = partitions.filter((partition) => {
      const entry = entryOf(partition)
      return entry !== undefined && !isElected(entry)
    })
    const type = electionType === PREFERRED ? 'Preferred' : 'Unclean'
    const tried =
      due.length === 0 ? SUCCESS : await outcomeOf(() => broker.commander.elect(type, topic, due, timeoutMs))
    const outcomeFor = (partition: number): AdminOutcome => {
      if (!due.includes(partition)) return missing(topic, partition) ?? NOT_NEEDED
      const entry = entryOf(partition)
      if (tried !== SUCCESS || entry === undefined || isElected(entry)) return tried
      return electionType === PREFERRED ? PREFERRED_LEADER_MISSING : NO_ELIGIBLE_LEADER
    }
    return partitions.map((partitionId) => ({ partitionId, ...outcomeFor(partitionId) }))
  }

  return defineApi(electLeadersApi, {
    handle: async ({ topicPartitions, electionType, timeoutMs }) => {
      if (electionType !== PREFERRED && electionType !== UNCLEAN) {
        throw new KafkaError(ErrorCode.INVALID_REQUEST, `Unknown election type ${electionType}`)
      }
      const wanted =
        topicPartitions ??
        broker.metadata
          .listedTopics()
          .map(({ name, partitions }) => ({ topic: name, partitions: [...partitions.keys()] }))
      const results = await Promise.all(
        wanted.map(async ({ topic, partitions }) => ({
          topic,
          partitionResult: await elect(topic, partitions, electionType, timeoutMs),
        })),
      )
      if (topicPartitions !== null) return { replicaElectionResults: results }
      // Of all partitions only those are told where there was something to do.
      const changed = results.map(({ topic, partitionResult }) => ({
        topic,
        partitionResult: partitionResult.filter(({ errorCode }) => errorCode !== ErrorCode.ELECTION_NOT_NEEDED),
      }))
      return { replicaElectionResults: changed }
    },
    errorResponse: ({ topicPartitions }, errorCode, errorMessage, { apiVersion }) => ({
      ...(apiVersion >= 1 && { errorCode }),
      replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
        topic,
        partitionResult: partitions.map((partitionId) => ({ partitionId, errorCode, errorMessage })),
      })),
    }),
  })
}
