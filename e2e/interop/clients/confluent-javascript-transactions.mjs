// librdkafka's part of ../transactional-client.ts.
import { promisify } from 'node:util'

const TIMEOUT_MS = 60000

const call = (client, method, ...args) => promisify(client[method]).apply(client, args)

export function transactionOperations({ KafkaConsumer, Producer }, bootstrap) {
  const producers = new Map()

  async function withConsumer(group, use) {
    const config = { 'group.id': group, 'enable.auto.commit': false, 'isolation.level': 'read_committed' }
    const consumer = new KafkaConsumer({ ...bootstrap, ...config }, {})
    await call(consumer, 'connect', {})
    try {
      return await use(consumer)
    } finally {
      await call(consumer, 'disconnect')
    }
  }

  return {
    async initTransactions({ handle, transactionalId, timeoutMs }) {
      const producer = new Producer({
        ...bootstrap,
        'transactional.id': transactionalId,
        'transaction.timeout.ms': timeoutMs,
      })
      producers.set(handle, producer)
      await call(producer, 'connect', {})
      await call(producer, 'initTransactions', TIMEOUT_MS)
    },
    async beginTransaction({ handle, topic, value }) {
      const producer = producers.get(handle)
      await call(producer, 'beginTransaction')
      for (const partition of [0, 1]) producer.produce(topic, partition, Buffer.from(value))
      await call(producer, 'flush', TIMEOUT_MS)
    },
    sendOffset: ({ handle, group, topic, offset }) =>
      withConsumer(group, (consumer) =>
        call(
          producers.get(handle),
          'sendOffsetsToTransaction',
          [{ topic, partition: 0, offset }],
          consumer,
          TIMEOUT_MS,
        ),
      ),
    commitTransaction: ({ handle }) => call(producers.get(handle), 'commitTransaction', TIMEOUT_MS),
    abortTransaction: ({ handle }) => call(producers.get(handle), 'abortTransaction', TIMEOUT_MS),
    closeProducer: ({ handle }) => call(producers.get(handle), 'disconnect'),
    readCommitted: ({ topic, last }) =>
      withConsumer('unused', async (consumer) => {
        const values = [[], []]
        consumer.assign([0, 1].map((partition) => ({ topic, partition, offset: 0 })))
        const deadline = Date.now() + TIMEOUT_MS
        while (!values.every((read) => read.includes(last)) && Date.now() < deadline) {
          for (const { partition, value } of await call(consumer, 'consume', 1)) values[partition].push(String(value))
        }
        return values
      }),
  }
}
