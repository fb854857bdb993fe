import type { ResourceStore } from '../../store/resource-store.ts'
import { topicNameOf, type Topic } from '../../crds/topic.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'

/** Brokers only read the Topics of other namespaces than their own. Errors: KafkaError (TOPIC_AUTHORIZATION_FAILED). */
export function checkIsOwn(topic: Topic, { namespace }: Pick<ResourceStore, 'namespace'>): void {
  if (topic.metadata.namespace === namespace) return
  const message = `The Topic of ${topicNameOf(topic)} is in the namespace ${topic.metadata.namespace}: change it there, with kubectl.`
  throw new KafkaError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, message)
}

/** Whether topics of such a name are made in another namespace: one that a client made here would be in the way of its Topic. */
export function isGrantedAway({ namespace, topicNamespaces = [] }: ResourceStore, topicName: string): boolean {
  return topicNamespaces.some((grant) => grant.namespace !== namespace && topicName.startsWith(grant.topicPrefix))
}
