import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { BrokerServer } from '../../broker/broker-server.ts'
import { offsetCommitApi } from '../../broker/protocol/messages/08-offset-commit.ts'
import { findCoordinatorApi } from '../../broker/protocol/messages/10-find-coordinator.ts'
import { saslLogin } from '../../broker/testing/sasl-client.ts'
import type { AclRule, UserSpec } from '../../crds/types/user.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { createTopic, produce } from './testing/requests.ts'
import { SecuredPods } from './testing/secured-pods.ts'

const PASSWORD = 'pass:wörd'
const RECORDS = '/api/v1/topics/t/records'

describe('the web console of a secured broker', function () {
  this.timeout(30_000)
  let pods: SecuredPods
  let server: BrokerServer

  const start = async (plaintext: string): Promise<void> => {
    const file = join(pods.directory, 'server.pem')
    const web = { certFile: file, keyFile: file, port: 0 }
    server = await pods.restart(0, { plaintext, authorization: 'Enforce', superUsers: ['User:admin'], web })
  }
  const basic = (user: string, password = PASSWORD): string =>
    `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`
  const https = async (path: string, authorization = '', postHeaders?: object): Promise<string> => {
    const request = get({
      host: '127.0.0.1',
      port: server.httpsPort,
      path,
      ca: pods.cas.cluster.cert,
      method: postHeaders ? 'POST' : 'GET',
      headers: { authorization, ...postHeaders },
    })
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    return `${String(response.statusCode)} ${await text(response)}`
  }
  const http = async (path: string): Promise<string> => {
    const headers = { authorization: basic('admin'), 'x-forwarded-proto': 'https', connection: 'close' }
    const response = await fetch(`http://127.0.0.1:${server.httpPort}${path}`, { headers })
    return `${response.status} ${await response.text()}`
  }

  before(async () => {
    pods = await new SecuredPods().open(1)
    const topic: AclRule = { resourceType: 'Topic', name: 't', operations: ['Describe'] }
    const users: Record<string, UserSpec> = {
      topics: { acls: [topic, { ...topic, resourceType: 'Cluster', name: 'kafka-cluster' }] },
      groups: { acls: [{ ...topic, resourceType: 'Group', name: 'g' }] },
      pod: { serviceAccountName: 'pod', acls: [{ ...topic, operations: ['Read'] }] },
    }
    for (const [name, spec] of Object.entries(users))
      await pods.store.create({ kind: 'User', metadata: { namespace: pods.store.namespace, name }, spec })
    await start('Enabled')
    for (const user of ['admin', 'topics', 'groups']) await server.broker.scramAdmin?.setPassword(user, PASSWORD)
    const admin = await pods.connect('SASL')
    await saslLogin(admin, 'PLAIN', 'admin', PASSWORD)
    await createTopic(admin, 1)
    await produce(admin, Buffer.from('confidential'))
    await waitFor('a commit', 20_000, async () => {
      await admin.call(findCoordinatorApi, 3, { key: 'g' })
      const { topics } = await admin.call(offsetCommitApi, 8, {
        groupId: 'g',
        topics: [{ name: 't', partitions: [{}] }],
      })
      return topics[0]?.partitions[0]?.errorCode === 0 || undefined
    })
  })
  after(() => pods.close())

  it('requires valid credentials over HTTPS', async () => {
    for (const path of ['/', '/metrics', RECORDS]) assert.match(await https(path), /^401/)
    const expired = `Bearer ${await pods.serviceAccountToken('pod', -600)}`
    for (const header of [basic('admin', 'wrong'), basic(PASSWORD), 'Basic !', expired])
      assert.match(await https(RECORDS, header), /^401/)
    assert.match(await https('/', basic('topics')), /^200/)
  })

  it('shows records only with Read, and audits that without secrets', async () => {
    assert.match(await https(RECORDS, `Bearer ${await pods.serviceAccountToken('pod')}`), /^200.*confidential/)
    assert.match(await https(RECORDS, basic('topics')), /^403/)
    assert.match(pods.log.join(''), /"Allowed".*:pod".*"HTTPS".*"Read","resource":"Topic:t"/)
    assert.doesNotMatch(pods.log.join(''), /wörd|confidential/)
  })

  it('hides topics and groups without Describe', async () => {
    for (const [user, path, expected] of [
      ['topics', 'topics', /"total":1,/],
      ['topics', 'overview', /"webUrl":"https:.*"topicCount":1,.*"groupCount":0/],
      ['topics', 'groups', /"total":0/],
      ['topics', 'group?id=g', /^403/],
      ['groups', 'topics/t', /^403/],
      ['groups', 'topics/absent', /^403/],
      ['groups', 'group?id=g', /"partitions":\[\]/],
      ['admin', 'group?id=g', /"topicName":"t"/],
    ] as const) {
      assert.match(await https(`/api/v1/${path}`, basic(user)), expected)
    }
  })

  it('previews a rebalance with Describe, runs one with Alter, and audits that', async () => {
    const json = { 'content-type': 'application/json' }
    for (const [user, path, headers, expected] of [
      ['groups', '', undefined, /^403/],
      ['groups', '/preview', json, /^403/],
      ['topics', '/execute', json, /^403.*Alter/],
      ['topics', '/cancel', json, /^403.*Alter/],
      ['admin', '/execute', undefined, /^405/],
      ['admin', '/execute', {}, /^415/],
      ['admin', '/execute', { ...json, origin: 'https://other.invalid' }, /^403.*CROSS_SITE/],
      ['topics', '', undefined, /^200 {"requests":{}/],
      ['topics', '/preview', json, /^200 {"requests":{"preview":"/],
      ['admin', '/execute', json, /^200.*"execute":"/],
    ] as const) {
      assert.match(await https(`/api/v1/balance${path}`, basic(user), headers), expected)
    }
    assert.match(pods.log.join(''), /"Allowed".*:admin".*balance\/execute".*"Alter"/)
  })

  it('is ANONYMOUS over HTTP, and closes there with the plaintext listener', async () => {
    assert.match(await http(RECORDS), /^403.*FORBIDDEN/)
    assert.match(await http('/api/v1/topics'), /^200 {"total":0/)
    await start('Disabled')
    for (const path of ['/', '/api/v1/brokers']) assert.match(await http(path), /^403.*PLAINTEXT_DISABLED/)
    assert.match(await http('/readyz'), /^200/)
    assert.match(await http('/metrics'), /ottla_audit_events_total{outcome="Denied"} 0/)
  })
})
