import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { answerJson, startFakeApiServer, type FakeApiServer } from '../testing/fake-api-server.ts'
import { fails } from '../testing/store-contract.ts'
import { createApiClient, type ApiClient } from './api-client.ts'
import { createKubernetesStore, type KubernetesStore } from './kubernetes-store.ts'

describe('the store on the Kubernetes API', () => {
  const ref = { namespace: 'kafka', name: 'a' }
  let server: FakeApiServer
  let client: ApiClient
  let store: KubernetesStore
  let requests: string[]
  let answer: (path: string) => readonly [number, unknown]
  beforeEach(async () => {
    requests = []
    server = await startFakeApiServer((request, _body, response) => {
      const { pathname, searchParams } = new URL(request.url ?? '', 'http://localhost')
      requests.push(`${pathname}?${searchParams.get('labelSelector') ?? ''}`)
      answerJson(response, ...answer(pathname))
    })
    client = createApiClient({ connection: server.connection, fieldManager: 'ottla-test' })
    const topicNamespaces = [{ namespace: 'team', topicPrefix: 'team.' }]
    store = createKubernetesStore({ client, namespace: 'kafka', topicNamespaces, logger: silentLogger })
  })
  afterEach(async () => {
    store.close()
    client.close()
    await server.close()
  })

  it('tells a race that the server gave up from a version that is asked for', async () => {
    answer = () => [409, { reason: 'Conflict' }]
    await fails('Unavailable', store.patch('Topic', ref, [{ op: 'test', path: '/spec/partitions', value: 1 }]))
    await fails('Conflict', store.patch('Topic', ref, [{ op: 'add', path: '/metadata/resourceVersion', value: '7' }]))
  })

  it('shows the Users of namespaces with users: true in the first sync, and again when the grant changes', async () => {
    answer = (path) => {
      const namespace = path.split('/').at(-2) ?? ''
      const items = ['kafka', 'elsewhere'].map((name) => ({
        kind: 'User',
        metadata: { namespace, name, uid: `${namespace}/${name}`, resourceVersion: '1' },
        spec: { clusterNamespace: name },
      }))
      return [200, { metadata: { resourceVersion: '1' }, items }]
    }
    assert.deepEqual(
      (await store.list('User')).map(({ metadata }) => metadata.uid),
      ['kafka/kafka'],
    )
    store.setTopicNamespaces([{ namespace: 'team', topicPrefix: 'team.', users: true }])
    const events: string[] = []
    await new Promise<void>((resolve) => {
      store.watch('User', (event) => {
        for (const { metadata } of event.type === 'sync' ? event.items : [event.object]) {
          if (metadata.namespace === 'team') events.push(`${event.type} ${metadata.uid}`)
        }
        resolve()
      })
    })
    for (const users of [true, false]) {
      store.setTopicNamespaces([{ namespace: 'team', topicPrefix: 'team.narrower.', users }])
      await Promise.resolve()
    }
    assert.deepEqual(events, ['sync team/kafka', 'put team/kafka', 'delete team/kafka'])
  })

  it('sees the Leases of brokers alone', async () => {
    answer = () => [200, { metadata: { resourceVersion: '1' }, items: null }]
    assert.deepEqual(await store.list('Lease'), [])
    assert.deepEqual(requests, [
      '/apis/coordination.k8s.io/v1/namespaces/kafka/leases?app.kubernetes.io/name=ottla,app.kubernetes.io/component=broker',
    ])
  })

  it('gives a list of Topics, which may be very long, more time than others', async () => {
    const slow = await startFakeApiServer((_request, _body, response) => {
      setTimeout(() => answerJson(response, 200, { metadata: { resourceVersion: '1' }, items: [] }), 100)
    })
    const hasty = createApiClient({ connection: slow.connection, fieldManager: 'ottla-test', readTimeoutMs: 20 })
    const patient = createKubernetesStore({ client: hasty, namespace: 'kafka', logger: silentLogger })
    await fails('Unavailable', patient.list('Broker'))
    assert.deepEqual(await patient.list('Topic'), [])
    patient.close()
    hasty.close()
    await slow.close()
  })

  it('goes without the Topics of a namespace that it may not read, but not without its own', async () => {
    let forbidden = 'team'
    answer = (path) =>
      path.includes(`/${forbidden}/`)
        ? [403, { reason: 'Forbidden' }]
        : [200, { metadata: { resourceVersion: '1' }, items: [] }]
    assert.deepEqual(await store.list('Topic'), [])
    assert.equal(requests.length, 2)
    forbidden = 'kafka'
    await fails('Unavailable', store.list('Topic'))
  })
})
