/** What ReadShareGroupState and WriteShareGroupState have in common. */
import type { Identity } from '../../security/identity.ts'
import { ErrorCode, KafkaError } from '../../protocol/error-codes.ts'
import type { WriteShareGroupStateResponseInput } from '../../protocol/messages/85-write-share-group-state.ts'

export function requirePeer({ isPeer }: Identity): void {
  if (!isPeer) throw new KafkaError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
}

export function shareStateError(
  { topics }: { readonly topics: readonly { topicId: string; partitions: readonly { partition: number }[] }[] },
  errorCode: ErrorCode,
  errorMessage: string | null,
): WriteShareGroupStateResponseInput {
  return {
    results: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partition }) => ({ partition, errorCode, errorMessage })),
    })),
  }
}
