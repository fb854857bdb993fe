// An idempotent KafkaJS producer that loses the response to the value `lost`. Prints each acknowledged offset and value.
// usage: node kafkajs-lost-response.mjs BOOTSTRAP TOPIC VALUES...
// Values that are joined by commas are sent concurrently.
import { connect } from 'node:net'
import { requireClient } from './worker.mjs'

const { Kafka, logLevel } = requireClient('kafkajs')
const [bootstrap, topic, ...rounds] = process.argv.slice(2)
let isLost = false

function socketFactory({ host, port, onConnect }) {
  const socket = connect(port, host, onConnect)
  const write = socket.write.bind(socket)
  socket.write = (request, ...rest) => {
    if (!isLost && request.includes('lost')) {
      isLost = true
      const [receive] = socket.listeners('data')
      socket.off('data', receive).once('data', () => socket.on('data', receive))
    }
    return write(request, ...rest)
  }
  return socket
}

const kafka = new Kafka({ brokers: [bootstrap], socketFactory, requestTimeout: 3000, logLevel: logLevel.NOTHING })
const producer = kafka.producer({ idempotent: true })
await producer.connect()
async function send(value) {
  const [{ baseOffset }] = await producer.send({ topic, messages: [{ value }] })
  console.log(baseOffset, value)
}
for (const round of rounds) await Promise.all(round.split(',').map(send))
await producer.disconnect()
if (!isLost) throw new Error('no response was lost')
