/** Dead letters, and their metrics. Kafka 4.3 has none. */
import assert from 'node:assert/strict'
import { waitFor } from '../../common/testing/wait.ts'
import { chosenBrokerKind } from '../lib/broker.ts'
import { Acknowledge } from '../lib/share-group.ts'
import { Ledger } from './ledger.ts'
import { openPython } from './python.ts'
import { SingleBroker } from './single-broker.ts'
import { bySource, enableDeadLetters, readTopic } from './topics.ts'

describe('dead letters', () => {
  if (chosenBrokerKind() !== 'ottla') return
  let world: SingleBroker

  before(async () => (world = await SingleBroker.start()))
  after(() => world.stop())

  it("have Kafka's headers", async () => {
    const group = await world.queue('rejected', ['a'])
    const topic = await enableDeadLetters(world.broker, group, 1)
    await world.consume('rejected', 1, '--reject')
    await group.waitForLag(0)
    const headers = {
      topic: 'rejected',
      partition: '0',
      offset: '0',
      group: 'rejected',
      'delivery.count': '1',
      message: 'Offset rejected by client.',
    }
    assert.deepEqual(await readTopic(world.tools, world.broker, topic), [
      {
        id: '0:0',
        value: 'a',
        headers: Object.fromEntries(Object.entries(headers).map(([key, value]) => [`__dlq.errors.${key}`, value])),
      },
    ])
  })

  it('take a record that kills its worker, and none of its neighbours', async () => {
    const values = Array.from({ length: 9 }, (_, index) => `${index === 4 ? 'fatal' : 'ok'} ${index}`)
    const group = await world.queue('fatal', values)
    const topic = await enableDeadLetters(world.broker, group, 1)
    const [startPython, ledger] = [await openPython(), new Ledger()]
    const start = () => startPython([world.broker.bootstrap, 'fatal', 'fatal'], (line) => ledger.add(line))
    let [worker, deaths] = [start(), 0]
    try {
      const isDone = async (): Promise<true | undefined> => {
        if (worker.exited === undefined) return (await group.lag()) === 0 || undefined
        assert.equal(worker.exited.code, 3, worker.recentErrors())
        ;[worker, deaths] = [start(), deaths + 1]
        return undefined
      }
      await waitFor('the lag to reach zero', 180_000, isDone, 200)
    } finally {
      await worker.stop()
    }
    const letters = bySource(await readTopic(world.tools, world.broker, topic))
    assert.deepEqual([...letters], [['0:4', 'fatal 4']])
    assert.deepEqual(ledger.violations(new Map(values.map((value, offset) => [`0:${offset}`, value])), letters, 5), [])
    assert.equal(deaths, 5)
    await world.waitForMetrics('fatal', {
      exhausted_records_total: 1,
      dead_lettered_records_total: 1,
      accepted_records_total: 8,
      lag: 0,
    })
  })

  it('wait for their topic, also across a kill', async () => {
    const group = await world.queue('blocked', ['a', 'b', 'c'])
    await group.configure({
      'errors.deadletterqueue.topic.name': 'dlq.blocked',
      'errors.deadletterqueue.copy.record.enable': 'true',
    })
    const member = await group.member()
    await member.acknowledge(await member.fetch({ maxRecords: 2 }), Acknowledge.REJECT)
    await member.fetch({ maxRecords: 1 })
    await world.waitForMetrics('blocked', {
      pending_dead_letters: 2,
      in_flight_records: 1,
      dead_lettered_records_total: 0,
      lag: 3,
    })

    await world.broker.kill()
    await member.disconnect()
    await world.broker.start()
    assert.deepEqual(await world.consume('blocked', 1), ['c'])
    const topic = await enableDeadLetters(world.broker, group, 1)
    await group.waitForLag(0)
    assert.deepEqual([...bySource(await readTopic(world.tools, world.broker, topic)).values()], ['a', 'b'])
    await world.waitForMetrics('blocked', { pending_dead_letters: 0, dead_lettered_records_total: 2 })
  })
})
