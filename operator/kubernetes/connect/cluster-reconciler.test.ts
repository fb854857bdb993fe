import assert from 'node:assert/strict'
import { parse } from 'dot-properties'
import { admitUsers } from '../../../crds/rules/user-admission.ts'
import { testCluster } from '../../resources/testing/test-cluster.ts'
import { POD } from '../api.ts'
import { USER } from '../security/user-controller.ts'
import { SECURED } from '../testing/secure-world.ts'
import { TOPIC } from './kafka-access.ts'
import { CONNECT_CLUSTER, CONNECTOR, DEPLOYMENT } from './kinds.ts'
import { ConnectWorld } from './testing/connect-world.ts'

describe('a ConnectCluster', () => {
  let world: ConnectWorld
  const config = async () =>
    parse(Buffer.from((await world.files('main-connect-config'))['worker.properties'] ?? '').toString('latin1'))
  const deployment = () => world.api.get(DEPLOYMENT, world.ref('main-connect'))

  beforeEach(() => {
    world = new ConnectWorld()
  })
  afterEach(() => world.controller.close())

  it('runs workers, with compacted Topics that outlive it', async () => {
    await world.applyCluster()
    assert.match(await world.ready(), /^WorkersReady/)
    assert.equal((await config())['bootstrap.servers'], 'ottla.kafka.svc:9092')
    const { items } = await world.api.list(TOPIC)
    assert.deepEqual(
      items.map(({ metadata, spec }) => [metadata.name, spec.config['cleanup.policy'], 'ownerReferences' in metadata]),
      ['configs', 'offsets', 'status'].map((suffix) => [`connect.main.${suffix}`, 'compact', false]),
    )
  })

  it('admits only its workers and the operator to the REST port', async () => {
    await world.applyCluster()
    const policy = await world.api.get(
      { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', plural: 'networkpolicies' },
      world.ref('main-connect'),
    )
    const operator = {
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'system' } },
      podSelector: { matchLabels: { 'app.kubernetes.io/name': 'ottla', 'app.kubernetes.io/component': 'operator' } },
    }
    const podSelector = (await deployment())?.spec?.selector
    const ingress = [{ ports: [{ port: 8083, protocol: 'TCP' }], from: [{ podSelector }, operator] }]
    assert.deepEqual((policy as { spec: object }).spec, { podSelector, policyTypes: ['Ingress'], ingress })
  })

  it('passes any text in a config through unchanged', async () => {
    const [key, value] = ['a\nb=c', ' é€\\\nadmin.listeners=x']
    await world.applyCluster({ config: { [key]: value } })
    assert.equal((await config())[key], value)
  })

  it('stays within the grant of an application namespace, and rolls when its credentials change', async () => {
    const topicNamespaces = [{ namespace: 'shop', topicPrefix: 'shop.', users: true }]
    world.namespace = 'shop'
    await world.applyCluster({ clusterNamespace: 'kafka' })
    assert.match(await world.ready(), /^NotGranted/)
    world.cluster = testCluster({ ...SECURED, topicNamespaces })
    world.putSecret('user', { 'client.properties': 'bootstrap.servers=b:9093\nsasl.jaas.config=login' })
    await world.run(6)
    assert.equal(
      admitUsers((await world.api.list(USER)).items, { namespace: 'kafka', topicNamespaces }).admitted.length,
      1,
    )
    assert.partialDeepStrictEqual(await config(), {
      'group.id': 'shop.connect.main',
      'producer.sasl.jaas.config': 'login',
    })
    await world.apply('a', { config: { topics: 'shop.t' }, clientConfigPrefixes: ['target.'] })
    const live = world.connect.connectors.get('a')?.config ?? {}
    assert.partialDeepStrictEqual(live, {
      'consumer.override.group.id': 'shop.connect.main.a',
      'target.bootstrap.servers': 'b:9093',
    })
    assert.notEqual(live['target.sasl.jaas.config'], 'login')
    assert.equal(world.connect.resolve(live['target.sasl.jaas.config'] ?? ''), 'login')
    assert.equal((await deployment())?.metadata.generation, 1)
    world.putSecret('user', { 'client.properties': 'sasl.jaas.config=other' })
    await world.run(31)
    assert.equal((await deployment())?.metadata.generation, 2)
  })

  it('keeps serving Connectors while its config is refused', async () => {
    await world.applyCluster()
    await world.applyCluster({ config: { 'admin.listeners': 'http://:1', 'group.id': 'x' } })
    assert.match(await world.ready(), /^InvalidConfig: .*admin.listeners, group.id/)
    await world.restartOperator()
    await world.run(1)
    await world.apply('a')
    assert.match(await world.ready('a'), /^Running/)
  })

  it('does not take over a Topic', async () => {
    world.api.put(TOPIC, { metadata: world.ref('connect.main.configs') })
    await world.applyCluster()
    assert.match(await world.ready(), /^NameConflict: Topic connect.main.configs/)
    assert.equal(await deployment(), undefined)
  })

  describe('that adopts an existing Connect', () => {
    const adopt = { groupId: 'shop.old', configTopic: 'shop.c', offsetTopic: 'shop.o' }
    const topicNamespaces = ['shop', 'other'].map((namespace) => ({
      namespace,
      topicPrefix: `${namespace}.`,
      users: true,
    }))
    const putTopic = (name: string, spec: object = {}): void => {
      world.api.put(TOPIC, {
        metadata: { namespace: 'kafka', name },
        spec: { partitions: 1, config: { 'cleanup.policy': 'compact' }, ...spec },
      })
    }
    beforeEach(() => {
      world.cluster = testCluster({ ...SECURED, topicNamespaces })
      world.namespace = 'shop'
      world.putSecret('user', { 'client.properties': 'bootstrap.servers=b:9093' })
      putTopic('renamed', { topicName: 'shop.c' })
    })

    it('starts once the topics are promoted, with rights to only those, and leaves their Topics alone', async () => {
      await world.applyCluster({ clusterNamespace: 'kafka', adopt })
      assert.match(await world.ready(), /^TopicNotReady: .*shop.o does not exist/)
      for (const [spec, message] of [
        [{ mirror: { name: 'old' } }, /promote it/],
        [{ config: {} }, /cleanup.policy/],
      ] as const) {
        putTopic('shop.o', spec)
        await world.run(4)
        assert.match(await world.ready(), message)
      }
      assert.deepEqual([await deployment(), (await world.api.list(USER)).items], [undefined, []])
      putTopic('shop.o')
      await world.run(8)
      assert.partialDeepStrictEqual(await config(), {
        'group.id': 'shop.old',
        'config.storage.topic': 'shop.c',
        'offset.storage.topic': 'shop.o',
        'status.storage.topic': 'shop.old.status',
      })
      const [user] = admitUsers((await world.api.list(USER)).items, { namespace: 'kafka', topicNamespaces }).admitted
      assert.deepEqual(
        user?.spec.acls?.filter(({ resourceType }) => resourceType === 'Topic'),
        ['shop.c', 'shop.o', 'shop.old.status'].map((name) => ({
          resourceType: 'Topic',
          name,
          operations: ['Read', 'Write', 'DescribeConfigs'],
        })),
      )
      const marked = (await world.api.list(TOPIC)).items.filter(
        ({ metadata }) => 'labels' in metadata || 'ownerReferences' in metadata,
      )
      assert.deepEqual(
        marked.map(({ metadata }) => metadata.name),
        ['shop.old.status'],
      )
    })

    it('gets the transactional ids under its group id only for exactly-once sources', async () => {
      putTopic('shop.o')
      for (const [support, expected] of [
        [{}, []],
        [{ 'exactly.once.source.support': 'enabled' }, ['shop.old-']],
      ] as const) {
        await world.applyCluster({ clusterNamespace: 'kafka', adopt, config: support })
        await world.run(8)
        const [user] = (await world.api.list(USER)).items
        const rules = user?.spec.acls?.filter(({ resourceType }) => resourceType === 'TransactionalId')
        assert.deepEqual(
          rules?.map(({ name }) => name),
          expected,
        )
      }
    })

    for (const groupId of ['connect-cluster', 'connect', 'shop.old', 'pay', 'old', 'old-eu-1']) {
      it(`gets no User with the group id ${groupId}, which overlaps the ids of others`, async () => {
        const grants = [...topicNamespaces, { namespace: 'pay', topicPrefix: 'pay-eu.' }]
        world.cluster = testCluster({ ...SECURED, topicNamespaces: grants })
        world.namespace = 'kafka'
        const spec = { image: 'i', workers: 1, adopt: { groupId: 'old-eu', offsetTopic: 'absent' } }
        world.api.put(CONNECT_CLUSTER, { metadata: { namespace: 'kafka', name: 'rival' }, spec })
        await world.applyCluster({ adopt: { groupId } })
        assert.match(await world.ready(), /^NameConflict: .* overlap/)
        assert.deepEqual((await world.api.list(USER)).items, [])
      })
    }

    it('gets no name of another namespace, even without ACLs', async () => {
      world.cluster = testCluster({ topicNamespaces })
      for (const field of ['groupId', 'offsetTopic']) {
        await world.applyCluster({ clusterNamespace: 'kafka', adopt: { [field]: 'other.x' } })
        assert.match(await world.ready(), /^NotGranted: spec.adopt: other.x/)
      }
    })

    it('shares no topic with another ConnectCluster, unless that one has no right to it', async () => {
      const spec = { clusterNamespace: 'kafka', image: 'i', workers: 1, adopt: { configTopic: 'shop.c' } }
      for (const namespace of ['other', 'shop'])
        world.api.put(CONNECT_CLUSTER, { metadata: { namespace, name: 'rival' }, spec })
      await world.applyCluster(spec)
      assert.match(await world.ready(), /^NameConflict: ConnectCluster shop.rival also uses shop.c/)
      await world.api.delete(CONNECT_CLUSTER, world.ref('rival'))
      await world.run(8)
      assert.match(await world.ready(), /^WorkersReady/)
    })

    it('deletes only the connectors that had a Connector', async () => {
      putTopic('shop.o')
      for (const name of ['kept', 'declared']) world.connect.connectors.set(name, { config: {}, state: 'RUNNING' })
      await world.applyCluster({ clusterNamespace: 'kafka', adopt })
      await world.apply('declared')
      await world.api.delete(CONNECTOR, world.ref('declared'))
      await world.run(3)
      assert.deepEqual([...world.connect.connectors.keys()], ['kept'])
    })
  })

  it('names the Helm value that it needs', async () => {
    world.api.isAllowed = (_verb, resource) => resource !== 'secrets'
    await world.applyCluster()
    assert.match(await world.ready(), /^Forbidden: .*operator.manageSecrets/)
  })

  it('names a plugin image that cannot be pulled', async () => {
    await world.applyCluster()
    const initContainerStatuses = [{ name: 'plugin-jdbc', state: { waiting: { reason: 'ErrImagePull' } } }]
    world.api.put(POD, { ...(await world.api.get(POD, world.ref('worker'))), status: { initContainerStatuses } })
    await world.apply('a')
    assert.match(await world.ready(), /^WorkerFailed: 0 of 1 .*plugin-jdbc.*ErrImagePull/)
    assert.match(await world.ready('a'), /^WorkersUnavailable/)
  })
})
