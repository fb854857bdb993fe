/** Seeded drills for rule R7: the operator's watches are silent or out of order, and it still decides safely and in time. */
import assert from 'node:assert/strict'
import { randomInt } from '../common/random.ts'
import { brokerObjectName, DRAINED_CONDITION, type Broker } from '../crds/types/broker.ts'
import { FENCED_EPOCH } from '../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE, type ObjectRef } from '../crds/types/resource.ts'
import { NO_STORE_FAULTS } from './faulty-store.ts'
import { OperatorNode } from './operator-node.ts'
import { RecoveryDrill } from './recovery/recovery-drill.ts'
import type { RunOptions, SimulationResult } from './result.ts'

const TOPIC = 'orders'
const BROKERS = 4
/** A Lease's duration, with time to notice its end. */
const FAILOVER_MS = 10_000
const RECHECK_MS = 30_000

const DRILLS = { staleEntries, unseenFailover, unseenLostDisk, unseenRetainedTopic, unseenDrain, lateBrokers }
export type WatchDrill = keyof typeof DRILLS
export const WATCH_DRILLS = Object.keys(DRILLS) as WatchDrill[]

export function runWatchDrill(name: WatchDrill, options: RunOptions): Promise<SimulationResult> {
  const script = async (drill: RecoveryDrill): Promise<void> => {
    await DRILLS[name](drill, randomInt(drill.world.random, 0, BROKERS - 1))
    await drill.verify()
  }
  return RecoveryDrill.simulate(BROKERS, script, options)
}

/** Brokers fail and rejoin their ISRs while the slice watch is silent. No failover waits for the recheck. */
async function staleEntries(drill: RecoveryDrill, victim: number): Promise<void> {
  await drill.createTopic(TOPIC)
  drill.operator.storeLink.silentKind = 'PartitionSlice'
  for (const brokerId of [victim, (victim + 1) % BROKERS, victim]) {
    await failWithin(drill, brokerId, FAILOVER_MS)
    await drill.write(TOPIC)
    drill.broker(brokerId).start()
    await drill.untilInSync()
  }
}

/** A broker dies whose entries the operator has never seen. */
async function unseenFailover(drill: RecoveryDrill, victim: number): Promise<void> {
  await unseenByOperator(drill, () => drill.createTopic(TOPIC))
  await failWithin(drill, victim, RECHECK_MS + FAILOVER_MS)
  await drill.append(TOPIC)
  drill.broker(victim).start()
  await drill.commit(TOPIC, 2)
}

/** A broker returns with an empty disk. It is acknowledged only after every entry has dropped its claim to be complete. */
async function unseenLostDisk(drill: RecoveryDrill, victim: number): Promise<void> {
  await unseenByOperator(drill, () => drill.createTopic(TOPIC))
  const brokerEpoch = await restart(drill, victim, true)
  for (const [key, { replicas, brokerEpochs }] of Object.entries(await drill.entries())) {
    if (replicas.includes(victim))
      assert.equal(brokerEpochs[replicas.indexOf(victim)], brokerEpoch, `an acknowledgement covers every entry\n${key}`)
  }
}

/** A Topic is created over retained entries. It adopts them, and no second topic of that name appears. */
async function unseenRetainedTopic(drill: RecoveryDrill): Promise<void> {
  await unseenByOperator(drill, async () => {
    await drill.createTopic(TOPIC, { deletionPolicy: 'Retain' })
    await drill.deleteTopic(TOPIC)
  })
  const { topicId } = (await drill.entries())[`${TOPIC}-0`] ?? assert.fail('the entries were not retained')
  await drill.applyTopic(TOPIC)
  drill.operator.storeLink.silentKind = 'PartitionSlice'
  const recorded = await drill.until('a topic id', async () => (await drill.topic(TOPIC))?.status?.topicId)
  assert.equal(recorded, topicId, 'retained entries are adopted')
}

/** A broker is drained. It is not reported as empty while it has replicas. */
async function unseenDrain(drill: RecoveryDrill, victim: number): Promise<void> {
  await unseenByOperator(drill, () => drill.createTopic(TOPIC))
  await drill.store.patch('Broker', brokerRef(victim), [{ op: 'add', path: '/spec/drain', value: true }])
  await drill.until('the broker is drained', async () =>
    (await statusOf(drill, victim))?.conditions?.some(
      ({ type, status }) => type === DRAINED_CONDITION && status === 'True',
    ),
  )
  const held = Object.values(await drill.entries()).filter(({ replicas }) => replicas.includes(victim))
  assert.equal(held.length, 0, 'a drained broker has no replicas')
}

/** A second operator learns of a restart from the slices before it does from the Brokers. It never restores the former epoch. */
async function lateBrokers(drill: RecoveryDrill, victim: number): Promise<void> {
  await drill.createTopic(TOPIC)
  const late = new OperatorNode('late-operator', { ...drill.world, storeFaults: { ...NO_STORE_FAULTS, readMs: 5000 } })
  late.start()
  await drill.client.sleep(randomInt(drill.world.random, 100, 1000))
  late.storeLink.silentKind = 'Broker'
  const brokerEpoch = await restart(drill, victim, false)
  const given = new Set<number | undefined>()
  const watch = drill.store.watch('PartitionSlice', (event) => {
    for (const { replicas, brokerEpochs } of event.type === 'put' ? Object.values(event.object.spec.entries) : []) {
      given.add(brokerEpochs[replicas.indexOf(victim)])
    }
  })
  await drill.client.sleep(FAILOVER_MS)
  watch.close()
  const former = [...given].filter((epoch = FENCED_EPOCH) => epoch !== FENCED_EPOCH && epoch !== brokerEpoch)
  assert.deepEqual(former, [], 'no entry gets the epoch of a former incarnation')
}

/** Lets another operator do `work`, of which the drill's own sees nothing until its next recheck. */
async function unseenByOperator(drill: RecoveryDrill, work: () => Promise<void>): Promise<void> {
  const { operator } = drill
  operator.crash()
  operator.start()
  await drill.client.sleep(1000)
  operator.storeLink.silentKind = ['PartitionSlice', 'Topic']
  const other = new OperatorNode('other-operator', drill.world)
  other.start()
  await work()
  other.crash()
}

async function failWithin(drill: RecoveryDrill, brokerId: number, limitMs: number): Promise<void> {
  const { scheduler } = drill.world.network
  const startMs = scheduler.nowMs
  await drill.fail(brokerId)
  const tookMs = Math.round(scheduler.nowMs - startMs)
  assert.ok(tookMs < limitMs, `a failover ends in time\nthat of broker ${brokerId} took ${tookMs} ms`)
}

/** Returns the new broker epoch. */
async function restart(drill: RecoveryDrill, brokerId: number, losesDisk: boolean): Promise<number> {
  const before = (await statusOf(drill, brokerId))?.acknowledged?.brokerEpoch
  const node = drill.broker(brokerId)
  node.crash(true)
  if (losesDisk) node.loseDisk()
  node.start()
  const { brokerEpoch } = await drill.until('an acknowledgement', async () => {
    const acknowledged = (await statusOf(drill, brokerId))?.acknowledged
    return acknowledged?.brokerEpoch === before ? undefined : acknowledged
  })
  return brokerEpoch
}

async function statusOf(drill: RecoveryDrill, brokerId: number): Promise<Broker['status']> {
  return (await drill.store.get('Broker', brokerRef(brokerId)))?.status
}

function brokerRef(brokerId: number): ObjectRef {
  return { namespace: LOCAL_NAMESPACE, name: brokerObjectName(brokerId) }
}
