import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { SeededRandom } from '../../common/random.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import type { ApiKind } from '../../store/kubernetes/api-client.ts'
import { ApiError } from '../../store/kubernetes/api-error.ts'
import { createKubernetesStore } from '../../store/kubernetes/kubernetes-store.ts'
import type { PartitionSlice } from '../../crds/types/partition-slice.ts'
import { API_VERSION, type ObjectRef } from '../../crds/types/resource.ts'
import { TOPIC_FINALIZER, type Topic } from '../../crds/types/topic.ts'
import { BROKER_CONTAINER, selectorLabels } from '../resources/names.ts'
import { testCluster } from '../resources/testing/test-cluster.ts'
import { CLUSTER, CLUSTER_STATE, POD, STATEFUL_SET, VOLUME_CLAIM, type LiveObject } from './api.ts'
import { Events } from './events.ts'
import { OperatorMetrics } from './metrics.ts'
import { Operator } from './operator.ts'
import { OPERATOR_TOPIC_RULES } from './permissions.ts'
import { FakeApi } from './testing/fake-api.ts'

const TOPIC: ApiKind<Topic> = { apiVersion: API_VERSION, kind: 'Topic', plural: 'topics' }
const BROKER: ApiKind<LiveObject> = { apiVersion: API_VERSION, kind: 'Broker', plural: 'brokers' }
const SLICE: ApiKind<PartitionSlice> = { apiVersion: API_VERSION, kind: 'PartitionSlice', plural: 'partitionslices' }
const ROLE: ApiKind<LiveObject> = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role', plural: 'roles' }

describe('the operator', () => {
  let time: ManualTime
  let api: FakeApi
  let operator: Operator
  const ref = (name: string): { namespace: string; name: string } => ({ namespace: 'kafka', name })

  beforeEach(() => {
    time = new ManualTime()
    api = new FakeApi()
    // Two that undo each other's work would never let time pass.
    api.failureOf = () => (api.writes.length > 1000 ? new ApiError('Unavailable', 'too many writes') : undefined)
    operator = create(undefined)
  })

  function create(namespaces: readonly string[] | undefined): Operator {
    const shared = { api, clock: time, timers: time, random: new SeededRandom(5), logger: silentLogger }
    return new Operator({
      ...shared,
      namespaces,
      defaultImage: 'ottla:1',
      events: new Events({ ...shared, instance: 'operator' }),
      observer: new OperatorMetrics(time, () => ({ isLeader: true, clusters: [], topics: [] })),
      openStore: ({ metadata: { namespace } }) => {
        const store = createKubernetesStore({ client: api, namespace, logger: silentLogger })
        return { store, grant: (each) => store.setTopicNamespaces(each), close: () => store.close() }
      },
    })
  }

  afterEach(async () => {
    await operator.close()
  })

  function begin(): void {
    operator.start()
    operator.lead()
  }

  function cluster(name: string, created: string, deletionPolicy: 'Retain' | 'Delete' = 'Retain'): Cluster {
    const base = testCluster({ storage: { size: '1Gi', deletionPolicy } })
    return { ...base, metadata: { ...base.metadata, name, uid: name, creationTimestamp: created } }
  }

  /** The Cluster with Topics of the namespace `team`. */
  function granting(each: Cluster): Cluster {
    return { ...each, spec: { ...each.spec, topicNamespaces: [{ namespace: 'team', topicPrefix: 'team.' }] } }
  }

  function putTeamTopic(): void {
    const spec = { clusterNamespace: 'kafka', partitions: 1, replicas: 1, config: {} }
    const metadata = { namespace: 'team', name: 'team.t', uid: 't', generation: 1 }
    api.put(TOPIC, { metadata: { ...metadata, creationTimestamp: '2025-12-31T00:00:00Z' }, spec })
  }

  async function deleteTopic(name: string): Promise<void> {
    const deletion = [{ op: 'add', path: '/metadata/deletionTimestamp', value: '2026-01-01T00:00:00Z' }] as const
    await api.patch(TOPIC, ref(name), deletion)
  }

  async function seconds(count: number): Promise<void> {
    for (let i = 0; i < count * 4; i++) await time.advance(250)
  }

  async function reasonOf(
    kind: ApiKind<Cluster> | ApiKind<Topic>,
    name: string,
    namespace = 'kafka',
  ): Promise<string | undefined> {
    const object = await api.get<Cluster | Topic>(kind, { namespace, name })
    return object?.status?.conditions?.find(({ type }) => type === 'Ready')?.reason
  }

  async function topic(name: string): Promise<void> {
    const spec = { partitions: 1, replicas: 1, config: {} }
    const metadata = { ...ref(name), finalizers: [TOPIC_FINALIZER] }
    await api.create(TOPIC, { apiVersion: API_VERSION, kind: 'Topic', metadata, spec } as Parameters<
      FakeApi['create']
    >[1])
  }

  it('makes one cluster in a namespace, the oldest, and tells the others', async () => {
    api.put(CLUSTER, cluster('late', '2026-01-02T00:00:00Z'))
    api.put(CLUSTER, cluster('early', '2026-01-01T00:00:00Z'))
    begin()
    await seconds(2)
    assert.deepEqual(
      (await api.list(STATEFUL_SET)).items.map(({ metadata }) => metadata.name),
      ['early'],
    )
    assert.equal(await reasonOf(CLUSTER, 'late'), 'NamespaceTaken')
    api.remove(CLUSTER, ref('early'))
    await seconds(2)
    assert.equal(await reasonOf(CLUSTER, 'late'), 'NamespaceTaken', 'the data there is that of another')
    assert.equal(await api.get(STATEFUL_SET, ref('late')), undefined)
  })

  it('works without the Connect CRDs', async () => {
    api.failureOf = (_verb, resource) =>
      resource.startsWith('connect') ? new ApiError('NotFound', resource, 404) : undefined
    api.put(CLUSTER, cluster('ottla', '2026-01-01T00:00:00Z'))
    begin()
    await seconds(2)
    assert.equal((await api.list(STATEFUL_SET)).items.length, 1)
    assert.ok(operator.isReady)
  })

  it('writes nothing while it stands by', async () => {
    api.put(CLUSTER, cluster('ottla', '2026-01-01T00:00:00Z'))
    api.put(CLUSTER, cluster('other', '2026-01-02T00:00:00Z'))
    await topic('t')
    const before = [...api.writes]
    operator.start()
    await seconds(40)
    assert.deepEqual(api.writes, before)
    operator.lead()
    await seconds(2)
    assert.equal((await api.list(STATEFUL_SET)).items.length, 1)
    assert.equal(await reasonOf(CLUSTER, 'other'), 'NamespaceTaken')
  })

  it('tells a Topic without a Cluster, and lets it go when it is deleted', async () => {
    await topic('t')
    begin()
    await seconds(1)
    assert.equal(await reasonOf(TOPIC, 't'), 'NoCluster')
    await deleteTopic('t')
    await seconds(1)
    assert.deepEqual((await api.get(TOPIC, ref('t')))?.metadata.finalizers, [])
  })

  it('leaves nothing said of the replicas of a Topic whose Cluster is gone', async () => {
    await topic('t')
    const told = { status: 'True', reason: '', message: '', lastTransitionTime: '' }
    const conditions = ['Ready', 'Writable', 'FullyReplicated', 'Reassigning', 'Other'].map((type) => ({
      type,
      ...told,
    }))
    await api.patch(TOPIC, ref('t'), [{ op: 'add', path: '/status', value: { conditions } }], { subresource: 'status' })
    begin()
    await seconds(2)
    const after = (await api.get(TOPIC, ref('t')))?.status?.conditions ?? []
    assert.deepEqual(after.map(({ type, status }) => `${type} ${status}`).sort(), ['Other True', 'Ready False'])
  })

  it('keeps a deleted Topic while it does not know yet whose the namespace is', async () => {
    api.put(CLUSTER, cluster('ottla', '2026-01-01T00:00:00Z'))
    await topic('t')
    await deleteTopic('t')
    api.failureOf = (_, resource) => (resource === 'clusterstates' ? new ApiError('Unavailable', 'busy') : undefined)
    begin()
    await seconds(5)
    assert.deepEqual((await api.get(TOPIC, ref('t')))?.metadata.finalizers, [TOPIC_FINALIZER])
  })

  for (const isDown of [false, true]) {
    it(`lets go of Topics when their namespace, and its rights there, are deleted${isDown ? ' while it is down' : ''}`, async () => {
      await operator.close()
      operator = create(['kafka'])
      api.put(CLUSTER, cluster('ottla', '2026-01-01T00:00:00Z'))
      await topic('t')
      begin()
      await seconds(2)
      if (isDown) await operator.close()
      api.isAllowed = (verb, resource) =>
        OPERATOR_TOPIC_RULES.some(({ resources, verbs }) => resources.includes(resource) && verbs.includes(verb))
      const held = await api.get(TOPIC, ref('t'))
      assert.deepEqual(held?.metadata.finalizers, [TOPIC_FINALIZER])
      api.put(TOPIC, { ...held, metadata: { ...held.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } })
      await seconds(2)
      api.remove(CLUSTER, ref('ottla'))
      if (isDown) {
        operator = create(['kafka'])
        begin()
      }
      await seconds(10)
      assert.deepEqual((await api.get(TOPIC, ref('t')))?.metadata.finalizers, [])
    })
  }

  it('asks no more for what went with its namespace, and its rights there', async () => {
    await operator.close()
    operator = create(['kafka'])
    api.put(CLUSTER, cluster('ottla', '2026-01-01T00:00:00Z', 'Delete'))
    begin()
    await seconds(2)
    let refusals = 0
    api.isAllowed = (verb, resource) => {
      const isAllowed = OPERATOR_TOPIC_RULES.some(
        (rule) => rule.resources.includes(resource) && rule.verbs.includes(verb),
      )
      if (!isAllowed) refusals++
      return isAllowed
    }
    api.remove(CLUSTER, ref('ottla'))
    await seconds(10)
    refusals = 0
    await seconds(60)
    assert.equal(refusals, 0)
  })

  for (const isBack of [false, true]) {
    it(`makes clusters though another namespace is gone, with its rights there${isBack ? ', and was made again' : ''}`, async () => {
      await operator.close()
      operator = create(['kafka', 'team'])
      if (isBack) api.put({ apiVersion: 'v1', kind: 'Namespace', plural: 'namespaces' }, { metadata: { name: 'team' } })
      const list = api.list.bind(api)
      api.list = async (kind, selection) => {
        if (selection?.namespace === 'team' && kind.plural.startsWith('role'))
          throw new ApiError('Unavailable', 'no', 403)
        return await list(kind, selection)
      }
      const first = cluster('ottla', '2026-01-01T00:00:00Z')
      api.put(CLUSTER, first)
      begin()
      await seconds(5)
      assert.ok(await api.get(STATEFUL_SET, ref('ottla')))
      // Deleted, and made again.
      api.remove(CLUSTER, ref('ottla'))
      api.remove(STATEFUL_SET, ref('ottla'))
      await seconds(2)
      api.put(CLUSTER, { ...first, metadata: { ...first.metadata, uid: 'again' } })
      await seconds(5)
      assert.ok(await api.get(STATEFUL_SET, ref('ottla')))
    })
  }

  for (const [namespaces, isTaken] of [
    [['kafka'], false],
    [['kafka', 'team'], true],
  ] as const) {
    it(`takes Topics only where it would let go of them later: ${namespaces.join()}`, async () => {
      await operator.close()
      operator = create(namespaces)
      api.put(CLUSTER, granting(cluster('ottla', '2026-01-01T00:00:00Z')))
      putTeamTopic()
      begin()
      await seconds(3)
      assert.equal(await reasonOf(TOPIC, 'team.t', 'team'), isTaken ? 'NoBrokers' : undefined)
      assert.equal(api.writes.filter((write) => write.startsWith('POST roles')).length, isTaken ? 2 : 1)
      assert.equal((await api.list(STATEFUL_SET)).items.length, 1)
    })
  }

  it('tells a Topic that wants to belong to a namespace which is not looked after', async () => {
    await operator.close()
    operator = create(['team'])
    putTeamTopic()
    begin()
    await seconds(3)
    const team = await api.get(TOPIC, { namespace: 'team', name: 'team.t' })
    assert.match(team?.status?.conditions?.[0]?.message ?? '', /does not watch the namespace kafka/)
  })

  it('takes back the right to read Topics that a Cluster had which was deleted while no operator led', async () => {
    api.put(CLUSTER, granting(cluster('ottla', '2026-01-01T00:00:00Z')))
    begin()
    await seconds(2)
    assert.ok(await api.get(ROLE, { namespace: 'team', name: 'ottla-broker-kafka' }))
    await operator.close()
    api.remove(CLUSTER, ref('ottla'))
    operator = create(undefined)
    begin()
    await seconds(2)
    assert.equal(await api.get(ROLE, { namespace: 'team', name: 'ottla-broker-kafka' }), undefined)
  })

  it('looks ever less often at a Cluster that waits for long, and at once when something changes', async () => {
    api.put(CLUSTER, cluster('ottla', '2026-01-01T00:00:00Z'))
    begin()
    await seconds(2)
    const epochs = { leader: -1, leaderEpoch: 0, partitionEpoch: 0, brokerEpochs: [-1] }
    const entry = { topicId: 'AAAAAAAAAAAAAAAAAAAAAA', replicas: [2], isr: [2], elr: [], minIsr: 1, ...epochs }
    api.put(SLICE, { metadata: { ...ref('slice'), uid: 's' }, spec: { allocationEpoch: 0, entries: { 't-0': entry } } })
    // The last broker is dead, and can't give its replica away.
    await api.patch(CLUSTER, ref('ottla'), [{ op: 'replace', path: '/spec/brokers', value: 2 }])
    await seconds(60)
    let looks = 0
    api.failureOf = (verb, resource) => {
      if (verb === 'get' && resource === 'poddisruptionbudgets') looks++
      return undefined
    }
    await seconds(60)
    assert.ok(looks >= 2 && looks <= 10, `${looks} looks in a minute`)
    looks = 0
    const entries = { 't-0': { ...entry, partitionEpoch: 1 } }
    api.put(SLICE, { metadata: { ...ref('slice'), uid: 's' }, spec: { allocationEpoch: 0, entries } })
    await seconds(3)
    assert.ok(looks >= 2)
  })

  it('looks no more than once a second at a Cluster that tells how far it is', async () => {
    api.put(CLUSTER, cluster('ottla', '2026-01-01T00:00:00Z'))
    begin()
    await seconds(2)
    const epochs = { leader: 2, leaderEpoch: 0, partitionEpoch: 0, brokerEpochs: [-1] }
    const entry = { topicId: 'AAAAAAAAAAAAAAAAAAAAAA', replicas: [2], isr: [2], elr: [], minIsr: 1, ...epochs }
    const leave = (partitions: number): void => {
      const entries = Object.fromEntries(Array.from({ length: partitions }, (_, index) => [`t-${index}`, entry]))
      api.put(SLICE, { metadata: { ...ref('slice'), uid: 's' }, spec: { allocationEpoch: 0, entries } })
    }
    leave(60)
    await api.patch(CLUSTER, ref('ottla'), [{ op: 'replace', path: '/spec/brokers', value: 2 }])
    await seconds(2)
    let looks = 0
    const get = api.get.bind(api)
    // Partitions leave while it looks.
    api.get = async <T>(kind: ApiKind<T>, which: ObjectRef): Promise<T | undefined> => {
      if (kind.plural === 'poddisruptionbudgets') {
        looks++
        await new Promise<void>((resolve) => time.schedule(100, resolve))
      }
      return await get(kind, which)
    }
    for (let left = 59; left > 0; left--) {
      leave(left)
      await time.advance(50)
    }
    api.get = get
    await seconds(1)
    assert.ok(looks >= 2 && looks <= 4, `${looks} looks in 3 s`)
  })

  it('looks at no Cluster because of topics that come and go, but when replicas fall behind', async () => {
    api.put(CLUSTER, cluster('ottla', '2026-01-01T00:00:00Z'))
    begin()
    await seconds(1)
    const epochs = { leader: 1, leaderEpoch: 0, partitionEpoch: 0, brokerEpochs: [1, 1] }
    const calm = { topicId: 'AAAAAAAAAAAAAAAAAAAAAA', replicas: [1, 0], isr: [0, 1], elr: [], minIsr: 1, ...epochs }
    const putEntries = async (...entries: readonly object[]): Promise<void> => {
      const spec = { allocationEpoch: 0, entries: Object.fromEntries(entries.map((entry, i) => [`t-${i}`, entry])) }
      api.put(SLICE, { metadata: { ...ref('slice'), uid: 's' }, spec })
      await seconds(3)
    }
    await putEntries(calm)
    await seconds(60)
    let looks = 0
    api.failureOf = (verb, resource) => {
      if (verb === 'get' && resource === 'poddisruptionbudgets') looks++
      return undefined
    }
    await putEntries(calm, calm)
    await putEntries(calm)
    assert.equal(looks, 0)
    await putEntries({ ...calm, isr: [1] })
    assert.equal(looks, 1)
  })

  it('leaves the API server to the failover when a broker dies, and looks then, also while others die', async () => {
    api.put(CLUSTER, cluster('ottla', '2026-01-01T00:00:00Z'))
    begin()
    await seconds(60)
    const startedAt = '2026-01-01T00:00:00Z'
    const labels = selectorLabels(testCluster())
    const putPod = (id: number, state: object): void => {
      const containerStatuses = [{ name: BROKER_CONTAINER, state }]
      const metadata = { ...ref(`ottla-${id}`), uid: `p${id}`, labels }
      api.put(POD, { metadata, spec: { containers: [] }, status: { containerStatuses } })
    }
    for (const id of [0, 1]) {
      const acknowledged = { incarnation: 'first', brokerEpoch: id }
      const status = { incarnation: 'first', podUid: `p${id}`, startedAt, acknowledged }
      api.put(BROKER, { metadata: { ...ref(`broker-${id}`), uid: `b${id}` }, spec: { brokerId: id }, status })
      putPod(id, { running: { startedAt } })
    }
    await seconds(5)
    let looks = 0
    api.failureOf = (verb, resource) => {
      if (verb === 'get' && resource === 'poddisruptionbudgets') looks++
      return undefined
    }
    const over = { terminated: { finishedAt: '2026-01-01T00:01:00Z' } }
    putPod(0, over)
    await time.advance(1000)
    putPod(1, over)
    await time.advance(400)
    assert.equal(looks, 0)
    await time.advance(200)
    assert.notEqual(looks, 0)
  })

  for (const policy of ['Retain', 'Delete'] as const) {
    it(`keeps what knows of the data of a deleted Cluster, unless the volumes go: ${policy}`, async () => {
      api.put(CLUSTER, cluster('ottla', '2026-01-01T00:00:00Z', policy))
      begin()
      await seconds(2)
      assert.ok(await api.get(CLUSTER_STATE, clusterStateRef('kafka')))
      api.remove(CLUSTER, ref('ottla'))
      await seconds(2)
      assert.equal((await api.get(CLUSTER_STATE, clusterStateRef('kafka'))) !== undefined, policy === 'Retain')
    })
  }

  describe('after the deletion of a Cluster whose volumes go with it', () => {
    beforeEach(async () => {
      api.put(CLUSTER, cluster('ottla', '2026-01-01T00:00:00Z', 'Delete'))
      begin()
      await seconds(2)
      api.put(SLICE, { metadata: { ...ref('slice'), uid: 'slice' }, spec: { allocationEpoch: 0, entries: {} } })
    })

    it('removes what knows of its data, though the API fails at first', async () => {
      let failures = 0
      api.failureOf = (verb, resource) =>
        verb === 'delete' && resource === 'partitionslices' && failures++ < 3
          ? new ApiError('UnknownOutcome', 'no answer')
          : undefined
      api.remove(CLUSTER, ref('ottla'))
      await seconds(10)
      assert.equal(failures, 4)
      assert.equal(await api.get(CLUSTER_STATE, clusterStateRef('kafka')), undefined)
    })

    it('removes nothing where the volumes stay, as after a change of mind that its watch has missed', async () => {
      const metadata = { ...ref('data-ottla-0'), uid: 'claim', generation: 1 }
      api.put(VOLUME_CLAIM, { metadata, spec: {} })
      api.remove(CLUSTER, ref('ottla'))
      await seconds(5)
      assert.ok(await api.get(SLICE, ref('slice')))
      assert.ok(await api.get(CLUSTER_STATE, clusterStateRef('kafka')))
    })

    it('removes that also where one of the same name is made at once, and begins anew', async () => {
      const before = await api.get(CLUSTER_STATE, clusterStateRef('kafka'))
      api.remove(CLUSTER, ref('ottla'))
      const next = cluster('ottla', '2026-01-02T00:00:00Z', 'Delete')
      api.put(CLUSTER, { ...next, metadata: { ...next.metadata, uid: 'next' } })
      await seconds(5)
      assert.equal(await api.get(SLICE, ref('slice')), undefined)
      const after = await api.get(CLUSTER_STATE, clusterStateRef('kafka'))
      assert.notEqual(after?.spec.clusterId, before?.spec.clusterId)
      assert.equal((await api.get(CLUSTER, ref('ottla')))?.status?.clusterId, after?.spec.clusterId)
    })

    it('begins anew also where the next one of the name is there before its watch tells', async () => {
      const before = await api.get(CLUSTER_STATE, clusterStateRef('kafka'))
      const get = api.get.bind(api)
      let isReplaced = false
      api.get = async <T>(kind: ApiKind<T>, which: ObjectRef): Promise<T | undefined> => {
        if (kind.kind === 'Cluster' && !isReplaced) {
          isReplaced = true
          api.remove(CLUSTER, ref('ottla'))
          const next = cluster('ottla', '2026-01-02T00:00:00Z', 'Delete')
          api.put(CLUSTER, { ...next, metadata: { ...next.metadata, uid: 'next' } })
        }
        return await get(kind, which)
      }
      await seconds(40)
      assert.ok(isReplaced)
      const after = await api.get(CLUSTER_STATE, clusterStateRef('kafka'))
      assert.notEqual(after?.spec.clusterId, before?.spec.clusterId)
    })

    for (const name of ['ottla', 'another']) {
      it(`removes that before the next one begins, though no operator was there meanwhile: ${name}`, async () => {
        const before = await api.get(CLUSTER_STATE, clusterStateRef('kafka'))
        await operator.close()
        api.remove(CLUSTER, ref('ottla'))
        api.remove(STATEFUL_SET, ref('ottla'))
        const next = cluster(name, '2026-01-02T00:00:00Z')
        api.put(CLUSTER, { ...next, metadata: { ...next.metadata, uid: 'next' } })
        operator = create(undefined)
        operator.start()
        // It stands by at first.
        await seconds(1)
        operator.lead()
        await seconds(35)
        assert.equal(await api.get(SLICE, ref('slice')), undefined)
        const after = await api.get(CLUSTER_STATE, clusterStateRef('kafka'))
        assert.ok(after)
        assert.notEqual(after.spec.clusterId, before?.spec.clusterId)
        assert.ok(await api.get(STATEFUL_SET, ref(name)))
      })
    }

    it('gives the namespace to the next one at once', async () => {
      api.put(CLUSTER, cluster('next', '2026-01-02T00:00:00Z'))
      await seconds(2)
      assert.equal(await reasonOf(CLUSTER, 'next'), 'NamespaceTaken')
      api.remove(CLUSTER, ref('ottla'))
      await seconds(2)
      assert.ok(await api.get(STATEFUL_SET, ref('next')))
    })

    it('removes nothing once it leads no more', async () => {
      api.put(CLUSTER, cluster('next', '2026-01-02T00:00:00Z'))
      await seconds(2)
      let closing: Promise<void> | undefined
      api.failureOf = (verb, resource) => {
        // While it asks whose the namespace is now.
        if (verb === 'get' && resource === 'clusterstates') closing ??= operator.close()
        return undefined
      }
      api.remove(CLUSTER, ref('ottla'))
      await seconds(1)
      assert.ok(closing)
      await closing
      assert.ok(await api.get(SLICE, ref('slice')))
      assert.ok(await api.get(CLUSTER_STATE, clusterStateRef('kafka')))
    })
  })

  describe('beside the data of a Cluster that is gone', () => {
    beforeEach(async () => {
      api.put(CLUSTER, cluster('old', '2026-01-01T00:00:00Z'))
      begin()
      await topic('t')
      await seconds(2)
      api.remove(CLUSTER, ref('old'))
      api.put(CLUSTER, cluster('new', '2026-01-02T00:00:00Z'))
      await seconds(2)
      assert.equal(await reasonOf(CLUSTER, 'new'), 'NamespaceTaken')
    })

    it('makes another one as soon as that data is given up', async () => {
      api.remove(CLUSTER_STATE, clusterStateRef('kafka'))
      await seconds(35)
      assert.ok(await api.get(STATEFUL_SET, ref('new')))
    })

    it('lets go of deleted Topics', async () => {
      await deleteTopic('t')
      await seconds(2)
      assert.deepEqual((await api.get(TOPIC, ref('t')))?.metadata.finalizers, [])
    })
  })

  it('judges Topics by the grants of the Cluster that has the data, not of an older one that is refused', async () => {
    api.put(CLUSTER, granting(cluster('ottla', '2026-01-01T00:00:00Z')))
    begin()
    await seconds(2)
    api.put(CLUSTER, cluster('mistake', '2026-01-02T00:00:00Z'))
    await seconds(2)
    // Deleted, and made again from its manifest.
    api.remove(CLUSTER, ref('ottla'))
    const again = granting(cluster('ottla', '2026-01-03T00:00:00Z'))
    api.put(CLUSTER, { ...again, metadata: { ...again.metadata, uid: 'again' } })
    await seconds(2)
    putTeamTopic()
    await seconds(5)
    assert.equal(await reasonOf(TOPIC, 'team.t', 'team'), 'NoBrokers')
    api.writes.length = 0
    await seconds(10)
    assert.deepEqual(api.writes, [])
  })

  it('tells a Topic that it has no topic any more when a namespace is granted again whose Topic had it first', async () => {
    const first = cluster('ottla', '2026-01-01T00:00:00Z')
    const status = { incarnation: 'i', directoryId: 'd' }
    api.put(BROKER, { metadata: { ...ref('broker-0'), uid: 'b' }, spec: { brokerId: 0 }, status })
    api.put(CLUSTER, granting(first))
    begin()
    await seconds(2)
    putTeamTopic()
    await seconds(2)
    assert.equal(await reasonOf(TOPIC, 'team.t', 'team'), 'Placed')
    api.put(CLUSTER, first)
    await topic('team.t')
    await seconds(2)
    assert.equal(await reasonOf(TOPIC, 'team.t'), 'Placed')
    api.put(CLUSTER, granting(first))
    await seconds(5)
    // It owns the topic again. The broker of this test has never renewed a Lease.
    assert.equal(await reasonOf(TOPIC, 'team.t', 'team'), 'LeaderDown')
    assert.equal(await reasonOf(TOPIC, 'team.t'), 'NameConflict')
  })

  it('judges Topics by the grants that are in force, while the spec is wrong', async () => {
    const first = cluster('ottla', '2026-01-01T00:00:00Z')
    api.put(CLUSTER, granting(first))
    begin()
    await seconds(2)
    putTeamTopic()
    await seconds(2)
    assert.equal(await reasonOf(TOPIC, 'team.t', 'team'), 'NoBrokers')
    api.put(CLUSTER, { ...first, spec: { ...first.spec, config: { 'num.partitions': '0' } } })
    await seconds(5)
    assert.equal(await reasonOf(CLUSTER, 'ottla'), 'InvalidConfig')
    assert.equal(await reasonOf(TOPIC, 'team.t', 'team'), 'NoBrokers')
    api.put(CLUSTER, first)
    await seconds(5)
    assert.equal(await reasonOf(TOPIC, 'team.t', 'team'), 'NotGranted')
  })
})
