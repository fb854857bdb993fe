import assert from 'node:assert/strict'
import { LATEST, type ListOffsetsRequest } from '../../broker/protocol/messages/02-list-offsets.ts'
import type { Client } from '../client/client.ts'
import { lagText, withLag } from './groups.ts'

const [COMMITTED, FULL, ONLY_MARKERS, OFFLINE] = [0, 1, 2, 3]

/** Each partition has the offsets 10 to 110. */
const client = {
  retrying: (run: () => unknown) => run(),
  metadata: () => {
    const partitions = [0, 0, 0, -1].map((leaderId, partitionIndex) => ({ partitionIndex, leaderId }))
    return { topics: [{ name: 't', partitions }] }
  },
  send: (_leader: number, _api: unknown, { topics }: ListOffsetsRequest) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex, timestamp }) => ({
        partitionIndex,
        errorCode: 0,
        offset: timestamp === LATEST ? 110 : 10,
        recordEndOffset: partitionIndex === ONLY_MARKERS ? 10 : -1,
      })),
    })),
  }),
} as unknown as Client

describe("a group's lag", () => {
  it('without members counts only commits, while its range covers the whole topic', async () => {
    const partitions = [COMMITTED, FULL, ONLY_MARKERS].map((partitionIndex) => ({ partitionIndex, leaderId: 0 }))
    const online = Object.create(client, {
      metadata: { value: () => ({ topics: [{ name: 't', partitions }] }) },
    }) as Client
    const positions = [{ topic: 't', partition: COMMITTED, offset: 110 }]
    const given = { groupId: 'g', type: 'classic', protocolType: '', state: 'Empty', positions, assigned: [] }
    const [group = assert.fail()] = await withLag(online, [given])
    assert.partialDeepStrictEqual(group, { lag: 0, minLag: 0, maxLag: 100 })
    assert.deepEqual([group, ...group.partitions].map(lagText), ['0..100', 0, '0..100'])
    assert.deepEqual((await withLag(client, [given])).map(lagText), ['0..'])
  })

  for (const [title, partitions, lag, texts] of [
    ['is a range with records and no commit', [COMMITTED, FULL], null, ['7..107', 7, '0..100']],
    ['is exact if a partition without a commit has no records', [ONLY_MARKERS], 7, [7, 7, null]],
    ['has no upper bound with an offline partition', [OFFLINE], null, ['7..', 7, null]],
    ['has no upper bound if the assignment is unknown', undefined, null, ['7..', 7]],
  ] as const) {
    it(title, async () => {
      const positions = [{ topic: 't', partition: COMMITTED, offset: 103 }]
      const assigned = partitions?.map((partition) => ({ topic: 't', partition }))
      const given = { groupId: 'g', type: 'classic', protocolType: 'consumer', state: 'Stable', positions, assigned }
      const [group = assert.fail()] = await withLag(client, [given])
      assert.equal(group.lag, lag)
      assert.deepEqual([group, ...group.partitions].map(lagText), texts)
    })
  }
})
