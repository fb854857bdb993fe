/** How soon a broker with an empty volume is in sync: first with a topic on the leader's disk, then with the same topic tiered. */
import { rmSync } from 'node:fs'

import { createTopicsApi } from '../../../broker/protocol/messages/19-create-topics.ts'
import { incrementalAlterConfigsApi } from '../../../broker/protocol/messages/44-incremental-alter-configs.ts'
import { waitFor } from '../../../common/testing/wait.ts'
import { parseBootstrap } from '../../lib/bootstrap.ts'
import { Cluster } from '../../robustness/cluster.ts'
import { compiledCheckout } from '../compiled.ts'
import { syncFileSystem } from '../disk.ts'
import { produce } from '../generator/producer.ts'
import { checkError, openTopic, withConnection } from '../generator/topic.ts'
import { LeaderClient } from '../leader-client.ts'
import type { Address } from '../wire-client.ts'
import {
  BULK,
  higher,
  lower,
  NO_INSTANCE_METADATA,
  PARTITIONS,
  PROMPT_CONFIG,
  record,
  type Scenario,
  untilFinalized,
  untilUploaded,
} from './scenario.ts'

const TOPIC = 'replaced'
const LEADER = 0
const FOLLOWER = 1
const TOPIC_RESOURCE = 2
const SET = 0
const SYNC_TIMEOUT_MS = 1_800_000

export async function replaceBroker(scenario: Scenario): Promise<void> {
  const gigabytes = scenario.options.tieredGigabytes
  const config = { ...PROMPT_CONFIG, 'min.insync.replicas': '1', 'auto.leader.rebalance.enable': 'false' }
  // The brokers inherit it, also when they are started again.
  Object.assign(process.env, NO_INSTANCE_METADATA, { OTTLA_TIERED_STORAGE: JSON.stringify({ s3: scenario.bucket }) })
  scenario.cleanup.defer(() => {
    delete process.env['OTTLA_TIERED_STORAGE']
  })
  const cluster = await Cluster.start(scenario.folder, config, false, await compiledCheckout())
  scenario.cleanup.defer(() => cluster.abandon())
  const [follower, directory] = [cluster.brokers[FOLLOWER], cluster.folders[FOLLOWER]]
  if (follower === undefined || directory === undefined) throw new Error(`there is no broker ${FOLLOWER}`)
  const [address] = parseBootstrap(cluster.bootstrap)
  // The console's API would wait for the starting follower.
  const client = scenario.cleanup.adopt(new LeaderClient([address]), (opened) => opened.close())
  await untilFinalized(address)
  await createAssignedTopic(address)
  const topic = await openTopic(address, TOPIC)

  const untilFollower = (isInSync: boolean): Promise<true> => {
    const probe = async (): Promise<true | undefined> =>
      (await client.partitions(LEADER, TOPIC)).every(({ isr }) => isr.includes(FOLLOWER) === isInSync) || undefined
    return waitFor(`the follower to be ${isInSync ? 'in' : 'out of'} sync`, SYNC_TIMEOUT_MS, probe, 50)
  }
  const removeFollower = async (): Promise<void> => {
    if (follower.isRunning) await follower.stop()
    await untilFollower(false)
    rmSync(directory, { recursive: true, force: true })
    await syncFileSystem(scenario.folder)
  }
  const secondsToReplace = async (): Promise<number> => {
    await removeFollower()
    const startMs = performance.now()
    await follower.start()
    await untilFollower(true)
    return (performance.now() - startMs) / 1000
  }

  // The follower's first copy would only be deleted.
  await removeFollower()
  await produce(topic, { ...BULK, connections: 4, seconds: Infinity, maxBytes: gigabytes * 1e9 })
  const pids = (): number[] => [...cluster.brokers, cluster.operator, cluster.store].map(({ pid }) => pid)
  const what = `A replaced broker with ${gigabytes} GB, until it is in sync`
  let plainSeconds = NaN
  await record(scenario, what, 1, pids, async () => {
    plainSeconds = await secondsToReplace()
    return [lower('without tiering', 's', plainSeconds)]
  })
  await enableTiering(address)
  await untilUploaded(cluster.webUrlOf(LEADER), TOPIC)
  await record(scenario, what, scenario.rounds, pids, async () => {
    const seconds = await secondsToReplace()
    return [lower('with tiering', 's', seconds), higher('sooner by', 'times', plainSeconds / seconds)]
  })
}

async function createAssignedTopic(address: Address): Promise<void> {
  const assignments = Array.from({ length: PARTITIONS }, (_, partitionIndex) => {
    return { partitionIndex, brokerIds: [LEADER, FOLLOWER] }
  })
  const { topics } = await withConnection(address, (connection) =>
    connection.call(createTopicsApi, 5, {
      topics: [{ name: TOPIC, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }],
      timeoutMs: 60_000,
    }),
  )
  for (const { errorCode } of topics) checkError(`creating ${TOPIC}`, errorCode)
}

/** The leader keeps its local copy, so the follower alone decides what it fetches. */
async function enableTiering(address: Address): Promise<void> {
  const configs = [{ name: 'remote.storage.enable', configOperation: SET, value: 'true' }]
  const { responses } = await withConnection(address, (connection) =>
    connection.call(incrementalAlterConfigsApi, 1, {
      resources: [{ resourceType: TOPIC_RESOURCE, resourceName: TOPIC, configs }],
    }),
  )
  for (const { errorCode } of responses) checkError(`enabling tiering for ${TOPIC}`, errorCode)
}
