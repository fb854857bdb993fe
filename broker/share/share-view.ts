/** What metrics and the console see of the share partitions that a broker leads. */

/** Numbers of records. */
export interface ShareCounts {
  acquired: number
  /** Acquired for the second time or later. */
  redelivered: number
  accepted: number
  released: number
  rejected: number
  renewed: number
  /** The lock ran out, or the session closed. */
  expired: number
  /** Reached the delivery limit. */
  exhausted: number
  /** The dead letter was committed. */
  deadLettered: number
}

export function newShareCounts(): ShareCounts {
  return {
    ...{ acquired: 0, redelivered: 0, accepted: 0, released: 0, rejected: 0 },
    ...{ renewed: 0, expired: 0, exhausted: 0, deadLettered: 0 },
  }
}

export interface SharePartitionView {
  readonly groupId: string
  readonly topicName: string
  readonly partition: number
  /** Records that members hold. */
  readonly inFlightCount: number
  readonly counts: Readonly<ShareCounts>
}
