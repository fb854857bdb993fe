/** A group whose members own what they are assigned, and commit offsets for it. */
import { ErrorCode, KafkaError } from '../../../protocol/error-codes.ts'
import type { CommittedPartition, OffsetCommitIdentity } from '../group.ts'
import { hasOwnedSince, type OwningMember } from './member.ts'
import { ModernGroup } from './modern-group.ts'

/** From this version of OffsetCommit on, the field of the generation may be a member epoch. */
const FIRST_COMMIT_VERSION_WITH_MEMBER_EPOCH = 9

export abstract class OwningGroup<M extends OwningMember> extends ModernGroup<M> {
  /** Whether no other member stands in the way of giving `member` this partition. */
  abstract isFree(member: M, key: string, partition: number): boolean

  /** The key in assignments whose owners consume the topic. */
  protected abstract keyOf(topicName: string): string | undefined

  protected isClassic(_member: M): boolean {
    return false
  }

  validateOffsetCommit(identity: OffsetCommitIdentity, partitions: Iterable<CommittedPartition>): void {
    const { memberId, generationIdOrMemberEpoch: epoch, apiVersion } = identity
    // From a tool, or a consumer that assigns itself: only while nobody is there whom it could disturb.
    if (epoch < 0 && this.memberCount === 0) return
    const member = this.requireMember(memberId)
    if (
      !this.isClassic(member) &&
      identity.isTransactional !== true &&
      apiVersion < FIRST_COMMIT_VERSION_WITH_MEMBER_EPOCH
    ) {
      throw new KafkaError(
        ErrorCode.UNSUPPORTED_VERSION,
        `OffsetCommit version 9 or above must be used by members using the ${this.type} group protocol`,
      )
    }
    if (epoch === member.memberEpoch) return
    // The member has not heard of its new epoch. What it has had since its old one is its own all the same (KIP-1251).
    if (epoch > member.memberEpoch) throw this.#staleEpoch(member, epoch)
    for (const { topicName, partition } of partitions) {
      if (!hasOwnedSince(member, epoch, this.keyOf(topicName) ?? '', partition)) throw this.#staleEpoch(member, epoch)
    }
  }

  validateOffsetFetch(memberId: string | null, memberEpoch: number): void {
    if (memberId === null && memberEpoch < 0) return
    const member = this.requireMember(memberId ?? '')
    if (memberEpoch !== member.memberEpoch) throw this.#staleEpoch(member, memberEpoch)
  }

  validateOffsetDelete(): void {
    // Subscribed topics are refused one by one.
  }

  offsetExpirationBase(): number | 'commit' {
    return 'commit'
  }

  #staleEpoch(member: M, received: number): KafkaError {
    const mismatch = `${received} does not match the expected member epoch ${member.memberEpoch}.`
    return this.isClassic(member)
      ? new KafkaError(ErrorCode.ILLEGAL_GENERATION, `The received generation id ${mismatch}`)
      : new KafkaError(ErrorCode.STALE_MEMBER_EPOCH, `The received member epoch ${mismatch}`)
  }
}
