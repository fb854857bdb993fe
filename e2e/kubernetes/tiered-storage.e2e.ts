/** A secured cluster tiers to SeaweedFS, grows without copying, is lost with all its volumes, and is restored from the bucket. */
import assert from 'node:assert/strict'
import { waitFor } from '../../common/testing/wait.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { ClusterS3 } from '../../crds/types/cluster-tiering.ts'
import { API_VERSION } from '../../crds/types/resource.ts'
import type { Topic } from '../../crds/types/topic.ts'
import { SEAWEEDFS_CREDENTIALS } from '../../scripts/launchers/seaweedfs.ts'
import type { WorkerClient } from '../interop/client.ts'
import type { ToolName } from '../kafka/tools.ts'
import { startBucket } from './lib/bucket.ts'
import { BROKER_PODS, untilSettled } from './lib/changes.ts'
import { ClientPod } from './lib/clients.ts'
import { KubernetesCluster } from './lib/cluster.ts'
import { stopAtFirstFailure } from './lib/diagnostics.ts'
import type { Manifest, Pod } from './lib/objects.ts'
import { createUser } from './lib/users.ts'
import { CLUSTER_NAME, isTrue, openWorld, upgradeValues, type World } from './lib/world.ts'

const NAME = 'ottla-tiered'
const BOOTSTRAP = `${CLUSTER_NAME}.${NAME}:9093`
const LOGIN = ['--bootstrap-server', BOOTSTRAP, '--command-config', '/etc/kafka-user/client.properties']
const TOPIC = 'orders'
const PARTITIONS = [0, 1, 2, 3]
const VALUE_BYTES = 20_000
const SEGMENT_BYTES = 1_048_576
/** Of each partition. */
const HISTORY = 300
const TAIL = 2
const READ_BEFORE = 500
const TIMEOUT_MS = 180_000

const keyOf = (partition: number, offset: number): string => `${partition}@${offset}`
const recordOf = (key: string) => ({ key: btoa(key), value: btoa(key.padEnd(VALUE_BYTES, '.')) })
const offsets = (from: number, count: number): number[] => Array.from({ length: count }, (_, i) => from + i)
const keys = (secretAccessKey: string): Manifest => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'bucket' },
  stringData: { AWS_ACCESS_KEY_ID: SEAWEEDFS_CREDENTIALS.accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey },
})

describe('tiered storage on a secured cluster', () => {
  const cleanup = new AsyncDisposableStack()
  let s3: ClusterS3
  let world: World
  let admin: ClientPod
  let worker: WorkerClient | undefined
  let readBefore: string[]
  before(function () {
    if (process.env['KUBECONFIG']) this.skip()
  })
  stopAtFirstFailure(NAME, [['get', 'clusters.ottla.dev,partitionslices', '-o', 'json']])
  after(() => cleanup.disposeAsync())

  const tool = (name: ToolName, args: string): Promise<string> => admin.run(name, [...LOGIN, ...args.split(' ')])
  const client = (): WorkerClient => (worker ??= admin.startWorker(BOOTSTRAP))
  const untilCluster = (isSo: (cluster: Cluster) => boolean): Promise<Cluster> =>
    world.objects.until('cluster.ottla.dev', CLUSTER_NAME, isSo, TIMEOUT_MS)
  const conditionOf = ({ status }: Cluster) => status?.conditions?.find(({ type }) => type === 'TieredStorageReady')
  const untilReason = (reason: string) => untilCluster((cluster) => conditionOf(cluster)?.reason === reason)
  const tryPatch = (tieredStorage: object | null): Promise<string> =>
    world.objects.kubectl([
      ...['patch', 'cluster.ottla.dev', CLUSTER_NAME, '--dry-run=server', '--type=merge'],
      ...['-p', JSON.stringify({ spec: { tieredStorage } })],
    ])

  async function install(tiering: object, manifests: readonly Manifest[] = []): Promise<void> {
    const env = [{ name: 'AWS_EC2_METADATA_DISABLED', value: 'true' }]
    const spec = {
      security: { plaintext: 'Disabled', authorization: 'Enforce', superUsers: ['User:admin'] },
      listeners: [{ name: 'SECURE', type: 'Internal', port: 9093, tls: {}, authentication: ['SCRAM-SHA-512'] }],
      config: { 'remote.log.manager.task.interval.ms': 1000, 'ottla.remote.backup.interval.ms': 2000 },
      template: { spec: { containers: [{ name: 'broker', env }] } },
      serviceAccountAnnotations: { 'example.com/role': 'tiering' },
      tieredStorage: { s3, ...tiering },
    }
    world = await openWorld({ name: NAME, spec, manifests })
    const userSources = [await createUser(world.objects, 'admin', { password: {} })]
    admin = await ClientPod.start(world.kubernetes, world.objects, {
      name: 'admin',
      image: world.clientsImage,
      userSources,
    })
  }

  async function remove(): Promise<void> {
    await worker?.close()
    worker = undefined
    await world.remove()
  }

  /** A kubelet refreshes the files of a pod that changes. */
  async function setKey(secretAccessKey: string): Promise<void> {
    await world.objects.apply(keys(secretAccessKey))
    await world.objects.kubectl(['annotate', 'pods', '-l', BROKER_PODS, '--overwrite', `refreshed=${Date.now()}`])
  }

  async function write(from: number, count: number): Promise<void> {
    for (const partition of PARTITIONS) {
      const records = offsets(from, count).map((offset) => ({ ...recordOf(keyOf(partition, offset)), headers: [] }))
      const written = await client().write({ topic: TOPIC, partition, codec: 'none', records, idempotent: true })
      assert.deepEqual(written, offsets(from, count))
    }
  }

  async function consume(count: number): Promise<string[]> {
    const format = '--formatter-property print.key=true --formatter-property print.value=false'
    const range = `--from-beginning --max-messages ${count} --timeout-ms 90000`
    return (await tool('kafka-console-consumer', `--topic ${TOPIC} --group readers ${range} ${format}`))
      .trim()
      .split('\n')
  }

  async function untilUploaded(endOffset: number): Promise<void> {
    const probe = async (): Promise<true | undefined> => {
      const text = await tool('kafka-get-offsets', `--topic ${TOPIC} --time latest-tiered`)
      const uploaded = [...text.matchAll(/:(\d+)$/gm)].filter(([, last]) => Number(last) + 1 >= endOffset)
      return uploaded.length === PARTITIONS.length ? true : undefined
    }
    await waitFor(`uploads up to offset ${endOffset}`, TIMEOUT_MS, probe, 1000)
  }

  it('starts without its Secret, and names it', async () => {
    s3 = {
      ...(await startBucket(await KubernetesCluster.open(), cleanup)),
      prefix: 'kafka/test',
      credentialsSecretName: 'bucket',
    }
    await install({})
    cleanup.defer(remove)
    assert.match(conditionOf(await untilReason('SecretMissing'))?.message ?? '', /Secret bucket .* does not exist/)
    assert.match(await world.objects.kubectl(['get', 'serviceaccounts', '-o', 'yaml']), /example.com\/role: tiering/)
    await tryPatch({ s3: { bucket: 'corrected' } })
    await tryPatch(null)
  })

  it('shows a wrong key in the condition, and takes records meanwhile', async () => {
    await setKey('a-wrong-key')
    const config = { 'remote.storage.enable': true, 'segment.bytes': SEGMENT_BYTES }
    const spec = { partitions: PARTITIONS.length, config }
    await world.objects.apply({ apiVersion: API_VERSION, kind: 'Topic', metadata: { name: TOPIC }, spec })
    await world.objects.until<Topic>('topic', TOPIC, ({ status }) => status?.summary?.partitions === PARTITIONS.length)
    await write(0, HISTORY)
    const cluster = await untilReason('AccessDenied')
    assert.ok(isTrue('Ready')(cluster))
    const logs = await world.objects.kubectl(['logs', '-l', BROKER_PODS, '--tail=-1'])
    assert.doesNotMatch(JSON.stringify(cluster) + logs, /a-wrong-key/)
  })

  it('uploads with the right key without a restart, and then fixes the bucket', async () => {
    await setKey(SEAWEEDFS_CREDENTIALS.secretAccessKey)
    readBefore = await consume(READ_BEFORE)
    await untilReason('BucketReady')
    await untilUploaded(HISTORY - Math.ceil(SEGMENT_BYTES / VALUE_BYTES))
    const pods = await world.objects.list<Pod>('pod', BROKER_PODS)
    assert.deepEqual(
      pods.map(({ status }) => status?.containerStatuses?.[0]?.restartCount),
      [0, 0, 0],
    )
    for (const change of [null, { s3: { bucket: 'other' } }, { s3: { prefix: null } }])
      await assert.rejects(tryPatch(change), /brokers have written to the bucket/)
    await tryPatch({ s3: { region: 'eu-west-1' } })
    const turnOff = { topic: TOPIC, key: 'remote.storage.enable', value: 'false' }
    await assert.rejects(client().call('alterConfig', turnOff), /INVALID_CONFIG.*invalid to disable remote storage/)
  })

  it('gives a fourth broker only the records that are not in the bucket', async () => {
    await write(HISTORY, TAIL)
    await upgradeValues(world, { cluster: { brokers: 4 } })
    await untilSettled(world, 4)
    const hasMoved = ({ status }: Topic): boolean =>
      status?.partitions?.some(({ isr, replicas }) => isr.includes(3) && replicas.length === 3) === true
    await world.objects.until('topic', TOPIC, hasMoved, TIMEOUT_MS)
    const text = await tool('kafka-log-dirs', `--describe --topic-list ${TOPIC}`)
    const { brokers } = JSON.parse(text.slice(text.indexOf('{'))) as {
      brokers: { broker: number; logDirs: { partitions: { size: number }[] }[] }[]
    }
    const sizesOf = (isNew: boolean): number[] =>
      brokers
        .filter(({ broker }) => (broker === 3) === isNew)
        .flatMap(({ logDirs }) => logDirs.flatMap(({ partitions }) => partitions.map(({ size }) => size)))
    assert.ok(Math.min(...sizesOf(false)) > HISTORY * VALUE_BYTES, text)
    assert.ok(Math.max(...sizesOf(true)) > 0, text)
    assert.ok(Math.max(...sizesOf(true)) < SEGMENT_BYTES + 2 * TAIL * VALUE_BYTES, text)
  })

  it('is restored after the loss of every volume and resource, and a group resumes at its offsets', async () => {
    await tool(
      'kafka-configs',
      '--alter --entity-type brokers --entity-default --add-config ottla.remote.upload.interval.ms=1000',
    )
    await untilUploaded(HISTORY + TAIL)
    const { status } = await untilReason('BucketReady')
    await remove()
    const phases = await world.kubernetes.run('kubectl', [
      'get',
      'pv',
      '-o',
      'jsonpath={.items[*].spec.claimRef.namespace}',
    ])
    assert.doesNotMatch(phases, new RegExp(NAME))
    await install({ restoreFrom: status?.clusterId }, [keys(SEAWEEDFS_CREDENTIALS.secretAccessKey)])
    assert.equal((await untilReason('BucketReady')).status?.clusterId, status?.clusterId)
    const all = PARTITIONS.flatMap((partition) => offsets(0, HISTORY + TAIL).map((offset) => keyOf(partition, offset)))
    assert.deepEqual([...readBefore, ...(await consume(all.length - READ_BEFORE))].sort(), all.sort())
    await untilSettled(world, 3)
    await write(HISTORY + TAIL, 1)
    const count = HISTORY + TAIL + 1
    for (const partition of PARTITIONS) {
      const records = await client().read({ topic: TOPIC, partition, offset: 0, count })
      assert.deepEqual(
        records.map(({ key, value }) => ({ key, value })),
        offsets(0, count).map((offset) => recordOf(keyOf(partition, offset))),
      )
    }
    assert.equal((await world.objects.get<Topic>('topic', TOPIC))?.status?.tiered, true)
  })
})
