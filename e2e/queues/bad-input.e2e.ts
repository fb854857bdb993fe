/** Members that misbehave or vanish, and too many of them. The differential suite compares single bad requests with Kafka. */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { residentBytes } from '../bench/machine.ts'
import { Session } from '../differential/session.ts'
import { chosenBrokerKind } from '../lib/broker.ts'
import { Acknowledge, recordCount } from '../lib/share-group.ts'
import { SingleBroker } from './single-broker.ts'

const VALUES = ['a', 'b', 'c']
const MAX_SESSIONS = 2000
const MAX_GROUPS = 10_000
const CONNECTIONS = 50
const all = (deliveryCount: number) => [{ firstOffset: 0, lastOffset: 2, deliveryCount }]

describe('bad input', () => {
  let world: SingleBroker

  before(async () => (world = await SingleBroker.start({ 'group.share.min.record.lock.duration.ms': '1000' })))
  after(() => world.stop())

  it("cannot finish another member's records, or finish one twice", async () => {
    const group = await world.queue('foreign', VALUES)
    const [holder, other] = [await group.member(), await group.member()]
    assert.deepEqual(await holder.fetch({ maxRecords: 3 }), all(1))
    assert.deepEqual(await other.fetch({ maxRecords: 3, maxWaitMs: 100 }), [])
    await assert.rejects(other.acknowledge(all(1), Acknowledge.REJECT), /INVALID_RECORD_STATE/)
    await assert.rejects(holder.acknowledge([...all(1), ...all(1)], Acknowledge.REJECT), /INVALID_REQUEST/)
    await holder.acknowledge(all(1), Acknowledge.RELEASE)
    assert.deepEqual(await other.fetch({ maxRecords: 3 }), all(2))
    await Promise.all([holder.disconnect(), other.disconnect()])
  })

  it('from a member that disconnects or falls silent loses no record', async () => {
    const group = await world.queue('vanished', VALUES)
    await group.configure({ 'share.record.lock.duration.ms': '3000' })
    const [gone, silent, last] = [await group.member(), await group.member(), await group.member()]
    assert.deepEqual(await gone.fetch({ maxRecords: 3 }), all(1))
    await gone.disconnect()
    assert.deepEqual(await silent.fetch({ maxRecords: 3 }), all(2))
    const redelivered = await last.fetch({ maxRecords: 3, maxWaitMs: 60_000 })
    assert.equal(redelivered[0]?.deliveryCount, 3)
    await assert.rejects(silent.acknowledge(redelivered, Acknowledge.ACCEPT), /INVALID_RECORD_STATE/)
    await last.acknowledge(redelivered, Acknowledge.ACCEPT)
    await group.waitForLag(VALUES.length - recordCount(redelivered))
    await Promise.all([silent.disconnect(), last.disconnect()])
  })

  if (chosenBrokerKind() !== 'ottla') return

  it('in thousands of groups and sessions meets a limit in bounded memory, and an earlier group keeps working', async () => {
    await using cleanup = new AsyncDisposableStack()
    const group = await world.queue('crowded', VALUES)
    const member = cleanup.adopt(await group.member(), (each) => each.disconnect())
    // Opens the session but holds no record: a lock could expire before the limits are reached.
    await member.acknowledge(await member.fetch({ maxRecords: 3 }), Acknowledge.RELEASE)
    const sessions = Array.from({ length: CONNECTIONS }, () =>
      cleanup.adopt(new Session(world.broker.port), (each) => each.close()),
    )
    const { topicId } = (await sessions[0]?.named('crowded')) ?? assert.fail()
    const errorsOf = async (count: number, api: string, version: number, body: object): Promise<unknown[]> => {
      const errors: unknown[] = []
      let next = 0
      const sendAll = async (session: Session): Promise<void> => {
        while (next < count)
          errors.push(
            (await session.send(api, version, { ...body, groupId: `group-${next++}`, memberId: 'member' }))[
              'errorCode'
            ],
          )
      }
      await Promise.all(sessions.map(sendAll))
      return [...new Set(errors)]
    }

    assert.deepEqual(
      await errorsOf(MAX_GROUPS + 100, 'ShareGroupHeartbeat', 1, { subscribedTopicNames: ['crowded'] }),
      [ErrorCode.NONE, ErrorCode.GROUP_MAX_SIZE_REACHED],
    )
    const fetch = { maxBytes: 1000, maxRecords: 1, batchSize: 1, topics: [{ topicId, partitions: [{}] }] }
    assert.deepEqual(await errorsOf(MAX_SESSIONS + 100, 'ShareFetch', 2, fetch), [
      ErrorCode.NONE,
      ErrorCode.SHARE_SESSION_LIMIT_REACHED,
    ])
    const residentMib = residentBytes(world.broker.pid) / 2 ** 20
    console.log(`      ${residentMib.toFixed(0)} MiB resident`)
    assert.ok(residentMib < 512)

    assert.deepEqual(await member.fetch({ maxRecords: 3 }), all(2))
    await member.acknowledge(all(2), Acknowledge.ACCEPT)
    await group.waitForLag(0)
    await Promise.all(sessions.map((session) => session.close()))
    await waitFor(
      'the sessions to close',
      60_000,
      async () => (await world.metrics()).includes('sharesessionscount{} 1\n') || undefined,
      500,
    )
  })
})
