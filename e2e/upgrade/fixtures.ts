/** The state that the upgrade tests write. To cover more, add a file to fixtures/ and list it here. */
import assert from 'node:assert/strict'
import type { Clients, Fixture, Verify } from './fixture.ts'
import { compactedTopic } from './fixtures/compacted-topic.ts'
import { brokerConfigs, quotas, topicConfigs } from './fixtures/configs.ts'
import { groupOffsets } from './fixtures/group-offsets.ts'
import { records, topicMetadata } from './fixtures/topics.ts'
import { transactions } from './fixtures/transactions.ts'

const FIXTURES: Readonly<Record<string, Fixture>> = {
  'records of every codec': records,
  'the cluster ID, topic IDs, assignments and deletions': topicMetadata,
  'a compacted topic': compactedTopic,
  'topic configs': topicConfigs,
  'dynamic broker configs': brokerConfigs,
  'client quotas': quotas,
  'the offsets of a classic group': groupOffsets('classic'),
  'the offsets of a consumer-protocol group': groupOffsets('consumer'),
  'a topic that transactions then write to': transactions,
}

export class StoredState {
  readonly #verifiers = new Map<string, Verify>()

  async write(clients: Clients): Promise<void> {
    for (const [name, fixture] of Object.entries(FIXTURES)) this.#verifiers.set(name, await fixture(clients))
  }

  /** Defines one mocha test per fixture. */
  defineTests(clients: () => Clients): void {
    for (const name of Object.keys(FIXTURES)) {
      it(`keeps ${name}`, async () => {
        const verify = this.#verifiers.get(name)
        assert.ok(verify, 'the released version did not write this fixture')
        await verify(clients())
      })
    }
  }
}
