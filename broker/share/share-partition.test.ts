import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { ManualTime, settle } from '../../common/testing/manual-time.ts'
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
    ...{ log: this.log, isLeader: true, leaderEpoch: 1, isEndOffsetKnown: true, stats: { bytesOut: 0 } },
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
  refusesLetters = false
  readonly warnings: unknown[] = []
  config: ShareGroupConfig
  /** Undefined: the store does not answer. */
  freshness: ConfigFreshness | undefined = 'current'
  checkCount = 0

  constructor(changes: Partial<ShareGroupConfig> = {}, startOffset = 0, stateBatches: StateBatch[] = []) {
    this.config = testShareConfig(changes)
    const logger = { ...silentLogger, warn: (_fields: unknown, message?: string) => void this.warnings.push(message) }
    this.share = new SharePartition({
      ...{ groupId: 'g', counts: this.counts, clock: this.time, timers: this.time, logger },
      replica: this.replica as unknown as Partition,
      config: () => this.config,
      checkConfig: () => {
        this.checkCount++
        return this.freshness ? Promise.resolve(this.freshness) : Promise.withResolvers<never>().promise
      },
      store: {
        read: () => Promise.resolve({ stateEpoch: 1, startOffset, stateBatches }),
        write: (_groupId, _replica, _epoch, state) => {
          if (this.writeError === ErrorCode.NONE) this.writes.push(state)
          return Promise.resolve(this.writeError)
        },
      },
      deadLetters: {
        write: (_source, finished) =>
          this.refusesLetters ? Promise.reject(new Error('refused')) : Promise.resolve({ finished, letterCount: 1 }),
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
      this.budget,
      (result) => {
        const [read] = result.partitions.values()
        if (typeof read !== 'object') outcome.push(read === undefined ? 'none' : `error ${read}`)
        else
          outcome.push(
            ...read.acquiredRecords.map((each) => `${each.firstOffset}-${each.lastOffset}x${each.deliveryCount}`),
          )
        for (const held of result.held) held.release()
      },
    ).start(this.time)
    return outcome
  }

  async fetch(memberId: string, params: Partial<ShareFetchParams> = {}): Promise<string> {
    const outcome = this.start(memberId, params)
    await this.time.advance(100)
    return outcome.join()
  }

  acknowledge(offset: number, type: number): Promise<number> {
    return Promise.resolve(this.share.acknowledge('a', [{ firstOffset: offset, lastOffset: offset, type }]))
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

  it('acquires nothing if the leader epoch or the session ends during the read', async () => {
    for (const hasMoved of [true, false]) {
      const world = new World()
      world.append(1)
      await settle()
      const outcome = world.start('a')
      if (hasMoved) world.replica.leaderEpoch++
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

  it('runs a started group while the store fails or hangs, and asks only at the load', async () => {
    for (const freshness of ['unknown', undefined] as const) {
      const world = new World()
      world.freshness = freshness
      world.append(1)
      await world.time.advance(1000)
      assert.equal(await world.fetch('a'), '0-0x1')
      assert.equal(await world.acknowledge(0, Reject), ErrorCode.NONE)
      assert.deepEqual([world.writes.at(-1)?.startOffset, world.checkCount], [1, 1])
    }
  })
})
