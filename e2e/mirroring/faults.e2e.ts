/** A source that points elsewhere, or loses what was copied. The copy stops, and keeps its records. */
import assert from 'node:assert/strict'
import { statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { numbered, values } from './client.ts'
import { FaultyProxy } from './faulty-proxy.ts'
import { defer, sourceKafka } from './hooks.ts'
import { Ottla } from './ottla.ts'

describe('a source broker', () => {
  it('that advertises an address outside mirrorHosts is HostNotAllowed, and gets no connection there', async () => {
    const kafka = await sourceKafka()
    const topic = 'disallowed'
    await kafka.client.createTopic(topic)
    await kafka.client.send(topic, numbered('first', 5))
    const proxy = await FaultyProxy.open(kafka.ports.proxy, kafka.ports.behindProxy)
    defer(() => proxy.close())
    const bootstrapServers = [`127.0.0.1:${kafka.ports.behindProxy}`]
    const ottla = await Ottla.start({ settings: { mirrorHosts: bootstrapServers } })
    ottla.mirror({ name: 'kafka', source: { bootstrapServers, tls: false }, topics: [topic] })
    await ottla.untilProblem('kafka', 'HostNotAllowed')
    assert.equal(proxy.connectionCount, 0)
  })
})

describe('a source topic', () => {
  it('that is deleted or recreated is SourceGone, until the copy is deleted', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const [deleted, recreated, intact] = ['gone-deleted', 'gone-recreated', 'gone-intact']
    for (const topic of [deleted, recreated, intact]) {
      await source.createTopic(topic)
      await source.send(topic, numbered('old', 5))
    }
    const ottla = await Ottla.start()
    const { client } = ottla
    ottla.mirror({ name: 'kafka', source: kafka.login(), topics: ['gone-*'] })
    const copies = new Map<string, unknown>()
    for (const topic of [deleted, recreated]) copies.set(topic, await client.untilCopied(source, topic))

    for (const topic of [deleted, recreated]) await source.deleteTopic(topic)
    await source.createTopic(recreated)
    for (const topic of [recreated, intact]) await source.send(topic, numbered('new', 20), { 'client.id': 'new' })
    for (const topic of [deleted, recreated]) await ottla.untilProblem('kafka', 'SourceGone', topic)
    await client.untilCopied(source, intact)
    for (const [topic, records] of copies) assert.deepEqual(await client.read(topic), records)

    await client.deleteTopic(recreated)
    await client.untilCopied(source, recreated)
  })

  it('that is truncated is Diverged, also if it has grown again, and can be promoted by force', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const [shorter, regrown, intact] = ['cut-shorter', 'cut-regrown', 'cut-intact']
    const segmentOf = (topic: string): string => join(kafka.broker.dataFolder, `${topic}-0`, `${'0'.repeat(20)}.log`)
    const keptBytes = new Map<string, number>()
    for (const topic of [shorter, regrown, intact]) {
      await source.createTopic(topic)
      await source.send(topic, numbered('kept', 5))
      keptBytes.set(topic, statSync(segmentOf(topic)).size)
      await source.send(topic, numbered('cut', 5))
    }
    const ottla = await Ottla.start()
    const { client } = ottla
    ottla.mirror({ name: 'kafka', source: kafka.login(), topics: ['cut-*'] })
    const copies = new Map<string, unknown>()
    for (const topic of [shorter, regrown]) copies.set(topic, await client.untilCopied(source, topic))

    // Kafka loses its page cache, as in a power failure. The mirror returns only when the offsets are in use again.
    await Promise.all([ottla.process.kill(), kafka.broker.kill()])
    for (const topic of copies.keys()) truncateSync(segmentOf(topic), keptBytes.get(topic))
    await kafka.start()
    for (const topic of [regrown, intact]) {
      for (const prefix of ['other', 'more']) await source.send(topic, numbered(prefix, 5), { 'client.id': 'new' })
    }
    await ottla.restart()
    for (const topic of copies.keys()) await ottla.untilProblem('kafka', 'Diverged', topic)
    await client.untilCopied(source, intact)
    for (const [topic, records] of copies) assert.deepEqual(await client.read(topic), records)

    await ottla.promote('kafka', [regrown], '--force')
    await client.send(regrown, numbered('local', 1))
    assert.deepEqual(values(await client.read(regrown)).slice(9), ['cut-4', 'local-0'])
  })
})
