/** Compares the transaction log's records with their definitions in the `kafka-transaction-coordinator` jar. */
import assert from 'node:assert/strict'
import { assertDescribedAs, kafkaDefinitions } from '../../protocol/testing/kafka-definitions.ts'
import { transactionLogKey, transactionLogValue } from './transaction-log.ts'

describe("the transaction log's records", function () {
  this.timeout(300_000)

  it('are described as Kafka defines them', async () => {
    const definitions = await kafkaDefinitions('kafka-transaction-coordinator')
    for (const schema of [transactionLogKey, transactionLogValue]) {
      assertDescribedAs(definitions.get(schema.name) ?? assert.fail(`Kafka has no ${schema.name}`), schema)
    }
  })
})
