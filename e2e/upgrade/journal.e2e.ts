/** A rollback and a second upgrade, on a volume whose journal holds acknowledged records. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { send } from '../bench/generator/producer.ts'
import { createTopic, endOffsets, openTopic, withConnection } from '../bench/generator/topic.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { createBroker } from '../lib/create-broker.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { releasedCheckout } from '../lib/released.ts'

const REQUESTS = 200

describe('a rollback with a journal', () => {
  it('is refused after a crash, works after a clean stop, and loses nothing', async () => {
    await using cleanup = new AsyncDisposableStack()
    const checkout = await releasedCheckout()
    const tools = await KafkaTools.open()
    const folder = cleanup.adopt(makeRunFolder('journal'), (path) => rmSync(path, { recursive: true }))
    const records = encodeBatch({ records: [{ key: null, value: 'record', timestamp: Date.now() }] })
    let acknowledged = 0
    const run = async (version: 'current' | 'released', ending: 'kill' | 'stop'): Promise<void> => {
      const config = version === 'current' ? { 'ottla.features.finalize': 'false' } : {}
      const broker = await createBroker('ottla', tools, { folder, config })
      await broker.start(version === 'current' ? {} : { checkout })
      try {
        const topic = acknowledged === 0 ? await createTopic(broker, 't', 2, 1) : await openTopic(broker, 't')
        assert.deepEqual([...(await endOffsets(topic)).values()], [acknowledged, acknowledged])
        const partitionData = [0, 1].map((index) => ({ index, records }))
        await withConnection(broker, async (connection) => {
          for (let i = 0; i < REQUESTS; i++) await send(connection, 't', partitionData)
        })
        acknowledged += REQUESTS
      } finally {
        await broker[ending]()
      }
    }

    await run('current', 'kill')
    await assert.rejects(run('released', 'stop'), /meta\.properties (has version 2|needs a newer release)/)
    await run('current', 'stop')
    await run('released', 'kill')
    await run('current', 'stop')
  })
})
