/** Disaster recovery between two standalone clusters, as in the manual. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../common/testing/net.ts'
import { numbered, READ_COMMITTED, untilEqual, values } from './client.ts'
import { newDirectory } from './hooks.ts'
import { Ottla } from './ottla.ts'
import { documentedRights } from './rights.ts'
import { PASSWORD, type StandaloneSource, USER } from './source-kafka.ts'

const topic = 'orders'
const group = 'billing'

/** Three brokers with ACLs, and the `source` of a Mirror that has the manual's rights there. */
async function startSecured(): Promise<{ ottla: Ottla; source: StandaloneSource }> {
  const passwordFile = join(newDirectory('credentials'), 'password')
  writeFileSync(passwordFile, PASSWORD)
  const port = await freePort(3)
  const acls = documentedRights().map(({ resourceType, operation }) => {
    return { resourceType, name: '*', operations: [operation] }
  })
  const settings = {
    security: { authorization: 'Enforce', superUsers: ['User:ANONYMOUS'], httpsPort: 0 },
    listeners: [{ name: 'SECURE', port, tls: {}, authentication: ['SCRAM-SHA-512'] }],
    users: [{ name: USER, passwordFile, acls }],
  }
  const ottla = await Ottla.start({ brokers: 3, settings })
  const caFile = join(ottla.directory, 'data', 'security', 'cluster-ca.crt')
  const bootstrapServers = [0, 1, 2].map((brokerId) => `127.0.0.1:${port + brokerId}`)
  return { ottla, source: { bootstrapServers, authentication: 'SCRAM-SHA-512', caFile, username: USER, passwordFile } }
}

describe('Ottla as the source', () => {
  it('is followed through a failover, replaced by force, and gets its topic back', async () => {
    const primary = await startSecured()
    const standby = await Ottla.start({ brokers: 3 })
    const [east, west] = [primary.ottla.client, standby.client]
    const write = async (client: typeof east, prefix: string): Promise<void> => {
      for (const step of ['abort', 'commit'] as const) {
        await client.begin('shop', topic, numbered(`${prefix} ${step}`, 6, 3))
        await client.end('shop', step)
      }
    }
    await east.createTopic(topic, 3)
    await write(east, 'first')
    const consumed = await east.consume(topic, group, 4, { ...READ_COMMITTED, 'auto.offset.reset': 'earliest' })
    standby.mirror({ name: 'east', source: primary.source, topics: ['*'], groups: ['*'] })
    await west.untilCopied(east, topic)
    await primary.ottla.run('brokers', 'stop', '1')
    await write(east, 'second')
    await west.untilCopied(east, topic)
    await west.untilCopied(east, topic, READ_COMMITTED)
    await untilEqual('the group', () => west.groupOffsets(group), await east.groupOffsets(group))

    await primary.ottla.process.kill()
    await standby.promote('east', [topic], '--force')
    standby.mirror()
    await write(west, 'third')
    consumed.push(...(await west.consume(topic, group, 10, READ_COMMITTED)))

    await primary.ottla.restart()
    await east.deleteTopic(topic)
    const back = { bootstrapServers: west.bootstrap.split(','), tls: false }
    primary.ottla.mirror({ name: 'west', source: back, topics: ['*'], groups: ['*'] })
    await east.untilCopied(west, topic)
    await primary.ottla.promote('west', [topic])
    await write(east, 'fourth')
    consumed.push(...(await east.consume(topic, group, 10, READ_COMMITTED)))
    const expected = ['first', 'second', 'third', 'fourth'].flatMap((prefix) => numbered(`${prefix} commit`, 6))
    assert.deepEqual(values(consumed).toSorted(), values(expected).toSorted())
  })
})
