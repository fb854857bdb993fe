/** The transaction operations of the Java, kafkajs and librdkafka workers. Topics have two partitions. */
import assert from 'node:assert/strict'
import type { InteropClient } from './client.ts'

export interface TransactionalProducer extends AsyncDisposable {
  /** Begins a transaction, writes `value` to both partitions and waits for the acknowledgements. */
  begin(topic: string, value: string): Promise<unknown>
  /** Adds an offset for partition 0 to the transaction. */
  sendOffset(group: string, topic: string, offset: number): Promise<unknown>
  commit(): Promise<unknown>
  abort(): Promise<unknown>
}

let nextHandle = 1

export async function openProducer(client: InteropClient, transactionalId: string): Promise<TransactionalProducer> {
  const handle = nextHandle++
  await client.call('initTransactions', { handle, transactionalId, timeoutMs: 600_000 })
  return {
    begin: (topic, value) => client.call('beginTransaction', { handle, topic, value }),
    sendOffset: (group, topic, offset) => client.call('sendOffset', { handle, group, topic, offset }),
    commit: () => client.call('commitTransaction', { handle }),
    abort: () => client.call('abortTransaction', { handle }),
    [Symbol.asyncDispose]: () => client.call<undefined>('closeProducer', { handle }),
  }
}

/** Reads both partitions with `read_committed`, from the start to the last expected value. */
export async function assertCommitted(
  client: InteropClient,
  topic: string,
  expected: readonly string[],
): Promise<void> {
  assert.deepEqual(await client.call('readCommitted', { topic, last: expected.at(-1) }), [expected, expected])
}
