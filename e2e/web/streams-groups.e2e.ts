/** A streams group of two processes, in the console and in the metrics. */
import assert from 'node:assert/strict'
import { Session } from '../differential/session.ts'
import { countingTopology, settle, StreamsMember } from '../differential/streams-member.ts'
import { Tab } from './chromium.ts'
import { StandaloneBrokers } from './standalone-brokers.ts'
import { world } from './world.ts'

describe('a streams group', () => {
  let brokers: StandaloneBrokers
  let session: Session
  let tab: Tab

  before(async () => {
    brokers = await StandaloneBrokers.start(1)
    session = new Session(brokers.portOf(0))
    tab = new Tab(await world().browser.newPage({ viewport: { width: 1280, height: 800 } }))
    await session.topic('views', {}, 1, 2)
    await session.require('FindCoordinator', 3, { key: 'app' })
    const configs = [{ name: 'streams.num.standby.replicas', value: '1' }]
    await session.require('IncrementalAlterConfigs', 1, {
      resources: [{ resourceType: 32, resourceName: 'app', configs }],
    })
    await session.require('OffsetCommit', 8, {
      groupId: 'app',
      topics: [{ name: 'views', partitions: [{ committedOffset: 1 }] }],
    })
    const member = (id: string) => new StreamsMember(session, 'app', countingTopology('app', ['views']), id)
    await settle([member('first'), member('<b>second')])
    await new StreamsMember(session, 'waiting', countingTopology('waiting', ['missing'])).heartbeat()
  })
  after(async () => {
    await tab.page.close()
    await session.close()
    await brokers.stop()
  })

  it("has a page with each member's tasks", async () => {
    await tab.page.goto(`${brokers.webUrlOf(0)}/#/group?id=app`)
    await tab.waitForText('<b>second-process')
    await world().keepScreenshot(tab, 'streams-group')
    const text = await tab.text('main')
    assert.match(text, /State\s+Stable\s+Lag\s+2\s+Members\s+2\s+Partitions\s+4\s+Type\s+streams\s/i)
    // Each is the standby of the other's stateful task.
    assert.match(text, /0: [01]; 1: 0\t1: 1\t/)
    assert.match(text, /0: [01]; 1: 1\t1: 0\t/)
    assert.deepEqual(tab.problems, [])
  })

  it('is counted by state, and has the series that the lag alert reads', async () => {
    const lines = (await (await fetch(`${brokers.webUrlOf(0)}/metrics`)).text()).split('\n')
    const expected = [
      'kafka_server_group_coordinator_metrics_group_count{protocol="streams"} 2',
      'kafka_server_group_coordinator_metrics_streams_group_count{state="stable"} 1',
      'kafka_server_group_coordinator_metrics_streams_group_count{state="not_ready"} 1',
      'kafka_consumergroup_members{consumergroup="app"} 2',
      'kafka_consumergroup_lag_sum{consumergroup="app",topic="views"} 2',
      'kafka_consumergroup_current_offset_sum{consumergroup="app",topic="views"} 1',
    ]
    assert.deepEqual(
      expected.filter((line) => !lines.includes(line)),
      [],
    )
  })

  it('shows a range of lag before its first commit, and links to the first record', async () => {
    await session.topic('clicks')
    await settle([new StreamsMember(session, 'new', countingTopology('new', ['clicks']))])
    await tab.page.goto(`${brokers.webUrlOf(0)}/#/group?id=new`)
    await tab.waitForText('clicks')
    assert.match(await tab.text('main'), /Lag\s+0 to 3\s.*clicks\s+0\s+–\s+3\s+0 to 3\s/is)
    await tab.page.getByRole('link', { name: 'clicks', exact: true }).click()
    await tab.waitForText('Move group new past this record')
  })
})
