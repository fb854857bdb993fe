/** The answer to a Produce request. Its results stand in the order of the request's partitions. */
import type { RequestContext } from '../../network/api-handler.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { ProduceRequest, ProduceResponseInput } from '../../protocol/messages/00-produce.ts'
import type { ProduceListener } from '../../replication/produce/pending-produce.ts'
import type { ProduceResults } from '../../replication/produce/produce-results.ts'
import type { BrokerContext } from './broker-context.ts'
import { currentLeader, nodeEndpoints } from './leader-hints.ts'

type TopicResponse = NonNullable<ProduceResponseInput['responses']>[number]
type PartitionResponse = NonNullable<TopicResponse['partitionResponses']>[number]

const FIRST_VERSION_WITH_LEADER_HINTS = 10

export class ProduceReply implements ProduceListener {
  readonly #broker: BrokerContext
  readonly #request: ProduceRequest
  readonly #context: RequestContext<ProduceResponseInput>

  constructor(broker: BrokerContext, request: ProduceRequest, context: RequestContext<ProduceResponseInput>) {
    this.#broker = broker
    this.#request = request
    this.#context = context
  }

  answer(results: ProduceResults): void {
    this.#context.respond(responseOf(this.#broker, this.#request, this.#context, results))
  }

  written(): void {
    this.#context.written()
  }

  replicated(): void {
    this.#context.replicated()
  }
}

export function responseOf(
  broker: BrokerContext,
  request: ProduceRequest,
  context: RequestContext,
  results: ProduceResults,
): ProduceResponseInput | null {
  if (request.acks === 0) {
    closeOnError(request, context, results)
    return null
  }
  let slot = 0
  let leaders: Set<number> | undefined
  const responses: TopicResponse[] = []
  for (const { name, topicId, partitionData } of request.topicData) {
    const partitionResponses: PartitionResponse[] = []
    for (const end = slot + partitionData.length; slot < end; slot++) {
      const result = results.at(slot)
      if (result.errorCode === ErrorCode.NONE) {
        partitionResponses.push(result)
        continue
      }
      const { message = null, recordErrors = [] } = results.refusalAt(slot) ?? {}
      const leader =
        context.apiVersion >= FIRST_VERSION_WITH_LEADER_HINTS
          ? currentLeader(broker, { topicName: name, partition: result.index, errorCode: result.errorCode })
          : undefined
      if (leader !== undefined) (leaders ??= new Set()).add(leader.leaderId)
      partitionResponses.push({
        ...result,
        errorMessage: message,
        recordErrors: recordErrors.map((each) => ({
          batchIndex: each.batchIndex,
          batchIndexErrorMessage: each.message,
        })),
        ...(leader !== undefined && { currentLeader: leader }),
      })
    }
    if (partitionResponses.length > 0) responses.push({ name, topicId, partitionResponses })
  }
  if (leaders === undefined) return { responses }
  return { responses, nodeEndpoints: nodeEndpoints(broker.metadata, context.listener, leaders) }
}

/** With acks=0 there is no response to carry an error, so the connection says it (as Kafka does). */
function closeOnError({ topicData }: ProduceRequest, context: RequestContext, results: ProduceResults): void {
  let slot = 0
  for (const { name, partitionData } of topicData) {
    for (const end = slot + partitionData.length; slot < end; slot++) {
      const errorCode = results.errorCodeAt(slot)
      if (errorCode === ErrorCode.NONE) continue
      context.closeConnection(`acks=0 produce to ${name} failed with error ${errorCode}`)
      return
    }
  }
}
