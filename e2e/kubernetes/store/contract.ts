/** The store on a real API server: the contract that the local store keeps, too, and what only Kubernetes has. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { silentLogger } from '../../../common/logger.ts'
import { createApiClient, type ApiKind } from '../../../store/kubernetes/api-client.ts'
import { kubeconfigConnection } from '../../../store/kubernetes/kubeconfig.ts'
import { createKubernetesStore } from '../../../store/kubernetes/kubernetes-store.ts'
import type { Cluster, ClusterSpec } from '../../../crds/types/cluster.ts'
import type { ObjectMeta } from '../../../crds/types/resource.ts'
import { describeStoreContract, fails, until } from '../../../store/testing/store-contract.ts'
import type { Topic, TopicSpec } from '../../../crds/types/topic.ts'
import { releaseTopics } from '../../../cli/shared/topic-release.ts'
import { waitFor } from '../../../common/testing/wait.ts'

const TOPICS: ApiKind<Topic> = { apiVersion: 'ottla.dev/v1alpha1', kind: 'Topic', plural: 'topics' }
const CLUSTERS: ApiKind<Cluster> = { apiVersion: 'ottla.dev/v1alpha1', kind: 'Cluster', plural: 'clusters' }
const NAMESPACES: ApiKind<{ readonly metadata: ObjectMeta }> = {
  apiVersion: 'v1',
  kind: 'Namespace',
  plural: 'namespaces',
}

describe('on Kubernetes', () => {
  const client = createApiClient({
    connection: kubeconfigConnection(),
    fieldManager: 'ottla-e2e',
    writeTimeoutMs: 10_000,
  })
  const namespaces: string[] = []
  after(async () => {
    // No operator looks after these Topics.
    await releaseTopics(client, namespaces)
    for (const name of namespaces) {
      await client.request({ method: 'DELETE', path: `/api/v1/namespaces/${name}` })
    }
    await waitFor('the end of the namespaces', 30_000, async () => {
      const { items } = await client.list(NAMESPACES)
      return items.some(({ metadata }) => namespaces.includes(metadata.name)) ? undefined : true
    })
    client.close()
  })
  const newNamespace = async (): Promise<string> => {
    const name = `ottla-store-${randomUUID().slice(0, 8)}`
    await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
    namespaces.push(name)
    return name
  }

  describeStoreContract('Kubernetes store', async () => {
    const namespace = await newNamespace()
    const store = createKubernetesStore({ client, namespace, logger: silentLogger })
    return {
      store,
      namespace,
      close: () => {
        store.close()
        return Promise.resolve()
      },
    }
  })

  describe('a Topic', () => {
    let namespace: string
    before(async () => (namespace = await newNamespace()))
    const create = (name: string, spec: Readonly<Record<string, unknown>>): Promise<Topic> =>
      client.create(TOPICS, {
        apiVersion: TOPICS.apiVersion,
        kind: 'Topic',
        metadata: { namespace, name },
        ...{ spec },
      })

    it('has defaults', async () => {
      assert.deepEqual((await create('plain', {})).spec, { partitions: 1, replicas: 3, config: {} })
    })

    it('is refused with what Kafka would refuse', async () => {
      const wrong: readonly Readonly<Record<string, unknown>>[] = [
        { partition: 3 },
        { replicas: 3, replicationFactor: 2 },
        { topicName: '..' },
        { topicName: 'x'.repeat(250) },
      ]
      for (const spec of wrong) await fails('Invalid', create('wrong', spec))
      await create('right', { config: { 'retention.ms': ' -1 ', 'unclean.leader.election.enable': 'TRUE' } })
      await fails('Invalid', create('x'.repeat(250), {}))
    })

    it('keeps the partitions that it has, if brokers keep their state there', async () => {
      await create('offsets', { topicName: '__consumer_offsets', partitions: 50 })
      const grow = [{ op: 'replace', path: '/spec/partitions', value: 51 }] as const
      await fails('Invalid', client.patch(TOPICS, { namespace, name: 'offsets' }, grow))
    })
  })

  describe('Topics of other namespaces', () => {
    it('belong to the cluster only while it grants them', async () => {
      const [namespace, team] = [await newNamespace(), await newNamespace()]
      const store = createKubernetesStore({ client, namespace, logger: silentLogger })
      try {
        const events: string[] = []
        store.watch('Topic', (event) => {
          if (event.type === 'sync') events.push(`sync ${event.items.length}`)
          else events.push(`${event.type} ${event.object.metadata.name}`)
        })
        await until(() => events.length === 1)
        const create = async (name: string, spec: Partial<TopicSpec>, home = team): Promise<unknown> =>
          store.create({
            kind: 'Topic',
            metadata: { namespace: home, name },
            spec: { partitions: 1, replicas: 1, config: {}, ...spec },
          })
        await create('team.one', { clusterNamespace: namespace })
        await create('team.two', {})
        await create('other', { clusterNamespace: namespace })
        await create('away', { clusterNamespace: team }, namespace)
        const listed = async (): Promise<string[]> => (await store.list('Topic')).map(({ metadata }) => metadata.name)
        assert.deepEqual(await listed(), [])
        store.setTopicNamespaces([{ namespace: team, topicPrefix: 'team.' }])
        await until(() => events.length === 2)
        assert.deepEqual(await listed(), ['team.one'])
        assert.equal(await store.get('Topic', { namespace: team, name: 'other' }), undefined)
        store.setTopicNamespaces([])
        await until(() => events.length === 3)
        assert.deepEqual(events, ['sync 0', 'put team.one', 'delete team.one'])
      } finally {
        store.close()
      }
    })
  })

  describe('a Cluster', () => {
    let namespace: string
    before(async () => (namespace = await newNamespace()))
    const spec: ClusterSpec = { brokers: 3, storage: { size: '10Gi' } }
    const create = (name: string, change: Partial<ClusterSpec>): Promise<Cluster> =>
      client.create(CLUSTERS, {
        apiVersion: CLUSTERS.apiVersion,
        kind: 'Cluster',
        metadata: { namespace, name },
        ...{ spec: { ...spec, ...change } },
      })

    it('takes all that can be said of it', async () => {
      const whole: ClusterSpec = {
        brokers: 5,
        image: 'ottla:1',
        storage: { size: '1.5Ti', storageClassName: 'fast', deletionPolicy: 'Delete' },
        listeners: [
          { name: 'EXTERNAL', type: 'NodePort', advertisedHost: '{node}.example.com', advertisedPort: 31000 },
          { name: 'LB', type: 'LoadBalancer', port: 9200, advertisedPort: '9094', annotations: { a: 'b' } },
        ],
        config: { 'num.partitions': '6' },
        rack: { topologyKey: 'topology.kubernetes.io/zone' },
        resources: { requests: { cpu: 1, memory: '2Gi' }, limits: { memory: '2Gi' } },
        template: { metadata: { labels: { a: 'b' } }, spec: { nodeSelector: { disk: 'ssd' } } },
        topicNamespaces: [{ namespace: 'team-a', topicPrefix: 'team-a.' }],
        networkPolicy: { enabled: true },
      }
      assert.deepEqual((await create('whole', whole)).spec, whole)
    })

    it('is refused where it contradicts itself', async () => {
      const wrong: readonly Partial<ClusterSpec>[] = [
        { brokers: 0 },
        { storage: { size: 'much' } },
        { storage: { size: '1Gi', replaceVolumes: true } },
        { config: { 'num.partitions': '6'.repeat(10_001) } },
        { listeners: [{ name: 'plaintext', type: 'NodePort' }] },
        { listeners: [{ name: 'A', type: 'NodePort', port: 9092 }] },
        {
          listeners: [
            { name: 'A', type: 'NodePort' },
            { name: 'a', type: 'NodePort' },
          ],
        },
        {
          listeners: [
            { name: 'A', type: 'NodePort', port: 9200 },
            { name: 'B', type: 'NodePort', port: 9200 },
          ],
        },
        {
          topicNamespaces: [
            { namespace: 'a', topicPrefix: 'team.' },
            { namespace: 'b', topicPrefix: 'team.b.' },
          ],
        },
      ]
      for (const change of wrong) await fails('Invalid', create('wrong', change))
    })

    it('is scaled by its scale subresource', async () => {
      await create('scaled', {})
      const path = `/apis/ottla.dev/v1alpha1/namespaces/${namespace}/clusters/scaled`
      const body = { spec: { replicas: 5 } }
      const contentType = 'application/merge-patch+json'
      await client.request({ method: 'PATCH', path: `${path}/scale`, body, contentType })
      assert.equal((await client.get(CLUSTERS, { namespace, name: 'scaled' }))?.spec.brokers, 5)
    })
  })
})
