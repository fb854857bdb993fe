/** A rollback to releases that do not know some of the stored topic and group configs. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { listOffsetsApi } from '../../broker/protocol/messages/02-list-offsets.ts'
import { describeConfigsApi } from '../../broker/protocol/messages/32-describe-configs.ts'
import { alterConfigsApi } from '../../broker/protocol/messages/33-alter-configs.ts'
import { freePort } from '../../common/testing/net.ts'
import { createTopic, openTopic, withConnection } from '../bench/generator/topic.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { releasedCheckout, RELEASES } from '../lib/released.ts'
import { append } from '../queues/topics.ts'
import { eventuallyEqual } from './fixture.ts'

/** A topic that fell back to these defaults would lose its records at once. */
const BROKER_CONFIG = {
  'log.retention.ms': '1',
  'log.retention.check.interval.ms': '100',
  'group.streams.num.standby.replicas': '1',
}
const TOPIC = { resourceType: 2, resourceName: 'kept' }
const TOPIC_CONFIG = { 'retention.ms': '-1', 'max.decompressed.message.bytes': '1000', 'remote.copy.lag.ms': '1' }
const GROUP = { resourceType: 32, resourceName: 'app' }
const KNOWN_GROUP_CONFIG = { 'consumer.session.timeout.ms': '50000' }
const GROUP_CONFIG = { ...KNOWN_GROUP_CONFIG, 'streams.num.standby.replicas': '2', 'share.assignment.interval.ms': '0' }

describe('a standalone rollback with newer configs', () => {
  for (const { version, commit } of RELEASES.slice(1)) {
    it(`to ${version} keeps the records and the configs`, async () => {
      await using cleanup = new AsyncDisposableStack()
      const checkout = await releasedCheckout(commit)
      const folder = cleanup.adopt(makeRunFolder('newer-configs'), (path) => rmSync(path, { recursive: true }))
      const port = await freePort(2)
      const broker = new OttlaBroker({ folder, config: BROKER_CONFIG }, port, port + 1)
      await broker.start()
      cleanup.defer(() => broker.stop())
      await createTopic(broker, 'kept', 1, 1, TOPIC_CONFIG)
      await append(broker, 'kept', ['before'])
      const resources = [{ ...GROUP, configs: Object.entries(GROUP_CONFIG).map(([name, value]) => ({ name, value })) }]
      await withConnection(broker, (connection) => connection.call(alterConfigsApi, 2, { resources }))
      await broker.stop()

      await broker.start({ checkout })
      await openTopic(broker, 'kept')
      await append(broker, 'kept', ['after'])
      await createTopic(broker, 'expiring', 1, 1)
      await append(broker, 'expiring', ['shows that retention has run'])
      await eventuallyEqual(() => offsetRange(broker, 'expiring'), [1, 1])
      assert.partialDeepStrictEqual(await configsOf(broker, GROUP), KNOWN_GROUP_CONFIG)
      await broker.stop()

      await broker.start()
      await openTopic(broker, 'kept')
      assert.deepEqual(await offsetRange(broker, 'kept'), [0, 2])
      assert.partialDeepStrictEqual(await configsOf(broker, TOPIC), { ...TOPIC_CONFIG, 'cleanup.policy': 'delete' })
      assert.partialDeepStrictEqual(await configsOf(broker, GROUP), GROUP_CONFIG)
    })
  }
})

async function configsOf(broker: OttlaBroker, resource: typeof TOPIC): Promise<object> {
  const resources = [{ ...resource, configurationKeys: null }]
  const { results } = await withConnection(broker, (connection) =>
    connection.call(describeConfigsApi, 4, { resources }),
  )
  return Object.fromEntries(results[0]?.configs.map(({ name, value }) => [name, value]) ?? [])
}

function offsetRange(broker: OttlaBroker, name: string): Promise<unknown[]> {
  const offsetAt = async (timestamp: number): Promise<unknown> => {
    const request = { replicaId: -1, topics: [{ name, partitions: [{ timestamp }] }] }
    const { topics } = await withConnection(broker, (connection) => connection.call(listOffsetsApi, 5, request))
    return topics[0]?.partitions[0]?.offset
  }
  return Promise.all([offsetAt(-2), offsetAt(-1)])
}
