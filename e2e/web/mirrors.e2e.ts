/** The page, the metrics and `ottla mirror`, on three brokers that mirror a fourth. */
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { offsetCommitApi } from '../../broker/protocol/messages/08-offset-commit.ts'
import { findCoordinatorApi } from '../../broker/protocol/messages/10-find-coordinator.ts'
import { RawClient } from '../../broker/testing/raw-client.ts'
import { freePort } from '../../common/testing/net.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { createTopic } from '../bench/generator/topic.ts'
import { entryPoint } from '../lib/entry-point.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'
import { Tab } from './chromium.ts'
import { world, World } from './world.ts'

const WAIT_MS = 60_000
const MARKUP_GROUP = '<b>local</b>'

async function commit({ port }: OttlaBroker, groupId: string, committedOffset: number): Promise<void> {
  await waitFor(`a commit of ${groupId}`, WAIT_MS, async () => {
    const bootstrap = await RawClient.connect(port)
    const found = await bootstrap.call(findCoordinatorApi, 3, { key: groupId })
    await bootstrap.close()
    if (found.errorCode !== 0) return undefined
    const client = await RawClient.connect(found.port)
    const { topics } = await client.call(offsetCommitApi, 8, {
      groupId,
      topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset }] }],
    })
    await client.close()
    return topics[0]?.partitions[0]?.errorCode === 0 || undefined
  })
}

describe('a Mirror', function () {
  this.timeout(180_000)
  let folder: string
  let source: OttlaBroker
  let copy: OttlaBroker
  let tab: Tab
  const started = new AsyncDisposableStack()

  const configFile = (): string => join(folder, 'ottla.yaml')
  const startCopy = (): Promise<number> => copy.start({ args: ['--brokers', '3', '--config', configFile()] })

  async function mirror(...args: string[]): Promise<string> {
    const command = [entryPoint(rootFolder, 'cli/main'), 'mirror', ...args, '--http', copy.webUrl]
    return (await runProgramOk(process.execPath, command)).stdout
  }

  async function untilOffset(groupId: string, offset: number): Promise<void> {
    await tab.page.goto(`${copy.webUrl}/#/mirrors`)
    await waitFor(
      `offset ${offset} of ${groupId}`,
      WAIT_MS,
      async () => {
        const response = await fetch(`${copy.webUrl}/api/v1/group?id=${encodeURIComponent(groupId)}`)
        return (await response.text()).includes(`"committedOffset":${offset},`) || undefined
      },
      200,
    )
  }

  before(async () => {
    folder = makeRunFolder('web-mirrors')
    source = await World.startBroker(join(folder, 'source'))
    started.defer(() => source.stop())
    for (const name of ['orders', 'billing']) await createTopic({ host: source.host, port: source.port }, name, 2, 1)
    const client = await RawClient.connect(source.port)
    const records = encodeBatch({
      records: Array.from({ length: 10 }, () => ({ timestamp: Date.now(), key: null, value: Buffer.from('v') })),
    })
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }]
    await client.call(produceApi, 9, { acks: -1, timeoutMs: 10_000, topicData })
    await client.close()
    await commit(source, 'shipping', 3)
    await commit(source, MARKUP_GROUP, 4)
    const from = `{ bootstrapServers: ['${source.bootstrap}'], tls: false }`
    writeFileSync(
      configFile(),
      `mirrors:\n  - { name: old, source: ${from}, topics: [orders, billing, typo], groups: ['*'] }\n`,
    )
    const port = await freePort(6)
    copy = new OttlaBroker({ folder: join(folder, 'copy') }, port, port + 3)
    await startCopy()
    started.defer(() => copy.stop())
    tab = new Tab(started.use(await world().browser.newPage({ viewport: { width: 1280, height: 800 } })))
  })
  afterEach(() => assert.deepEqual(tab.problems.splice(0), []))
  after(async () => {
    await started.disposeAsync()
    rmSync(folder, { recursive: true })
  })

  it('goes on copying after a restart, except for a group that has committed here', async () => {
    await untilOffset('shipping', 3)
    await commit(copy, MARKUP_GROUP, 1)
    await tab.page.goto('about:blank')
    await copy.stop()
    await commit(source, MARKUP_GROUP, 8)
    await commit(source, 'shipping', 7)
    await startCopy()
    await untilOffset('shipping', 7)
    await tab.waitForText(`commits here: ${MARKUP_GROUP}`)
    await untilOffset(MARKUP_GROUP, 1)
  })

  it('shows its topics and problems on the page, in the metrics and on the command line', async () => {
    await tab.waitForText('stop its producers')
    assert.match(await tab.text('main tbody'), /orders\s+Following\s+2\s+0\s.*typo\s+NotCopied.*TopicNotFound/s)
    await world().keepScreenshot(tab, 'mirrors')
    const scrapes = [3, 4, 5].map(async (i) => (await fetch(`http://${copy.host}:${copy.port + i}/metrics`)).text())
    const metrics = (await Promise.all(scrapes)).join('')
    assert.match(metrics, /^ottla_mirror_lag_offsets\{mirror="old",topic="\w+"\} 0$/m)
    assert.match(metrics, /^ottla_mirror_group_offsets_age_seconds\{mirror="old"\} \d/m)
    assert.match(await mirror('status'), /^orders +Following +2 +0 /m)
  })

  it('has a command that waits for a group', async () => {
    await commit(source, 'shipping', 9)
    assert.match(await mirror('wait', 'old', 'shipping'), /^shipping: its offsets equal the source's$/m)
    await untilOffset('shipping', 9)
  })

  it('is promoted by the command, with the last offsets', async () => {
    await commit(source, 'shipping', 500)
    assert.match(await mirror('promote', 'old', 'billing', '--force', '--config', configFile()), /billing: promoted/)
    await assert.rejects(
      mirror('promote', 'old', '--all', '--config', configFile()),
      /status 3.*already promoted.*orders: promoted.*typo: WARNING/s,
    )
    await untilOffset('shipping', 10)
    await tab.waitForText('2 of 3')
    for (const width of [800, 400]) {
      await tab.page.setViewportSize({ width, height: 800 })
      await world().keepScreenshot(tab, `mirrors-${width}`)
      assert.equal(await tab.page.evaluate('document.documentElement.scrollWidth'), width)
    }
  })
})
