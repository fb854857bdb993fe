/**
 * AlterPartitionReassignments, versions 0 and 1 (KIP-455): begins and cancels moves of replicas. The operator carries them
 * out; the answer comes once they have begun.
 */
import { isReassigned, originOf } from '../../crds/rules/replica-moves.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import {
  alterPartitionReassignmentsApi,
  type AlterPartitionReassignmentsRequest,
} from '../protocol/messages/45-alter-partition-reassignments.ts'
import { nameToSay, outcomeOf, SUCCESS, type AdminOutcome } from '../admin/admin-outcome.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { replicasProblem } from '../admin/replica-assignment.ts'

type Wanted = AlterPartitionReassignmentsRequest['topics'][number]['partitions'][number]

export function alterPartitionReassignmentsHandler(broker: BrokerContext): ApiHandler {
  /** Why the move of a partition is refused; SUCCESS if it is not. */
  const check = (topic: string, { partitionIndex, replicas }: Wanted, allowsFactorChange: boolean): AdminOutcome => {
    const image = broker.metadata.topic(topic)
    if (image === undefined) return unknown(`Unable to find a topic named ${nameToSay(topic)}.`)
    const entry = image.partitions.get(partitionIndex)
    if (entry === undefined) return unknown(`Unable to find partition ${topic}:${partitionIndex}.`)
    if (replicas === null) {
      if (isReassigned(entry)) return SUCCESS
      return refused(ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, 'No partition reassignment is in progress.')
    }
    const known = new Set(broker.metadata.brokers().map(({ brokerId }) => brokerId))
    const problem = replicasProblem(replicas, known)
    if (problem !== undefined) return refused(ErrorCode.INVALID_REPLICA_ASSIGNMENT, problem)
    const { length: count } = originOf(entry)
    if (allowsFactorChange || replicas.length === count) return SUCCESS
    const change = `changed from ${count} to ${replicas.length}`
    return refused(ErrorCode.INVALID_REPLICATION_FACTOR, `The replication factor is ${change}`)
  }

  const reassign = async (
    topic: string,
    partitions: readonly Wanted[],
    allowsFactorChange: boolean,
    timeoutMs: number,
  ): Promise<(AdminOutcome & { partitionIndex: number })[]> => {
    const checked = partitions.map((wanted) => ({ wanted, outcome: check(topic, wanted, allowsFactorChange) }))
    const accepted = checked.filter(({ outcome }) => outcome === SUCCESS)
    const command = new Map(accepted.map(({ wanted }) => [wanted.partitionIndex, wanted.replicas]))
    const moved =
      command.size === 0 ? SUCCESS : await outcomeOf(() => broker.commander.reassign(topic, command, timeoutMs))
    return checked.map(({ wanted: { partitionIndex }, outcome }) => ({
      partitionIndex,
      ...(outcome === SUCCESS ? moved : outcome),
    }))
  }

  return defineApi(alterPartitionReassignmentsApi, {
    handle: async ({ topics, allowReplicationFactorChange, timeoutMs }) => ({
      allowReplicationFactorChange,
      errorMessage: null,
      responses: await Promise.all(
        topics.map(async ({ name, partitions }) => ({
          name,
          partitions: await reassign(name, partitions, allowReplicationFactorChange, timeoutMs),
        })),
      ),
    }),
    errorResponse: ({ topics }, errorCode, errorMessage) => ({
      errorCode,
      errorMessage,
      responses: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode, errorMessage })),
      })),
    }),
  })
}

function unknown(errorMessage: string): AdminOutcome {
  return refused(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, errorMessage)
}

function refused(errorCode: number, errorMessage: string): AdminOutcome {
  return { errorCode, errorMessage }
}
