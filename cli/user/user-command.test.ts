import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '../../common/clock.ts'
import { NodeDisk } from '../../common/disk-node.ts'
import { silentLogger } from '../../common/logger.ts'
import { freePort } from '../../common/testing/net.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import type { Closer } from '../shared/service.ts'
import { Ottla } from '../shared/testing/run-ottla.ts'
import { runStandalone } from '../start/run-standalone.ts'
import { parseStartOptions } from '../start/testing/parse-start-options.ts'

describe('ottla user and acl', () => {
  const closers: Closer[] = []
  let directory: string
  let port: number
  let admin: Ottla

  function file(name: string, text: string): string {
    writeFileSync(join(directory, name), text)
    return join(directory, name)
  }

  function loggedIn(name: string, password: string): Ottla {
    const properties = `security.protocol=SASL_SSL
      ssl.truststore.type=PEM
      ssl.truststore.location=${directory}/data/security/cluster-ca.crt
      sasl.mechanism=SCRAM-SHA-512
      sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="${name}" password="${password}";`
    return new Ottla('-b', `127.0.0.1:${port}`, '--command-config', file(`${name}-${password}`, properties))
  }

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-users-'))
    port = await freePort(2)
    const timers = new TimingWheel(systemClock)
    closers.push(
      () => rmSync(directory, { recursive: true }),
      () => timers.close(),
    )
    const settings = {
      ...{ port: 0, httpPort: 0, dataDir: join(directory, 'data'), config: { 'ottla.journal.bytes': 0 } },
      security: { authorization: 'Enforce', superUsers: ['User:admin'], httpsPort: port + 1 },
      listeners: [{ name: 'SECURE', port, tls: {}, authentication: ['SCRAM-SHA-512'] }],
      users: [{ name: 'admin', passwordFile: file('password', 'secret') }],
    }
    const options = await parseStartOptions([file('ottla.yaml', JSON.stringify(settings))], {})
    Object.assign(options.security ?? {}, { writeAuditLine: () => undefined })
    const disk = new NodeDisk({ syncs: false })
    await runStandalone(
      options,
      { disk, timers, logger: silentLogger, brokerDependencies: () => ({}), explain: (error) => error },
      closers,
    )
    admin = loggedIn('admin', 'secret')
  })

  after(async () => {
    for (const close of closers.reverse()) await close()
  })

  it('add, replace and delete a password', async () => {
    await admin.text('user add bob', 'first\n')
    await admin.exits(2, 'user add bob', /add --yes/, 'second')
    await loggedIn('bob', 'first').text('topic list')
    await admin.exits(0, 'user add bob --mechanism scram-sha-256 -y', /replaces the password/, 'second')
    assert.match(await admin.text('user list'), /^bob +SCRAM-SHA-256,SCRAM-SHA-512$/m)
    await loggedIn('bob', 'second').text('topic list')
    await admin.text('user delete bob -y')
    await loggedIn('bob', 'second').exits(2, 'topic list', /refused the username or password/)
  })

  it('grant and revoke access, and a command names what its rights left undone', async () => {
    const alice = loggedIn('alice', 'hers')
    await admin.text('user add alice', 'hers')
    for (const topic of ['shop.a', 'shop.b']) await admin.text(`topic create ${topic}`)
    await admin.text(
      'acl add --allow-principal User:alice --operation read --operation write --topic shop. --resource-pattern-type prefixed',
    )
    await alice.text('topic produce shop.a', 'one')
    await admin.text('acl delete --principal User:alice --operation write -y')
    assert.match(
      await admin.text('acl list --principal User:alice'),
      /HOST\nUser:alice +Allow +Read +Topic +shop\. +Prefixed +\*\n$/,
    )
    await alice.exits(2, 'topic produce shop.a', /AUTHORIZATION_FAILED/, 'two')
    assert.equal(await alice.text('topic consume shop.a --from-beginning -e'), 'one\n')
    assert.deepEqual(await alice.json('group list'), { groups: [] })
    assert.match(await alice.exits(3, 'topic describe shop.a --json', /needs DescribeConfigs/), /"configs":null/)
    await admin.exits(
      2,
      'acl add --allow-principal User:alice --operation delete --topic= --topic shop.a',
      /applied to all but User:alice Allow Delete Topic {2}Literal/,
    )
    await alice.exits(2, 'topic delete shop.a shop.b -y', /applied only to shop\.a\n.*shop\.b.*AUTHORIZATION/)
  })
})
