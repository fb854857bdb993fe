/** What the leaders of a share group's partitions know about it, for GET /api/v1/group. */
import type { SharePartitionView } from '../../share/share-view.ts'
import type { ApiSources } from '../web-sources.ts'
import { authorize } from './authorize.ts'

/** The counts start at zero with each broker. */
export interface Delivery {
  readonly inFlight: number
  readonly redelivered: number
  readonly rejected: number
  /** Reached the delivery limit. */
  readonly exhausted: number
  readonly deadLettered: number
  /** From the coordinator, which also knows of those that no leader has loaded. */
  readonly pendingDeadLetters: number
}

export type PartitionDelivery = Omit<Delivery, 'pendingDeadLetters'> &
  Pick<SharePartitionView, 'topicName' | 'partition'>

export const DELIVERY_COUNTS = [
  'inFlight',
  'redelivered',
  'rejected',
  'exhausted',
  'deadLettered',
] as const satisfies readonly (keyof Delivery)[]

/** Includes partitions that this broker no longer leads. */
export function listDeliveries({ broker, access }: ApiSources, groupId: string): PartitionDelivery[] {
  authorize(access, 'Describe', 'Group', groupId)
  return Iterator.from(broker.shares?.views() ?? [])
    .filter((view) => view.groupId === groupId && (access?.sees('Describe', 'Topic', view.topicName) ?? true))
    .map(({ topicName, partition, inFlightCount, counts }) => ({
      topicName,
      partition,
      inFlight: inFlightCount,
      redelivered: counts.redelivered,
      rejected: counts.rejected,
      exhausted: counts.exhausted,
      deadLettered: counts.deadLettered,
    }))
    .toArray()
}
