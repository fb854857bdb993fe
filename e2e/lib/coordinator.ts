/** Groups have a coordinator from the moment on that somebody asks for one: then the topic of their offsets is made. */
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { offsetFetchApi } from '../../broker/protocol/messages/09-offset-fetch.ts'
import { findCoordinatorApi } from '../../broker/protocol/messages/10-find-coordinator.ts'
import type { RawClient } from '../../broker/testing/raw-client.ts'
import { waitFor } from '../../common/testing/wait.ts'

/** So many ids that each partition of the topic has some of them. */
const groupIds = Array.from({ length: 1000 }, (_, i) => `probe-${i}`)

/** Waits until the broker coordinates all groups. */
export async function waitForCoordinator(client: RawClient): Promise<void> {
  await waitFor('the coordinator of groups', 60_000, async () => {
    const found = await client.call(findCoordinatorApi, 4, {
      keyType: 0,
      coordinatorKeys: groupIds.slice(0, 1),
    })
    if (found.coordinators[0]?.errorCode !== ErrorCode.NONE) return undefined
    const { groups } = await client.call(offsetFetchApi, 9, {
      groups: groupIds.map((groupId) => ({ groupId, topics: null })),
    })
    return groups.every(({ errorCode }) => errorCode === ErrorCode.NONE) ? true : undefined
  })
}
