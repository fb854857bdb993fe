/** This checkout continues from a bucket, a Mirror and a share group that an earlier build wrote. A release then continues after it. */
import assert from 'node:assert/strict'
import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Verdict } from '../../cli/bucket/verify.ts'
import { freePort } from '../../common/testing/net.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import { createTopic } from '../bench/generator/topic.ts'
import { WorkerClient, type ReadRecord } from '../interop/client.ts'
import { clientTraits } from '../interop/world.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'
import { buildsSinceFormat, isRelease, releasedCheckout, type Build } from '../lib/released.ts'
import { Acknowledge, ShareGroup } from '../lib/share-group.ts'
import { append } from '../queues/topics.ts'
import { BROKER_CONFIG as TIERING_CONFIG, EARLIEST_LOCAL, TIERED, TieredTopic, until } from '../tiering/tiered-topic.ts'
import { BROKER_CONFIG, eventuallyEqual } from './fixture.ts'

for (const build of buildsSinceFormat(3))
  describe(`a standalone upgrade of a bucket, a Mirror and a share group from ${build.name}`, () => defineTests(build))

function ottla(...args: string[]): ReturnType<typeof runProgramOk> {
  return runProgramOk(process.execPath, [join(rootFolder, 'cli', 'main.ts'), ...args], { timeoutMs: 240_000 })
}

function defineTests(build: Build): void {
  const cleanup = new AsyncDisposableStack()
  const config = { ...BROKER_CONFIG, ...TIERING_CONFIG }
  let directory: string
  let released: string
  let tools: KafkaTools
  let source: Started
  let target: Started
  let tiered: TieredTopic
  let queue: ShareGroup
  /** Of the tiered topic, when the bucket was copied. */
  let uploaded: ReadRecord[]
  let mirroredCount = 0
  let queueEndOffset = 0
  after(() => cleanup.disposeAsync())

  interface Started {
    readonly broker: OttlaBroker
    readonly java: WorkerClient
    readonly file: string
  }

  async function start(name: string, checkout: string, settings: object, ...args: string[]): Promise<Started> {
    const port = await freePort(2)
    const broker = new OttlaBroker({ folder: join(directory, name), config }, port, port + 1)
    const file = join(directory, `${name}.yaml`)
    writeFileSync(file, JSON.stringify(settings))
    await broker.start({ checkout, args: [file, ...args] })
    cleanup.defer(() => broker.stop())
    const java = new WorkerClient(clientTraits.java, 'java', tools.javaArgs('client-worker', [broker.bootstrap]))
    cleanup.defer(() => java.close())
    return { broker, java, file }
  }

  const read = ({ java }: Started, topic: string, count: number): Promise<ReadRecord[]> =>
    java.read({ topic, partition: 0, offset: 0, count })

  async function extendTieredTopic(): Promise<void> {
    await tiered.write(9)
    await tiered.untilOffloaded()
    await tiered.assertReads(target.java, 0)
  }

  async function extendMirror(): Promise<void> {
    await append(source.broker, 'mirrored', [`record ${mirroredCount++}`, `record ${mirroredCount++}`])
    await until('the copy', async () => (await target.java.call<string[]>('listTopics', {})).includes('mirrored'))
    const expected = await read(source, 'mirrored', mirroredCount)
    assert.equal(expected.length, mirroredCount)
    await eventuallyEqual(() => read(target, 'mirrored', mirroredCount), expected)
  }

  /** Of three new records, the first is released. It must come again, and no other that was delivered before. */
  async function extendQueue(): Promise<void> {
    await append(target.broker, 'queue', ['released', 'accepted', 'rejected'])
    const first = queueEndOffset
    queueEndOffset += 3
    const member = await queue.member()
    const delivered = (await member.fetch({ maxRecords: 10 })).flatMap(({ firstOffset, lastOffset, deliveryCount }) =>
      Array.from({ length: lastOffset - firstOffset + 1 }, (_, index) => [firstOffset + index, deliveryCount]),
    )
    const again = first === 0 ? [] : [first - 3]
    const fresh = [first, first + 1, first + 2]
    assert.deepEqual(delivered, [...again.map((offset) => [offset, 2]), ...fresh.map((offset) => [offset, 1])])
    const ranges = (...offsets: number[]) => offsets.map((offset) => ({ firstOffset: offset, lastOffset: offset }))
    await member.acknowledge(ranges(...again, first + 1), Acknowledge.ACCEPT)
    await member.acknowledge(ranges(first + 2), Acknowledge.REJECT)
    await member.acknowledge(ranges(first), Acknowledge.RELEASE)
    await member.disconnect()
    await queue.waitForLag(1)
  }

  before('write with the released version', async () => {
    released = await releasedCheckout(build.commit)
    tools = await KafkaTools.open()
    directory = cleanup.adopt(makeRunFolder('upgrade-bucket'), (path) => rmSync(path, { recursive: true }))
    source = await start('source', released, {})
    await createTopic(source.broker, 'mirrored', 1, 1)
    const mirror = { name: 'old', source: { bootstrapServers: [source.broker.bootstrap], tls: false }, topics: ['*'] }
    target = await start('target', released, { tieredStorageDir: join(directory, 'bucket'), mirrors: [mirror] })
    tiered = await TieredTopic.create(target.java, 'tiered', TIERED)
    await createTopic(target.broker, 'queue', 1, 1)
    queue = await new ShareGroup(target.broker, 'queue', 'queue').reset([0])
    await extendTieredTopic()
    await extendMirror()
    await extendQueue()
    uploaded = await read(target, 'tiered', await tiered.offsetAt(EARLIEST_LOCAL))
    await target.broker.stop()
    cpSync(join(directory, 'bucket'), join(directory, 'bucket-copy'), { recursive: true })
    await target.broker.start({ checkout: released, args: [target.file] })
  })

  /** Where a restore would end the tiered topic. */
  async function verifiedEnd(bucket: string): Promise<number> {
    const { stdout } = await ottla('bucket', 'verify', '--bucket', join(directory, bucket), '--json')
    const { topics } = JSON.parse(stdout) as Verdict
    return topics.find(({ name }) => name === 'tiered')?.partitions[0]?.endOffset ?? assert.fail(stdout)
  }

  it('verifies the bucket', async () => assert.ok((await verifiedEnd('bucket-copy')) >= uploaded.length))

  for (const [title, bucket, ...flags] of [
    ['runs a drill beside the released version', 'bucket', '--read-only'],
    ['restores from the bucket', 'bucket-copy'],
  ] as const) {
    it(title, async () => {
      const tieredStorageDir = join(directory, bucket)
      const [clusterId = ''] = readdirSync(tieredStorageDir).filter((name) => !name.startsWith('.'))
      const restored = await start(
        `from-${bucket}`,
        rootFolder,
        { tieredStorageDir },
        `--restore-from=${clusterId}`,
        ...flags,
      )
      assert.ok(uploaded.length >= 6)
      assert.deepEqual((await read(restored, 'tiered', uploaded.length)).slice(0, uploaded.length), uploaded)
    })
  }

  const steps = [
    { title: 'after kill -9 and the upgrade', ending: 'kill', isRollback: false },
    { title: 'after a rollback', ending: 'stop', isRollback: true },
    { title: 'on the next start', ending: 'stop', isRollback: false },
  ] as const
  for (const { title, ending, isRollback } of steps) {
    if (isRollback && !isRelease(build)) continue
    describe(title, () => {
      before(async () => {
        await target.broker[ending]()
        await target.broker.start({ checkout: isRollback ? released : rootFolder, args: [target.file] })
      })
      it('reads the tiered records, and uploads more', extendTieredTopic)
      it('keeps copying', extendMirror)
      it('delivers only what was not acknowledged, with its delivery count', extendQueue)
      if (isRollback) return
      it('flushes the rest of the tiered topic', async () => {
        await ottla('bucket', 'flush', '--http', target.broker.webUrl)
        assert.equal(await verifiedEnd('bucket'), tiered.endOffset)
      })
    })
  }

  describe('in the end', () => {
    it('promotes the copy, and accepts records after the copied ones', async () => {
      const { broker, file } = target
      const promote = ['mirror', 'promote', 'old', 'mirrored', '--config', file, '--http', new URL(broker.webUrl).host]
      await ottla(...promote)
      await append(broker, 'mirrored', ['own'])
      const records = await read(target, 'mirrored', mirroredCount + 1)
      assert.deepEqual(records.slice(0, -1), await read(source, 'mirrored', mirroredCount))
      assert.deepEqual([records.at(-1)?.offset, records.at(-1)?.value], [mirroredCount, btoa('own')])
    })
  })
}
