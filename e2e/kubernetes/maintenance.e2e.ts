/** A secured cluster under load is paused, stopped, moved to another StorageClass, and loses a node for good. */
import assert from 'node:assert/strict'
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { isFenced, type Broker } from '../../crds/types/broker.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { PartitionSlice } from '../../crds/types/partition-slice.ts'
import type { Volume, VolumeClaim } from '../../operator/kubernetes/api.ts'
import { BROKER_PODS, untilSettled } from './lib/changes.ts'
import { stopAtFirstFailure } from './lib/diagnostics.ts'
import { Drill, LOAD_NODE } from './lib/drill.ts'
import type { Manifest, Pod } from './lib/objects.ts'
import { createUser } from './lib/users.ts'
import { leaderOf, leadingOperator } from './lib/victims.ts'
import { CLUSTER_NAME, openWorld, type World } from './lib/world.ts'

const NAME = 'ottla-maintenance'
const [SLOW, FAST, EMPTY] = [`${NAME}-slow`, `${NAME}-fast`, `${NAME}-empty`]
const labels = { 'ottla.dev/e2e': NAME }
const SELECTOR = `ottla.dev/e2e=${NAME}`
const TIMEOUT_MS = 240_000

/** A class with local volumes on these nodes, which Kubernetes erases when they are released. */
function storageClass(directory: string, storageClassName: string, nodes: readonly number[]): Manifest[] {
  const volumes = nodes.map((node, index) => {
    const name = `${storageClassName}-${index}`
    const path = join(directory, name)
    mkdirSync(path)
    chmodSync(path, 0o777)
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [`node-${node}`] }]
    const spec = {
      storageClassName,
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      persistentVolumeReclaimPolicy: 'Delete',
      hostPath: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    }
    return { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name, labels }, spec }
  })
  const fields = { provisioner: 'kubernetes.io/no-provisioner', volumeBindingMode: 'WaitForFirstConsumer' }
  const metadata = { name: storageClassName, labels }
  return [{ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata, ...fields }, ...volumes]
}

describe('maintenance of a secured cluster', () => {
  const cleanup = new AsyncDisposableStack()
  let world: World
  let drill: Drill
  let directory: string

  before(async function () {
    if (process.env['KUBECONFIG']) this.skip()
    // Kubernetes erases host paths only under /tmp.
    directory = mkdtempSync('/tmp/ottla-volumes-')
    cleanup.defer(() => rmSync(directory, { recursive: true, force: true }))
    world = await openWorld({
      name: NAME,
      valuesFile: 'values-production.yaml',
      manifests: [
        ...storageClass(directory, SLOW, [1, 2, 3]),
        ...storageClass(directory, FAST, [1, 2, 3, LOAD_NODE]),
        ...storageClass(directory, EMPTY, []),
      ],
      spec: {
        storage: { size: '1Gi', storageClassName: SLOW, deletionPolicy: 'Delete' },
        resources: { requests: { cpu: '100m', memory: '256Mi' } },
        healing: { delaySeconds: 20 },
      },
    })
    cleanup.defer(async () => {
      await world.objects.kubectl(['delete', 'pv,storageclass', '-l', SELECTOR, '--wait=false'])
      await world.remove()
    })
    const userSources = [await createUser(world.objects, 'admin', { password: {} })]
    drill = await Drill.begin(world, 'orders', { bootstrap: `${CLUSTER_NAME}.${NAME}:9093`, userSources })
  })
  stopAtFirstFailure(NAME, [
    ['get', 'pvc,events'],
    ['get', 'pv', '-l', SELECTOR],
  ])
  after(() => cleanup.disposeAsync())

  const change = (spec: object): Promise<string> =>
    world.objects.kubectl(['patch', 'cluster.ottla.dev', CLUSTER_NAME, '--type=merge', '-p', JSON.stringify({ spec })])
  const claims = (): Promise<readonly VolumeClaim[]> => world.objects.list<VolumeClaim>('pvc')
  const volumeNames = async (): Promise<string[]> => (await claims()).map(({ spec }) => spec.volumeName ?? '')
  const brokers = (): Promise<readonly Broker[]> => world.objects.list<Broker>('broker.ottla.dev')
  const pods = (): Promise<readonly Pod[]> => world.objects.list<Pod>('pod', BROKER_PODS)

  async function until(type: string, reason: string): Promise<void> {
    const isSo = ({ metadata, status }: Cluster): boolean =>
      status?.observedGeneration === metadata.generation &&
      status.conditions?.find((each) => each.type === type)?.reason === reason
    await world.objects.until('cluster.ottla.dev', CLUSTER_NAME, isSo, TIMEOUT_MS)
  }

  it('fails over while it is paused, and changes no pod', async () => {
    await change({ paused: true, brokers: 4, template: { metadata: { labels: { changed: 'yes' } } } })
    await until('Progressing', 'Paused')
    const { brokerId, pod, node } = await leaderOf(world, drill.topic, (each) => each !== LOAD_NODE)
    await drill.incident({ name: 'a node is cut off during a pause' }, async () => {
      await world.kubernetes.setLink(node, 'down')
      try {
        await world.objects.until('broker.ottla.dev', `broker-${brokerId}`, isFenced)
        await drill.untilAllServed()
      } finally {
        await world.kubernetes.setLink(node, 'up')
      }
      await world.objects.kubectl(['delete', 'pod', pod.metadata.name])
    })
    assert.deepEqual(
      (await pods()).map(({ metadata }) => metadata.labels?.['changed']),
      Array(3).fill(undefined),
    )
  })

  it('stops cleanly, and starts with the changes that were held', async () => {
    const epochs = (await brokers()).map(({ status }) => status?.acknowledged?.brokerEpoch)
    const before = await volumeNames()
    await drill.incident({ name: 'stop and start' }, async () => {
      const beginMs = performance.now()
      await change({ stopped: true })
      await until('Stopped', 'Stopped')
      const stopMs = Math.round(performance.now() - beginMs)
      console.log(`      stopped in ${stopMs} ms`)
      assert.ok(stopMs < 30_000, 'a controlled shutdown timed out')
      assert.deepEqual(await pods(), [])
      const slices = await world.objects.list<PartitionSlice>('partitionslices.ottla.dev')
      const entries = slices.flatMap(({ spec }) => Object.values(spec.entries))
      assert.deepEqual(
        entries.filter(({ isr, elr, minIsr }) => isr.length + elr.length < minIsr),
        [],
      )
      await change({ storage: { deletionPolicy: 'Retain' } })
      await until('Degraded', 'NoIncident')
      assert.deepEqual(
        (await claims()).flatMap(({ metadata }) => metadata.ownerReferences ?? []),
        [],
      )
      await change({ stopped: false, paused: false, brokers: 3, storage: { deletionPolicy: 'Delete' } })
      await untilSettled(world, 3)
    })
    assert.deepEqual(
      (await brokers()).map(({ status }) => status?.cleanShutdownEpoch),
      epochs,
    )
    assert.deepEqual(
      (await pods()).map(({ metadata }) => metadata.labels?.['changed']),
      Array(3).fill('yes'),
    )
    assert.deepEqual(await volumeNames(), before)
  })

  it('loses no volume to a misspelt or unusable class', async () => {
    const identities = async (): Promise<unknown[]> => [
      await volumeNames(),
      (await brokers()).map(({ status }) => status?.directoryId),
    ]
    const before = await identities()
    await drill.incident({ name: 'a replacement is taken back' }, async () => {
      await change({ storage: { storageClassName: 'misspelt', replaceVolumes: true } })
      await until('ReplacingVolumes', 'StorageClassNotFound')
      await change({ storage: { storageClassName: EMPTY } })
      await world.objects.until<VolumeClaim>(
        'pvc',
        'data-ottla-2',
        ({ spec }) => spec.storageClassName === EMPTY,
        TIMEOUT_MS,
      )
      await change({ storage: { replaceVolumes: false } })
      await untilSettled(world, 3)
    })
    assert.deepEqual(await identities(), before)
    assert.deepEqual(
      (await claims()).map(({ spec }) => spec.storageClassName),
      [SLOW, SLOW, SLOW],
    )
  })

  it('moves to another class, through a change of the leading operator', async () => {
    await drill.incident({ name: 'another StorageClass' }, async () => {
      await change({ storage: { storageClassName: FAST, replaceVolumes: true } })
      await until('ReplacingVolumes', 'CopyingReplicas')
      await world.system.kubectl(['delete', 'pod', (await leadingOperator(world)).metadata.name])
      await until('ReplacingVolumes', 'VolumesCurrent')
    })
    assert.deepEqual(
      (await claims()).map(({ spec }) => spec.storageClassName),
      [FAST, FAST, FAST],
    )
    for (const index of [0, 1, 2]) await world.objects.untilGone('pv', `${SLOW}-${index}`)
  })

  it('does not let the operator give a volume to another PVC', async () => {
    const [name = ''] = await volumeNames()
    const account = `--as=system:serviceaccount:${NAME}-system:${NAME}-operator`
    const patch = JSON.stringify({ spec: { claimRef: { namespace: `${NAME}-system` } } })
    await assert.rejects(
      world.objects.kubectl(['patch', 'pv', name, account, '--dry-run=server', '-p', patch]),
      /only the volumes of brokers/,
    )
  })

  it('heals after a node is lost for good, and keeps its volume', async () => {
    const { brokerId, node } = await leaderOf(world, drill.topic, (each) => each !== LOAD_NODE)
    const former = (await volumeNames())[brokerId] ?? ''
    await drill.incident({ name: 'a node is lost for good' }, async () => {
      await world.kubernetes.killNode(node)
      cleanup.defer(async () => {
        await world.kubernetes.startNode(node)
        await world.objects.until('node', `node-${node}`, () => true)
        await world.objects.kubectl(['wait', `node/node-${node}`, '--for=condition=Ready', '--timeout=90s'])
      })
      await until('ReplacingVolumes', 'VolumeMayReturn')
      // As a cloud's controller does when the machine is gone.
      await world.objects.kubectl(['delete', 'node', `node-${node}`])
      await untilSettled(world, 3)
    })
    assert.notEqual((await volumeNames())[brokerId], former)
    assert.equal((await world.objects.get<Volume>('pv', former))?.spec.persistentVolumeReclaimPolicy, 'Retain')
    assert.ok(readdirSync(join(directory, former, `broker-${brokerId}`)).includes('orders-0'))
  })

  it('has lost no acknowledged record', () => drill.end())
})
