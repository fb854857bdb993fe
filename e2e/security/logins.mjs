// The same as Logins.java: with KafkaJS for a module, and with librdkafka for a properties file.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const requireClient = createRequire(join(process.env.OTTLA_E2E_CLIENTS, 'from-here.js'))
const [seconds, ...files] = process.argv.slice(2)

async function producerOf(file) {
  if (file.endsWith('.mjs')) {
    const { Kafka } = requireClient('kafkajs')
    const [config] = Object.values(await import(resolve(file)))
    return new Kafka({ ...config, logLevel: 0, connectionTimeout: 10_000, reauthenticationThreshold: 2000 }).producer()
  }
  const { Kafka } = requireClient('@confluentinc/kafka-javascript').KafkaJS
  const pairs = [...readFileSync(file, 'utf8').matchAll(/^([\w.]+)=(.*)$/gm)].map((match) => match.slice(1))
  return new Kafka().producer(Object.fromEntries(pairs))
}

async function produce(file) {
  const producer = await producerOf(file)
  try {
    await producer.connect()
    for (let second = 0; second < Number(seconds); second++) {
      await producer.send({ topic: 'orders', messages: [{ partition: second % 3, value: `${file} ${second}` }] })
      await sleep(1000)
    }
    return 'ok'
  } finally {
    await producer.disconnect()
  }
}

await Promise.all(files.map(async (file) => console.log(`${file}=${await produce(file).catch(String)}`)))
