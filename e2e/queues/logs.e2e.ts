/** Kafka's console share consumer on logs with transactions, holes, a moved start, and records that are elsewhere. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { createTopic, openTopic } from '../bench/generator/topic.ts'
import { PROMPT_CONFIG, TIERED, untilFinalized, untilOffloaded } from '../bench/tiering/scenario.ts'
import { produceBody, Session, TIMEOUT_MS, valuesOf } from '../differential/session.ts'
import { chosenBrokerKind } from '../lib/broker.ts'
import { ShareGroup } from '../lib/share-group.ts'
import { SingleBroker } from './single-broker.ts'
import { append } from './topics.ts'

describe('a share group', () => {
  let world: SingleBroker
  let session: Session

  before(async () => {
    const bucket = (folder: string): string[] => ['--tiered-storage-dir', join(folder, 'bucket')]
    world = await SingleBroker.start({ ...PROMPT_CONFIG, 'log.cleaner.backoff.ms': '100' }, bucket)
    session = new Session(world.broker.port)
  })
  after(async () => {
    await session.close()
    await world.stop()
  })

  /** Returns the request that ends the transaction. */
  async function writeInTransaction(topic: string, value: string): Promise<(committed: boolean) => Promise<unknown>> {
    await session.require('FindCoordinator', 3, { key: value, keyType: 1 })
    const producer = await session.producer(`${topic}-${value}`)
    const records = encodeBatch({
      ...producer,
      baseSequence: 0,
      isTransactional: true,
      records: [{ timestamp: Date.now(), key: null, value }],
    })
    await session.require('Produce', 12, { ...producer, ...produceBody(topic, records) })
    return (committed) => session.require('EndTxn', 5, { ...producer, committed })
  }

  it('gets aborted records by default, and no markers', async () => {
    await world.queue('uncommitted', [])
    await (
      await writeInTransaction('uncommitted', 'aborted')
    )(false)
    await (
      await writeInTransaction('uncommitted', 'committed')
    )(true)
    await append(world.broker, 'uncommitted', ['plain'])
    assert.deepEqual(await world.consume('uncommitted', 3), ['aborted', 'committed', 'plain'])
  })

  it('with read_committed gets no aborted record, and waits for an open transaction', async () => {
    const group = await world.queue('committed', [])
    await group.configure({ 'share.isolation.level': 'read_committed' })
    await (
      await writeInTransaction('committed', 'aborted')
    )(false)
    await append(world.broker, 'committed', ['before'])
    const end = await writeInTransaction('committed', 'open')
    await append(world.broker, 'committed', ['after'])
    assert.deepEqual(await world.consume('committed', 2, '--timeout-ms 8000'), ['before'])
    await end(true)
    assert.deepEqual(await world.consume('committed', 2), ['open', 'after'])
  })

  it('skips records that were deleted while a member held them', async () => {
    const group = await world.queue('deleted', ['a', 'b'])
    await append(world.broker, 'deleted', ['c'])
    const member = await group.member()
    await member.fetch({ maxRecords: 1 })
    await session.require('DeleteRecords', 2, {
      timeoutMs: TIMEOUT_MS,
      topics: [{ name: 'deleted', partitions: [{ offset: 2 }] }],
    })
    await member.disconnect()
    assert.deepEqual(await world.consume('deleted', 1), ['c'])
    await group.waitForLag(0)
  })

  it('gets what compaction has left', async () => {
    const config = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' }
    const group = await world.queue('compacted', ['a', 'b'], config)
    for (const values of [['a', 'c', 'b', 'd'], ['b'], ['e']]) await append(world.broker, 'compacted', values)
    await waitFor('compaction', 90_000, async () => {
      const topics = [{ topic: 'compacted', partitions: [{ partitionMaxBytes: 10_000 }] }]
      const [records] = valuesOf(await session.send('Fetch', 12, { topics }), /^records$/)
      return (Buffer.isBuffer(records) && records.readBigInt64BE(0) === 2n) || undefined
    })
    const values = await world.consume('compacted', 6, '--timeout-ms 8000')
    // The cleaner may not have reached the last "b" yet.
    assert.match(values.join(''), /^acb?dbe$/)
    await group.waitForLag(0)
  })

  if (chosenBrokerKind() !== 'ottla') return

  it('reads records that are only in the bucket', async () => {
    await untilFinalized(world.broker)
    const group = await world.queue('tiered', [], { ...TIERED, 'segment.bytes': '1048576' })
    const values = Array.from({ length: 12 }, (_, index) => `${index}`.padEnd(200_000, '.'))
    for (const value of values) await append(world.broker, 'tiered', [value])
    await untilOffloaded(world.webUrl, 'tiered')
    assert.deepEqual((await world.consume('tiered', 12)).map(parseFloat), values.map(parseFloat))
    await group.waitForLag(0)
  })

  it('reads a mirrored topic', async () => {
    await createTopic(world.broker, 'mirrored', 1, 1)
    await append(world.broker, 'mirrored', ['a', 'b'])
    const mirrors = [
      { name: 'source', source: { bootstrapServers: [world.broker.bootstrap], tls: false }, topics: ['mirrored'] },
    ]
    await using copy = await SingleBroker.start({}, (folder) => {
      writeFileSync(join(folder, 'ottla.yaml'), JSON.stringify({ mirrors }))
      return ['--config', join(folder, 'ottla.yaml')]
    })
    await openTopic(copy.broker, 'mirrored')
    const group = await new ShareGroup(copy.broker, 'mirrored', 'mirrored').reset([0])
    await append(world.broker, 'mirrored', ['c'])
    assert.deepEqual(await copy.consume('mirrored', 3), ['a', 'b', 'c'])
    await group.waitForLag(0)
  })
})
