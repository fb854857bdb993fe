/** A rebalance is interrupted by a rollback, or by the loss of the metadata. Its copy must finish all the same. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { systemClock } from '../../common/clock.ts'
import { NodeDisk } from '../../common/disk-node.ts'
import { silentLogger } from '../../common/logger.ts'
import { systemRandom } from '../../common/random.ts'
import { freePort } from '../../common/testing/net.ts'
import { sleep } from '../../common/testing/wait.ts'
import { entryPointer, FENCED_EPOCH } from '../../crds/types/partition-slice.ts'
import { retarget } from '../../operator/planner/reassignment.ts'
import { openLocalStore } from '../../store/local/local-store.ts'
import { send } from '../bench/generator/producer.ts'
import { createTopic, endOffsets, openTopic, withConnection } from '../bench/generator/topic.ts'
import { metadataApi } from '../../broker/protocol/messages/03-metadata.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'
import { releasedCheckout, RELEASES } from '../lib/released.ts'
import { eventuallyEqual } from './fixture.ts'

const RECORDS = 20
const TWO_BROKERS = ['--brokers', '2']

describe('a standalone rebalance that is under way', () => {
  for (const release of [...RELEASES.slice(-2), undefined]) {
    it(`ends after ${release ? `a rollback to ${release.version}` : 'a recovery from the volumes'}`, async () => {
      await using cleanup = new AsyncDisposableStack()
      const checkout = release ? await releasedCheckout(release.commit) : rootFolder
      const folder = cleanup.adopt(makeRunFolder('rebalance'), (path) => rmSync(path, { recursive: true }))
      const metadata = join(folder, 'data', 'metadata')
      const port = await freePort(4)
      const broker = new OttlaBroker({ folder }, port, port + 2)
      const replicas = (): Promise<readonly number[] | undefined> =>
        withConnection(broker, async (connection) => {
          const { topics } = await connection.call(metadataApi, 9, { topics: [{ name: 't' }] })
          return topics[0]?.partitions[0]?.replicaNodes
        })
      await broker.start({ args: TWO_BROKERS })
      cleanup.defer(() => broker.stop())
      await createTopic(broker, 't', 1, 1)
      const [from = -1] = (await replicas()) ?? []
      const records = encodeBatch({ records: [{ key: null, value: 'x'.repeat(50_000), timestamp: Date.now() }] })
      await withConnection({ host: broker.host, port: port + from }, async (connection) => {
        for (let i = 0; i < RECORDS; i++) await send(connection, 't', [{ index: 0, records }])
      })
      await broker.stop()

      await beginMove(metadata, 1 - from)
      await broker.start({ args: [...TWO_BROKERS, '--set', 'ottla.rebalance.bytes.per.second=1'] })
      // Until the brokers have reported their load.
      await sleep(3000)
      assert.deepEqual(await replicas(), [1 - from, from])
      await broker.stop()

      if (release === undefined) rmSync(metadata, { recursive: true })
      await broker.start({ checkout, args: TWO_BROKERS })
      await eventuallyEqual(replicas, [1 - from])
      assert.deepEqual([...(await endOffsets(await openTopic(broker, 't'))).values()], [RECORDS])
    })
  }
})

async function beginMove(folder: string, to: number): Promise<void> {
  const store = await openLocalStore({
    disk: new NodeDisk(),
    folder,
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
  })
  for (const { metadata, spec } of await store.list('PartitionSlice')) {
    const entry = spec.entries['t-0']
    if (entry === undefined) continue
    const value = {
      ...retarget(
        entry,
        [to],
        () => FENCED_EPOCH,
        () => false,
      ),
      rebalancing: true,
      partitionEpoch: entry.partitionEpoch + 1,
    }
    await store.patch('PartitionSlice', metadata, [{ op: 'add', path: entryPointer('t-0'), value }])
  }
  await store.close()
}
