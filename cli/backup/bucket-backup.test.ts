import assert from 'node:assert/strict'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { parse } from 'yaml'
import { encodeObject } from '../../broker/recovery/bucket/backup-objects.ts'
import { listResourceBackups } from '../../broker/recovery/bucket/resource-backups.ts'
import { MemoryObjectStore } from '../../broker/storage/remote/testing/memory-object-store.ts'
import { FakeApi } from '../../operator/kubernetes/testing/fake-api.ts'
import { ApiError } from '../../store/kubernetes/api-error.ts'
import { runCommand } from '../program.ts'
import { chooseClusterId, parseBucket } from '../shared/bucket-options.ts'
import { formatBackup, type Backup } from './backup-file.ts'
import { downloadBackup } from './download-backup.ts'
import { drillOf } from './drill.ts'
import { decryptWith, encryptTo } from './encryption.ts'
import { restoredValues, withBucketAt } from './restored-settings.ts'
import { apiKind, nameOf, type SavedKind } from './saved-object.ts'
import { onlyCluster } from './select-cluster.ts'
import { uploadBackup } from './upload-backup.ts'

const START_MS = Date.parse('2026-06-01T00:00:00Z')
const HOUR_MS = 3_600_000
const S3 = { bucket: 'b', prefix: 'p', credentialsSecretName: 'bucket' }
const SPEC = {
  security: {},
  tieredStorage: { s3: S3 },
  topicNamespaces: [{ namespace: 'shop' }],
  mirrorHosts: ['source:9092'],
  listeners: [{ name: 'OUT', type: 'Ingress', advertisedHost: 'kafka.example.com', tls: { secretName: 'tls' } }],
}

describe('backups in the bucket', () => {
  let api: FakeApi
  let bucket: MemoryObjectStore
  let identity: string
  let recipient: string
  let printed: string[]

  const kindOf = (kind: string) => ({
    ...apiKind(kind as SavedKind),
    ...(/^(Broker|ClusterState)$/.test(kind) && { apiVersion: apiKind('Cluster').apiVersion }),
  })
  const put = (kind: string, path: string, fields: object = {}, metadata: object = {}): void => {
    const [name = '', namespace = ''] = path.split('/').reverse()
    api.put(kindOf(kind), { ...fields, metadata: { namespace, name, uid: 'uid', ...metadata } })
  }
  const setOwner = (fields: object): void =>
    void bucket.objects.set(
      'id/owner',
      encodeObject('', { id: 'uid', timelines: ['uid'], lease: { term: 't' }, ...fields }),
    )
  const upload = async (hour: number): Promise<string> => {
    const helmValues = '{"cluster":{"config":{"a":"no","b":9007199254740993}}}'
    const options = { namespace: 'kafka', encrypt: encryptTo([recipient]), keep: 2, helmValues }
    const { key, warnings } = await uploadBackup(api, bucket, { ...options, nowMs: START_MS + hour * HOUR_MS })
    printed.push(...warnings)
    return key
  }
  const keptAfter = async (...hours: number[]): Promise<number[]> => {
    for (const hour of hours) await upload(hour)
    return (await listResourceBackups(bucket, 'id')).map(({ createdAtMs }) => (createdAtMs - START_MS) / HOUR_MS)
  }
  const download = (name?: string, key = identity): Promise<Backup> =>
    downloadBackup(bucket, {
      clusterId: 'id',
      name,
      decrypt: decryptWith('KEY', key),
      print: (line) => printed.push(line),
    })
  const forbid = (matches: (kind: string, namespace?: string) => boolean): void => {
    const list = api.list.bind(api)
    api.list = (kind, scope) =>
      matches(kind.kind, scope?.namespace)
        ? Promise.reject(new ApiError('Unavailable', 'forbidden', 403))
        : list(kind, scope)
  }
  const namesIn = ({ objects }: Backup): string[] => objects.map(nameOf).sort()

  before(async () => {
    identity = await generateIdentity()
    recipient = await identityToRecipient(identity)
  })

  beforeEach(() => {
    printed = []
    api = new FakeApi()
    bucket = new MemoryObjectStore()
    setOwner({})
    for (const name of ['kafka', 'shop']) put('Namespace', name)
    put('Cluster', 'kafka/ottla', { spec: SPEC, status: { clusterId: 'id' } })
    put('ClusterState', 'kafka/ottla', { spec: { clusterId: 'id' } })
    put('Broker', 'kafka/broker-0', {}, { annotations: { 'ottla.dev/bucket-lease-terms': 'uid,t' } })
    for (const path of ['kafka/admin', 'shop/app']) put('User', path, { spec: { clusterNamespace: 'kafka' } })
    put('Connector', 'kafka/sink', { spec: { secretConfig: { password: { name: 'db' } } } })
    put('Mirror', 'kafka/old', { spec: {} })
    for (const name of ['ottla-ca', 'ottla-verifiers', 'bucket', 'tls', 'db'])
      put('Secret', `kafka/${name}`, { data: { key: 'hunter22' } })
  })

  it('are encrypted, and bring back the Secrets and the Helm values', async () => {
    assert.equal(bucket.objects.get(await upload(0))?.includes('hunter22'), false)
    const backup = await download(undefined, `# created\n${await generateIdentity()}\n\n ${identity} \n`)
    assert.deepEqual(backup.objects.find(({ metadata }) => metadata.name === 'bucket')?.data, { key: 'hunter22' })
    assert.deepEqual(parse(await restoredValues(backup, 'id'), { version: '1.1', intAsBigInt: true }), {
      cluster: { config: { a: 'no', b: 9007199254740993n }, tieredStorage: { s3: S3, restoreFrom: 'id' } },
    })
  })

  it('keep the latest, the last of each day, and the last before a recovery', async () => {
    const others = ['notes.txt', '2026-01-01T000000Z-00000000.age.bak', '2026-13-01T000000Z-00000000.age']
    for (const name of others) bucket.objects.set(`id/resources/${name}`, Buffer.alloc(0))
    assert.deepEqual(await keptAfter(0, 24, 25, 48, 49, 50), [50, 49, 25])
    recover()
    assert.deepEqual(await keptAfter(72, 96), [96, 72, 50])
    assert.deepEqual(await keptAfter(60), [96, 72, 60, 50])
    assert.match(printed.join(), /06-05T000000Z\S+ has a later date/)
    for (const name of others) assert.ok(bucket.objects.has(`id/resources/${name}`))
  })

  it('keep a lost Secret and a forbidden namespace, but not a deleted User', async () => {
    await upload(0)
    const whole = namesIn(await download())
    await api.delete(apiKind('Secret'), { namespace: 'kafka', name: 'ottla-ca' })
    await api.delete(apiKind('User'), { namespace: 'kafka', name: 'admin' })
    forbid((_, namespace) => namespace === 'shop')
    assert.deepEqual(await keptAfter(24, 48, 72), [72, 48, 0])
    assert.deepEqual(
      namesIn(await download()),
      whole.filter((name) => name !== 'User kafka/admin'),
    )
  })

  it('take a lost Secret from the last readable backup before the chosen one, or warn', async () => {
    const withPassword = (hour: number): Promise<string> => {
      put('Secret', 'kafka/db', { data: { key: `key${hour}` } })
      return upload(hour)
    }
    const [first, second] = [await withPassword(0), await withPassword(1)]
    await api.delete(apiKind('Secret'), { namespace: 'kafka', name: 'db' })
    const partial = (await upload(2)).split('/').at(-1)
    const rotated = bucket.objects.get(first) ?? assert.fail()
    await withPassword(3)
    bucket.objects.set(first, rotated)
    const password = async (): Promise<unknown> =>
      (await download(partial)).objects.find(({ metadata }) => metadata.name === 'db')?.data
    assert.deepEqual(await password(), { key: 'key1' })
    bucket.objects.set(second, Buffer.alloc(0))
    assert.deepEqual(await password(), { key: 'key0' })
    assert.doesNotMatch(printed.join(), /no backup has/)
    assert.deepEqual((await download(partial)).missing, [])
    bucket.objects.delete(first)
    assert.equal(await password(), undefined)
    assert.deepEqual((await download(partial)).missing, ['Secret kafka/db'])
    assert.match(printed.join(), /no backup has the contents of Secret kafka\/db/)
  })

  for (const hasNames of [true, false]) {
    it(`lack only a Secret that once existed, ${hasNames ? 'with' : 'without'} the record of names`, async () => {
      const at = (hour: number): object => ({ creationTimestamp: new Date(START_MS + hour * HOUR_MS).toISOString() })
      const naming = (name: string): object => ({ spec: { secretConfig: { password: { name } } } })
      const spec = { clusterNamespace: 'kafka', password: {} }
      put('Connector', 'shop/old', naming('db'), at(-1))
      put('Secret', 'shop/db')
      await upload(0)
      put('User', 'shop/refused', { spec }, at(1))
      put('Connector', 'shop/new', naming('misspelt'), at(1))
      await api.delete(apiKind('Secret'), { namespace: 'shop', name: 'db' })
      if (!hasNames) assert.ok(bucket.objects.delete('id/resources/secret-names'))
      for (const hour of [2, 3]) assert.match(await upload(hour), /partial/)
      assert.deepEqual((await download()).missing, [])
      put('Secret', 'shop/db')
      for (const hour of [4, 5]) assert.doesNotMatch(await upload(hour), /partial/)
      assert.match(printed.join(), /shop\/misspelt .* does not exist/)
      put('User', 'shop/issued', { spec, status: { secretName: 'issued-kafka-user' } }, at(6))
      assert.match(await upload(7), /partial/)
    })
  }

  it('keep a Secret that a namespace had lost before it was forbidden', async () => {
    put('Connector', 'shop/sink', { spec: { secretConfig: { password: { name: 'db' } } } })
    put('Secret', 'shop/db')
    await upload(0)
    await api.delete(apiKind('Secret'), { namespace: 'shop', name: 'db' })
    await upload(1)
    forbid((_, namespace) => namespace === 'shop')
    await upload(2)
    assert.ok(namesIn(await download()).includes('Secret shop/db'))
  })

  it('prefer what could still be read of a forbidden namespace, and need no access to volumes', async () => {
    forbid((kind) => kind.startsWith('PersistentVolume'))
    put('Topic', 'shop/orders', { spec: { partitions: 1 } })
    await upload(0)
    put('Topic', 'shop/orders', { spec: { partitions: 2 } })
    forbid((kind, namespace) => kind === 'User' && namespace === 'shop')
    await upload(1)
    assert.deepEqual((await download()).objects.find(({ kind }) => kind === 'Topic')?.spec, { partitions: 2 })
  })

  it('can be read by each recipient', async () => {
    const second = await generateIdentity()
    const content = await encryptTo([recipient, ` ${await identityToRecipient(second)}\n`])('text')
    for (const key of [identity, second]) assert.equal(String(await decryptWith('KEY', key)('file', content)), 'text')
  })

  const recover = (): void => {
    put('ClusterState', 'kafka/ottla', { spec: { clusterId: 'id', lastRecoveryId: 'uid/1' } })
    setOwner({ timelines: ['uid/1'] })
  }
  const unfit: [string, () => void][] = [
    ['was just recovered', recover],
    ['is being deleted', () => put('Cluster', 'kafka/ottla', { spec: SPEC }, { deletionTimestamp: 'now' })],
    [
      'is being deleted',
      () => put('ClusterState', 'kafka/ottla', { spec: { clusterId: 'id' } }, { deletionTimestamp: 'now' }),
    ],
    ['is being deleted', () => put('Namespace', 'kafka', {}, { deletionTimestamp: 'now' })],
    [
      'is starting or recovering',
      () => put('ClusterState', 'kafka/ottla', { spec: { clusterId: 'id', recovery: {} } }),
    ],
    ['is a read-only drill', () => put('Cluster', 'kafka/ottla', { spec: { tieredStorage: { drillFrom: 'id' } } })],
    ['has not written', () => void bucket.objects.delete('id/owner')],
    ['does not own', () => setOwner({ id: 'restored' })],
    ['does not own', () => setOwner({ timelines: ['copy', 'uid'] })],
    ['does not own', () => setOwner({ lease: { term: 'of the original' } })],
    [
      'does not own',
      () => put('Cluster', 'kafka/ottla', { spec: SPEC, status: { conditions: [{ reason: 'Fenced' }] } }),
    ],
  ]
  for (const [index, [problem, cause]] of unfit.entries()) {
    it(`are left alone if the Cluster ${problem}, even since the backup began (${index})`, async () => {
      bucket.before = (call) => assert.equal(call, 'get')
      const list = api.list.bind(api)
      api.list = (kind, scope) => {
        if (kind.kind === 'User') cause()
        return list(kind, scope)
      }
      await assert.rejects(upload(0), new RegExp(`the Cluster ${problem}`))
    })
  }

  it('are not rotated if the new one does not read back', async () => {
    await keptAfter(0, 1)
    bucket.before = (call, key) => {
      if (call === 'get' && key.endsWith('.age')) bucket.objects.get(key)?.reverse()
    }
    await assert.rejects(upload(2), /does not read back/)
    assert.deepEqual(await keptAfter(), [1, 0])
  })

  it('name a wrong key or a damaged file, and the backup before it', async () => {
    await assert.rejects(download(), /has no backup of the resources/)
    const [older, newest] = [await upload(0), await upload(1)]
    await assert.rejects(download(undefined, await generateIdentity()), /was not encrypted to a key in KEY/)
    const content = bucket.objects.get(newest) ?? assert.fail()
    for (const length of [0, 30, 170, 184, content.length - 1]) {
      bucket.objects.set(newest, content.subarray(0, length))
      await assert.rejects(download(), /T010000Z.* is truncated or damaged.*--backup 2026-06-01T000000Z/)
    }
    assert.equal(Date.parse((await download(older)).createdAt), START_MS)
  })

  it("are refused with objects outside the Cluster's namespaces", async () => {
    const key = await upload(0)
    const backup = await download()
    for (const [kind, namespace] of [
      ['Secret', 'other'],
      ['PersistentVolume', 'kafka'],
    ] as const) {
      const objects = [...backup.objects, { apiVersion: 'v1', kind, metadata: { namespace, name: 'x' } }]
      bucket.objects.set(key, await encryptTo([recipient])(formatBackup({ ...backup, objects })))
      await assert.rejects(download(), /x, which 'ottla backup' does not upload/)
    }
  })

  it('are refused if they have another Cluster', async () => {
    const key = await upload(0)
    const backup = await download()
    const cluster = backup.objects.find(({ kind }) => kind === 'Cluster') ?? assert.fail()
    for (const objects of [
      [{ ...cluster, status: { clusterId: 'other' } }],
      [cluster, { ...cluster, metadata: { namespace: 'shop', name: 'ottla' } }],
    ]) {
      bucket.objects.set(key, await encryptTo([recipient])(formatBackup({ ...backup, objects })))
      await assert.rejects(download(), /is not a backup of cluster id alone/)
    }
  })

  it('restore a Cluster onto the copy of the bucket that they were read from', async () => {
    await upload(0)
    const backup = await download()
    const storeFor = (values: Parameters<typeof parseBucket>[0], brokerEndpoint?: string): unknown =>
      onlyCluster(withBucketAt(backup, parseBucket(values), brokerEndpoint)).spec.tieredStorage?.s3
    assert.deepEqual(storeFor({ bucket: 's3://b/p/' }), S3)
    assert.deepEqual(storeFor({ bucket: 's3://copy', region: 'r' }), {
      bucket: 'copy',
      region: 'r',
      credentialsSecretName: 'bucket',
    })
    const elsewhere = { bucket: 's3://b/p', endpoint: 'http://127.0.0.1:9000' }
    assert.throws(() => storeFor(elsewhere), /Pass --broker-endpoint/)
    assert.deepEqual(storeFor(elsewhere, ''), S3)
    assert.deepEqual(storeFor(elsewhere, 'http://copy'), { ...S3, endpoint: 'http://copy' })
    assert.throws(() => storeFor({ bucket: 'directory' }), /another kind of store/)
  })

  it('give a drill nothing that touches the original or its surroundings', async () => {
    await upload(0)
    const backup = await download()
    const drill = await drillOf(api, backup, 'drill', 'id')
    assert.deepEqual(namesIn(drill), [
      ...['Cluster drill/ottla', 'Namespace drill', 'Secret drill/bucket', 'Secret drill/ottla-ca'],
      ...['Secret drill/ottla-verifiers', 'User drill/admin'],
    ])
    assert.doesNotMatch(JSON.stringify(drill), /kafka/)
    assert.deepEqual(onlyCluster(drill).spec, {
      security: {},
      tieredStorage: { s3: S3, drillFrom: 'id' },
      listeners: [{ name: 'OUT', type: 'Internal', tls: {} }],
    })
    put('Cluster', 'other/ottla', { spec: SPEC })
    put('PersistentVolumeClaim', 'former/data-ottla-0')
    for (const namespace of ['kafka', 'shop', 'other', 'former'])
      await assert.rejects(drillOf(api, backup, namespace, 'id'), /needs a namespace of its own/)
  })

  it('need a cluster id only among several', async () => {
    await assert.rejects(chooseClusterId(bucket, undefined), /found no cluster/)
    bucket.objects.set('id/metadata', Buffer.alloc(1))
    assert.equal(await chooseClusterId(bucket, undefined), 'id')
    bucket.objects.set('second/metadata', Buffer.alloc(1))
    await assert.rejects(chooseClusterId(bucket, undefined), /id, second: choose one/)
  })

  it('refuse mistaken keys and options, and quote no private key', async () => {
    for (const [command, args, expected] of [
      ['backup', `-n kafka --recipient ${identity}`, /is a private key/],
      ['backup', `-n kafka --recipient ${recipient.slice(0, -2)}`, /has a typo/],
      ['backup', `-n kafka --recipient ${recipient} --keep 0`, /from 1 to/],
      ['backup', `-n kafka --recipient ${recipient} --bucket b --values /dev/null`, /has no Helm values/],
      ['backup', `file --recipient ${recipient}`, /cannot be combined with a FILE/],
      ['restore', `--bucket b --identity ${identity}`, /takes the key's file/],
      ['restore', '--bucket https://b --list', /address goes in --endpoint/],
      ['restore', '--bucket b --drill d --write-values v', /install the original/],
    ] as const) {
      await assert.rejects(
        runCommand([command, ...args.split(' ')]),
        ({ message }: Error) => expected.test(message) && !message.includes('SECRET'),
      )
    }
    assert.throws(() => encryptTo(Array<string>(21).fill(recipient)), /at most 20/)
    assert.throws(() => encryptTo(['age1tag1qq']), /a hardware key/)
    assert.throws(() => decryptWith('KEY', 'age-encryption.org/v1'), /KEY is encrypted/)
    assert.throws(() => decryptWith('KEY', '# created'), /KEY has no key/)
    assert.throws(() => decryptWith('KEY', recipient), /line 1 of KEY is a public key/)
    assert.throws(() => decryptWith('KEY', identity.slice(0, -2)), /has a typo. Expected AGE-SECRET-KEY-1\.\.\.$/)
  })
})
