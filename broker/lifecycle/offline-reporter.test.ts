import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { SeededRandom } from '../../common/random.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { brokerObjectName, type BrokerStatus, type ReplicaLogEnd } from '../../crds/types/broker.ts'
import { openLocalStore, type LocalStore } from '../../store/local/local-store.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'
import { offlineReport } from './offline-reporter.ts'
import { StatusReporter } from './status-reporter.ts'

const ref = { namespace: LOCAL_NAMESPACE, name: brokerObjectName(1) }

describe('the report of offline replicas', () => {
  let time: ManualTime
  let store: LocalStore
  let reporter: StatusReporter
  let check: () => void
  let keys: string[]
  let ends: Record<string, ReplicaLogEnd>
  let patches: number
  let isAway: boolean
  let isReplyLost: boolean
  let warnings: number

  beforeEach(async () => {
    time = new ManualTime()
    keys = []
    ends = {}
    patches = 0
    isAway = false
    isReplyLost = false
    warnings = 0
    const random = new SeededRandom(1)
    store = await openLocalStore({ disk: new MemoryDisk(), folder: '/m', clock: time, random, logger: silentLogger })
    await store.create({ kind: 'Broker', metadata: ref, spec: { brokerId: 1 } })
    await setStatus({ incarnation: 'a' })
    const counted: ResourceStore = {
      namespace: store.namespace,
      get: (...args) => store.get(...args),
      list: (...args) => store.list(...args),
      create: (...args) => store.create(...args),
      patch: async (...args) => {
        patches++
        if (isAway) throw new StoreError('Unavailable', 'away')
        const patched = await store.patch(...args)
        if (isReplyLost) throw new StoreError('UnknownOutcome', 'no reply')
        return patched
      },
      delete: (...args) => store.delete(...args),
      watch: (...args) => store.watch(...args),
    }
    const own = { brokerId: 1, logger: { ...silentLogger, warn: () => warnings++ } }
    reporter = new StatusReporter({ ...own, store: counted, clock: time, timers: time, incarnation: 'a' })
    const sources = { offlineKeys: () => keys, logEnds: () => ends, status: () => undefined }
    check = reporter.report(offlineReport({ ...own, ...sources, brokerEpoch: 7 }))
  })
  afterEach(async () => {
    await reporter.close()
    assert.equal(time.pendingCount, 0)
  })

  const setStatus = async (value: object): Promise<void> => {
    await store.patch('Broker', ref, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
  }
  const offline = async (): Promise<readonly string[] | undefined> => (await store.get('Broker', ref))?.status?.offline

  it('says nothing while all is well', async () => {
    await time.advance(60_000)
    assert.equal(patches, 0)
    assert.equal(await offline(), undefined)
  })

  it('reports a failure soon, several together, and their end', async () => {
    keys = ['a-0']
    check()
    await time.advance(50)
    keys = ['a-0', 'a-1']
    check()
    await time.advance(50)
    assert.deepEqual(await offline(), ['a-0', 'a-1'])
    keys = []
    await time.advance(1000)
    assert.deepEqual(await offline(), [])
    assert.equal(patches, 2)
  })

  it('reports at most once a second, however often it is told', async () => {
    for (let round = 0; round < 100; round++) {
      keys = [...keys, `a-${round}`]
      check()
      await time.advance(50)
    }
    await time.advance(1000)
    assert.equal((await offline())?.length, 100)
    assert.ok(patches <= 7, `${patches} reports in 6 s`)
  })

  it('finds by itself what nobody told it', async () => {
    keys = ['a-0']
    await time.advance(1000)
    assert.deepEqual(await offline(), ['a-0'])
  })

  it('reports where logs end, and when nobody needs that any more', async () => {
    const end = { topicId: 't', leaderEpoch: 3, lastEpoch: 2, endOffset: 9, highWatermark: 8 }
    const told = async (): Promise<unknown> => (await store.get('Broker', ref))?.status?.logEnds
    ends = { 'a-0': end }
    await time.advance(1000)
    assert.deepEqual(await told(), { brokerEpoch: 7, partitions: ends })
    ends = {}
    await time.advance(5000)
    assert.deepEqual(await told(), { brokerEpoch: 7, partitions: {} })
    assert.equal(patches, 2)
  })

  it('lists 10,000 replicas, and keeps the status within 1 MiB if their names are long', () => {
    const end = { topicId: 't', leaderEpoch: 3, lastEpoch: 2, endOffset: 9, highWatermark: 8 }
    const statusWith = (nameLength: number): BrokerStatus => {
      const all = Array.from({ length: 10_000 }, (_, partition) => `${'t'.repeat(nameLength)}-${partition}`)
      const stored = { lost: { tails: all.slice(0, 3000), logs: [] } }
      const logEnds = (count: number) => Object.fromEntries(all.slice(0, count).map((key) => [key, end]))
      const sources = { offlineKeys: () => all, logEnds, status: () => stored }
      return { ...stored, ...offlineReport({ ...sources, brokerId: 1, brokerEpoch: 7, logger: silentLogger }).fields() }
    }
    const counts = (status: BrokerStatus): number[] =>
      [status.offline, status.logEnds?.partitions].map((each = []) => Object.keys(each).length)
    assert.deepEqual(counts(statusWith(50)), [10_000, 1000])
    assert.ok(JSON.stringify(statusWith(249)).length <= 1024 * 1024)
    assert.ok(counts(statusWith(249)).every((count) => count > 300))
  })

  it('tries again after an outage', async () => {
    isAway = true
    keys = ['a-0']
    await time.advance(10_000)
    assert.equal(warnings, 1, 'once for the whole outage')
    isAway = false
    await time.advance(1000)
    assert.deepEqual(await offline(), ['a-0'])
  })

  it('clears a report whose reply was lost once the replica recovers', async () => {
    isReplyLost = true
    keys = ['a-0']
    await time.advance(1000)
    assert.deepEqual(await offline(), ['a-0'])
    isReplyLost = false
    keys = []
    await time.advance(1000)
    assert.deepEqual(await offline(), [])
  })

  it('clears a report that takes effect only after the one that followed it', async () => {
    isAway = true
    keys = ['a-0']
    await time.advance(1000)
    isAway = false
    keys = []
    await time.advance(1000)
    await setStatus({ incarnation: 'a', offline: ['a-0'] })
    await time.advance(120_000)
    assert.deepEqual(await offline(), [])
    assert.equal(patches, 3)
  })

  it('says nothing in the name of another incarnation', async () => {
    await setStatus({ incarnation: 'b' })
    keys = ['a-0']
    await time.advance(10_000)
    assert.equal(await offline(), undefined)
  })
})
