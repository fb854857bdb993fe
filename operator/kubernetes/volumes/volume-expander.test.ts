import assert from 'node:assert/strict'
import { encodeHealthReport, HEALTH_REPORT_ANNOTATION } from '../../../crds/rules/health-report.ts'
import { leaseName } from '../../../crds/types/lease.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { POD, STATEFUL_SET, VOLUME_CLAIM } from '../api.ts'
import { TestWorld } from '../testing/test-world.ts'

const GIB = 2 ** 30
const STORAGE = { size: '100Gi', maxSize: '400Gi' }
const refTo = (name: string) => ({ namespace: 'kafka', name })

describe('volumes with a maxSize', () => {
  let world: TestWorld

  beforeEach(async () => {
    world = new TestWorld({ brokers: 2, storage: STORAGE })
    await world.rounds(3)
    world.giveVolumes([0, 1], '100Gi')
  })
  afterEach(() => world.store.close())

  /** Broker 0 renews its Lease. Without figures, as an older one. */
  async function report(usedGib?: number, totalGib = 100): Promise<void> {
    const ref = refTo(leaseName(0))
    const incarnation = (await world.store.get('Broker', ref))?.status?.incarnation ?? assert.fail()
    const volume = { freeBytes: (totalGib - (usedGib ?? 0)) * GIB, totalBytes: totalGib * GIB, floorBytes: GIB }
    const health = { reachable: [], unreachable: [], isDiskFull: false, ...(usedGib !== undefined && { volume }) }
    const annotations = { [HEALTH_REPORT_ANNOTATION]: encodeHealthReport(incarnation, health) }
    if ((await world.store.get('Lease', ref)) !== undefined) await world.store.delete('Lease', ref)
    const spec = { holderIdentity: incarnation, leaseDurationSeconds: 9, renewTime: '2026-01-01T00:00:00.000000Z' }
    await world.store.create({ kind: 'Lease', metadata: { ...ref, annotations }, spec })
    await world.rounds(2)
  }

  /** The driver finishes. */
  async function expand(ordinal: number): Promise<void> {
    const patch = [{ op: 'add', path: '/status/capacity/storage', value: await world.volumeSize(ordinal) }] as const
    await world.api.patch(VOLUME_CLAIM, refTo(`data-ottla-${ordinal}`), patch, { subresource: 'status' })
    await world.rounds(1)
  }

  async function change(storage: { size: string; maxSize?: string }): Promise<void> {
    await world.change({ storage })
    await world.rounds(4)
  }

  const isClaimPatch = (verb: string, resource: string): boolean =>
    verb === 'patch' && resource === 'persistentvolumeclaims'
  const incidents = (): string[] => world.controller.incidents.map(({ pod, reason }) => `${pod} ${reason}`)

  it('grow one by one and step by step, also across operator restarts, and nothing else changes', async () => {
    const before = [await world.api.get(STATEFUL_SET, refTo('ottla')), (await world.cluster()).spec]
    await report(81)
    assert.deepEqual([await world.volumeSize(0), await world.volumeSize(1)], ['151Gi', '100Gi'])
    assert.equal(await world.reason('Progressing'), 'VolumeResizePending')
    await world.restartOperator()
    await report(95)
    await expand(0)
    assert.equal(await world.volumeSize(0), '151Gi')
    assert.equal(await world.reason('VolumesExpandable'), 'FileSystemNotExpanded')
    await report(95, 151)
    assert.equal(await world.reason('VolumesExpandable'), 'NoObstacle')
    assert.equal(await world.eventCount('VolumeExpanding'), 1)
    await report(125, 151)
    assert.equal(await world.volumeSize(0), '231Gi')
    assert.deepEqual([await world.api.get(STATEFUL_SET, refTo('ottla')), (await world.cluster()).spec], before)
    assert.deepEqual(world.evictions(), [])
  })

  it('grow early if they fill fast for ten minutes', async () => {
    await report(55)
    await world.time.advance(300_000)
    await report(62)
    await world.time.advance(300_000)
    assert.equal(await world.volumeSize(0), '100Gi')
    await report(69)
    assert.equal(await world.volumeSize(0), '200Gi')
  })

  it('do not take the copying of replicas for growth, and still keep a fifth free', async () => {
    await world.place({ 'a-0': [[1, 0], [1], 1] })
    for (const used of [55, 62, 69]) {
      await report(used)
      await world.time.advance(300_000)
    }
    assert.equal(await world.volumeSize(0), '100Gi')
    await report(81)
    assert.equal(await world.volumeSize(0), '151Gi')
  })

  it('report an admission webhook that is down', async () => {
    await report(10)
    world.api.failureOf = (verb, resource) =>
      isClaimPatch(verb, resource) ? new ApiError('Unavailable', 'failed calling webhook', 500) : undefined
    await report(81)
    assert.deepEqual(incidents(), ['ottla-0 VolumeExpansionRefused'])
    assert.match(await world.message('VolumesExpandable'), /failed calling webhook/)
  })

  it('grow while the spec is refused', async () => {
    await world.change({ config: { 'min.insync.replicas': 'many' } })
    await report(81)
    assert.deepEqual([await world.reason('Ready'), await world.volumeSize(0)], ['InvalidConfig', '151Gi'])
  })

  it('report the ceiling, and the Cluster stays ready', async () => {
    await change({ size: '100Gi', maxSize: '100Gi' })
    await report(90)
    assert.deepEqual(incidents(), ['ottla-0 VolumeAtMaxSize'])
    assert.equal(await world.reason('VolumesExpandable'), 'VolumeAtMaxSize')
    assert.equal(await world.eventCount('VolumeAtMaxSize'), 1)
    assert.deepEqual([await world.reason('Ready'), await world.reason('Degraded')], ['BrokersReady', 'NoIncident'])
  })

  it('report a refusal once, and take the smaller step that a quota allows', async () => {
    await report(10)
    let refusals = Infinity
    world.api.failureOf = (verb, resource) =>
      isClaimPatch(verb, resource) && refusals-- > 0 ? new ApiError('Unavailable', 'exceeded quota', 403) : undefined
    await report(81)
    await report(85)
    assert.match(await world.message('VolumesExpandable'), /data-ottla-0 of 100Gi .* to 125Gi: exceeded quota/)
    assert.equal(await world.eventCount('VolumeExpansionRefused'), 1)
    refusals = 1
    await world.rounds(1)
    assert.deepEqual([await world.volumeSize(0), incidents()], ['125Gi', ['ottla-0 VolumeResizePending']])
  })

  it('do not take a busy API server for a refusal', async () => {
    await report(10)
    world.api.failureOf = (verb, resource) =>
      isClaimPatch(verb, resource) ? new ApiError('Unavailable', 'too many requests', 429) : undefined
    await assert.rejects(report(81), /too many requests/)
    assert.equal(await world.reason('VolumesExpandable'), 'NoObstacle')
  })

  it('keep a step through a mistyped size, and follow a lowered maxSize', async () => {
    await report(81)
    await change({ size: '300Gi', maxSize: '400Gi' })
    await change(STORAGE)
    assert.deepEqual([await world.volumeSize(0), await world.volumeSize(1)], ['151Gi', '102401Mi'])
    await change({ size: '100Gi', maxSize: '120Gi' })
    assert.equal(await world.volumeSize(0), '120Gi')
    assert.equal(await world.eventCount('VolumeNotShrinkable'), 0)
  })

  it('keep a step without maxSize, which ends all steps and reports', async () => {
    await report(81)
    await change({ size: '100Gi' })
    await expand(0)
    await report(150, 151)
    assert.equal(await world.volumeSize(0), '151Gi')
    assert.equal(await world.eventCount('VolumeNotShrinkable'), 0)
    assert.equal(await world.reason('VolumesExpandable'), undefined)
    assert.equal((await world.cluster()).status?.volumeSizes, undefined)
  })

  it('give a replaced volume its former size, and an added one the smallest of the others', async () => {
    world.giveVolumes([0], '300Gi')
    world.giveVolumes([1], '200Gi')
    await world.rounds(1)
    world.api.remove(VOLUME_CLAIM, refTo('data-ottla-0'))
    await world.change({ brokers: 3 })
    await world.rounds(2)
    await world.restartOperator()
    world.giveVolumes([0, 2], '100Gi')
    await world.rounds(2)
    assert.deepEqual(await Promise.all([0, 1, 2].map((each) => world.volumeSize(each))), ['300Gi', '200Gi', '200Gi'])
    assert.equal(await world.eventCount('VolumeNotShrinkable'), 0)
  })

  it("ignore an earlier pod's report, which may be about another volume", async () => {
    await change({ size: '100Gi' })
    await report(99)
    world.api.remove(POD, refTo('ottla-0'))
    world.unschedulable.add(0)
    await change(STORAGE)
    assert.equal(await world.volumeSize(0), '100Gi')
  })

  it("take one step for a dead broker's last report", async () => {
    await change({ size: '100Gi' })
    await report(100)
    await world.fence([0])
    await change(STORAGE)
    await expand(0)
    await world.rounds(2)
    assert.equal(await world.volumeSize(0), '170Gi')
    assert.equal(await world.eventCount('FileSystemNotExpanded'), 0)
  })

  it('name a broker that is too old to report', async () => {
    await report()
    assert.equal(await world.reason('VolumesExpandable'), 'UsageNotReported')
  })
})
