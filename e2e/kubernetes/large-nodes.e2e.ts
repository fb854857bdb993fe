/** Six brokers on three nodes of one rack: replicas stay on different nodes, also after a pod has moved. */
import assert from 'node:assert/strict'
import type { Broker } from '../../crds/types/broker.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { PartitionSlice } from '../../crds/types/partition-slice.ts'
import { BROKER_PODS } from './lib/changes.ts'
import type { Pod } from './lib/objects.ts'
import { brokerObject, CLUSTER_NAME, isTrue, openWorld, upgradeValues, type World } from './lib/world.ts'

const CLUSTER = 'cluster.ottla.dev'
const RECORDS = Array.from({ length: 100 }, (_, index) => `key-${index}\t${index}`)

describe('several brokers on a node', () => {
  let world: World
  let topicArgs: string[]

  before(async function () {
    if ((process.env['KUBECONFIG'] ?? '') !== '') this.skip()
    const spec = {
      rack: { topologyKey: 'topology.kubernetes.io/region' },
      placementRepair: { enabled: false },
      config: { 'offsets.topic.num.partitions': 6 },
    }
    world = await openWorld({ name: 'ottla-large-nodes', brokers: 6, spec })
    topicArgs = ['--bootstrap-server', world.bootstrap, '--topic', 'orders']
  })
  after(() => (world as World | undefined)?.remove())

  /** By partition, the nodes of its replicas' pods. */
  async function replicaNodes(): Promise<(string | undefined)[][]> {
    const pods = await world.objects.list<Pod>('pod', BROKER_PODS)
    const nodes = new Map(pods.map(({ metadata, spec }) => [metadata.name, spec.nodeName]))
    const slices = await world.objects.list<PartitionSlice>('partitionslice')
    const entries = slices.flatMap(({ spec }) => Object.values(spec.entries))
    return entries.map(({ replicas }) => replicas.map((id) => nodes.get(`${CLUSTER_NAME}-${id}`)).sort())
  }
  const assertSpread = async (): Promise<void> =>
    assert.deepEqual(await replicaNodes(), Array<string[]>(12 + 6).fill(['node-1', 'node-2', 'node-3']))
  const assertRecords = async (): Promise<void> => {
    const flags = ['--from-beginning', '--max-messages', `${RECORDS.length}`, '--property', 'print.key=true']
    const lines = (await world.clients.run('kafka-console-consumer', [...topicArgs, ...flags])).split('\n')
    assert.deepEqual(lines.filter((line) => line.startsWith('key-')).sort(), RECORDS.toSorted())
  }
  const untilReason = (wanted: string): Promise<Cluster> =>
    world.objects.until<Cluster>(CLUSTER, CLUSTER_NAME, ({ status }) => {
      return status?.conditions?.find(({ type }) => type === 'CollocatedReplicas')?.reason === wanted
    })
  async function metric(): Promise<number> {
    const { system } = world
    const pods = (await system.list<Pod>('pod')).filter(({ status }) => status?.phase === 'Running')
    const paths = pods.map(
      ({ metadata }) => `/api/v1/namespaces/${system.namespace}/pods/${metadata.name}:8080/proxy/metrics`,
    )
    const texts = await Promise.all(paths.map((path) => system.kubectl(['get', '--raw', path])))
    return Number(/^ottla_operator_collocated_partitions\{.*\} (\d+)$/m.exec(texts.join('\n'))?.[1])
  }

  it('places each partition on three nodes, internal ones too', async () => {
    await world.clients.run('kafka-topics', [...topicArgs, '--create', '--partitions', '12'])
    const input = `${RECORDS.join('\n')}\n`
    await world.clients.run('kafka-console-producer', [...topicArgs, '--property', 'parse.key=true'], { input })
    await assertRecords()
    await assertSpread()
    await untilReason('NoSharedNode')
  })

  it("lets a node's drain evict one broker at a time, and reports the partitions of one that moved", async () => {
    const { objects } = world
    const node = (await brokerObject(world, 5)).status?.node ?? assert.fail('the broker did not report its node')
    await objects.kubectl(['cordon', node])
    try {
      // Its volume is local, so the pod stays pending until it gets a new one.
      await objects.kubectl(['delete', 'pod', 'ottla-5'])
      const flags = ['--pod-selector', BROKER_PODS, '--delete-emptydir-data', '--timeout=3s']
      await assert.rejects(objects.kubectl(['drain', node, ...flags]), /disruption budget/)
      await objects.kubectl(['delete', 'pvc', 'data-ottla-5', '--wait=false'])
      await objects.kubectl(['delete', 'pod', 'ottla-5', '--ignore-not-found'])
      await objects.until<Broker>('broker.ottla.dev', 'broker-5', ({ status }) => status?.node !== node, 120_000)
    } finally {
      await objects.kubectl(['uncordon', node])
    }
    await untilReason('RepairDisabled')
    await objects.until<Cluster>(CLUSTER, CLUSTER_NAME, isTrue('Ready'))
    const collocated = (await replicaNodes()).filter((nodes) => new Set(nodes).size < 3).length
    assert.ok(collocated > 0)
    assert.equal(await metric(), collocated)
  })

  it('repairs them once that is turned on', async () => {
    await upgradeValues(world, { cluster: { placementRepair: { enabled: true, delaySeconds: 3 } } })
    await untilReason('NoSharedNode')
    await assertSpread()
    assert.equal(await metric(), 0)
    await assertRecords()
  })
})
