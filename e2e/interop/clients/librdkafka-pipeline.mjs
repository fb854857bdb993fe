// An idempotent librdkafka producer with three batches in flight. Prints each record's value and delivery report.
// usage: node librdkafka-pipeline.mjs BOOTSTRAP TOPIC [--known]
// With --known, it first writes to both partitions, so that their logs know the producer.
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { promisify } from 'node:util'

const requireClient = createRequire(join(process.env.OTTLA_E2E_CLIENTS, 'from-here.js'))
const { Producer } = requireClient('@confluentinc/kafka-javascript')
const [bootstrap, topic, known] = process.argv.slice(2)

const producer = new Producer({
  'bootstrap.servers': bootstrap,
  'enable.idempotence': true,
  'batch.num.messages': 1,
  dr_cb: true,
  event_cb: true,
  debug: 'eos',
})
producer.on('event.log', ({ message }) => console.error(message))
await promisify(producer.connect).call(producer, { topic, timeout: 30_000 })
producer.setPollInterval(5)

function send(partition, value) {
  return new Promise((resolve) => producer.produce(topic, partition, Buffer.from(value), null, null, resolve)).then(
    (error) => console.log(value, error?.message ?? 'delivered'),
  )
}
producer.on('delivery-report', (error, { opaque }) => opaque(error))

if (known !== undefined) await Promise.all([send(0, 'earlier'), send(1, 'earlier')])
await Promise.all([send(0, 'refused'), send(0, 'pipelined'), send(1, 'unanswered')])
producer.disconnect(5000, () => process.stdout.write('', () => process.exit(0)))
