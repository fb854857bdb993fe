/** Each fault of the bucket is named, and harms neither records, consumers, local reads nor a clean failover. */
import assert from 'node:assert/strict'
import { appendFileSync, cpSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { loopbackCertificate } from '../../common/testing/certificate.ts'
import { freePort } from '../../common/testing/net.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import { sleep } from '../../common/testing/wait.ts'
import type { ObjectStore, ObjectStoreErrorReason } from '../../broker/storage/remote/object-store.ts'
import { keysOf } from '../../broker/storage/remote/testing/object-store-contract.ts'
import type { WorkerClient } from '../interop/client.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { rootFolder } from '../lib/paths.ts'
import { BucketProxy, type ProxyFault } from './bucket-proxy.ts'
import { world } from './hooks.ts'
import { BUCKET } from './servers/bucket-server.ts'
import { BROKER_CONFIG, TIERED, TieredTopic, until } from './tiered-topic.ts'

/** Causes a fault, and returns what repairs it. */
type Fault = (topic: TieredTopic) => Promise<() => unknown> | (() => unknown)

describe('faults of the bucket', () => {
  let ottla: OttlaBroker
  let proxy: BucketProxy
  let store: ObjectStore
  let admin: WorkerClient
  let readers: WorkerClient[]
  let httpPort: number

  const path = (name: string): string => join(world().directory, 'faults', name)
  const webUrlOf = (brokerId: number): string => `http://127.0.0.1:${httpPort + brokerId}`
  const metrics = async (): Promise<string> =>
    (await Promise.all([0, 1].map(async (id) => (await fetch(`${webUrlOf(id)}/metrics`)).text()))).join('')
  const control = (command: 'stop' | 'start', brokerId: number): Promise<unknown> => {
    const args = ['brokers', command, String(brokerId), '--http', webUrlOf(1 - brokerId)]
    return runProgramOk(process.execPath, [join(rootFolder, 'cli/main.ts'), ...args])
  }

  async function start(bucket = BUCKET): Promise<void> {
    const files = { caFile: path('ca.crt'), credentialsDir: path('credentials') }
    const tieredStorage = world().server.settings({ ...files, bucket, prefix: 'faults', endpoint: proxy.endpoint })
    writeFileSync(path('ottla.yaml'), JSON.stringify({ brokers: 2, logLevel: 'debug', tieredStorage }))
    await ottla.start({
      args: ['--config', path('ottla.yaml')],
      onLogLine: (line) => appendFileSync(path('ottla.log'), `${line}\n`),
    })
  }

  async function restart(bucket?: string): Promise<void> {
    await ottla.stop({ mayLackBucket: true })
    await start(bucket)
  }

  function inProxy(fault: ProxyFault): () => void {
    proxy.setFault(fault)
    return () => proxy.setFault(undefined)
  }

  async function inFile(name: string, content: string): Promise<() => void> {
    const before = readFileSync(path(name))
    writeFileSync(path(name), content)
    // What was read of the file is used for a second.
    await sleep(1000)
    return () => writeFileSync(path(name), before)
  }

  /** Replaces the topic's first object by what `damage` makes of it. */
  async function inObject(topic: TieredTopic, damage: (content: Uint8Array) => Uint8Array | undefined) {
    const { topicId } = await topic.describe()
    const key = (await keysOf(store)).find((each) => each.includes(`/${topicId}/0/${'0'.repeat(20)}-`)) ?? ''
    const stored = await store.get(key, Infinity)
    assert.ok(stored)
    const damaged = damage(Buffer.from(stored.content))
    assert.notDeepEqual(damaged, stored.content, 'the object is unchanged')
    await (damaged === undefined ? store.delete(key) : store.upload(key, [damaged]))
    return () => store.upload(key, [stored.content])
  }

  before(async () => {
    const { server, startJava, startLibrdkafka } = world()
    const port = await freePort(4)
    httpPort = port + 2
    const config = { ...BROKER_CONFIG, 'default.replication.factor': '2', 'offsets.topic.num.partitions': '1' }
    ottla = new OttlaBroker({ folder: path(''), config }, port, httpPort)
    store = server.open({ prefix: 'faults' })
    proxy = await BucketProxy.start(server)
    writeFileSync(path('ca.crt'), proxy.ca)
    cpSync(server.credentialsDir, path('credentials'), { recursive: true })
    await start()
    const bootstrap = `127.0.0.1:${port},127.0.0.1:${port + 1}`
    admin = startJava(bootstrap)
    readers = [startJava(bootstrap), startLibrdkafka(bootstrap)]
  })
  after(async () => {
    await Promise.all([admin, ...readers].map((client) => client.kill()))
    await Promise.all([proxy.close(), store.close()])
    await ottla.stop({ mayLackBucket: true })
  })

  const faults: Record<string, [ObjectStoreErrorReason, Fault]> = {
    'a wrong key': [
      'AccessDenied',
      () => {
        const [name, content] = world().server.wrongKey
        return inFile(`credentials/${name}`, content)
      },
    ],
    'a wrong CA': ['CertificateRejected', async () => inFile('ca.crt', (await loopbackCertificate()).ca)],
    'a wrong bucket': ['BucketNotFound', () => restart('other').then(() => () => restart())],
    'a store without conditional writes': [
      'NoConditionalWrites',
      async () => {
        const repair = inProxy('ignoring conditions')
        await restart()
        return repair
      },
    ],
    'reset connections': ['Unavailable', () => inProxy('reset')],
    'a store that does not respond': ['Unavailable', () => inProxy('silent')],
    throttling: ['Throttled', () => inProxy('throttling')],
    'a truncated object': [
      'ObjectDamaged',
      (topic) => inObject(topic, (content) => content.subarray(0, content.length >> 1)),
    ],
    'a changed byte': ['ObjectDamaged', (topic) => inObject(topic, (content) => content.fill(0, 1000, 1001))],
    'a missing object': ['ObjectMissing', (topic) => inObject(topic, () => undefined)],
  }

  it('has no problem with the probe, the lease or a busy manifest while the bucket works', async () => {
    const topic = await TieredTopic.create(admin, 'healthy', TIERED)
    for (let round = 0; round < 20; round++) await Promise.all([topic.write(3), sleep(400)])
    await topic.untilOffloaded()
    assert.deepEqual(readFileSync(path('ottla.log'), 'utf8').match(/.*tiered storage failed.*/g), null)
  })

  for (const [name, [reason, cause]] of Object.entries(faults)) {
    it(`${name} is ${reason}`, async () => {
      const topic = await TieredTopic.create(admin, name.replaceAll(' ', '-'), TIERED)
      await topic.write(7)
      await topic.untilOffloaded()
      const logStart = statSync(path('ottla.log')).size
      const repair = await cause(topic)
      let reading: Promise<unknown>
      try {
        await topic.write(3)
        reading = Promise.all(readers.map((reader) => topic.assertReads(reader, 0, 16, 150_000)))
        void Promise.allSettled([reading])
        await topic.write(3)
        await topic.assertReads(admin, 12)
        await until(`the metric to name ${reason}`, async () =>
          (await metrics()).includes(`ottla_tiered_problem{reason="${reason}"} 1`),
        )
        assert.ok(readFileSync(path('ottla.log')).includes(`"reason":"${reason}"`, logStart))

        const leader = (await topic.describe()).partitions[0]?.leader ?? -1
        await control('stop', leader)
        await topic.write(3)
        await topic.assertReads(admin, topic.endOffset - 1)
        await control('start', leader)
      } finally {
        await repair()
      }
      await reading
      await topic.untilOffloaded()
      await topic.assertReads(admin, 0)
      await until('the problem to end', async () => !(await metrics()).includes('ottla_tiered_problem{'))
    })
  }

  it('has put no key into a log, a status or a metric', async () => {
    const stored = globSync('data/metadata/*', { cwd: path('') }).map((name) => readFileSync(path(name), 'latin1'))
    const texts = [readFileSync(path('ottla.log'), 'utf8'), stored.join(), await metrics()]
    assert.match(texts[1] ?? '', /tieredStorage/)
    for (const secret of world().server.secrets) assert.ok(!texts.some((text) => text.includes(secret)), secret)
  })
})
