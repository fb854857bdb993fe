/** Clients that send new records under sequence numbers that they have used. Kafka acknowledges and drops some of them. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { runProgramOk } from '../../common/testing/process.ts'
import { goProgram } from './go-clients.ts'
import { topicName, world } from './world.ts'

/** Runs a producer, and compares the acknowledgements that it prints with what Java reads. */
async function ledgerOf(program: string, first: string, values: string[]) {
  const { broker, installed, java } = world()
  const topic = await world().createTopic(topicName('sequences'))
  const options = { env: { OTTLA_E2E_CLIENTS: installed.npmFolder }, timeoutMs: 60_000 }
  const { stdout } = await runProgramOk(program, [first, `127.0.0.1:${broker.port}`, topic, ...values], options)
  const acknowledged = stdout.trim().split('\n')
  const records = await java.read({ topic, partition: 0, offset: 0, count: acknowledged.length + 2, timeoutMs: 3000 })
  const stored = records.map(({ offset, value }) => `${offset} ${Buffer.from(value ?? '', 'base64').toString()}`)
  const missing = acknowledged.filter((line) => !stored.includes(line)).length
  return { acknowledged: acknowledged.length, stored: stored.length, missing }
}

const franzGo = async (...values: string[]) => ledgerOf(await goProgram(), 'purge', values)
const kafkaJs = (...values: string[]) =>
  ledgerOf(process.execPath, join(import.meta.dirname, 'clients', 'kafkajs-lost-response.mjs'), values)
const numbered = (prefix: string, length: number) => Array.from({ length }, (_, i) => `${prefix}${i}`)
const onKafka = (count: number) => (world().broker.kind === 'kafka' ? count : 0)

describe('reused sequences', () => {
  before(function () {
    this.timeout(600_000)
    return goProgram()
  })

  it('franz-go stores all records after it purges a topic', async () => {
    const ledger = await franzGo(...numbered('old', 100), 'purge', ...numbered('new', 50))
    assert.deepEqual(ledger, { acknowledged: 150, stored: 150, missing: 0 })
  })

  it('franz-go stores all records after it purges a topic with few batches', async () => {
    const ledger = await franzGo('a', 'purge', 'b', 'c', 'purge', 'd', 'e')
    assert.deepEqual(ledger, { acknowledged: 5, stored: 5 - onKafka(3), missing: onKafka(3) })
  })

  it('KafkaJS stores a retry once, although its timestamp is new', async () => {
    assert.deepEqual(await kafkaJs('a', 'lost', 'b'), { acknowledged: 3, stored: 3, missing: 0 })
  })

  it('KafkaJS loses no concurrent send after a lost response', async () => {
    // The retry of `lost` has a new sequence, so it is stored twice.
    assert.deepEqual(await kafkaJs('a', 'lost,b,c', 'd'), {
      acknowledged: 5,
      stored: 6 - onKafka(1),
      missing: onKafka(1),
    })
  })
})
