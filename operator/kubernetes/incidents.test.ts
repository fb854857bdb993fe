import assert from 'node:assert/strict'
import { NODE, POD, VOLUME_CLAIM, type VolumeClaim } from './api.ts'
import { OperatorMetrics } from './metrics.ts'
import { TestWorld } from './testing/test-world.ts'

const ref = (name: string): { namespace: string; name: string } => ({ namespace: 'kafka', name })

describe('the status of a Cluster in an incident', () => {
  let world: TestWorld

  function setNodeReady(status: string): void {
    const conditions = [{ type: 'Ready', status, reason: 'NodeStatusUnknown' }]
    world.api.put(NODE, { metadata: { name: 'n1', namespace: '', uid: 'n1', generation: 1 }, status: { conditions } })
  }

  async function setBroker(reason: string, status = 'False'): Promise<void> {
    const value = [{ type: 'Ready', status, reason, message: 'Details.', lastTransitionTime: '' }]
    const operations = [{ op: 'add', path: '/status/conditions', value }] as const
    await world.store.patch('Broker', ref('broker-1'), operations, { subresource: 'status' })
    await world.controller.reconcile()
  }

  async function setClaim(status: VolumeClaim['status']): Promise<void> {
    const claim = await world.api.get(VOLUME_CLAIM, ref('data-ottla-2'))
    assert.ok(claim)
    world.api.put(VOLUME_CLAIM, { ...claim, status: { capacity: { storage: '10Gi' }, ...status } })
    await world.controller.reconcile()
  }

  const reasons = (): Promise<unknown[]> =>
    Promise.all(['Ready', 'Progressing', 'Degraded'].map((type) => world.reason(type)))
  const HEALTHY = ['BrokersReady', 'UpToDate', 'NoIncident']

  beforeEach(async () => {
    world = new TestWorld({ storage: { size: '20Gi' } })
    world.nodeName = 'n1'
    setNodeReady('True')
    await world.rounds(4)
    world.giveVolumes([0, 1, 2], '20Gi')
  })
  afterEach(() => world.store.close())

  for (const reason of ['Isolated', 'DiskFull', 'ApiUnreachable', 'Unreachable']) {
    it(`names pod and node in conditions, an Event and a metric: ${reason}`, async () => {
      await setBroker(reason)
      assert.deepEqual(await reasons(), ['BrokersNotReady', 'Blocked', reason])
      assert.equal(await world.message('Ready'), 'ottla-1 on node n1: Details.')
      assert.equal((await world.cluster()).status?.readyBrokers, 2)
      assert.equal(await world.eventCount(reason), 1)
      const clusters = [{ namespace: 'kafka', isReady: false, incidents: world.controller.incidents }]
      const { registry } = new OperatorMetrics(world.time, () => ({ isLeader: true, clusters, topics: [] }))
      const series = `incident{namespace="kafka",broker_pod="ottla-1",broker_node="n1",reason="${reason}"} 1`
      assert.ok((await registry.metrics()).includes(series))
      await setBroker('Healthy', 'True')
      assert.deepEqual(await reasons(), HEALTHY)
    })
  }

  it('blames a node that is not ready, unless its broker still answers peers', async () => {
    setNodeReady('Unknown')
    await setBroker('Unreachable')
    assert.equal(await world.message('Ready'), 'ottla-1 on node n1: The node is not ready (NodeStatusUnknown).')
    await setBroker('ApiUnreachable')
    assert.equal(await world.reason('Degraded'), 'ApiUnreachable')
  })

  it("does not blame a new pod for its predecessor's problem", async () => {
    const pod = await world.api.get(POD, ref('ottla-1'))
    assert.ok(pod)
    world.api.put(POD, { ...pod, metadata: { ...pod.metadata, uid: 'successor' } })
    await setBroker('Unreachable')
    assert.equal(await world.reason('Degraded'), 'NoIncident')
  })

  it('follows a volume expansion until the capacity has grown', async () => {
    await setClaim({})
    assert.deepEqual(await reasons(), ['BrokersReady', 'VolumeResizePending', 'NoIncident'])
    await setClaim({ conditions: [{ type: 'FileSystemResizePending', status: 'True' }] })
    assert.match(await world.message('Progressing'), /delete the pod/)
    await setClaim({ conditions: [{ type: 'ControllerResizeError', status: 'True', message: 'over quota' }] })
    assert.deepEqual(await reasons(), ['VolumeResizeFailed', 'Blocked', 'VolumeResizeFailed'])
    assert.match(await world.message('Ready'), /PVC data-ottla-2 from 10Gi to 20Gi failed: over quota$/)
    assert.equal((await world.cluster()).status?.readyBrokers, 3)
    await setClaim({ allocatedResourceStatuses: { storage: 'NodeResizeInfeasible' } })
    assert.match(await world.message('Ready'), /failed: NodeResizeInfeasible$/)
    await setClaim({ capacity: { storage: '21Gi' } })
    assert.deepEqual(await reasons(), HEALTHY)
  })
})
