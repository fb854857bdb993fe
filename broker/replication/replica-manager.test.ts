import assert from 'node:assert/strict'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import type { Kind, Kinds } from '../../store/resource-store.ts'
import type { Topic } from '../../crds/types/topic.ts'
import { batchOf, TOPIC_ID } from '../storage/testing/log-fixture.ts'
import { entryOf, metadataOf, sliceOf, startReplicas } from './testing/test-replicas.ts'

const OTHER_ID = 'AAAAAAAAAAAAAAAAAAAAAQ'

const deletedTopic: Topic = {
  apiVersion: 'ottla.dev/v1alpha1',
  kind: 'Topic',
  metadata: { ...metadataOf('t'), deletionTimestamp: '2026-01-01T00:00:00Z' },
  spec: { partitions: 1, replicas: 1, config: {} },
  status: { topicId: TOPIC_ID },
}

/** The broker 1 on a disk that may be full, or answer later. */
async function start() {
  const held: (() => void)[] = []
  let isDiskHeld = false
  const defer = (run: () => void): void => {
    if (isDiskHeld) held.push(run)
    else queueMicrotask(run)
  }
  const disk = new MemoryDisk({ defer })
  const { time, replicas, tell } = await startReplicas(disk)
  return {
    replicas,
    setFull: (isFull: boolean) =>
      disk.setFault(({ operation }) => (isFull && operation === 'writev' ? 'ENOSPC' : undefined)),
    holdDisk: () => {
      isDiskHeld = true
    },
    tellOnly: tell,
    tell: async <K extends Kind>(kind: K, object: Kinds[K]) => {
      tell(kind, object)
      await replicas.whenSettled(['t-0'])
    },
    retry: async () => {
      time.advance(5000)
      await replicas.whenSettled(['t-0'])
    },
  }
}

describe('ReplicaManager', () => {
  it('opens a replica once the disk has room for it', async () => {
    const { replicas, setFull, tell, retry } = await start()
    setFull(true)
    await tell('PartitionSlice', sliceOf({ 't-0': entryOf() }))
    await retry()
    assert.deepEqual(replicas.offlineKeys(), ['t-0'])
    setFull(false)
    await retry()
    assert.equal(replicas.partition('t', 0)?.isLeader, true)
    assert.deepEqual(replicas.offlineKeys(), [])
  })

  it('leads an epoch below one that it led without records, and none below that of its records', async () => {
    const { replicas, tell } = await start()
    const lose = (): Promise<void> => tell('PartitionSlice', sliceOf({}))
    for (const leaderEpoch of [9, 4]) {
      await lose()
      await tell('PartitionSlice', sliceOf({ 't-0': entryOf({ leaderEpoch }) }))
      assert.equal(replicas.partition('t', 0)?.isLeader, true)
    }
    assert.ok(replicas.partition('t', 0)?.appendAsLeader(batchOf(1), 1, { origin: 'client' }).ok)
    await lose()
    await tell('PartitionSlice', sliceOf({ 't-0': entryOf({ leaderEpoch: 4 }) }))
    assert.equal(replicas.partition('t', 0)?.isRegressed, true)
  })

  it('replaces the replica of a deleted topic once the disk has room for that', async () => {
    const { replicas, setFull, tell, retry } = await start()
    await tell('PartitionSlice', sliceOf({ 't-0': entryOf() }))
    await tell('Topic', deletedTopic)
    setFull(true)
    await tell('PartitionSlice', sliceOf({ 't-0': entryOf({ topicId: OTHER_ID }) }))
    await retry()
    assert.equal(replicas.partition('t', 0), undefined)
    setFull(false)
    await retry()
    assert.equal(replicas.partition('t', 0)?.topicId, OTHER_ID)
  })

  it('tells first where those logs end whose partition can be led without an in-sync replica', async () => {
    const { replicas, tellOnly } = await start()
    const stopped = { replicas: [1, 2], leader: -1 }
    const entries = {
      't-0': entryOf({ ...stopped, isr: [2] }),
      // Its disks were replaced: a person is waited for.
      't-1': entryOf({ ...stopped, isr: [] }),
      't-2': entryOf({ ...stopped, isr: [], recovery: 0 }),
    }
    tellOnly('PartitionSlice', sliceOf(entries))
    await replicas.whenSettled(Object.keys(entries))
    assert.deepEqual(Object.keys(replicas.logEnds(3)), ['t-2', 't-0', 't-1'])
    assert.deepEqual(Object.keys(replicas.logEnds(1)), ['t-2'])
  })

  it('keeps a replica that the metadata names no more without having moved it, unless the leader has all of it', async () => {
    // It went back to before the replica came here, and its epochs have grown since.
    const older = entryOf({ replicas: [2], leader: 2, leaderEpoch: 4, partitionEpoch: 4 })
    const removal = { replicas: [1, 2], addingReplicas: [2], removingReplicas: [1], partitionEpoch: 1 }
    for (const { leaderEndOffset, isMoved, isKept } of [
      { leaderEndOffset: 0, isMoved: false, isKept: true },
      { leaderEndOffset: 1, isMoved: false, isKept: false },
      { leaderEndOffset: 0, isMoved: true, isKept: false },
    ]) {
      const disk = new MemoryDisk()
      const { replicas, tell } = await startReplicas(disk, {
        readEntry: () => Promise.resolve(older),
        askEpochEnd: () => Promise.resolve(leaderEndOffset),
      })
      tell('PartitionSlice', sliceOf({ 't-0': entryOf() }))
      await replicas.whenSettled(['t-0'])
      const replica = replicas.partition('t', 0)
      assert.ok(replica?.appendAsLeader(batchOf(1), 1, { origin: 'client' }).ok)
      await replica.log.flush()
      assert.equal(replica.highWatermark, 1)
      if (isMoved) tell('PartitionSlice', sliceOf({ 't-0': entryOf(removal) }))
      tell('PartitionSlice', sliceOf({ 't-0': older }))
      await replicas.whenSettled(['t-0'])
      const folders = (await disk.list('/data')).map(({ name }) => name)
      assert.equal(folders.includes('t-0'), isKept, folders.join())
    }
  })

  for (const [what, replicaIds] of [
    ['another leader', [1, 2]],
    ['a move to other brokers', [2]],
  ] as const) {
    it(`follows ${what} at once, while it makes the folders of a large topic`, async () => {
      const { replicas, tell, tellOnly, holdDisk } = await start()
      await tell('PartitionSlice', sliceOf({ 't-0': entryOf() }))
      assert.equal(replicas.partition('t', 0)?.isLeader, true)
      holdDisk()
      const large = Array.from({ length: 100 }, (_, i) => [`large-${i}`, entryOf({ topicId: OTHER_ID })] as const)
      tellOnly('PartitionSlice', sliceOf(Object.fromEntries(large), 'large'))
      const moved = entryOf({ replicas: replicaIds, leader: 2, leaderEpoch: 1, partitionEpoch: 1 })
      tellOnly('PartitionSlice', sliceOf({ 't-0': moved }))
      assert.notEqual(replicas.partition('t', 0)?.isLeader, true)
    })
  }

  it("settles other brokers' entries without a turn at the disk", async () => {
    const { replicas, tell } = await startReplicas(new MemoryDisk())
    const keys = Array.from({ length: 200 }, (_, index) => `other-${index}`)
    const others = keys.map((key) => [key, entryOf({ replicas: [2], leader: 2 })] as const)
    tell('PartitionSlice', sliceOf({ 'own-0': entryOf(), ...Object.fromEntries(others) }))
    const time = new ManualTime()
    const settled = replicas.whenSettled(keys, { timers: time, timeoutMs: 1 })
    assert.equal(time.pendingCount, 0)
    assert.equal(await settled, true)
    await replicas.whenSettled(['own-0'])
    assert.equal(replicas.partitionCount, 1)
  })
})
