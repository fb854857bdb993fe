/** The page on a broker with tiered storage in a directory. */
import assert from 'node:assert/strict'
import { renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../common/testing/net.ts'
import { produce } from '../bench/generator/producer.ts'
import { createTopic } from '../bench/generator/topic.ts'
import { BULK, PROMPT_CONFIG, TIERED, untilFinalized, untilOffloaded } from '../bench/tiering/scenario.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { Tab } from './chromium.ts'
import { world } from './world.ts'

describe('the page with tiered storage', () => {
  let folder: string
  let broker: OttlaBroker
  let tab: Tab

  before(async () => {
    folder = makeRunFolder('web-tiered')
    const port = await freePort(2)
    broker = new OttlaBroker({ folder, config: PROMPT_CONFIG }, port, port + 1)
    await broker.start({ args: ['--tiered-storage-dir', join(folder, 'bucket')] })
    const address = { host: broker.host, port }
    await untilFinalized(address)
    await createTopic(address, 'plain', 1, 1)
    const topic = await createTopic(address, 'events', 2, 1, { ...TIERED, 'segment.bytes': '1048576' })
    await produce(topic, { ...BULK, seconds: Infinity, maxBytes: 7e6 })
    await untilOffloaded(broker.webUrl, 'events')
    tab = new Tab(await world().browser.newPage({ viewport: { width: 1280, height: 800 } }))
  })
  afterEach(() => assert.deepEqual(tab.problems.splice(0), []))
  after(async () => {
    await broker.stop({ mayLackBucket: true })
    rmSync(folder, { recursive: true })
  })

  async function open(hash: string, text: string): Promise<void> {
    await tab.page.goto('about:blank')
    await tab.page.goto(`${broker.webUrl}/#/${hash}`)
    await tab.waitForText(text)
  }

  it('shows remote sizes and the local start, for tiered topics only', async () => {
    await open('topics', 'events')
    assert.match(await tab.text('main thead'), /Size\s+Remote/i)
    await open('topics/events/partitions', '0 leads')
    await world().keepScreenshot(tab, 'tiered-partitions')
    assert.match(await tab.text('.facts'), /B local, [\d.]+\sMiB\sremote/)
    assert.match(await tab.text('main thead'), /Local start.*Remote/is)
    await open('topics/plain/partitions', '0 leads')
    assert.doesNotMatch(await tab.text('main'), /local|remote/i)
  })

  it('reads tiered records, and says so when the bucket fails', async () => {
    await open('topics/events/records?partition=0&offset=0', '"event"')
    renameSync(join(folder, 'bucket'), join(folder, 'moved'))
    writeFileSync(join(folder, 'bucket'), '')
    await open('topics/events/records?partition=1&offset=0', "Partition 1 can't be read from tiered storage")
    await world().keepScreenshot(tab, 'tiered-outage')
  })

  it('names the failing bucket in the health line and on the topic, until it is back', async () => {
    const fault = 'The bucket fails on broker 0'
    await open('topics/events/partitions', fault)
    await world().keepScreenshot(tab, 'tiered-outage-partitions')
    await open('', fault)
    assert.doesNotMatch(await tab.text(), /Healthy/)
    await world().keepScreenshot(tab, 'tiered-outage-overview')
    rmSync(join(folder, 'bucket'))
    renameSync(join(folder, 'moved'), join(folder, 'bucket'))
    await open('topics/events/records?partition=1&offset=0', '"event"')
    await open('', 'running')
    await tab.waitUntil(`!/…|bucket/.test(document.querySelector('.problems').innerText)`, 40_000)
  })
})
