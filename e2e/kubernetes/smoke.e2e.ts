/** The gate's short run on Kubernetes: install, a Topic, verified records and one failover. */
import assert from 'node:assert/strict'
import { Drill, LOAD_NODE } from './lib/drill.ts'
import { isReady, type Pod } from './lib/objects.ts'
import { killContainer, leaderOf } from './lib/victims.ts'
import { sharedWorld, type World } from './lib/world.ts'

describe('smoke test', () => {
  let world: World
  let drill: Drill

  before(async function () {
    world = await sharedWorld()
    if (!world.kubernetes.isOwn) this.skip()
    drill = await Drill.begin(world, 'smoke')
  })
  after(() => (drill as Drill | undefined)?.end())

  it('serves producers and consumer groups on every partition of a new Topic', () => drill.untilAllServed())

  it('fails over while a killed leader stays down, and loses no acknowledged record', async () => {
    const { pod, node } = await leaderOf(world, drill.topic, (each) => each !== LOAD_NODE)
    await drill.incident({ name: "kill -9 of a leader's container" }, async () => {
      // The broker's volume is on this node, so its next pod stays pending.
      await world.kubernetes.run('kubectl', ['cordon', `node-${node}`])
      try {
        await killContainer(world, pod)
        await world.objects.kubectl(['delete', 'pod', pod.metadata.name, '--grace-period=1'])
        await drill.untilAllServed()
        const replacement = await world.objects.get<Pod>('pod', pod.metadata.name)
        assert.ok(replacement === undefined || !isReady(replacement), 'the killed broker came back too early')
      } finally {
        await world.kubernetes.run('kubectl', ['uncordon', `node-${node}`])
      }
    })
    await drill.end()
  })
})
