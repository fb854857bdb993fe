import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { checkStaticConfig, ignoredWarning, listProblems } from './static-config.ts'

const messagesOf = (config: Record<string, string>): string[] =>
  checkStaticConfig(config).problems.map(({ message }) => message)

describe('static broker configs', () => {
  const kafkaKeys = readFileSync(new URL('kafka-broker-keys.txt', import.meta.url), 'utf8')
    .trim()
    .split('\n')
    .slice(1)

  it('knows every key of Kafka 3 and 4', () => {
    assert.equal(kafkaKeys.length, 409)
    assert.deepEqual(
      kafkaKeys.filter((key) => messagesOf({ [key]: '1' })[0]?.startsWith('Unknown')),
      [],
    )
  })

  it('refuses security configs without quoting their values', () => {
    const keys = kafkaKeys.filter((key) =>
      /^(ssl|sasl(?!\.(kerberos|login|mechanism))|authorizer|security|principal)\./.test(key),
    )
    for (const key of [...keys, 'super.users', 'listener.name.a.plain.sasl.jaas.config']) {
      const message = messagesOf({ [key]: 'hunter2' }).join()
      assert.ok(message.startsWith(`${key} is not supported: `) && !message.includes('hunter2'), key)
    }
  })

  it('refuses a missing protection only when it is turned on', () => {
    for (const [key, on, off] of [
      ['remote.log.storage.system.enable', 'true', 'False'],
      ['security.inter.broker.protocol', 'SSL', 'PLAINTEXT'],
      ['create.topic.policy.class.name', 'a.Policy', ''],
      ['max.connections.per.ip.overrides', '192.0.2.1:0', ''],
    ] as const) {
      assert.deepEqual(
        [on, off].map((value) => messagesOf({ [key]: value }).length),
        [1, 0],
        key,
      )
    }
  })

  it('ignores an invalid remote.* value, as earlier releases did', () => {
    const name = 'remote.log.manager.task.interval.ms'
    assert.deepEqual(checkStaticConfig({ [name]: '5' }), { config: { [name]: '5' }, ignored: [], problems: [] })
    const { config, ignored, problems } = checkStaticConfig({ [name]: '0' })
    assert.deepEqual([config, ignored.length, problems], [{}, 1, []])
  })

  it('ignores an invalid value for the creation of dead-letter topics, as earlier releases did', () => {
    const name = 'errors.deadletterqueue.auto.create.topics.enable'
    assert.deepEqual(checkStaticConfig({ [name]: 'true' }), { config: { [name]: 'true' }, ignored: [], problems: [] })
    const { config, ignored, problems } = checkStaticConfig({ [name]: 'yes' })
    assert.deepEqual([config, ignored.length, problems], [{}, 1, []])
  })

  it('lists ignored configs in one warning', () => {
    const { config, ignored } = checkStaticConfig({ 'node.id': '1', 'process.roles': 'broker', 'broker.id': '1' })
    assert.deepEqual(config, {})
    assert.equal(
      ignoredWarning(ignored),
      'Ignored Kafka settings: node.id, broker.id (brokers are numbered from 0); process.roles (there is no ZooKeeper or KRaft quorum)',
    )
  })

  it('corrects the letter case of enumerated values, and nothing else', () => {
    const same = { 'broker.rack': 'ZSTD', 'num.partitions': ' 03', 'delete.topic.enable': 'TRUE' }
    const given = { 'log.cleanup.policy': 'Compact, DELETE', 'log.message.timestamp.type': 'logappendtime' }
    assert.deepEqual(checkStaticConfig({ ...same, ...given }).config, {
      ...same,
      'log.cleanup.policy': 'compact, delete',
      'log.message.timestamp.type': 'LogAppendTime',
    })
  })

  it('applies a superseded config where its successor is unset', () => {
    const after = { 'log.message.timestamp.after.max.ms': '5' }
    const { config } = checkStaticConfig({ ...after, 'log.message.timestamp.difference.max.ms': '9' })
    assert.deepEqual(config, { ...after, 'log.message.timestamp.before.max.ms': '9' })
  })

  it('suggests names and reports every conflict', () => {
    const typos = { 'num.io.thread': '1', 'retention.ms': '1', NUM_PARTITIONS: '1' }
    assert.deepEqual(
      messagesOf(typos).map((message) => /mean (.*)\?/.exec(message)?.[1]),
      ['num.io.threads', 'log.retention.ms', 'num.partitions'],
    )
    assert.equal(messagesOf({ 'socket.request.max.bytes': '1', 'group.max.session.timeout.ms': '1' }).length, 2)
    assert.equal(messagesOf({ 'socket.request.max.bytes': '1', 'message.max.bytes': 'x' }).length, 1)
    assert.equal(listProblems(Array<string>(52).fill('x'), ';'), `${'x;'.repeat(50)}and 2 more`)
  })
})
