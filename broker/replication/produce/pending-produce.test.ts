import assert from 'node:assert/strict'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { HeldDisk } from '../../../common/testing/held-disk.ts'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import { settle } from '../../storage/testing/journal-fixture.ts'
import { batchOf } from '../../storage/testing/log-fixture.ts'
import { entryOf, sliceOf, startReplicas } from '../testing/test-replicas.ts'
import { appendToPartition } from './append-partition.ts'
import { FollowerStalls } from './follower-stalls.ts'
import { PendingProduce } from './pending-produce.ts'

const { NONE, NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT } = ErrorCode

/** Broker 1 leads two partitions, and broker 2 follows. */
async function start(silenceMs = Infinity) {
  const held = new HeldDisk()
  const { time, replicas, tell } = await startReplicas(held.disk, { silenceMs: () => silenceMs })
  const entries = { 't-0': entryOf({ replicas: [1, 2] }), 't-1': entryOf({ replicas: [1, 2] }) }
  const change = async (index: 0 | 1, changes: Partial<PartitionEntry>) => {
    const before = entries[`t-${index}`]
    entries[`t-${index}`] = { ...before, ...changes, partitionEpoch: before.partitionEpoch + 1 }
    tell('PartitionSlice', sliceOf({ ...entries }))
    await replicas.whenSettled(Object.keys(entries))
  }
  await change(0, {})
  const dependencies = { timers: time, stalls: new FollowerStalls() }
  const partitionAt = (index: number) => replicas.partition('t', index) ?? assert.fail()
  const follow = (index: number, flushedOffset: number) =>
    partitionAt(index).followerFetched(2, { flushedOffset, logStartOffset: 0, order: 0 })
  follow(0, 0)
  follow(1, 0)
  return {
    held,
    change,
    follow,
    partitionAt,
    /** In steps, since a timer that fires may set the next one. */
    seconds: (count: number) => {
      for (let i = 0; i < count; i++) time.advance(1000)
    },
    produce: async (acks: number, indexes: number[], timeoutMs = 10_000) => {
      const events: unknown[] = []
      const produce = new PendingProduce(dependencies, indexes.length, acks)
      for (const [slot, partition] of indexes.entries()) {
        const replica = replicas.find('t', partition)
        appendToPartition({ topicName: 't', partition, replica, records: batchOf(10) }, 9, produce, slot)
      }
      produce.wait(timeoutMs, {
        answer: (results) => events.push(indexes.map((_, slot) => results.at(slot).errorCode)),
        written: () => events.push('written'),
        replicated: () => events.push('replicated'),
      })
      await settle()
      return events
    },
  }
}

describe('a pending produce', () => {
  const DONE = ['written', [NONE], 'replicated']

  for (const order of [
    [0, 1],
    [1, 0],
  ]) {
    it(`answers acks=all once all partitions have committed, in the order ${order.join()}`, async () => {
      const { produce, follow } = await start()
      const events = await produce(-1, [0, 1])
      for (const index of order) {
        assert.deepEqual(events, ['written'])
        follow(index, 10)
      }
      assert.deepEqual(events, ['written', [NONE, NONE], 'replicated'])
    })
  }

  it('does not acknowledge records that were replaced while it waited for another partition', async () => {
    const { produce, follow, change, partitionAt } = await start()
    const events = await produce(-1, [0, 1])
    await change(0, { leader: 2, leaderEpoch: 1 })
    await partitionAt(0).truncate(0, false)
    await change(0, { leader: 1, leaderEpoch: 2 })
    await produce(1, [0])
    follow(0, 10)
    assert.equal(partitionAt(0).highWatermark, 10)
    follow(1, 10)
    assert.deepEqual(events, ['written', [NOT_LEADER_OR_FOLLOWER, NONE], 'replicated'])
  })

  it('acknowledges what a partition committed before its leadership ended', async () => {
    const { produce, follow, change } = await start()
    const events = await produce(-1, [0, 1])
    follow(0, 10)
    await change(0, { leader: 2, leaderEpoch: 1 })
    follow(1, 10)
    assert.deepEqual(events, ['written', [NONE, NONE], 'replicated'])
  })

  it('times out only the partitions that have not committed', async () => {
    const { produce, follow, seconds } = await start()
    const events = await produce(-1, [0, 1], 2000)
    follow(0, 10)
    seconds(1)
    assert.deepEqual(events, ['written'])
    seconds(1)
    assert.deepEqual(events, ['written', [NONE, REQUEST_TIMED_OUT]])
    follow(1, 10)
    assert.deepEqual(events.slice(2), ['replicated'])
  })

  it('sends the client elsewhere when the followers are silent', async () => {
    const { produce, follow, seconds } = await start(1500)
    const events = await produce(-1, [0, 1])
    follow(1, 10)
    seconds(2)
    assert.deepEqual(events, ['written', [NOT_LEADER_OR_FOLLOWER, NONE]])
  })

  it('answers acks=0 at once, and acks=1 only when written', async () => {
    const { produce, held, seconds } = await start()
    held.isHeld = ({ operation }) => operation === 'writev'
    const [none, one] = [await produce(0, [0]), await produce(1, [0], 1)]
    seconds(29)
    assert.deepEqual([none, one], [[[NONE]], []])
    held.release()
    await settle()
    assert.deepEqual(none, [[NONE], 'written'])
    assert.deepEqual(one, ['written', [NONE]])
  })

  it('waits for a stalled follower once, and on no partition until it moves again', async () => {
    const { produce, follow, seconds } = await start()
    const events = await produce(1, [0])
    seconds(3)
    assert.deepEqual(events, DONE)
    assert.deepEqual(await produce(1, [1]), DONE)
    follow(0, 10)
    assert.deepEqual(events, DONE)
    assert.deepEqual(await produce(1, [1]), ['written', [NONE]])
  })

  it('waits longer for a follower that makes progress, but not without end', async () => {
    const { produce, follow, seconds } = await start()
    const events = await produce(1, [0])
    follow(0, 1)
    seconds(3)
    assert.deepEqual(events, ['written', [NONE]])
    follow(0, 2)
    seconds(3)
    assert.deepEqual(events, DONE)
  })

  it('does not wait for the commit while the partition cannot commit, or after the leadership', async () => {
    const { produce, change } = await start()
    await change(0, { isr: [1], minIsr: 2 })
    assert.deepEqual(await produce(1, [0]), DONE)
    const events = await produce(1, [1])
    await change(1, { leader: 2, leaderEpoch: 1 })
    assert.deepEqual(events, DONE)
  })

  it('lets go of its request at its end, however long its partition is stuck', async () => {
    setFlagsFromString('--expose-gc')
    const collectGarbage = runInNewContext('gc') as () => void
    const { produce, seconds, partitionAt } = await start()
    const events = new WeakRef(await produce(-1, [0], 1000))
    seconds(4)
    await settle()
    collectGarbage()
    assert.deepEqual([events.deref(), partitionAt(0).highWatermark], [undefined, 0])
  })
})
