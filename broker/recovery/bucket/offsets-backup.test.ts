import assert from 'node:assert/strict'
import { silentLogger } from '../../../common/logger.ts'
import { GroupShard } from '../../coordinator/group/group-shard.ts'
import { GroupHarness } from '../../coordinator/group/testing/group-harness.ts'
import { MemoryObjectStore } from '../../storage/remote/testing/memory-object-store.ts'
import { restoredOffsets, saveOffsets } from './offsets-backup.ts'

describe('the backup of group offsets', () => {
  let queries = 0

  /** Returns, by group, whether its restored commit is a Mirror's. */
  async function restoredAfter(commits: readonly (readonly [group: string, partition: number])[]): Promise<object> {
    const harness = new GroupHarness(() => undefined)
    const shard = new GroupShard(harness.context)
    const topicId = harness.topics.put('t', 1)
    for (const [group, partition] of commits) {
      const fields = { offset: 5, leaderEpoch: -1, metadata: '', commitTimestamp: 0, expireTimestamp: -1, topicId }
      const value = { ...fields, isMirrored: group === 'copied' }
      shard.replay({ type: 'OffsetCommit', key: { group, topic: 't', partition }, value }, 0)
    }
    const bucket = new MemoryObjectStore()
    const contextOf = (uid: string) =>
      ({
        ...{ bucket, clusterId: 'c', clock: harness.context.clock, state: { metadata: { uid }, spec: {} } },
        metadata: { partition: (_topic: string, index: number) => ({ topicId, leader: index % 2, leaderEpoch: 1 }) },
        logger: silentLogger,
        checkWritable: () => Promise.resolve(),
      }) as never
    const replica = { topicId, partition: 0, leaderEpoch: 0, log: { nextOffset: 2 } } as never
    const groups = { readShard: (_partition: number, read: (of: GroupShard) => unknown) => read(shard) }
    queries = 0
    const send = (_leader: number, _api: unknown, { topics }: { topics: readonly unknown[] }): object => {
      queries++
      return { topics: topics.map(() => ({ partitions: [{ errorCode: 0, endOffset: 9 }] })) }
    }
    await saveOffsets(contextOf('lost'), groups as never, replica)
    const records = await restoredOffsets(contextOf('restored'), { send } as never, replica, () => true)
    const tags = records.flatMap(({ type, key, value }) =>
      type === 'OffsetCommit' ? [[key.group, value?.isMirrored]] : [],
    )
    return Object.fromEntries(tags) as object
  }

  it("restores a Mirror's commits as its own, and no others", async () => {
    assert.deepEqual(
      await restoredAfter([
        ['copied', 0],
        ['local', 0],
      ]),
      { copied: true, local: false },
    )
  })

  it('asks a leader about 1,000 partitions at once', async () => {
    const restored = await restoredAfter(Array.from({ length: 2001 }, (_, partition) => [`g${partition}`, partition]))
    assert.deepEqual([Object.keys(restored).length, queries], [2001, 3])
  })

  it('saves the other groups if one is too large', async () => {
    const group = '\u0001'.repeat(32_000)
    const large = Array.from({ length: 400 }, (_, partition) => [group, partition] as const)
    assert.deepEqual(await restoredAfter([...large, ['local', 0]]), { local: false })
  })
})
