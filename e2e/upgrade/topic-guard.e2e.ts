/** Typos in Topics after `helm upgrade` from 0.1.0, while `spec.image` keeps the broker on that release. */
import assert from 'node:assert/strict'
import { TOPIC_CONFIGS } from '../../config/topic-configs.ts'
import type { Broker } from '../../crds/types/broker.ts'
import type { Topic } from '../../crds/types/topic.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { untilRolled, untilSettled } from '../kubernetes/lib/changes.ts'
import { ottlaImage } from '../kubernetes/lib/images.ts'
import { POLL_MS } from '../kubernetes/lib/objects.ts'
import { isTrue, openWorld, upgradeTo, type World } from '../kubernetes/lib/world.ts'
import { FIRST_RELEASE } from '../lib/released.ts'

const NAME = 'ottla-topic-guard'
const TOPIC = 'kept'
/** Unknown to 0.1.0. */
const NEWER_CONFIG = /^(ottla|max\.decompressed|remote\.copy\.lag)\./
const REFUSAL = /is not a topic config, or its value is invalid/

describe('a typo in a Topic during an upgrade from 0.1.0', () => {
  let world: World

  /** Returns the API server's refusal, or nothing. */
  async function apply(config: object, { name = TOPIC, namespace = NAME, isDryRun = true } = {}): Promise<string> {
    const spec = { replicas: 1, config, ...(namespace !== NAME && { clusterNamespace: NAME }) }
    const topic = { apiVersion: 'ottla.dev/v1alpha1', kind: 'Topic', metadata: { name, namespace }, spec }
    const args = ['apply', '-f', '-', ...(isDryRun ? ['--dry-run=server'] : [])]
    const { status, stderr } = await world.kubernetes.tryRun('kubectl', args, { input: JSON.stringify(topic) })
    return status === 0 ? '' : stderr
  }

  before(async () => {
    world = await openWorld({ name: NAME, release: FIRST_RELEASE, brokers: 1 })
    assert.equal(await apply({ 'retention.ms': '-1' }, { isDryRun: false }), '')
    await world.objects.until<Topic>('topic.ottla.dev', TOPIC, isTrue('Ready'))
    const args = ['--bootstrap-server', world.bootstrap, '--topic', TOPIC]
    await world.clients.run('kafka-console-producer', args, { input: 'one\n' })
    const pin = JSON.stringify({ spec: { image: world.image } })
    await world.objects.kubectl(['patch', 'cluster.ottla.dev', 'ottla', '--type=merge', '-p', pin])
    await upgradeTo(world, await ottlaImage(world.kubernetes))
    // Earlier tests leave their policy and delete the Broker CRD, so the API server's watch of Brokers may be backing off.
    const isGuarded = async (): Promise<true | undefined> => REFUSAL.test(await apply({ typo: '1' })) || undefined
    await waitFor('the API server to enforce the policy', 120_000, isGuarded, POLL_MS)
  })
  after(() => (world as World | undefined)?.remove())

  for (const config of [
    { 'retention.mss': '-1' },
    { 'retention.ms': '30d' },
    { 'retention.ms': -5 },
    { 'retention.ms': 1.5 },
    { 'retention.ms': '9223372036854775808' },
    { 'segment.bytes': '4294967296' },
    { 'cleanup.policy': 'compcat' },
    { 'cleanup.policy': ['compact'] },
    { preallocate: 'yes' },
  ]) {
    it(`is refused: ${JSON.stringify(config)}`, async () => {
      assert.match(await apply(config, { isDryRun: false }), REFUSAL)
    })
  }

  it('is refused in a new Topic, and in another namespace', async () => {
    for (const namespace of [NAME, 'default'])
      assert.match(await apply({ 'retention.ms': '30d' }, { name: 'new', namespace }), REFUSAL)
  })

  it('does not concern valid configs', async () => {
    const defaults = Object.entries(TOPIC_CONFIGS).map(([name, { defaultValue }]) => [name, defaultValue] as const)
    assert.equal(await apply(Object.fromEntries(defaults.filter(([name]) => !NEWER_CONFIG.test(name)))), '')
    const unquoted = { 'retention.ms': 2 ** 63, 'retention.bytes': -1, 'min.cleanable.dirty.ratio': 0.1 }
    assert.equal(await apply({ ...unquoted, preallocate: true, 'cleanup.policy': 'compact, delete' }), '')
  })

  it('lets the old broker restart with its records', async () => {
    await world.system.kubectl(['rollout', 'status', `deployment/${NAME}-operator`])
    await untilSettled(world, 1)
    await untilRolled(world, () => world.objects.kubectl(['delete', 'pod', 'ottla-0']))
    assert.equal((await world.objects.get<Broker>('broker.ottla.dev', 'broker-0'))?.status?.topicSpecVersion, undefined)
    const args = ['--bootstrap-server', world.bootstrap, '--topic', TOPIC, '--partition', '0', '--offset', '0']
    assert.equal((await world.clients.run('kafka-console-consumer', [...args, '--max-messages', '1'])).trim(), 'one')
  })

  it('is left to the operator once the broker is upgraded', async () => {
    const unpin = JSON.stringify({ spec: { image: null } })
    await untilRolled(world, () =>
      world.objects.kubectl(['patch', 'cluster.ottla.dev', 'ottla', '--type=merge', '-p', unpin]),
    )
    const isAccepted = async (): Promise<true | undefined> =>
      (await apply({ 'retention.mss': '-1' }, { isDryRun: false })) === '' || undefined
    await waitFor('the API server to accept the typo', 30_000, isAccepted, POLL_MS)
    await world.objects.until<Topic>('topic.ottla.dev', TOPIC, ({ status }) =>
      (status?.conditions ?? []).some(({ reason }) => reason === 'InvalidConfig'),
    )
  })
})
