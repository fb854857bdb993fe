/** What metrics and the console see of the share partitions that a broker leads. */

/** Numbers of records. */
export function newShareCounts() {
  return {
    acquired: 0,
    /** Acquired for the second time or later. */
    redelivered: 0,
    accepted: 0,
    released: 0,
    rejected: 0,
    renewed: 0,
    /** The lock ran out, or the session closed. */
    expired: 0,
    /** Reached the delivery limit. */
    exhausted: 0,
    /** The dead letter was committed. */
    deadLettered: 0,
  }
}

export type ShareCounts = ReturnType<typeof newShareCounts>

export interface SharePartitionView {
  readonly groupId: string
  readonly topicName: string
  readonly partition: number
  /** Records that members hold. */
  readonly inFlightCount: number
  readonly counts: Readonly<ShareCounts>
}
