/** Workers that log in over TLS, with the ACLs that docs/use/share-groups.md lists. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bindingOf } from '../../broker/admin/users/acl-bindings.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { aclOf } from '../../broker/security/authorization/acl.ts'
import { RawClient } from '../../broker/testing/raw-client.ts'
import { saslLogin } from '../../broker/testing/sasl-client.ts'
import { freePort } from '../../common/testing/net.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { produceBody, Session, TIMEOUT_MS, valuesOf } from '../differential/session.ts'
import { chosenBrokerKind } from '../lib/broker.ts'
import { Ledger } from './ledger.ts'
import { openPython } from './python.ts'
import { SingleBroker } from './single-broker.ts'

const PASSWORD = 'test-password'
const READ_GROUP = { resourceType: 'Group', name: 'jobs', operations: ['Read'] }
const READ_TOPIC = { resourceType: 'Topic', name: 'jobs', operations: ['Read'] }
const ACLS = {
  admin: [],
  worker: [READ_GROUP, READ_TOPIC],
  'without-group': [READ_TOPIC],
  'without-topic': [READ_GROUP, { ...READ_TOPIC, operations: ['Describe'] }],
}

describe('a secured cluster', () => {
  if (chosenBrokerKind() !== 'ottla') return
  let world: SingleBroker
  let admin: Session
  let port: number
  let directory: string

  const caFile = (): string => join(directory, 'data/security/cluster-ca.crt')
  const write = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text)
    return join(directory, name)
  }
  const produce = (values: readonly string[]): Promise<unknown> => {
    const records = encodeBatch({ records: values.map((value) => ({ timestamp: Date.now(), key: null, value })) })
    return admin.require('Produce', 9, produceBody('jobs', records))
  }
  const consumeAs = async (user: string): Promise<string> => {
    const properties = [
      'security.protocol=SASL_SSL',
      'sasl.mechanism=SCRAM-SHA-512',
      'ssl.truststore.type=PEM',
      `ssl.truststore.location=${caFile()}`,
      `sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${PASSWORD}";`,
    ]
    const { stdout, stderr } = await world.tools.run('kafka-console-share-consumer', [
      ...[
        '--bootstrap-server',
        `127.0.0.1:${port}`,
        '--command-config',
        write('client.properties', properties.join('\n')),
      ],
      // The client reports a refused FindCoordinator only once its poll has ended.
      ...['--topic', 'jobs', '--group', 'jobs', '--max-messages', '1', '--timeout-ms', '20000'],
    ])
    return stdout + stderr
  }

  before(async () => {
    port = await freePort(1)
    world = await SingleBroker.start({}, (folder) => {
      directory = folder
      const passwordFile = write('password', PASSWORD)
      const config = {
        security: { authorization: 'Enforce', superUsers: ['User:admin'], httpsPort: 0 },
        listeners: [{ name: 'SASL', port, tls: {}, authentication: ['PLAIN', 'SCRAM-SHA-512'] }],
        users: Object.entries(ACLS).map(([name, acls]) => ({ name, passwordFile, acls })),
      }
      return ['--config', write('ottla.yaml', JSON.stringify(config))]
    })
    admin = new Session(port, async () => {
      const client = await RawClient.connect(port, { tls: { ca: readFileSync(caFile()) } })
      assert.equal((await saslLogin(client, 'PLAIN', 'admin', PASSWORD)).error, 'NONE')
      return client
    })
    const configs = (values: Readonly<Record<string, string>>) =>
      Object.entries(values).map(([name, value]) => ({ name, value }))
    const topic = { numPartitions: 1, replicationFactor: 1 }
    const topics = [
      { ...topic, name: 'jobs' },
      { ...topic, name: 'dlq.jobs', configs: configs({ 'errors.deadletterqueue.group.enable': 'true' }) },
    ]
    await admin.require('CreateTopics', 7, { topics, timeoutMs: TIMEOUT_MS })
    const groupConfigs = configs({
      'share.auto.offset.reset': 'earliest',
      'errors.deadletterqueue.topic.name': 'dlq.jobs',
    })
    await admin.require('IncrementalAlterConfigs', 1, {
      resources: [{ resourceType: 32, resourceName: 'jobs', configs: groupConfigs }],
    })
  })
  after(async () => {
    await admin.close()
    await world.stop()
  })

  it('serves Java only with Read on the group and on the topic', async () => {
    await produce(['secret'])
    for (const [user, refusal] of Object.entries({
      'without-group': /GroupAuthorization/,
      'without-topic': /TopicAuthorization/,
    })) {
      const output = await consumeAs(user)
      assert.match(output, refusal)
      assert.doesNotMatch(output, /^secret$/m)
    }
    assert.match(await consumeAs('worker'), /^secret$/m)
  })

  it('serves Python, and writes its dead letters once it may write to their topic', async () => {
    await using cleanup = new AsyncDisposableStack()
    const letterCount = async (): Promise<unknown> => {
      const topics = [{ name: 'dlq.jobs', partitions: [{ timestamp: -1 }] }]
      return valuesOf(await admin.require('ListOffsets', 7, { replicaId: -1, topics }), /^offset$/)[0]
    }
    await produce(['invalid 1', 'ok 2'])
    const settings = ['security.protocol=SASL_SSL', 'sasl.mechanism=SCRAM-SHA-512', `ssl.ca.location=${caFile()}`]
    const login = ['sasl.username=worker', `sasl.password=${PASSWORD}`]
    const ledger = new Ledger()
    const worker = (await openPython())([`127.0.0.1:${port}`, 'jobs', 'jobs', ...settings, ...login], (line) =>
      ledger.add(line),
    )
    cleanup.defer(async () => {
      await worker.stop()
    })
    await waitFor('an acceptance', 60_000, () => {
      assert.equal(worker.exited, undefined, worker.recentErrors())
      return ledger.acceptedCount > 0 || undefined
    })
    await world.waitForMetrics('jobs', { pending_dead_letters: 1 })
    assert.equal(await letterCount(), 0)

    const creations = [bindingOf(aclOf('worker', { resourceType: 'Topic', name: 'dlq.jobs' }, 'Write'))]
    await admin.require('CreateAcls', 3, { creations })
    await world.waitForMetrics('jobs', { dead_lettered_records_total: 1, lag: 0 })
    assert.equal(await letterCount(), 1)
  })
})
