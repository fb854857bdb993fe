import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { ManualTime, settle } from '../../common/testing/manual-time.ts'
import { sleep } from '../../common/timers.ts'
import type { ShareGroupConfig } from '../../config/group-configs.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { encodeBatch, type EncodeBatchOptions } from '../protocol/records/encode-batch.ts'
import * as recordBatch from '../protocol/records/record-batch.ts'
import { ReadBudget } from '../replication/fetch/read-budget.ts'
import type { Partition } from '../replication/partition.ts'
import type { CommittedReadCallback } from '../storage/log/committed-read.ts'
import type { ReadResult } from '../storage/log/log-types.ts'
import { AcknowledgeType } from './acknowledgements.ts'
import { RecordState, type StateBatch } from './delivery-state.ts'
import type { ConfigFreshness } from './config-check.ts'
import { ShareFetch, type ShareFetchParams } from './share-fetch.ts'
import { SharePartition } from './share-partition.ts'
import { ShareSession } from './share-session.ts'
import { newShareCounts } from './share-view.ts'
import type { StoredState } from './state-store.ts'
import { testShareConfig } from './testing/share-config.ts'

const { Accept, Release, Reject } = AcknowledgeType

/** A share partition whose log, coordinator and dead-letter topic the test controls. */
class World {
  readonly time = new ManualTime()
  readonly budget = new ReadBudget(1e6)
  readonly batches: Buffer[] = []
  readonly writes: StoredState[] = []
  readonly counts = newShareCounts()
  readonly log = {
    logStartOffset: 0,
    highWatermark: 0,
    read: (offset: number, _options: unknown, done: CommittedReadCallback): void => {
      this.readCount++
      const buffers = this.batches.filter((batch) => recordBatch.lastOffset(batch, 0) >= offset)
      const sizeBytes = Buffer.concat(buffers).length
      const result = this.readResult ?? { ok: true, buffers, blocks: [], sizeBytes, nextOffset: this.log.highWatermark }
      this.time.schedule(0, () => done(result))
    },
    estimateBytesBetween: (start: number, end: number) => 100 * (end - start),
  }
  readonly replica = {
    ...{ entry: { replicas: [0, 1] } },
    ...{ log: this.log, isLeader: true, leaderEpoch: 0, isEndOffsetKnown: true, stats: { bytesOut: 0 } },
    ...{ addReader: () => undefined, removeReader: () => undefined },
    get highWatermark(): number {
      return this.log.highWatermark
    },
  }
  readonly share: SharePartition
  readonly #sessions = new Map<string, ShareSession>()
  readResult: ReadResult | undefined
  readCount = 0
  writeError: number = ErrorCode.NONE
  writeDelayMs = 0
  /** What the coordinator has. Writes do not change it. */
  stored: StoredState
  /** The last one that it was told. */
  storedLeaderEpoch = -1
  refusesLetters = false
  readonly warnings: unknown[] = []
  config: ShareGroupConfig
  /** Undefined: the store does not answer. */
  freshness: ConfigFreshness | undefined = 'current'

  constructor(changes: Partial<ShareGroupConfig> = {}, startOffset = 0, stateBatches: StateBatch[] = []) {
    this.config = testShareConfig(changes)
    this.stored = { stateEpoch: 1, startOffset, stateBatches, deadLetterWriter: null }
    const logger = { ...silentLogger, warn: (_fields: unknown, message?: string) => void this.warnings.push(message) }
    this.share = new SharePartition({
      ...{ groupId: 'g', counts: this.counts, clock: this.time, timers: this.time, logger },
      replica: this.replica as unknown as Partition,
      config: () => this.config,
      checkConfig: () => (this.freshness ? Promise.resolve(this.freshness) : Promise.withResolvers<never>().promise),
      store: {
        read: (_groupId, { leaderEpoch }) => {
          this.storedLeaderEpoch = leaderEpoch
          return Promise.resolve(this.stored)
        },
        write: async (_groupId, _replica, leaderEpoch, state) => {
          if (this.writeDelayMs > 0) await sleep(this.time, this.writeDelayMs)
          if (leaderEpoch < this.storedLeaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH
          if (this.writeError === ErrorCode.NONE) this.writes.push(state)
          return this.writeError
        },
      },
      deadLetters: {
        write: (_source, [first]) =>
          this.refusesLetters || first === undefined
            ? Promise.reject(new Error('refused'))
            : Promise.resolve({ endOffset: first.firstOffset + 1, letterCount: 1 }),
      },
      onClosed: () => undefined,
    })
    this.session('a')
  }

  session(memberId: string): ShareSession {
    let session = this.#sessions.get(memberId)
    if (session === undefined) {
      this.#sessions.set(memberId, (session = new ShareSession('g', memberId)))
      session.add('topic', 0)
      for (const wanted of session.partitions()) wanted.share = this.share
      this.share.addReader(session)
    }
    return session
  }

  append(count: number, options: Partial<EncodeBatchOptions> = {}): void {
    const records = Array.from({ length: count }, () => ({ timestamp: 0, key: null, value: 'v' }))
    const batch = encodeBatch({ baseOffset: this.log.highWatermark, records, ...options })
    this.batches.push(batch)
    this.log.highWatermark = recordBatch.nextOffset(batch, 0)
    this.share.partitionChanged()
  }

  /** The returned list gets the outcome. */
  start(memberId: string, params: Partial<ShareFetchParams> = {}): string[] {
    const outcome: string[] = []
    const defaults = { maxWaitMs: 100, minBytes: 1, maxBytes: 1e6, maxRecords: 100, isStrict: true }
    new ShareFetch(
      this.session(memberId),
      { ...defaults, find: () => this.share, ...params },
      { budget: this.budget, clock: this.time, timers: this.time },
      (result) => {
        const [read] = result.partitions.values()
        if (typeof read !== 'object') outcome.push(read === undefined ? 'none' : `error ${read}`)
        else
          outcome.push(
            ...read.acquiredRecords.map((each) => `${each.firstOffset}-${each.lastOffset}x${each.deliveryCount}`),
          )
        for (const held of result.held) held.release()
      },
    ).start()
    return outcome
  }

  async fetch(memberId: string, params: Partial<ShareFetchParams> = {}): Promise<string> {
    const outcome = this.start(memberId, params)
    await this.time.advance(100)
    return outcome.join()
  }

  acknowledge(firstOffset: number, type: number, lastOffset = firstOffset): Promise<number> {
    return Promise.resolve(this.share.acknowledge('a', [{ firstOffset, lastOffset, type }]))
  }

  leadIn(leaderEpoch: number): void {
    this.replica.leaderEpoch = leaderEpoch
    this.share.partitionChanged()
  }
}

describe('a share partition', () => {
  it('commits its first start offset before it delivers', async () => {
    const world = new World({ autoOffsetReset: 'latest' }, -1)
    world.append(2)
    world.writeError = ErrorCode.NOT_COORDINATOR
    await settle()
    world.append(1)
    assert.equal(await world.fetch('a'), 'none')
    world.writeError = ErrorCode.NONE
    await world.time.advance(1000)
    assert.equal(await world.fetch('a'), '2-2x1')
    assert.equal(world.writes[0]?.startOffset, 2)
  })

  it('confirms no acknowledgement before it is committed, not even a repeated one', async () => {
    const world = new World()
    world.append(2)
    await world.fetch('a')
    world.writeError = ErrorCode.COORDINATOR_NOT_AVAILABLE
    const first = [world.acknowledge(0, Accept), world.acknowledge(0, Accept)]
    await world.time.advance(11_000)
    assert.deepEqual(await Promise.all(first), [world.writeError, world.writeError])
    const second = world.acknowledge(1, Accept)
    world.writeError = ErrorCode.NONE
    await world.time.advance(2000)
    assert.deepEqual([await second, world.writes.at(-1)?.startOffset], [ErrorCode.NONE, 2])
  })

  it('closes when it is fenced, and delivers nothing to a new member before it knows', async () => {
    const world = new World()
    world.append(2)
    await world.fetch('a', { maxRecords: 1 })
    world.writeError = ErrorCode.FENCED_STATE_EPOCH
    const acknowledged = world.acknowledge(0, Accept)
    assert.deepEqual([await world.fetch('b'), await acknowledged], ['none', ErrorCode.NOT_LEADER_OR_FOLLOWER])
    assert.ok(world.share.isClosed)
  })

  it('checks the state epoch for a member that came during the load', async () => {
    const world = new World()
    world.append(1)
    world.writeError = ErrorCode.FENCED_STATE_EPOCH
    assert.equal(await world.fetch('b'), 'none')
  })

  it('acquires nothing if the leadership or the session ends during the read', async () => {
    for (const hasMoved of [true, false]) {
      const world = new World()
      world.append(1)
      await settle()
      const outcome = world.start('a')
      if (hasMoved) world.replica.isLeader = false
      else world.session('a').close()
      world.share.partitionChanged()
      await world.time.advance(100)
      assert.deepEqual([outcome, world.readCount, world.counts.acquired, world.budget.usedBytes], [['none'], 1, 0, 0])
    }
  })

  it('serves waiting members in turn, with one read each', async () => {
    const world = new World()
    const outcomes = ['a', 'b', 'c'].map((member) => world.start(member, { maxWaitMs: 1000, maxRecords: 1 }))
    await settle()
    world.append(2)
    await world.time.advance(100)
    assert.deepEqual([outcomes, world.readCount], [[['0-0x1'], ['1-1x1'], []], 2])
    await world.acknowledge(0, Release)
    await world.time.advance(100)
    assert.deepEqual(outcomes[2], ['0-0x2'])
  })

  it('waits for minBytes without locking anything', async () => {
    const world = new World()
    world.append(1)
    const outcome = world.start('a', { maxWaitMs: 1000, minBytes: 300 })
    await world.time.advance(100)
    assert.equal(world.counts.acquired, 0)
    world.append(2)
    await world.time.advance(100)
    assert.deepEqual(outcome, ['0-2x1'])
  })

  it('redelivers when a lock runs out, and closes once nothing is left to do', async () => {
    const world = new World()
    world.append(1)
    await world.fetch('a')
    await world.time.advance(30_000)
    assert.equal(await world.fetch('a'), '0-0x2')
    world.session('a').close()
    await world.time.advance(1000)
    assert.ok(!world.share.isClosed)
    await world.time.advance(30_000)
    assert.deepEqual([world.share.isClosed, world.writes.at(-1)?.stateBatches[0]?.deliveryCount], [true, 2])
  })

  it('passes deleted records, holes, markers and empty batches', async () => {
    const world = new World({ partitionMaxRecordLocks: 100 })
    world.append(3)
    world.log.logStartOffset = 2
    world.append(1, { baseOffset: 1000 })
    world.append(0, { lastOffset: 2 ** 31 - 1 })
    world.append(1)
    world.append(1, { isControl: true })
    assert.equal(await world.fetch('a'), `2-2x1,1000-1000x1,${2 ** 31}-${2 ** 31}x1`)
    for (const offset of [2, 1000, 2 ** 31]) await world.acknowledge(offset, Accept)
    assert.equal(world.writes.at(-1)?.startOffset, world.log.highWatermark)
  })

  it('waits for a download without reading again and again, and reports a failed disk', async () => {
    const world = new World()
    world.append(1)
    world.readResult = { ok: true, buffers: [], blocks: [], sizeBytes: 0, nextOffset: 0 }
    assert.deepEqual([await world.fetch('a'), world.readCount], ['none', 1])
    world.readResult = { ok: false, errorCode: ErrorCode.KAFKA_STORAGE_ERROR, message: '' }
    world.share.partitionChanged()
    assert.equal(await world.fetch('a'), `error ${ErrorCode.KAFKA_STORAGE_ERROR}`)
    world.readResult = undefined
    await world.time.advance(500)
    assert.equal(await world.fetch('a'), '0-0x1')
  })

  it('archives a record only once its dead letter is written', async () => {
    const world = new World({ deadLetterTopic: 'dlq.a' })
    world.refusesLetters = true
    world.append(1)
    await world.fetch('a')
    assert.equal(await world.acknowledge(0, Reject), ErrorCode.NONE)
    world.session('a').close()
    await world.time.advance(60_000)
    assert.equal(world.writes[0]?.stateBatches[0]?.deliveryState, RecordState.Archiving)
    assert.ok(world.writes.every(({ startOffset }) => startOffset === 0))
    world.refusesLetters = false
    await world.time.advance(11_000)
    assert.deepEqual([world.writes.at(-1)?.startOffset, world.counts.deadLettered, world.share.isClosed], [1, 1, true])
  })

  for (const freshness of ['stale', 'unknown'] as const) {
    it(`chooses no first start offset while its config is ${freshness}`, async () => {
      for (const [autoOffsetReset, expected] of [
        ['earliest', '0-2x1'],
        ['latest', '2-2x1'],
      ] as const) {
        const world = new World({ autoOffsetReset: 'latest' }, -1)
        world.freshness = freshness
        world.append(2)
        assert.deepEqual([await world.fetch('a'), world.writes], ['none', []])
        world.append(1)
        world.config = testShareConfig({ autoOffsetReset })
        world.freshness = 'current'
        await world.time.advance(1000)
        assert.equal(await world.fetch('a'), expected)
      }
    })

    it(`gives up no dead letter while its config is ${freshness}, and warns when it does`, async () => {
      for (const deadLetterTopic of ['dlq.a', undefined]) {
        const pending = { firstOffset: 0, lastOffset: 0, deliveryCount: 1, deliveryState: RecordState.Archiving }
        const world = new World({}, 0, [pending])
        world.freshness = freshness
        await world.time.advance(60_000)
        assert.ok(world.writes.every(({ startOffset }) => startOffset === 0))
        world.config = testShareConfig({ deadLetterTopic })
        world.freshness = 'current'
        await world.time.advance(11_000)
        const isWarned = world.warnings.some((message) => String(message).includes('without their dead letters'))
        assert.deepEqual(
          [world.writes.at(-1)?.startOffset, world.counts.deadLettered, isWarned],
          deadLetterTopic ? [1, 1, false] : [1, 0, true],
        )
      }
    })
  }

  it('takes over no partition with a config that it knows to be stale', async () => {
    const world = new World()
    world.freshness = 'stale'
    world.append(1)
    assert.equal(await world.fetch('a'), 'none')
  })

  it('runs a started group while the store fails or hangs, past rejections that wait for it', async () => {
    for (const freshness of ['unknown', undefined] as const) {
      const world = new World({ partitionMaxRecordLocks: 100 })
      world.freshness = freshness
      world.append(200)
      await world.time.advance(1000)
      assert.equal(await world.fetch('a'), '0-99x1')
      assert.equal(await world.acknowledge(0, Reject), ErrorCode.NONE)
      assert.equal(await world.acknowledge(1, Accept, 99), ErrorCode.NONE)
      assert.deepEqual([await world.fetch('a'), world.writes.at(-1)?.startOffset], ['100-199x1', 0])
    }
  })

  it('writes the dead letter of a record that is rejected before the config arrives', async () => {
    for (const deadLetterTopic of [undefined, 'dlq.old']) {
      const world = new World({ deadLetterTopic })
      world.append(3)
      await world.fetch('a')
      world.freshness = 'stale'
      assert.equal(await world.acknowledge(0, Reject, 2), ErrorCode.NONE)
      await world.time.advance(200)
      assert.equal(world.counts.deadLettered, 0)
      world.config = testShareConfig({ deadLetterTopic: 'dlq.a' })
      world.freshness = 'current'
      await world.time.advance(1000)
      assert.deepEqual([world.writes.at(-1)?.startOffset, world.counts.deadLettered], [3, 3])
    }
  })

  it('archives a rejected record silently in a group without a dead-letter topic', async () => {
    const world = new World()
    world.append(1)
    await world.fetch('a')
    await world.acknowledge(0, Reject)
    await settle()
    assert.deepEqual([world.writes.at(-1)?.startOffset, world.warnings], [1, []])
  })

  it('stops at the lock limit while dead letters are refused', async () => {
    const world = new World({ deadLetterTopic: 'dlq.a', partitionMaxRecordLocks: 100 })
    world.refusesLetters = true
    world.append(200)
    await world.fetch('a')
    await world.acknowledge(0, Reject, 99)
    const outcome = world.start('a', { maxWaitMs: 30_000 })
    await world.time.advance(30_000)
    assert.deepEqual(outcome, ['none'])
  })

  it('keeps locks, and a write that is under way, when it goes on leading in a new epoch', async () => {
    const world = new World()
    world.append(2)
    await world.fetch('a')
    world.writeDelayMs = 10
    const first = world.acknowledge(0, Accept)
    await settle()
    world.leadIn(1)
    const second = world.acknowledge(1, Accept)
    await world.time.advance(200)
    assert.deepEqual([await first, await second, world.storedLeaderEpoch], [ErrorCode.NONE, ErrorCode.NONE, 1])
    assert.deepEqual([await world.fetch('b'), world.writes.at(-1)?.startOffset], ['none', 2])
  })

  it('takes over what a leader that it never heard of has finished, once that lease has ended', async () => {
    const world = new World()
    world.append(6)
    await world.fetch('a', { maxRecords: 2 })
    const stateBatches = [
      { firstOffset: 2, lastOffset: 2, deliveryCount: 1, deliveryState: RecordState.Acknowledged },
      { firstOffset: 3, lastOffset: 3, deliveryCount: 1, deliveryState: RecordState.Available },
    ]
    world.stored = { ...world.stored, startOffset: 1, stateBatches }
    world.leadIn(2)
    const outcome = world.start('b', { maxWaitMs: 1000 })
    await world.time.advance(500)
    assert.deepEqual(outcome, [])
    await world.time.advance(100)
    assert.deepEqual([outcome, await world.acknowledge(1, Accept)], [['3-3x2', '4-5x1'], ErrorCode.NONE])
  })

  it('closes if a new leader epoch finds another state epoch', async () => {
    const world = new World()
    await settle()
    world.stored = { ...world.stored, stateEpoch: 2 }
    world.leadIn(1)
    await settle()
    assert.ok(world.share.isClosed)
  })

  it('delivers nothing after its lease once a successor has loaded the state', async () => {
    const world = new World()
    await world.time.advance(500)
    world.storedLeaderEpoch = 1
    world.append(1)
    assert.deepEqual([await world.fetch('a'), world.share.isClosed], ['none', true])
  })

  it('writes for its lease only if it has records to deliver, and may have a successor', async () => {
    const world = new World()
    await world.time.advance(10_000)
    assert.deepEqual([await world.fetch('a'), world.writes.length], ['none', 0])
    world.append(3)
    const one = { maxRecords: 1 }
    assert.deepEqual(
      [await world.fetch('a', one), await world.fetch('a', one), world.writes.length],
      ['0-0x1', '1-1x1', 1],
    )
    await world.time.advance(10_000)
    world.replica.entry.replicas = [0]
    assert.deepEqual([await world.fetch('a'), world.writes.length], ['2-2x1', 1])
  })

  it('serves a fetch that may not wait, even if a write takes longer than a lease, and ends it if the write fails', async () => {
    for (const [writeError, expected] of [
      [ErrorCode.NONE, '0-0x1'],
      [ErrorCode.NOT_COORDINATOR, 'none'],
    ] as const) {
      const world = new World()
      await world.time.advance(1000)
      Object.assign(world, { writeError, writeDelayMs: 2000 })
      world.append(1)
      const outcome = world.start('a', { maxWaitMs: 0 })
      await world.time.advance(2200)
      assert.deepEqual(outcome, [expected])
    }
  })
})
