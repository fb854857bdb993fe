/** Drills for changes of a topic: what clients see of them, and when a move ends. */
import assert from 'node:assert/strict'
import { metadataApi } from '../../broker/protocol/messages/03-metadata.ts'
import { alterPartitionReassignmentsApi } from '../../broker/protocol/messages/45-alter-partition-reassignments.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { RecoveryDrill } from '../recovery/recovery-drill.ts'
import type { RunOptions, SimulationResult } from '../result.ts'

const TOPIC = 'orders'
const METADATA = { ...metadataApi, apiVersion: 12 }
const REASSIGN = { ...alterPartitionReassignmentsApi, apiVersion: 0 }

const DRILLS = { listedPartitions, moveBesideDeadBroker }
type TopicDrill = keyof typeof DRILLS
export const TOPIC_DRILLS = Object.keys(DRILLS) as TopicDrill[]

export function runTopicDrill(name: TopicDrill, options: RunOptions): Promise<SimulationResult> {
  return RecoveryDrill.simulate(4, DRILLS[name], options)
}

/** A topic is created, grown, deleted and created again. Writes and watches are slow, and one broker hears of no Topic at all. */
async function listedPartitions(drill: RecoveryDrill): Promise<void> {
  drill.broker(0).storeLink.silentKind = 'Topic'
  drill.world.storeFaults.slowRate = 0.2
  const ref = { namespace: LOCAL_NAMESPACE, name: TOPIC }
  await drill.applyTopic(TOPIC, { partitions: 4 })
  await watchListing(drill, 0, 4)
  await drill.store.patch('Topic', ref, [{ op: 'add', path: '/spec/partitions', value: 12 }])
  await watchListing(drill, 4, 12)
  await Promise.all([drill.deleteTopic(TOPIC), watchListing(drill, 12, 0)])
  await drill.applyTopic(TOPIC, { partitions: 3 })
  await watchListing(drill, 0, 3)
}

/** Every broker has to go from one partition count to the other in a single step. */
async function watchListing({ client, brokers }: RecoveryDrill, before: number, after: number): Promise<void> {
  const body = { topics: [{ name: TOPIC }], allowAutoTopicCreation: false }
  const hasChanged = (brokerId: number): Promise<boolean | undefined> =>
    client.call(brokerId, METADATA, body, ({ topics }) => {
      const listed = topics[0]?.partitions.map(({ partitionIndex }) => partitionIndex) ?? []
      const hasExisted = [before, after].includes(listed.length) && listed.every((index, at) => index === at)
      assert.ok(hasExisted, `clients see only states that existed\nbroker ${brokerId} lists [${listed.join()}]`)
      return listed.length === after
    })
  await Promise.all(
    brokers.map(({ brokerId }) => client.until('the change is listed', () => hasChanged(brokerId), { intervalMs: 50 })),
  )
}

/** R30: a replica that stays is down. Replacing another one ends, but dropping one waits for it. */
async function moveBesideDeadBroker(drill: RecoveryDrill): Promise<void> {
  const reassign = async (replicas: number[]): Promise<void> => {
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, replicas }] }]
    await drill.until('a reassignment', () =>
      drill.client.call(
        0,
        REASSIGN,
        { timeoutMs: 4000, topics },
        ({ responses }) => responses[0]?.partitions[0]?.errorCode === 0,
      ),
    )
  }
  const entry = async () => (await drill.entries())[`${TOPIC}-0`]
  await drill.createTopic(TOPIC, { partitions: 1, assignments: [[0, 1, 2]], config: { 'min.insync.replicas': '1' } })
  await drill.fail(2)
  await reassign([0, 3, 2])
  await drill.until('the move ends', async () => (await entry())?.replicas.join() === '0,3,2')
  await drill.append(TOPIC)
  await reassign([0, 2])
  await drill.client.sleep(2000)
  assert.deepEqual((await entry())?.isr, [0, 3], 'a move gives up no copy that it has not replaced')
  drill.broker(2).start()
  await drill.untilInSync()
  await drill.write(TOPIC)
  await drill.verify()
}
