// kafkajs's part of ../transactional-client.ts.
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

export function transactionOperations(kafka) {
  const producers = new Map()
  const transactions = new Map()
  return {
    async initTransactions({ handle, transactionalId, timeoutMs }) {
      const options = { transactionalId, transactionTimeout: timeoutMs, idempotent: true, maxInFlightRequests: 1 }
      producers.set(handle, kafka.producer({ ...options, retry: { retries: 20 } }))
      await producers.get(handle).connect()
    },
    async beginTransaction({ handle, topic, value }) {
      transactions.set(handle, await producers.get(handle).transaction())
      await transactions.get(handle).send({ topic, messages: [0, 1].map((partition) => ({ partition, value })) })
    },
    sendOffset: ({ handle, group, topic, offset }) =>
      transactions.get(handle).sendOffsets({
        consumerGroupId: group,
        topics: [{ topic, partitions: [{ partition: 0, offset: String(offset) }] }],
      }),
    commitTransaction: ({ handle }) => transactions.get(handle).commit(),
    abortTransaction: ({ handle }) => transactions.get(handle).abort(),
    closeProducer: ({ handle }) => producers.get(handle).disconnect(),
    async readCommitted({ topic, last }) {
      const consumer = kafka.consumer({ groupId: randomUUID(), readUncommitted: false, maxWaitTimeInMs: 100 })
      const values = [[], []]
      await consumer.connect()
      await consumer.subscribe({ topic, fromBeginning: true })
      await consumer.run({
        eachMessage: async ({ partition, message }) => values[partition].push(String(message.value)),
      })
      const deadline = Date.now() + 60000
      while (!values.every((read) => read.includes(last)) && Date.now() < deadline) await sleep(20)
      await consumer.disconnect()
      return values
    },
  }
}
