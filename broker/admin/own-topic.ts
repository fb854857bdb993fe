import type { ResourceStore } from '../../store/resource-store.ts'
import { topicNameOf, type Topic } from '../../crds/types/topic.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { ALLOW_DELETION_ANNOTATION, isProtected } from '../../crds/types/deletions.ts'

/** Brokers only read the Topics of other namespaces than their own. Errors: KafkaError (TOPIC_AUTHORIZATION_FAILED). */
export function checkIsOwn(topic: Topic, { namespace }: Pick<ResourceStore, 'namespace'>): void {
  if (topic.metadata.namespace === namespace) return
  const message = `The Topic of ${topicNameOf(topic)} is in the namespace ${topic.metadata.namespace}: change it there, with kubectl.`
  throw new KafkaError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, message)
}

/** Errors: KafkaError (POLICY_VIOLATION). */
export function checkIsWritable(topic: Topic): void {
  if (topic.spec.adminAccess !== 'ReadOnly') return
  const message = `Topic '${topicNameOf(topic)}' has adminAccess: ReadOnly. Change its Topic resource instead.`
  throw new KafkaError(ErrorCode.POLICY_VIOLATION, message)
}

/** Errors: KafkaError (POLICY_VIOLATION). */
export function checkIsDeletable(topic: Topic): void {
  if (topic.spec.deletionPolicy === 'Retain') {
    const message = `Topic '${topicNameOf(topic)}' has deletionPolicy: Retain. To delete its records, set that to Delete first.`
    throw new KafkaError(ErrorCode.POLICY_VIOLATION, message)
  }
  if (!isProtected(topic)) return
  const message = `Topic '${topicNameOf(topic)}' is internal. To delete it, annotate its Topic resource with ${ALLOW_DELETION_ANNOTATION}=true.`
  throw new KafkaError(ErrorCode.POLICY_VIOLATION, message)
}

/** Whether topics of such a name are made in another namespace: one that a client made here would be in the way of its Topic. */
export function isGrantedAway({ namespace, topicNamespaces = [] }: ResourceStore, topicName: string): boolean {
  return topicNamespaces.some((grant) => grant.namespace !== namespace && topicName.startsWith(grant.topicPrefix))
}
