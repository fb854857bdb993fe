/**
 * Consumer groups of the protocol of KIP-848 (`group.protocol=consumer`), with each client that speaks it. kafkajs does not,
 * nor does the librdkafka 2.0 of Debian's confluent-kafka for Python.
 */
import assert from 'node:assert/strict'

import { type DescribedGroup, keysOf, TestGroup } from './group-members.ts'
import { comeAndGo, comesBack, joinStatic, takesOnlyWhatMoves } from './group-scenarios.ts'
import { topicName, world, type WorkerName } from './world.ts'

const consumerClients: readonly WorkerName[] = [
  'java',
  'java-4.4',
  '@confluentinc/kafka-javascript',
  '@platformatic/kafka',
]

/** @platformatic/kafka has no patterns for the broker, and leaves its group when a static member is closed. */
const fullClients = consumerClients.filter((client) => client !== '@platformatic/kafka')

const settings = { protocol: 'consumer' } as const

/** As ConsumerGroupDescribe tells it: all have arrived at the group's epoch, and have what they should have. */
function assertReconciled(described: DescribedGroup): void {
  assert.equal(described.type, 'Consumer')
  assert.equal(described.targetAssignmentEpoch, described.groupEpoch)
  for (const member of described.members) {
    assert.equal(member.memberEpoch, described.groupEpoch)
    assert.equal(member.upgraded, true)
    assert.deepEqual(keysOf(member.target ?? []), keysOf(member.partitions))
  }
}

const tool = async (
  name: 'kafka-groups' | 'kafka-consumer-groups' | 'kafka-configs',
  ...args: string[]
): Promise<string> =>
  (await world().tools.runOk(name, ['--bootstrap-server', world().broker.bootstrap, ...args])).stdout

describe('groups of the consumer protocol (KIP-848)', () => {
  for (const client of consumerClients) {
    it(`${client}: three members; one leaves, one is killed, one comes; all start again where they committed`, async () => {
      await TestGroup.use(`consumer-${client}`, 6, async (group) => {
        await comeAndGo(group, client, settings, assertReconciled)
      })
    })

    it(`${client}: only what moves is taken from its owner`, async () => {
      await TestGroup.use(`moves-${client}`, 6, async (group) => {
        await takesOnlyWhatMoves(group, client, settings)
      })
    })

    it(`${client}: the broker's assignors, uniform and range; one that it does not have`, async () => {
      await TestGroup.use(`assignors-${client}`, 3, async (group) => {
        const other = await world().createTopic(topicName('assignors-other'), { partitions: 3 })
        group.addTopic(other, 3)
        const topics = [group.topic, other]
        await group.write(2)
        const shares = async (remoteAssignor: string): Promise<string[]> => {
          await group.joinAll([client, client], { ...settings, topics, remoteAssignor })
          const described = await group.settle(remoteAssignor === 'uniform')
          assertReconciled(described)
          assert.equal(described.assignor, remoteAssignor)
          await group.commitAll()
          const found = group.alive.map(({ assigned }) =>
            topics.map((topic) => [...assigned].filter((key) => key.startsWith(`${topic} `)).length).join(),
          )
          await group.leave()
          return found.sort()
        }
        assert.deepEqual(await shares('range'), ['1,1', '2,2'])
        // Three each: of which topic is left to the assignor.
        await shares('uniform')
        const wrong = { ...settings, topics, remoteAssignor: 'of-another-make' }
        await group.joinInVain(client, wrong, 'UNSUPPORTED_ASSIGNOR')
      })
    })
  }

  for (const client of fullClients) {
    it(`${client}: a static member comes back; one that was killed only after its session`, async () => {
      await TestGroup.use(`consumer-static-${client}`, 6, async (group) => {
        // A successor has to start within the session timeout, and on a busy machine a JVM takes longer than this suite's 6 s.
        const session = ['--add-config', 'consumer.session.timeout.ms=25000']
        await tool('kafka-configs', '--alter', '--entity-type', 'groups', '--entity-name', group.id, ...session)
        await group.write(5)
        const members = await joinStatic(group, client, settings)
        await group.commitAll()
        const { groupEpoch } = await group.describe()
        for (const instanceId of ['one', 'two']) {
          const described = await comesBack(group, members, instanceId, settings, (member) => group.leave(member))
          assertReconciled(described)
          assert.equal(described.groupEpoch, groupEpoch)
        }
        await members.get('two')?.kill()
        await group.joinInVain(client, { ...settings, instanceId: 'two' }, 'UNRELEASED_INSTANCE_ID')
        await group.settle()
        await group.join(client, { ...settings, instanceId: 'two' })
        assertReconciled(await group.settle())
        await group.write(1)
        await group.commitAll()
      })
    })

    it(`${client}: a pattern; a topic that is made later is picked up`, async () => {
      await TestGroup.use(`pattern-${client}`, 3, async (group) => {
        await group.write(5)
        await group.joinAll([client, client], { ...settings, pattern: `^${group.topic}.*` })
        await group.settle()
        await group.commitAll()
        group.addTopic(await world().createTopic(`${group.topic}-later`, { partitions: 3 }), 3)
        assertReconciled(await group.settle())
        await group.write(5)
        await group.commitAll()
      })
    })

    it(`${client}: a group changes its protocol member by member, and back`, async function () {
      this.timeout(180_000)
      await TestGroup.use(`migration-${client}`, 6, async (group) => {
        await group.write(5)
        await group.joinAll([client, client, client], { assignor: 'range' })
        assert.equal((await group.settle()).type, 'Classic')
        await group.commitAll()
        for (const protocol of ['consumer', 'classic'] as const) {
          for (const [index, old] of group.alive.entries()) {
            await group.leave(old)
            await group.join(client, { assignor: 'range', protocol })
            const described = await group.settle()
            const isConsumer = protocol === 'consumer' || index < 2
            assert.equal(described.type, isConsumer ? 'Consumer' : 'Classic')
            if (isConsumer) {
              const upgraded = described.members.filter((member) => member.upgraded === true).length
              assert.equal(upgraded, protocol === 'consumer' ? index + 1 : 2 - index)
            }
            await group.write(2)
            await group.commitAll()
          }
        }
      })
    })
  }

  it("Kafka's tools list and describe them", async () => {
    await TestGroup.use('consumer-tools', 6, async (group) => {
      await group.write(5)
      const [, static_] = [
        await group.join('java', settings),
        await group.join('java', { ...settings, instanceId: 'one' }),
      ]
      const described = await group.settle()
      await group.commitAll()
      const epoch = String(described.groupEpoch)
      const describe = (...args: string[]): Promise<string> =>
        tool('kafka-consumer-groups', '--describe', '--group', group.id, ...args)

      assert.match(await tool('kafka-groups', '--list'), new RegExp(`${group.id}\\s+Consumer\\s+consumer`))
      assert.match(
        await tool('kafka-consumer-groups', '--list', '--state', 'stable', '--type', 'consumer'),
        new RegExp(`${group.id}\\s+Consumer\\s+Stable`),
      )
      const offsets = (await describe()).split('\n').filter((line) => line.startsWith(group.id))
      assert.equal(offsets.length, 6)
      for (const line of offsets) assert.match(line, /\s5\s+5\s+0\s+\S+/)
      assert.match(await describe('--state', '--verbose'), new RegExp(`uniform\\s+Stable\\s+${epoch}\\s+${epoch}\\s+2`))
      const members = (await describe('--members', '--verbose')).split('\n').filter((line) => line.startsWith(group.id))
      assert.equal(members.length, 2)
      const partitions = [...static_.assigned].map((key) => key.split(' ')[1]).join()
      const line = members.find((one) => /\sone\s/.test(one)) ?? ''
      assert.match(line, new RegExp(`\\s${epoch}\\s.*${group.topic}:${partitions}.*\\s${epoch}\\s`), members.join('\n'))
    })
  })
})
