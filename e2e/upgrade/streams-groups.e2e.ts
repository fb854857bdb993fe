/** A streams group that a release stored continues in this checkout, and releases without streams groups refuse it. */
import assert from 'node:assert/strict'
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../common/testing/net.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import type { Struct } from '../differential/edge-values.ts'
import { Session, valuesOf } from '../differential/session.ts'
import { countingTopology, settle, StreamsMember } from '../differential/streams-member.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'
import { buildsSinceFormat, LAST_BUILD_WITHOUT_STREAMS, releasedCheckout } from '../lib/released.ts'
import { TIERED } from '../tiering/tiered-topic.ts'
import { BROKER_CONFIG } from './fixture.ts'

const groupId = 'app'
/** The members outlive every restart. */
const config = {
  ...BROKER_CONFIG,
  'group.streams.session.timeout.ms': '600000',
  'group.streams.max.session.timeout.ms': '600000',
}

for (const { name, commit } of buildsSinceFormat(8))
  describe(`a standalone upgrade of a streams group from ${name}`, () => defineTests(commit))

function defineTests(commit: string): void {
  const cleanup = new AsyncDisposableStack()
  let folder: string
  let broker: OttlaBroker
  let session: Session
  let members: [StreamsMember, StreamsMember]
  let description: Struct
  let committedOffset = 0
  after(() => cleanup.disposeAsync())

  const describeGroup = () => session.require('StreamsGroupDescribe', 0, { groupIds: [groupId] })

  async function start(checkout: string, ...flags: string[]): Promise<void> {
    await session.close()
    await broker.start({ checkout, args: [join(folder, 'ottla.yaml'), ...flags] })
  }

  async function commitNextOffset(member: Struct = {}): Promise<void> {
    const topics = [{ name: 'views', partitions: [{ committedOffset: ++committedOffset }] }]
    await session.require('OffsetCommit', 9, { groupId, topics, ...member })
  }

  async function joinWithStandbys(): Promise<void> {
    const member = (id: string) => new StreamsMember(session, groupId, countingTopology(groupId, ['views']), id)
    members = [member('first'), member('second')]
    await settle(members)
    for (const { known } of members) assert.equal(valuesOf(known['standbyTasks'], /^partitions$/).flat().length, 1)
    description = await describeGroup()
  }

  async function assertContinues(): Promise<void> {
    await settle(members)
    assert.deepEqual(await describeGroup(), description)
    const offsets = await session.require('OffsetFetch', 7, { groupId, topics: null })
    assert.deepEqual(valuesOf(offsets, /^committedOffset$/), [committedOffset])
    const { memberId, memberEpoch } = members[0].request
    await commitNextOffset({ memberId, generationIdOrMemberEpoch: memberEpoch })
  }

  before('commit as a classic group, then join on the released version', async () => {
    folder = cleanup.adopt(makeRunFolder('upgrade-streams'), (path) => rmSync(path, { recursive: true }))
    writeFileSync(join(folder, 'ottla.yaml'), JSON.stringify({ tieredStorageDir: join(folder, 'bucket') }))
    const port = await freePort(2)
    broker = new OttlaBroker({ folder, config }, port, port + 1)
    session = cleanup.adopt(new Session(port), (each) => each.close())
    await start(await releasedCheckout(LAST_BUILD_WITHOUT_STREAMS.commit))
    cleanup.defer(() => broker.stop())
    await session.topic('views', TIERED, 3, 2)
    await session.require('FindCoordinator', 3, { key: groupId })
    await commitNextOffset()
    await broker.stop()

    await start(await releasedCheckout(commit))
    const configs = [{ name: 'streams.num.standby.replicas', value: '1' }]
    const resources = [{ resourceType: 32, resourceName: groupId, configs }]
    await session.require('IncrementalAlterConfigs', 1, { resources })
    await joinWithStandbys()
  })

  it('keeps the members, epochs, tasks and offsets after kill -9', async () => {
    await broker.kill()
    await start(rootFolder)
    await assertContinues()
  })

  it('keeps them after a rollback', async () => {
    await broker.stop()
    await start(await releasedCheckout(commit))
    await assertContinues()
  })

  it('keeps them after a build without streams groups has refused to start', async () => {
    await broker.stop()
    await assert.rejects(start(await releasedCheckout(LAST_BUILD_WITHOUT_STREAMS.commit)), /streams\.version/)
    await start(rootFolder)
    await assertContinues()
  })

  it('gives new members the offsets and the standby count after a restore from the bucket', async () => {
    const flush = ['bucket', 'flush', '--http', broker.webUrl]
    await runProgramOk(process.execPath, [join(rootFolder, 'cli', 'main.ts'), ...flush], { timeoutMs: 240_000 })
    await broker.stop()
    rmSync(join(folder, 'data'), { recursive: true })
    const [clusterId = ''] = readdirSync(join(folder, 'bucket')).filter((name) => !name.startsWith('.'))
    await start(rootFolder, `--restore-from=${clusterId}`)
    await session.require('FindCoordinator', 3, { key: groupId })
    await joinWithStandbys()
    await assertContinues()
  })
}
