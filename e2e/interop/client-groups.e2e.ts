/** Consumer groups of the classic protocol with every client: members come, go and are killed; commits; resumption. */
import assert from 'node:assert/strict'

import { TestGroup } from './group-members.ts'
import { comeAndGo, comesBack, joinStatic, takesOnlyWhatMoves } from './group-scenarios.ts'
import type { WorkerName } from './world.ts'

const everyClient: readonly WorkerName[] = [
  'java',
  'java-4.4',
  'kafkajs',
  '@platformatic/kafka',
  '@confluentinc/kafka-javascript',
  'confluent-kafka-python',
]

/** Others don't tell it. */
const tellsGeneration: readonly WorkerName[] = ['java', 'java-4.4', '@platformatic/kafka']

describe('classic groups of each client', () => {
  for (const client of everyClient) {
    it(`${client}: three members; one leaves, one is killed, one comes; all start again where they committed`, async () => {
      await TestGroup.use(`classic-${client}`, 6, async (group) => {
        await comeAndGo(group, client, {}, ({ type }) => assert.equal(type, 'Classic'))
      })
    })
  }

  it('@platformatic/kafka: a partition that returns before any commit is committed', async () => {
    await TestGroup.use('returns', 2, async (group) => {
      await group.write(5)
      await group.join('@platformatic/kafka')
      await group.readAll()
      const second = await group.join('@platformatic/kafka')
      await group.settle()
      await group.leave(second)
      await group.settle()
      await group.commitAll()
    })
  })

  // kafkajs knows neither static members nor cooperative assignors.
  for (const client of everyClient.filter((name) => name !== 'kafkajs')) {
    it(`${client}: static members come back to what they had, without a rebalance`, async () => {
      await TestGroup.use(`static-${client}`, 6, async (group) => {
        const settings = { sessionTimeoutMs: 45_000 }
        await group.write(5)
        const members = await joinStatic(group, client, settings)
        await group.commitAll()
        const generationOf = async (): Promise<number | undefined> =>
          tellsGeneration.includes(client) ? await group.alive[0]?.generation() : undefined
        const generation = await generationOf()
        // One of them leads.
        for (const instanceId of ['one', 'two']) {
          await comesBack(group, members, instanceId, settings, (member) => member.kill())
        }
        // @platformatic/kafka leaves the group when it is closed, static or not.
        if (client !== '@platformatic/kafka') {
          await comesBack(group, members, 'two', settings, (member) => group.leave(member))
        }
        assert.equal(await generationOf(), generation)

        await members.get('two')?.kill()
        await group.removeStaticMember('two')
        await group.settle()
        await group.write(1)
        await group.commitAll()
      })
    })

    it(`${client}: the cooperative assignor takes only what moves`, async () => {
      await TestGroup.use(`cooperative-${client}`, 6, async (group) => {
        await takesOnlyWhatMoves(group, client, { assignor: 'cooperative-sticky' })
      })
    })
  }

  it('members of all makers in one group: each leaves in turn, so that others lead; one is killed', async () => {
    await TestGroup.use('all-makers', 10, async (group) => {
      await group.write(5)
      for (const client of everyClient) await group.join(client, { assignor: 'roundrobin' })
      await group.settle()
      await group.commitAll()
      for (const member of group.alive.slice(0, -1)) {
        if (member.client === 'kafkajs') await member.kill()
        else await group.leave(member)
        const described = await group.settle()
        assert.equal(described.assignor, 'roundrobin')
        await group.write(2)
        await group.commitAll()
      }
      const [last] = group.alive
      assert.equal(last?.assigned.size, 10)
    })
  })
})
