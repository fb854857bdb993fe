import assert from 'node:assert/strict'
import { silentLogger } from '../../../common/logger.ts'
import type { PeriodicTask } from '../../../common/periodic-task.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { LiveConfig } from '../../../config/live-config.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { REASSIGN_ANNOTATION } from '../../../crds/rules/topic-commands.ts'
import { FILL_ANNOTATION } from '../../../crds/types/broker.ts'
import { annotate } from '../../../store/annotations.ts'
import { BrokerFacts } from '../broker-facts.ts'
import { SliceCache } from '../slice-cache.ts'
import { ref, World } from '../testing/world.ts'
import { isPinned, PINNED_ANNOTATION } from '../topics/pinned-partitions.ts'
import { TopicView } from '../topics/topic-view.ts'
import { MoveController } from './move-controller.ts'

const DELAY_MS = 20_000

describe('the repair of replicas that share a node', () => {
  let world: World
  let time: ManualTime
  let controller: PeriodicTask
  let delayMs: number | undefined
  let brokers: BrokerFacts
  let topics: TopicView
  let slices: SliceCache

  /** Brokers 0 and 1 share a node and hold all partitions. Broker 2 joins afterwards, on another. */
  beforeEach(async () => {
    world = await World.open()
    const others = world.startControllers()
    for (const brokerId of [0, 1]) await world.startBroker(brokerId, { node: 'a' })
    await world.createTopic('t', { partitions: 2, replicas: 2, assignments: [[0, 1]] })
    await world.ready('t')
    await world.startBroker(2, { node: 'b' })
    await others.close()
    time = new ManualTime()
    delayMs = DELAY_MS
    topics = new TopicView()
    slices = new SliceCache(world.store)
    const shared = { store: world.store, clock: time, timers: time, logger: silentLogger, topics, slices }
    controller = new MoveController({
      ...shared,
      brokers: () => brokers,
      isActing: () => true,
      balance: () => undefined,
      config: new LiveConfig(new BrokerConfig(), silentLogger),
      movePolicy: () => ({ repairDelayMs: delayMs }),
    }).task
    await watch()
    controller.start()
  })
  afterEach(async () => {
    await controller.close()
    await world.close()
  })

  async function watch(): Promise<void> {
    brokers = new BrokerFacts(await world.store.list('Broker'))
    topics.apply({ type: 'sync', items: await world.store.list('Topic') })
    slices.apply({ type: 'sync', items: await world.store.list('PartitionSlice') })
  }
  async function movingAfter(ms: number): Promise<string[]> {
    for (let passed = 0; passed < ms; passed += 2000) await time.advance(2000)
    return [...(await world.entries())].filter(([, entry]) => entry.addingReplicas !== undefined).map(([key]) => key)
  }
  async function annotateTopic(name: string, value: string): Promise<void> {
    await world.store.patch('Topic', ref('t'), annotate((await world.topic('t'))?.metadata ?? {}, name, value))
  }

  it('moves a replica after the delay, but none of an assigned partition', async () => {
    assert.deepEqual(await movingAfter(DELAY_MS), [])
    assert.deepEqual(await movingAfter(6000), ['t-1'])
    const { isr, addingReplicas } = await world.entry('t-1')
    assert.deepEqual([isr.toSorted(), addingReplicas], [[0, 1], [2]])
  })

  it('starts the delay again whenever a broker restarts', async () => {
    for (const brokerEpoch of [10, 11, 12]) {
      assert.deepEqual(await movingAfter(DELAY_MS - 2000), [])
      const restart = { op: 'replace', path: '/status/acknowledged/brokerEpoch', value: brokerEpoch } as const
      await world.store.patch('Broker', ref('broker-2'), [restart], { subresource: 'status' })
      await watch()
    }
    assert.deepEqual(await movingAfter(DELAY_MS + 6000), ['t-1'])
  })

  it('moves nothing while it is off, and waits the whole delay afterwards', async () => {
    delayMs = undefined
    assert.deepEqual(await movingAfter(2 * DELAY_MS), [])
    delayMs = DELAY_MS
    assert.deepEqual(await movingAfter(DELAY_MS), [])
    assert.deepEqual(await movingAfter(6000), ['t-1'])
  })

  it('waits for a new broker that has no external address yet', async () => {
    const value = { EXTERNAL: { host: 'kafka.test', port: 9094 } }
    await world.store.patch('Broker', ref('broker-0'), [{ op: 'add', path: '/spec/endpoints', value }])
    await world.store.patch('Broker', ref('broker-2'), annotate({}, FILL_ANNOTATION, 'true'))
    await watch()
    assert.deepEqual(await movingAfter(2 * DELAY_MS), [])
  })

  for (const [name, value] of [
    [PINNED_ANNOTATION, '1'],
    [REASSIGN_ANNOTATION, '{"1":[0,1]}'],
  ] as const) {
    it(`obeys ${name} before the watch shows it`, async () => {
      await annotateTopic(name, value)
      assert.deepEqual(await movingAfter(2 * DELAY_MS), [])
    })
  }

  it('does not repeat a move that a user cancelled', async () => {
    assert.deepEqual(await movingAfter(DELAY_MS + 6000), ['t-1'])
    await annotateTopic(REASSIGN_ANNOTATION, '{"1":null}')
    const others = world.startControllers()
    await world.condition('t', ({ metadata }) => metadata.annotations?.[REASSIGN_ANNOTATION] === undefined)
    await others.close()
    await watch()
    assert.deepEqual(await movingAfter(2 * DELAY_MS), [])
  })

  it("records users' reassignments as ranges, and takes other text to pin everything", async () => {
    world.startControllers()
    await world.store.patch('Topic', ref('t'), [{ op: 'replace', path: '/spec/partitions', value: 8 }])
    await world.condition('t', ({ status }) => status?.summary?.partitions === 8)
    const pinnedAfter = async (command: object): Promise<unknown[]> => {
      await annotateTopic(REASSIGN_ANNOTATION, JSON.stringify(command))
      const topic = await world.condition('t', ({ metadata }) => !metadata.annotations?.[REASSIGN_ANNOTATION])
      return [topic.metadata.annotations?.[PINNED_ANNOTATION], isPinned(topic, 3), isPinned(topic, 7)]
    }
    assert.deepEqual(await pinnedAfter({ 2: [0, 1], 4: [0, 1], 6: [0, 1], 99: [0, 1] }), ['2,4,6', false, false])
    assert.deepEqual(await pinnedAfter({ 3: [0, 1] }), ['2-4,6', true, false])
    assert.deepEqual(await pinnedAfter({ 7: [0, 9] }), ['2-4,6', true, false], 'broker 9 does not exist')
    await annotateTopic(PINNED_ANNOTATION, 'all')
    assert.deepEqual(await pinnedAfter({ 5: [0, 1] }), ['all', true, true])
  })
})
