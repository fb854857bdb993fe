/** Java clients that move from Kafka to a promoted copy. */
import assert from 'node:assert/strict'
import { DEFAULT_OFFSET_GAP } from '../../crds/types/mirror.ts'
import { numbered, READ_COMMITTED, type ReadRecord, until, untilEqual, values } from './client.ts'
import { sourceKafka } from './hooks.ts'
import { Ottla } from './ottla.ts'
import { IS_OLD_KAFKA } from './source-kafka.ts'

const EARLIEST = { ...READ_COMMITTED, 'auto.offset.reset': 'earliest' }
const PROTOCOLS = IS_OLD_KAFKA ? ['classic'] : ['classic', 'consumer']

function positionsOf(records: readonly ReadRecord[]): string[] {
  return records.map(({ partition, offset, value }) => `${partition} ${offset} ${String(value)}`).toSorted()
}

describe('promotion', () => {
  it('planned: waits for open transactions, and Java groups resume at exactly their next record', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const topic = 'planned'
    const write = async (prefix: string, step: 'commit' | 'abort'): Promise<void> => {
      await source.begin('shop', topic, numbered(prefix, 30, 3))
      await source.end('shop', step)
    }
    await source.createTopic(topic, 3)
    await write('aborted', 'abort')
    await write('first', 'commit')
    const consumed = new Map<string, ReadRecord[]>()
    const consume = async (client: typeof source, protocol: string, count: number, config: object): Promise<void> => {
      const records = await client.consume(topic, `planned-${protocol}`, count, {
        ...config,
        'group.protocol': protocol,
      })
      consumed.set(protocol, [...(consumed.get(protocol) ?? []), ...records])
    }
    for (const protocol of PROTOCOLS) await consume(source, protocol, 7, EARLIEST)
    await source.consume(topic, 'unmatched', 1, EARLIEST)
    const ottla = await Ottla.start({ brokers: 3 })
    const { client } = ottla
    ottla.mirror({ name: 'kafka', source: kafka.login(), topics: [topic], groups: ['planned-*'] })
    await source.begin('shop', topic, numbered('last', 30, 3))
    await client.untilCopied(source, topic)

    const promoted = ottla.promote('kafka', [topic])
    const blocked = /planned +Following +3 +0 .* planned, waiting: the source has open transactions/
    await until('the status to say why', async () => blocked.test(await ottla.run('mirror', 'status')))
    await assert.rejects(client.send(topic, numbered('refused', 1)), /PolicyViolation/)
    await source.end('shop', 'commit')
    for (const protocol of PROTOCOLS) await consume(source, protocol, 18, READ_COMMITTED)
    assert.match(await promoted, /planned: waiting: .*stop its producers.*planned: promoted/s)
    for (const group of PROTOCOLS.map((protocol) => `planned-${protocol}`)) {
      assert.deepEqual(await client.groupOffsets(group), await source.groupOffsets(group))
    }
    assert.deepEqual(await client.groupOffsets('unmatched'), {})

    const [offset] = await client.send(topic, numbered('local', 3, 3))
    assert.equal(offset, await source.offset(topic, 'latest'))
    await client.begin('shop', topic, numbered('local transaction', 3, 3))
    await client.end('shop', 'commit')
    for (const protocol of PROTOCOLS) await consume(client, protocol, 66 - 25, READ_COMMITTED)
    const all = await client.read(topic, READ_COMMITTED)
    assert.equal(all.length, 66)
    for (const records of consumed.values()) assert.deepEqual(positionsOf(records), positionsOf(all))

    await source.send(topic, numbered('left behind', 1))
    await ottla.untilProblem('kafka', 'SourceAdvanced', topic)
    assert.deepEqual(await client.read(topic, READ_COMMITTED), all)
  })

  it('forced: aborts what is open, and a reader that was ahead of the copy skips no new record', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const topic = 'forced'
    await source.createTopic(topic)
    await source.send(topic, numbered('copied', 10))
    await source.consume(topic, 'forced', 4, EARLIEST)
    await source.begin('interrupted', topic, numbered('open', 5))
    const ottla = await Ottla.start({ brokers: 3 })
    const { client } = ottla
    ottla.mirror({ name: 'kafka', source: kafka.login(), topics: [topic], groups: ['forced'] })
    await client.untilCopied(source, topic)
    await untilEqual('the group', () => client.groupOffsets('forced'), { 'forced-0': 4 })

    await ottla.process.kill()
    await source.end('interrupted', 'commit')
    const ahead = (await source.send(topic, numbered('lost', 100))).at(-1)
    await kafka.broker.kill()
    try {
      await ottla.restart()
      await ottla.untilProblem('kafka', 'SourceUnreachable')
      await ottla.promote('kafka', [topic], '--force')
    } finally {
      await kafka.start()
    }
    const local = numbered('local', 3)
    assert.equal((await client.send(topic, local))[0], 15 + DEFAULT_OFFSET_GAP)
    const expected = values([...numbered('copied', 10), ...local])
    assert.deepEqual(values(await client.read(topic, READ_COMMITTED)), expected)
    assert.deepEqual(values(await client.read(topic, READ_COMMITTED, ahead)), values(local))
    assert.deepEqual(values(await client.consume(topic, 'forced', 9, READ_COMMITTED)), expected.slice(4))

    await ottla.process.kill()
    await ottla.restart()
    await client.send(topic, numbered('restarted', 1))
    assert.deepEqual(values(await client.read(topic, READ_COMMITTED)), [...expected, 'restarted-0'])
  })

  it('does not happen when the Mirror is deleted', async () => {
    const kafka = await sourceKafka()
    const topic = 'orphaned'
    await kafka.client.createTopic(topic)
    await kafka.client.send(topic, numbered('first', 5))
    const ottla = await Ottla.start()
    const mirror = { name: 'kafka', source: kafka.login(), topics: [topic] }
    ottla.mirror(mirror)
    const copied = await ottla.client.untilCopied(kafka.client, topic)
    ottla.mirror()
    await untilEqual('the Mirrors', () => ottla.mirrors(), [])
    assert.match(await ottla.run('mirror', 'status'), /Mirror kafka was deleted.*read-only: orphaned/)
    await kafka.client.send(topic, numbered('second', 5))
    await assert.rejects(ottla.client.send(topic, numbered('refused', 1)), /PolicyViolation/)
    assert.deepEqual((await ottla.client.read(topic)).slice(0, 5), copied)
    ottla.mirror(mirror)
    assert.equal((await ottla.client.untilCopied(kafka.client, topic)).length, 10)
  })
})
