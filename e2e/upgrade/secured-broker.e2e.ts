/** This checkout opens what the first release could not write: a journal, transactions and Users. */
import assert from 'node:assert/strict'
import { pbkdf2Sync } from 'node:crypto'
import { readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describeAclsApi } from '../../broker/protocol/messages/29-describe-acls.ts'
import { createAclsApi } from '../../broker/protocol/messages/30-create-acls.ts'
import { alterUserScramCredentialsApi } from '../../broker/protocol/messages/51-alter-user-scram-credentials.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { saslLogin } from '../../broker/testing/sasl-client.ts'
import { ANY_ACL } from '../../broker/testing/secured-cluster.ts'
import { send } from '../bench/generator/producer.ts'
import { createTopic, withConnection } from '../bench/generator/topic.ts'
import type { Address } from '../bench/wire-client.ts'
import { WorkerClient } from '../interop/client.ts'
import { assertCommitted, openProducer, type TransactionalProducer } from '../interop/transactional-client.ts'
import { clientTraits } from '../interop/world.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { freePort } from '../../common/testing/net.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { buildsSinceFormat, JOURNAL_BUILD, releasedCheckout } from '../lib/released.ts'
import { BROKER_CONFIG, eventuallyEqual } from './fixture.ts'

const JOURNALED = Array.from({ length: 200 }, (_, index) => `record ${index}`)
/** Allows Read. */
const ACL = { principal: 'User:app', host: '*', operation: 3, permissionType: 3 }
const ACL_TOPIC = { resourceType: 2, resourceName: 'orders' }
const LITERAL = 3

for (const { name, commit } of buildsSinceFormat(2))
  describe(`a standalone upgrade of a secured broker from ${name}, after kill -9`, () => defineTests(commit))
describe('a standalone upgrade of a secured broker from a build before 0.2.0, after kill -9', () => {
  defineTests(JOURNAL_BUILD)
})

function defineTests(commit: string): void {
  const cleanup = new AsyncDisposableStack()
  let broker: OttlaBroker
  let secure: Address
  let java: WorkerClient
  let producer: TransactionalProducer
  after(() => cleanup.disposeAsync())

  before(async () => {
    const checkout = await releasedCheckout(commit)
    const tools = await KafkaTools.open()
    const folder = cleanup.adopt(makeRunFolder('upgrade-secured'), (path) => rmSync(path, { recursive: true }))
    const port = await freePort(4)
    const file = join(folder, 'ottla.yaml')
    const listener = { name: 'SECURE', port: port + 2, tls: {}, authentication: ['SCRAM-SHA-256'] }
    const security = { authorization: 'Enforce', superUsers: ['User:admin', 'User:ANONYMOUS'], httpsPort: port + 3 }
    const passwordFile = join(folder, 'admin.password')
    writeFileSync(passwordFile, 'admin-secret')
    writeFileSync(file, JSON.stringify({ security, listeners: [listener], users: [{ name: 'admin', passwordFile }] }))
    broker = new OttlaBroker({ folder, config: BROKER_CONFIG }, port, port + 1)
    await broker.start({ checkout, args: [file] })
    cleanup.defer(() => broker.stop())
    const ca = readFileSync(join(folder, 'data', 'security', 'cluster-ca.crt'), 'utf8')
    secure = { host: broker.host, port: listener.port, ca }
    java = new WorkerClient(clientTraits.java, 'java', tools.javaArgs('client-worker', [broker.bootstrap]))
    cleanup.defer(() => java.close())

    await createUser(secure)
    await createTopic(broker, 'orders', 2, 1)
    producer = cleanup.use(await openProducer(java, 'orders'))
    await producer.begin('orders', 'committed')
    await producer.commit()
    await producer.begin('orders', 'aborted')
    await producer.abort()
    await producer.begin('orders', 'open')
    await producer.sendOffset('billing', 'orders', 1)
    await crashWithJournal(broker)
    await broker.start({ args: [file] })
  })

  it('replays the journal', () => assertCommitted(java, 'journaled', JOURNALED))

  it('keeps committed and aborted transactions, and commits an open one with its offsets', async () => {
    await producer.commit()
    await assertCommitted(java, 'orders', ['committed', 'open'])
    await eventuallyEqual(() => java.call('committed', { group: 'billing' }), [['orders', 0, 1]])
  })

  it("keeps the CA, and a User's password and ACLs", async () => {
    const login = await withConnection(secure, (connection) => saslLogin(connection, 'SCRAM-SHA-256', 'app', 'secret'))
    assert.equal(login.error, 'NONE')
    const { resources } = await withConnection(broker, (connection) => connection.call(describeAclsApi, 3, ANY_ACL))
    assert.deepEqual(resources, [{ ...ACL_TOPIC, patternType: LITERAL, acls: [ACL] }])
  })
}

/** Through the admin APIs, because each start would recreate a user of the config file. */
async function createUser(address: Address): Promise<void> {
  const salt = Buffer.from('salt')
  const saltedPassword = pbkdf2Sync('secret', salt, 4096, 32, 'sha256')
  await withConnection(address, async (connection) => {
    assert.equal((await saslLogin(connection, 'SCRAM-SHA-256', 'admin', 'admin-secret')).error, 'NONE')
    const password = await connection.call(alterUserScramCredentialsApi, 0, {
      upsertions: [{ name: 'app', mechanism: 1, iterations: 4096, salt, saltedPassword }],
    })
    const acl = await connection.call(createAclsApi, 3, {
      creations: [{ ...ACL_TOPIC, resourcePatternType: LITERAL, ...ACL }],
    })
    assert.deepEqual([password.results[0]?.errorCode, acl.results[0]?.errorCode], [0, 0])
  })
}

/** Also cuts the last batch from a segment, as a power loss may, so that only the journal has it. */
async function crashWithJournal(broker: OttlaBroker): Promise<void> {
  await createTopic(broker, 'journaled', 2, 1)
  const batches = JOURNALED.map((value) => encodeBatch({ records: [{ key: null, value, timestamp: Date.now() }] }))
  await withConnection(broker, async (connection) => {
    for (const records of batches) {
      const partitionData = [0, 1].map((index) => ({ index, records }))
      await send(connection, 'journaled', partitionData)
    }
  })
  await broker.kill()
  const segment = join(broker.dataFolder, 'journaled-0', `${'0'.repeat(20)}.log`)
  truncateSync(segment, Math.min(statSync(segment).size, Buffer.concat(batches.slice(0, -1)).length))
}
