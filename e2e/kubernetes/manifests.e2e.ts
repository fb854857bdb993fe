/** The files of examples/, and manifests as people write them, through kubectl and a real API server. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import type { Cluster } from '../../crds/types/cluster.ts'
import { topicObjectName, type Topic } from '../../crds/types/topic.ts'
import type { WorkerClient } from '../interop/client.ts'
import { rootFolder } from '../lib/paths.ts'
import { registryTopics } from '../schemas/manifests.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { CLUSTER_NAME, isTrue, openWorld, type World } from './lib/world.ts'

const TOPIC = 'topic.ottla.dev'
const example = (name: string): string => readFileSync(join(rootFolder, 'examples/kubernetes', name), 'utf8')

describe('manifests', () => {
  let world: World
  let client: WorkerClient

  before(async () => {
    const { spec } = parse(example('cluster.yaml')) as Cluster
    const values = { ...spec, config: { ...spec.config, 'num.io.threads': 8 } }
    world = await openWorld({ name: 'ottla-manifests', spec: values })
    client = world.clients.startWorker(world.bootstrap)
  })
  after(async () => {
    await (client as WorkerClient | undefined)?.close()
    await (world as World | undefined)?.close()
  })

  const apply = (yaml: string, ...flags: string[]): Promise<string> =>
    world.objects.kubectl(['apply', '-f', '-', ...flags], yaml)
  const applyTopic = (name: string, spec: string, ...flags: string[]): Promise<string> =>
    apply(`apiVersion: ottla.dev/v1alpha1\nkind: Topic\nmetadata: {name: ${name}}\nspec: ${spec}`, ...flags)
  const ready = (name: string): Promise<Topic> => world.objects.until<Topic>(TOPIC, name, isTrue('Ready'), 20_000)
  const untilConfig = (topic: string, key: string, value: string): Promise<true> =>
    waitFor(`${key}=${value}`, 5000, async () => {
      const configs = await client.call<Record<string, { value: string }>>('describeConfig', { topic })
      return configs[key]?.value === value || undefined
    })

  it('applies the example Cluster', async () => {
    await apply(example('cluster.yaml'))
    const { spec } = await world.objects.until<Cluster>('cluster.ottla.dev', CLUSTER_NAME, isTrue('Ready'))
    assert.equal(spec.config?.['log.retention.hours'], 72)
    const cpu = 'jsonpath={.spec.containers[0].resources.requests.cpu}'
    assert.equal(await world.objects.kubectl(['get', 'pod', `${CLUSTER_NAME}-0`, '-o', cpu]), '500m')
  })

  it('applies the example Topics, taking over an auto-created topic with its records', async () => {
    const at = { topic: 'Orders_v2', partition: 0 }
    const value = btoa('before the manifest')
    await client.write({ ...at, codec: 'none', autoCreate: true, records: [{ key: null, value, headers: [] }] })
    await apply(example('topics.yaml'))
    await Promise.all([ready('orders-v2'), ready('customers')])
    await world.objects.until<Topic>(TOPIC, 'orders-v2', ({ status }) => status?.partitions?.[0]?.replicas.length === 2)
    assert.equal(await world.objects.get(TOPIC, topicObjectName(at.topic)), undefined)
    assert.equal((await client.read({ ...at, offset: 0, count: 1 }))[0]?.value, value)
    await untilConfig(at.topic, 'retention.ms', '604800000')
    await untilConfig('customers', 'retention.ms', String(72 * 3_600_000))
    await untilConfig('customers', 'min.cleanable.dirty.ratio', '0.05')
  })

  it('keeps every digit, also through a change by a client and a misspelt key', async () => {
    const configure = (config: string): Promise<string> =>
      applyTopic('sample-topic', `{topicName: test, config: {${config}}}`)
    await configure('retention.ms: 9007199254740993')
    assert.equal((await ready('sample-topic')).spec.replicas, 3)
    await client.call('alterConfig', { topic: 'test', key: 'segment.ms', value: '3600000' })
    await untilConfig('test', 'retention.ms', '9007199254740993')
    await configure('retention.ms: 9223372036854775807')
    await ready('sample-topic')
    await configure('retention.sm: 1')
    await world.objects.until<Topic>(TOPIC, 'sample-topic', ({ status }) =>
      JSON.stringify(status).includes('did you mean retention.ms'),
    )
    await untilConfig('test', 'retention.ms', '9223372036854775807')
  })

  for (const mode of ['true', 'false']) {
    it(`keeps every digit of an update with --server-side=${mode}`, async () => {
      for (const value of ['"1"', '9007199254740995'])
        await applyTopic(`ssa-${mode}`, `{config: {retention.ms: ${value}}}`, `--server-side=${mode}`)
      assert.deepEqual((await ready(`ssa-${mode}`)).status?.lastValidConfig, { 'retention.ms': '9007199254740995' })
    })
  }

  it('refuses replicas and replicationFactor that differ', async () => {
    await assert.rejects(
      applyTopic('both', '{replicas: 3, replicationFactor: 2}'),
      /replicas and replicationFactor differ/,
    )
  })

  it("accepts the schema registry's resources, and creates its topics", async () => {
    const yaml = example('../schema-registry/kubernetes.yaml')
    await apply(yaml, '--dry-run=server')
    // The nodes cannot pull the registry's image.
    for (const topic of registryTopics) await apply(JSON.stringify(topic))
    for (const { metadata } of registryTopics) await ready(metadata.name)
    await untilConfig('schema-registry.journal', 'retention.ms', '-1')
  })

  it('accepts the output of ottla import strimzi', async () => {
    const args = [join(rootFolder, 'cli/main.ts'), 'import', 'strimzi', join(rootFolder, 'examples/strimzi/kafka.yaml')]
    const { stdout } = await runProgramOk(process.execPath, args)
    // The namespace already has a Cluster.
    await apply(stdout, '--dry-run=server')
    await apply(stdout, '--selector=team=payments')
    await ready('payment-events')
    await untilConfig('Payment_Events', 'cleanup.policy', 'compact,delete')
  })
})
