/** What the share groups, drills and checks of one run have in common. */
import type { BrokerNode, World } from '../broker-node.ts'
import type { SimClient } from '../client.ts'
import type { Ledger, TopicPartition } from '../invariants.ts'
import type { Probe } from '../probe.ts'
import type { TransactionHistory } from '../transactions/history.ts'

/** Of all groups. It has one partition. */
export const DEAD_LETTERS = 'dlq.all'

/** Locks and sessions run out several times within a run. */
export const SHARE_BROKER_CONFIGS = {
  'group.share.min.record.lock.duration.ms': '1000',
  'group.share.min.heartbeat.interval.ms': '1000',
  'group.share.heartbeat.interval.ms': '1000',
  'group.share.min.session.timeout.ms': '5000',
  'group.share.session.timeout.ms': '5000',
  'group.share.partition.max.record.locks': '100',
}

export interface ShareContext {
  readonly world: World
  readonly brokers: readonly BrokerNode[]
  readonly ledger: Ledger
  readonly probe: Probe
  readonly newClient: () => SimClient
}

/** A share group that reads one topic. */
export interface GroupPlan {
  readonly groupId: string
  readonly topicName: string
  readonly isCompacted: boolean
  readonly autoOffsetReset: 'earliest' | 'latest'
  readonly lockMs: number
  readonly deliveryLimit: number
  /** With it, the topic is transactional and the group reads with `read_committed`. */
  readonly transactions?: TransactionHistory
  /** Likewise, for a topic that the ledger and the transactions do not know whole. */
  readonly log?: CommittedLog
}

export interface CommittedLog {
  isAborted(at: TopicPartition, value: string): boolean
  /** The next offset that may have a record. */
  offsetAfter(at: TopicPartition, offset: number): number
  /** Of the records that a `read_committed` consumer got at the end, and that no replica can have compacted. */
  offsets(at: TopicPartition): Set<number>
}
