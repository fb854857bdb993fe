/** `spec.storage.maxSize`. The volume is a tmpfs, and the test is the storage driver: it grows that, and updates the PV and PVC. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmdirSync, statfsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { waitFor } from '../../common/testing/wait.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { Topic } from '../../crds/types/topic.ts'
import type { VolumeClaim } from '../../operator/kubernetes/api.ts'
import { requestOf } from '../../operator/kubernetes/volumes/unused-claims.ts'
import { KubernetesCluster } from './lib/cluster.ts'
import { Objects, POLL_MS, type Pod } from './lib/objects.ts'
import { CLUSTER_NAME, isTrue, openWorld, type World } from './lib/world.ts'

/** Of the installation, the StorageClass and the PV. */
const NAME = 'ottla-growth'
const CLUSTER = 'cluster.ottla.dev'
const CLAIM = 'data-ottla-0'
const TOPIC = 'filling'
const MIB = 2 ** 20
const RECORD_BYTES = 64 * 1024
const RECONCILE_MS = 120_000

describe('a volume with a maxSize', () => {
  let world: World
  let directory: string | undefined
  let podBefore: Pod | undefined
  let sentCount = 0

  before(async function () {
    if ((process.env['KUBECONFIG'] ?? '') !== '') this.skip()
    directory = mkdtempSync(join(process.env['OTTLA_E2E_TMP'] ?? tmpdir(), 'ottla-volume-'))
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=128m,mode=777', 'tmpfs', directory])
    const storageClass = { provisioner: 'kubernetes.io/no-provisioner', allowVolumeExpansion: true }
    const volume = { capacity: { storage: '128Mi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: directory } }
    world = await openWorld({
      name: NAME,
      brokers: 1,
      manifests: [
        { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: NAME }, ...storageClass },
        {
          apiVersion: 'v1',
          kind: 'PersistentVolume',
          metadata: { name: NAME },
          spec: { ...volume, storageClassName: NAME },
        },
      ],
      spec: {
        storage: { size: '128Mi', maxSize: '256Mi', storageClassName: NAME },
        config: { 'ottla.disk.free.bytes.min': String(8 * MIB) },
      },
    })
    const topic = { apiVersion: 'ottla.dev/v1alpha1', kind: 'Topic', metadata: { name: TOPIC } }
    await world.objects.apply({ ...topic, spec: { replicationFactor: 1 } })
    await world.objects.until<Topic>('topic.ottla.dev', TOPIC, isTrue('Ready'))
    podBefore = await world.objects.get<Pod>('pod', 'ottla-0')
  })

  after(async () => {
    if (directory === undefined) return
    const objects = new Objects(await KubernetesCluster.open(), NAME)
    // First, or the PV would be released and taken for one of the nodes' own.
    await objects.kubectl(['delete', `pv/${NAME}`, `storageclass/${NAME}`, '--wait=false', '--ignore-not-found'])
    try {
      await (world as World | undefined)?.remove()
    } finally {
      execFileSync('umount', ['--lazy', directory])
      rmdirSync(directory)
    }
  })

  const patch = (kind: string, name: string, body: object, ...flags: string[]): Promise<string> =>
    world.objects.kubectl(['patch', kind, name, '--type=merge', '-p', JSON.stringify(body), ...flags])

  /** Until less than 19% is free. The producer never retries, so a refused record would be missing. */
  async function fill(): Promise<void> {
    const server = ['--bootstrap-server', world.bootstrap, '--topic', TOPIC]
    for (;;) {
      const { bavail, blocks, bsize } = statfsSync(directory ?? assert.fail())
      if (bavail < blocks * 0.19) return
      // The journal may take space too, so a large gap is not closed at once.
      const gapBytes = (bavail - blocks * 0.17) * bsize
      const count = Math.ceil(Math.max(gapBytes * 0.75, Math.min(gapBytes, 4 * MIB)) / RECORD_BYTES)
      const load = ['--num-records', String(count), '--record-size', String(RECORD_BYTES), '--throughput', '-1']
      const properties = [
        '--producer-props',
        `bootstrap.servers=${world.bootstrap}`,
        'acks=all',
        'retries=0',
        'enable.idempotence=false',
      ]
      await world.clients.run('kafka-producer-perf-test', ['--topic', TOPIC, ...load, ...properties])
      sentCount += count
      assert.equal((await world.clients.run('kafka-get-offsets', server)).trim(), `${TOPIC}:0:${sentCount}`)
    }
  }

  /** Waits for the operator's request, and carries it out. */
  async function expandTo(storage: string): Promise<void> {
    await world.objects.until<VolumeClaim>('pvc', CLAIM, (claim) => requestOf(claim) === storage, RECONCILE_MS)
    execFileSync('mount', ['-o', `remount,size=${storage.replace('i', '')}`, directory ?? assert.fail()])
    await patch('pv', NAME, { spec: { capacity: { storage } } })
    await patch('pvc', CLAIM, { status: { capacity: { storage } } }, '--subresource=status')
  }

  async function untilEvent(reason: string, pattern: RegExp): Promise<void> {
    const find = async (): Promise<unknown> =>
      (await world.objects.list<{ reason: string; message: string }>('events')).find(
        (event) => event.reason === reason && pattern.test(event.message),
      )
    await waitFor(`a ${reason} Event`, RECONCILE_MS, find, POLL_MS)
  }

  function untilReason(reason: string): Promise<Cluster> {
    const hasReason = ({ status }: Cluster): boolean =>
      status?.conditions?.find(({ type }) => type === 'VolumesExpandable')?.reason === reason
    return world.objects.until<Cluster>(CLUSTER, CLUSTER_NAME, hasReason, RECONCILE_MS)
  }

  it('refuses a maxSize that is no quantity, or below size', async () => {
    const setMax = (maxSize: string): Promise<string> =>
      patch(CLUSTER, CLUSTER_NAME, { spec: { storage: { maxSize } } })
    await assert.rejects(setMax('plenty'), /must be a quantity/)
    await assert.rejects(setMax('100Mi'), /maxSize must be at least size/)
  })

  it('is expanded before producers are refused', async () => {
    await fill()
    await expandTo('256Mi')
    await untilEvent('VolumeExpanding', /data-ottla-0 of 128Mi to 256Mi, which is spec.storage.maxSize/)
    await fill()
    assert.ok(sentCount * RECORD_BYTES > 128 * MIB)
  })

  it('reports the ceiling, and stays ready', async () => {
    const cluster = await untilReason('VolumeAtMaxSize')
    assert.ok(isTrue('Ready')(cluster))
    assert.deepEqual([cluster.spec.storage.size, cluster.status?.volumeSizes], ['128Mi', { 0: '256Mi' }])
    await untilEvent('VolumeAtMaxSize', /data-ottla-0/)
  })

  it('reports a class that cannot expand, and grows once it can', async () => {
    await patch('storageclass', NAME, { allowVolumeExpansion: false })
    await patch(CLUSTER, CLUSTER_NAME, { spec: { storage: { maxSize: '100Gi' } } })
    await untilReason('VolumeExpansionRefused')
    await untilEvent('VolumeExpansionRefused', /must support resize/)
    await patch('storageclass', NAME, { allowVolumeExpansion: true })
    await expandTo('1Gi')
    await world.objects.until<Cluster>(
      CLUSTER,
      CLUSTER_NAME,
      ({ status }) => status?.volumeSizes?.['0'] === '1Gi',
      RECONCILE_MS,
    )
    await untilReason('NoObstacle')
    const pod = await world.objects.get<Pod>('pod', 'ottla-0')
    assert.deepEqual(
      [pod?.metadata.uid, pod?.status?.containerStatuses?.[0]?.restartCount],
      [podBefore?.metadata.uid, 0],
    )
  })
})
