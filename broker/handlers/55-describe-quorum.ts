/**
 * DescribeQuorum, versions 0 to 2, for health checks and UIs that expect KRaft. There is no quorum, so the response describes an
 * empty log whose voters are the brokers. It shows which of them are fenced, and fails without the metadata store.
 */
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { describeQuorumApi } from '../protocol/messages/55-describe-quorum.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerImage } from '../metadata/metadata-cache.ts'
import type { BrokerContext } from './support/broker-context.ts'

const METADATA_TOPIC = '__cluster_metadata'

export function describeQuorumHandler(broker: BrokerContext): ApiHandler {
  return defineApi(describeQuorumApi, {
    handle: ({ topics }, { listener, apiVersion }) => {
      const asked = topics.length === 1 && topics[0]?.topicName === METADATA_TOPIC ? topics[0].partitions : []
      if (asked.length !== 1 || asked[0]?.partitionIndex !== 0) {
        return {
          topics: topics.map(({ topicName, partitions }) => ({
            topicName,
            partitions: partitions.map((each) => ({ ...each, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION })),
          })),
        }
      }
      return {
        topics: [{ topicName: METADATA_TOPIC, partitions: [describeVoters(broker)] }],
        nodes: apiVersion >= 2 ? broker.metadata.brokers().map((each) => describeNode(each, listener)) : [],
      }
    },
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}

function describeVoters({ brokerId, metadata, config, clock, storeContactAgeMs }: BrokerContext) {
  const ageMs = storeContactAgeMs()
  if (ageMs > config.get('broker.session.timeout.ms'))
    throw new KafkaError(ErrorCode.LEADER_NOT_AVAILABLE, `Broker ${brokerId} has lost contact with the metadata store.`)
  // Tools need a leader among the voters, and checks expect every broker to name the same one.
  const leader = metadata.brokers().find(({ isFenced }) => !isFenced)
  if (leader === undefined) throw new KafkaError(ErrorCode.LEADER_NOT_AVAILABLE, 'All brokers are fenced.')
  const contactMs = Math.floor(clock.wallMs() - ageMs)
  const live = { logEndOffset: 0, lastFetchTimestamp: contactMs, lastCaughtUpTimestamp: contactMs }
  return {
    leaderId: leader.brokerId,
    currentVoters: metadata
      .brokers()
      .map((each) => ({ replicaId: each.brokerId, ...(each.isFenced ? { logEndOffset: -1 } : live) })),
  }
}

function describeNode({ brokerId, endpoints }: BrokerImage, listener: string) {
  const endpoint = endpoints[listener]
  // The Java client refuses a name with lower-case letters.
  return { nodeId: brokerId, listeners: endpoint ? [{ name: listener.toUpperCase(), ...endpoint }] : [] }
}
