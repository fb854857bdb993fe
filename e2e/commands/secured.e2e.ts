import assert from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../common/testing/net.ts'
import {
  clientFiles,
  CLIENT_MOUNT_PATH,
  type ClientCredential,
} from '../../operator/resources/security/client-files.ts'
import { until, values } from '../mirroring/client.ts'
import { connect, defer, newDirectory, sourceKafka } from '../mirroring/hooks.ts'
import { Ottla } from '../mirroring/ottla.ts'
import { PASSWORD, USER } from '../mirroring/source-kafka.ts'
import { startIdentityProvider } from '../security/identity-provider.ts'
import { Cli } from './cli.ts'

interface Listener {
  readonly address: string
  readonly caFile: string
}

function fileWith(text: string): string {
  const path = join(newDirectory('file'), 'file')
  writeFileSync(path, text)
  return path
}

/** Those of a User's Secret. */
function propertiesOf({ address, caFile }: Listener, credential: ClientCredential): string {
  const ca = caFile && readFileSync(caFile, 'utf8')
  const files = clientFiles(credential, [
    { bootstrapServers: address, ca, authentication: ['SCRAM-SHA-512', 'MTLS', 'OAUTHBEARER'] },
  ])
  return files['client.properties'] ?? assert.fail()
}

function loggedIn(listener: Listener, credential: ClientCredential, edit = (text: string) => text): Cli {
  return new Cli('', fileWith(edit(propertiesOf(listener, credential))))
}

async function securedOttla(oidc?: object[]) {
  const port = await freePort(2)
  const security = { authorization: 'Enforce', superUsers: ['User:ANONYMOUS', 'User:admin'], httpsPort: port + 1, oidc }
  const listeners = [{ name: 'SECURE', port, tls: {}, authentication: [oidc ? 'OAUTHBEARER' : 'SCRAM-SHA-512'] }]
  const users = [{ name: 'admin', passwordFile: fileWith(PASSWORD) }]
  const { client, directory } = await Ottla.start({ settings: { security, listeners, users } })
  const listener = { address: `127.0.0.1:${port}`, caFile: join(directory, 'data/security/cluster-ca.crt') }
  return { ...listener, client, admin: loggedIn(listener, { type: 'password', username: 'admin', password: PASSWORD }) }
}

async function securedKafka() {
  const kafka = await sourceKafka()
  return {
    client: kafka.client,
    admin: new Cli(kafka.client.bootstrap),
    address: `127.0.0.1:${kafka.ports.sasl}`,
    caFile: kafka.login().caFile ?? '',
  }
}

describe('secured commands', () => {
  for (const [name, start] of Object.entries({ Ottla: securedOttla, Kafka: securedKafka })) {
    it(`manage users and ACLs, and name a wrong login, on ${name}`, async () => {
      const cluster = await start()
      const { admin } = cluster
      const credential = { type: 'password', username: 'alice', password: 'a "quoted" \\ one' } as const
      const alice = loggedIn(cluster, credential)
      const settings = {
        'security.protocol': 'SASL_SSL',
        'sasl.mechanism': 'SCRAM-SHA-512',
        'sasl.jaas.config': `org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" password=${JSON.stringify(credential.password)};`,
        'ssl.truststore.type': 'PEM',
        'ssl.truststore.location': cluster.caFile,
      }
      await cluster.client.createTopic('shop.orders')
      await admin.text('user add alice', `${credential.password}\r\n`)
      await admin.text(
        'acl add --allow-principal User:alice --operation read --operation write --topic shop. --resource-pattern-type prefixed',
      )
      await admin.fails('user add alice', 2, /add --yes/, 'other')
      assert.match(await admin.text('user list'), /^alice +SCRAM-SHA-512$/m)
      await alice.text('topic produce shop.orders', 'one')
      assert.deepEqual(values(await connect(cluster.address).read('shop.orders', settings)), ['one'])
      await admin.text('acl delete --principal User:alice --operation write -y')
      assert.deepEqual(await admin.json('acl list --principal User:alice'), {
        acls: [
          {
            principal: 'User:alice',
            permission: 'Allow',
            operation: 'Read',
            resourceType: 'Topic',
            name: 'shop.',
            patternType: 'Prefixed',
            host: '*',
          },
        ],
      })
      await alice.fails('topic produce shop.orders', 2, /AUTHORIZATION_FAILED/, 'two')
      assert.deepEqual(values(await cluster.client.read('shop.orders')), ['one'])
      assert.match(await alice.fails('topic describe shop.orders -o json', 3, /DescribeConfigs/), /"configs":null/)
      await loggedIn(cluster, { ...credential, password: 'wrong' }).fails(
        'topic list',
        2,
        /refused the username or password/,
      )
      await loggedIn({ ...cluster, caFile: '' }, credential).fails(
        'topic list',
        2,
        /TLS with .* failed \((UNABLE|SELF)/,
      )
      assert.match(
        (await new Cli(cluster.address).run('topic list')).stderr,
        /if that port uses TLS, set security.protocol/,
      )
      await admin.text('user delete alice -y')
      await until('the refusal', async () => (await alice.run('topic list')).stderr.includes('refused the username'))
    })
  }

  it('ask an anonymous super user to log in, and take the login from standard input, on Ottla', async () => {
    const cluster = await securedOttla()
    await new Cli(cluster.client.bootstrap).fails('user add bob', 2, /FAILED\); the command did not log in/, 'secret')
    const properties = propertiesOf(cluster, { type: 'password', username: 'admin', password: PASSWORD })
    const cli = new Cli('')
    for (const line of ['user add bob', 'topic produce orders'])
      await cli.fails(`${line} --command-config -`, 2, /standard input cannot hold both/, properties)
    await cli.text(`user add bob --command-config - --password-file ${fileWith('secret')}`, properties)
    const bob = propertiesOf(cluster, { type: 'password', username: 'bob', password: 'secret' })
    await cli.fails('topic create orders --command-config -', 2, /TOPIC_AUTHORIZATION_FAILED\)\n/, bob)
  })

  it('warn when a secured Ottla is restored without its security', async () => {
    const [port, tieredStorageDir] = [await freePort(2), newDirectory('bucket')]
    const listeners = [{ name: 'SECURE', port, tls: {} }]
    const lost = await Ottla.start({ settings: { tieredStorageDir, listeners, security: { httpsPort: port + 1 } } })
    const cli = new Cli(lost.client.bootstrap)
    await cli.text('topic create orders --config remote.storage.enable=true')
    const { clusterId } = (await cli.json('cluster status')) as { clusterId: string }
    await lost.process.stop()
    rmSync(join(lost.directory, 'data'), { recursive: true })
    const log: string[] = []
    const args = ['--tiered-storage-dir', tieredStorageDir, `--restore-from=${clusterId}`]
    await lost.process.start({ args, onLogLine: (line) => log.push(line) })
    assert.match(log.join(), /restored without TLS, logins or ACLs/)
  })

  it('log in with a certificate and with PLAIN, and check the host name, on Kafka', async () => {
    const [kafka, listener] = [await sourceKafka(), await securedKafka()]
    const { certFile = '', keyFile = '' } = kafka.login('TLS')
    const pair = {
      type: 'certificate',
      cert: readFileSync(certFile, 'utf8'),
      key: readFileSync(keyFile, 'utf8'),
    } as const
    const misnamed = { ...listener, address: `localhost:${kafka.ports.mutualTls}` }
    await kafka.client.createTopic('visible')
    await loggedIn(misnamed, pair).fails('topic list', 2, /ALTNAME_INVALID/)
    for (const cli of [
      loggedIn(misnamed, pair, (text) => `${text}ssl.endpoint.identification.algorithm=`),
      loggedIn(
        listener,
        { type: 'password', username: USER, password: PASSWORD },
        (text) => `${text}sasl.mechanism=PLAIN`,
      ),
    ])
      assert.match(await cli.text('topic list'), /visible/)
  })

  it('log in with a token on Ottla', async () => {
    const provider = await startIdentityProvider()
    defer(() => provider.close())
    const caFile = fileWith(provider.ca)
    const cluster = await securedOttla([
      { issuer: provider.issuer, audience: 'kafka', principalPrefix: 'sso:', caFile },
    ])
    const withToken = (token: string) =>
      loggedIn(cluster, { type: 'token' }, (text) => text.replace(`${CLIENT_MOUNT_PATH}/token`, fileWith(token)))
    await withToken('a.b.c').fails('topic list', 2, /refused the token/)
    const issued = (await (await fetch(provider.tokenUrl)).json()) as { access_token: string }
    assert.deepEqual(await withToken(issued.access_token).json('topic list'), { topics: [] })
  })
})
