/** Every way to log in to Kafka, with the rights that the manual lists, and each way in which that fails. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { loopbackCertificate } from '../../common/testing/certificate.ts'
import { freePort } from '../../common/testing/net.ts'
import { sleep } from '../../common/testing/wait.ts'
import { SOURCE_AUTHENTICATIONS } from '../../crds/types/mirror.ts'
import { numbered, untilEqual } from './client.ts'
import { sourceKafka } from './hooks.ts'
import { Ottla } from './ottla.ts'
import { documentedRights } from './rights.ts'
import { PASSWORD, SESSION_MS, USER } from './source-kafka.ts'

const EARLIEST = { 'auto.offset.reset': 'earliest' }

describe('logins', () => {
  it('of each kind copy records and group offsets, for longer than a session lasts', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const ottla = await Ottla.start()
    const mirrors = SOURCE_AUTHENTICATIONS.map((kind) => {
      const name = `login-${kind.toLowerCase()}`
      const login = kind === 'None' ? { bootstrapServers: [source.bootstrap], tls: false } : kafka.login(kind)
      return { name, source: login, topics: [name], groups: [name] }
    })
    for (const { name } of mirrors) {
      await source.createTopic(name)
      await source.send(name, numbered('first', 5))
      await source.consume(name, name, 3, EARLIEST)
    }
    ottla.mirror(...mirrors)
    for (const { name } of mirrors) await ottla.client.untilCopied(source, name)
    await sleep(2 * SESSION_MS)
    for (const { name } of mirrors) await source.send(name, numbered('second', 5))
    for (const { name } of mirrors) {
      await ottla.client.untilCopied(source, name)
      await untilEqual(`the group ${name}`, () => ottla.client.groupOffsets(name), { [`${name}-0`]: 3 })
      await ottla.untilHealthy(name)
    }
    assert.doesNotMatch(ottla.log(), /SourceUnreachable|AuthenticationFailed/)
  })

  it('that fail are named, disturb no other Mirror, and recover without a restart', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const ottla = await Ottla.start()
    const file = (name: string, content: string): string => {
      writeFileSync(join(ottla.directory, name), content)
      return join(ottla.directory, name)
    }
    const stranger = await loopbackCertificate()
    const passwordFile = file('password', 'wrong-horse')
    const strangerFiles = { certFile: file('stranger.crt', stranger.cert), keyFile: file('stranger.key', stranger.key) }
    const cases = [
      ['scram', 'AuthenticationFailed', { ...kafka.login(), passwordFile }],
      ['plain', 'AuthenticationFailed', { ...kafka.login('PLAIN'), passwordFile }],
      ['ca', 'TlsFailed', { ...kafka.login(), caFile: file('stranger-ca.crt', stranger.ca) }],
      ['host-name', 'TlsFailed', { ...kafka.login(), bootstrapServers: [`localhost:${kafka.ports.sasl}`] }],
      ['certificate', 'TlsFailed', { ...kafka.login('TLS'), ...strangerFiles }],
      ['closed-port', 'SourceUnreachable', { ...kafka.login(), bootstrapServers: [`127.0.0.1:${await freePort()}`] }],
    ] as const
    const topics = ['failing-scram', 'failing-plain', 'beside-failing']
    for (const topic of topics) {
      await source.createTopic(topic)
      await source.send(topic, numbered('first', 5))
    }
    ottla.mirror(
      { name: 'healthy', source: kafka.login(), topics: ['beside-failing'] },
      { name: 'absent', source: { bootstrapServers: [source.bootstrap], tls: false }, topics: ['absent'] },
      ...cases.map(([name, , login]) => ({ name, source: login, topics: [`failing-${name}`] })),
    )
    for (const [name, reason] of cases) await ottla.untilProblem(name, reason)
    await ottla.untilProblem('absent', 'TopicNotFound', 'absent')
    assert.ok(!(await source.topics()).includes('absent'), 'the mirror created a topic on the source')
    await ottla.client.untilCopied(source, 'beside-failing')
    assert.deepEqual(await ottla.client.topics(), ['beside-failing'])
    const shown = JSON.stringify(await ottla.mirrors())

    writeFileSync(passwordFile, PASSWORD)
    for (const topic of topics) await ottla.client.untilCopied(source, topic)
    await ottla.untilHealthy('scram')
    const metadata = readFileSync(join(ottla.directory, 'data', 'broker-0', 'ottla-metadata-snapshot'), 'latin1')
    assert.doesNotMatch(shown + ottla.log() + metadata, /horse|PRIVATE KEY/)
  })

  for (const { resourceType, operation } of documentedRights().filter((right) => right.resourceType === 'Topic')) {
    it(`without ${operation} on a topic report that topic, and copy the others`, async () => {
      const kafka = await sourceKafka()
      const source = kafka.client
      const [denied, allowed] = [`no-${operation}-denied`, `no-${operation}-allowed`]
      const acl = { principal: `User:${USER}`, resourceType, name: denied, operation, isDenied: true }
      await source.addAcl(acl)
      for (const topic of [denied, allowed]) {
        await source.createTopic(topic)
        await source.send(topic, numbered('first', 5))
      }
      const ottla = await Ottla.start()
      ottla.mirror({ name: 'kafka', source: kafka.login(), topics: [`no-${operation}-*`] })
      await ottla.untilProblem('kafka', 'NotAuthorized', denied)
      await ottla.client.untilCopied(source, allowed)
      await source.removeAcl(acl)
      await ottla.client.untilCopied(source, denied)
      await ottla.untilHealthy('kafka')
    })
  }
})
