import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { parse } from 'yaml'
import { systemClock } from '../../../common/clock.ts'
import { silentLogger } from '../../../common/logger.ts'
import { createInitialTopics } from '../../lifecycle/create-initial-topics.ts'
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { GroupView } from '../../coordinator/group/group-view.ts'
import { committed, fakeGroup, fakeGroups } from '../../testing/fake-groups.ts'
import { connectionOf, startSecuredCluster, type SecuredCluster } from '../../testing/secured-cluster.ts'
import type { Health } from '../health/health.ts'
import { HealthHistory } from '../health/history.ts'
import type { ApiSources } from '../web-sources.ts'
import { clusterHealth } from './cluster-health.ts'

/** How a healthy broker differs in each minute. */
type Fault = (minute: number) => { broker?: object; groups?: GroupView[]; cluster?: object; certificates?: object }

/** Of the topic, the group and the Mirror. */
const NAMES = /\b[tgm]\b/

const ALERTS = (
  parse(readFileSync(new URL('../../../charts/ottla/monitoring/alerts.yaml', import.meta.url), 'utf8')) as {
    groups: { rules: { alert: string; labels: { severity: string } }[] }[]
  }
).groups.flatMap(({ rules }) => rules)

/** `real`, with `changes` laid over it at any depth. */
function overlay<Real extends object>(real: Real, changes: object): Real {
  return new Proxy(real, {
    get: (_, key) => {
      const value: unknown = Reflect.get(real, key)
      const change: unknown = Reflect.get(changes, key)
      if (change === undefined) return typeof value === 'function' ? (value.bind(real) as unknown) : value
      return typeof value === 'object' ? overlay(value as object, change as object) : change
    },
  })
}

const broker =
  (changes: object): Fault =>
  () => ({ broker: changes })
const conditions = (text: string, sinceMs = 0): object => {
  const [type, status, reason] = text.split(' ')
  const lastTransitionTime = new Date(sinceMs).toISOString()
  return { metadata: {}, status: { conditions: [{ type, status, reason, message: 'cause', lastTransitionTime }] } }
}
const clusterIs =
  (text: string, sinceMs?: number): Fault =>
  () => ({ cluster: conditions(text, sinceMs) })
const brokerIs = (text: string): Fault => broker({ metadata: { brokerResource: () => conditions(text) } })
const entry = (changes: object): Fault =>
  broker({
    metadata: {
      listedTopics: () => [{ name: 't', partitions: [{ leader: 0, replicas: [0, 1], isr: [0], ...changes }] }],
    },
  })
const brokers = (...fenced: boolean[]): object => {
  const images = fenced.map((isFenced, brokerId) => ({ brokerId, isFenced }))
  return { metadata: { brokers: () => images, brokersById: () => new Map(images.entries()) } }
}
const replica = (log: object, recordsIn = 0): object => {
  const leader = { topicName: 't', isLeader: true, stats: { recordsIn } }
  return { replicas: { partitions: () => [{ ...leader, log: { hasLateTransaction: () => false, ...log } }] } }
}
const bucket = (reasons: string[], more = {}): Fault =>
  broker({ tiering: { problems: { reasons }, backupOf: () => undefined }, ...more })
const mirror = (copy: object, ageMs = 0): Fault =>
  broker({ mirroring: { mirrors: [{ name: 'm', report: { topics: { t: copy } }, offsets: { ageMs } }] } })
const lagging = (more: Parameters<typeof fakeGroup>[1], lag = 100): ReturnType<Fault> => ({
  groups: [fakeGroup('g', { memberCount: 1, committed: [committed('t', 0, 0)], ...more })],
  broker: { ends: { lag: () => lag } },
})
const MEMBER = { memberId: 'm', groupInstanceId: null, clientId: 'c', clientHost: '' }
const uncommitted = (end: number): ReturnType<Fault> => ({
  groups: [fakeGroup('g', { members: () => [{ ...MEMBER, assignment: [{ topicName: 't', partitions: [0] }] }] })],
  broker: { ends: { highWatermark: () => end, lag: (_topic: string, _partition: number, from: number) => end - from } },
})
const exhausted = broker({ shares: { views: () => [{ groupId: 'g', topicName: 't', counts: { exhausted: 1 } }] } })
const evicted = (minutesAgo: number): ReturnType<Fault> => ({
  broker: { logs: { producerLimit: { lastEvictionMs: systemClock.monotonicMs() - minutesAgo * 60_000 } } },
})
const UNSEEN = { metadata: { name: 't', generation: 2 }, spec: {}, status: { observedGeneration: 1 } }

const FAULTS: Readonly<Record<string, Fault>> = {
  OfflinePartitions: entry({ leader: -1 }),
  UnderMinIsr: entry({ minIsr: 2 }),
  UnderReplicated: entry({}),
  HangingTransaction: broker(replica({ hasLateTransaction: () => true })),
  BrokerDown: broker(brokers(false, true)),
  NoBrokers: broker(brokers(true)),
  ScrapeProblem: broker(brokers(false, false)),
  BrokerRestarts: (minute) => ({ broker: { metadata: { brokers: () => [{ brokerId: 0, brokerEpoch: minute }] } } }),
  RunningOutOfSpace: broker({ logs: { volume: { totalBytes: 100, freeBytes: 14 } } }),
  OfflineLogDirectory: broker({ logs: { isOffline: true } }),
  DiskFull: broker({ logs: { isBelowFloor: true } }),
  DamagedSegment: broker({ logs: { damagedSegments: [{ message: 'a batch with a wrong CRC' }] } }),
  CompactionFails: broker({ logs: { cleanerStats: { uncleanablePartitionsCount: 1 } } }),
  ProducersEvicted: () => evicted(14),
  UncleanElection: () => ({ broker: { replicas: { uncleanElections: 1, lastUncleanElectionMs: Date.now() } } }),
  ConsumerGroupLag: (minute) => lagging({ committed: [committed('t', 0, 9 * minute)] }),
  GroupNotCommitting: uncommitted,
  ShareGroupLag: () => lagging({ type: 'share' }),
  DeadLettersBlocked: () =>
    lagging({ type: 'share', committed: [{ ...committed('t', 0, 0), pendingDeadLetterCount: 1 }] }),
  DeliveryLimitReached: (minute) => (minute > 10 ? exhausted(minute) : {}),
  NoMessages: broker(replica({}, 1)),
  UploadLag: bucket([], replica({ remote: { pendingSinceMs: -1e9 } })),
  TieredStorageFails: bucket(['Unavailable']),
  BucketFenced: bucket(['Fenced']),
  BucketBackupStale: bucket([], { backup: { savedAtMs: 0 } }),
  ResourceBackupStale: bucket([], { backup: { resourcesSavedAtMs: 0 }, configs: { current: { get: () => 1000 } } }),
  MirrorFails: mirror({ problem: { reason: 'Unreachable' } }),
  MirrorStopped: mirror({ problem: { reason: 'Diverged' } }),
  MirrorLag: mirror({ partitions: 1 }),
  MirrorLostRecords: (minute) => mirror({ lostOffsets: minute })(minute),
  MirrorOffsetsStale: mirror({}, 301_000),
  NoOperator: broker({ metadata: { topicResources: () => [UNSEEN] } }),
  ReconciliationFails: () => ({ cluster: UNSEEN }),
  ApiContactLost: broker({ storeContactAgeMs: 31_000 }),
  FailoverBlocked: broker({
    ...brokers(false, false),
    storeContactAgeMs: 16_000,
    replication: { reachability: () => ({ unreachable: [1] }) },
  }),
  NodeDown: clusterIs('Degraded True NodeNotReady'),
  BrokerIsolated: brokerIs('Ready False Isolated'),
  BrokerLeaseExpired: brokerIs('Ready False LeaseExpired'),
  VolumeNotExpanded: clusterIs('Degraded True VolumeResizeFailed'),
  VolumeCannotGrow: clusterIs('VolumesExpandable False VolumeAtMaxSize'),
  CollocatedReplicas: clusterIs('CollocatedReplicas True NodeFree'),
  Unbalanced: clusterIs('Balanced False Skewed'),
  NotReady: clusterIs('Ready False BrokersNotReady'),
  ConnectorNotReady: clusterIs('ConnectorsReady False ConnectorsNotReady'),
  CertificateExpiring: () => ({ certificates: [['TLS', { current: { leaf: { validToDate: new Date() } } }]] }),
}

describe('the health of a cluster', () => {
  let secured: SecuredCluster
  before(async () => {
    secured = await startSecuredCluster()
    await secured.cluster.createTopic('t')
  })
  after(() => secured.cluster.close())

  /** After 20 minutes of the fault. */
  async function healthWith(fault: Fault, user = 'admin'): Promise<Health> {
    const history = new HealthHistory()
    const brokerAt = (minute: number) => overlay(secured.cluster.broker, fault(minute).broker ?? {})
    for (let minute = 0; minute <= 20; minute++) {
      const { groups = [], cluster } = fault(minute)
      await history.sample(brokerAt(minute), fakeGroups(groups), Date.now(), () => Promise.resolve(cluster as Cluster))
      assert.equal(history.failure, undefined)
    }
    return await clusterHealth({
      brokerId: 0,
      broker: brokerAt(20),
      history,
      clock: systemClock,
      peers: { endpointOf: () => undefined },
      access: secured.access.of({ ...connectionOf(user).identity, remoteAddress: '::1', listener: 'TLS' }, 'test'),
      certificates: () => fault(20).certificates,
      notReadyReason: () => undefined,
    } as unknown as ApiSources)
  }

  it('warns of a failed entry of KAFKA_CREATE_TOPICS until its topic exists', async () => {
    const real = secured.cluster.broker
    const topic = { name: 'wide', partitions: 1, replicationFactor: 3, assignments: undefined, configs: {} }
    real.uncreatedTopics = await createInitialTopics([topic], real.topicAdmin, silentLogger)
    const health = await healthWith(() => ({}))
    await secured.cluster.createTopic('wide')
    assert.partialDeepStrictEqual(health, { status: 'warning', problems: [{ code: 'NotReady', topic: 'wide' }] })
    assert.equal((await healthWith(() => ({}))).status, 'healthy')
  })

  for (const { alert, labels } of ALERTS) {
    it(`knows the problem of ${alert}`, async () => {
      const name = alert.replace(/^Ottla/, '')
      const fault = FAULTS[name] ?? assert.fail('Add a check to broker/web/health, and its fault to this test.')
      const { status, problems } = await healthWith(fault)
      assert.equal(problems.find(({ code }) => code === name)?.severity, labels.severity)
      assert.equal(status, labels.severity === 'info' ? 'healthy' : labels.severity)
      const withoutAcls = await healthWith(fault, 'app')
      assert.equal(withoutAcls.status, status)
      assert.equal(withoutAcls.problems.find(({ code }) => code === name)?.severity, labels.severity)
      assert.doesNotMatch(JSON.stringify(withoutAcls), NAMES)
    })
  }

  for (const [state, fault] of Object.entries<Fault>({
    'an old eviction of producers': () => evicted(16),
    'an idle broker': () => ({}),
    'a group that keeps up': (minute) => lagging({ committed: [committed('t', 0, 11 * minute)] }),
    'an idle group whose records have just arrived': (minute) => lagging({}, minute < 19 ? 0 : 5),
    'a group without members': () => lagging({ memberCount: 0 }),
    'a replica that a move adds': entry({ addingReplicas: [1], minIsr: 2 }),
    'a rolling restart': (minute) => clusterIs('Ready False BrokersNotReady', Date.now())(minute),
    'a delivery limit that was reached long ago': exhausted,
    'a bucket that works': bucket([]),
  }))
    it(`finds no problem in ${state}`, async () => assert.deepEqual((await healthWith(fault)).problems, []))

  it('names the one partition in which a group is blocked', async () => {
    const fault: Fault = (minute) => lagging({ committed: [committed('t', 0, 1000 * minute), committed('t', 1, 7)] })
    const message = 'Group g has not advanced in partition 1 of t for 10 minutes, although records wait.'
    assert.deepEqual((await healthWith(fault)).problems, [
      { code: 'ConsumerGroupLag', severity: 'warning', message, group: 'g', topic: 't' },
    ])
  })

  it('stays healthy with a consumer that may have started at the end', async () => {
    const { status, problems } = await healthWith(() => uncommitted(100))
    assert.deepEqual([status, ...problems.map(({ code }) => code)], ['healthy', 'GroupStartUnknown'])
  })

  it("hides others' groups, causes and volumes", async () => {
    await secured.grant([{}])
    const message = 'A resource that you may not describe has a problem (ConsumerGroupLag).'
    assert.deepEqual((await healthWith(() => lagging({}), 'app')).problems, [
      { code: 'ConsumerGroupLag', severity: 'warning', message },
    ])
    const seenBy = async (user: string) => JSON.stringify(await healthWith(brokerIs('Ready False Isolated'), user))
    assert.match(await seenBy('admin'), /cause.*freeBytes/)
    assert.match(await seenBy('app'), /BrokerIsolated(?!.*(cause|freeBytes))/)
  })
})
