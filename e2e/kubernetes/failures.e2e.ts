/**
 * What fails in the life of a cluster, under a steady load whose every record is verified after each failure. Needs the
 * cluster of this machine, whose nodes can be cut off and lose their power.
 */
import assert from 'node:assert/strict'
import { sleep } from '../lib/wait.ts'
import type { LinkState } from './lib/cluster.ts'
import { Drill, LOAD_NODE } from './lib/drill.ts'
import {
  fencings,
  killContainer,
  leaderOf,
  leadingOperator,
  nodeOf,
  operatorNodeBesides,
  untilLeasesRenewed,
  untilRestarted,
} from './lib/victims.ts'
import { sharedWorld, type World } from './lib/world.ts'

/** Long enough for others to take over. */
const CUT_MS = 12_000

describe('failures under load', () => {
  let world: World
  let drill: Drill

  before(async function () {
    world = await sharedWorld()
    if (!world.kubernetes.isOwn) this.skip()
    drill = await Drill.begin(world, 'failures')
  })
  after(() => (drill as Drill | undefined)?.end())

  it('a broker is killed', async () => {
    await drill.incident({ name: "kill -9 of a leader's container", targetMs: 2000 }, async () => {
      const victim = await leaderOf(world, drill.topic)
      await untilRestarted(world, victim, () => killContainer(world, victim.pod))
    })
  })

  it('a pod is deleted', async () => {
    await drill.incident({ name: "a leader's pod deleted", targetMs: 300 }, async () => {
      const victim = await leaderOf(world, drill.topic)
      const { name } = victim.pod.metadata
      await untilRestarted(world, victim, async () => {
        await world.objects.kubectl(['delete', 'pod', name])
      })
    })
  })

  it('a disk is lost', async () => {
    await drill.incident({ name: "a broker's pod and volume deleted", targetMs: 300 }, async () => {
      const victim = await leaderOf(world, drill.topic)
      const { name } = victim.pod.metadata
      await untilRestarted(world, victim, async () => {
        await world.objects.kubectl(['delete', 'pvc', `data-${name}`, '--wait=false'])
        await world.objects.kubectl(['delete', 'pod', name])
      })
    })
  })

  it('the operator is killed with a broker', async () => {
    await drill.incident({ name: 'kill -9 of a leader and the operator' }, async () => {
      const victim = await leaderOf(world, drill.topic)
      const operator = await leadingOperator(world)
      const kill = async (): Promise<void> => {
        await Promise.all([killContainer(world, victim.pod), killContainer(world, operator)])
      }
      await untilRestarted(world, victim, kill)
    })
  })

  it('a node loses its power, and the operator that leads is on it', async () => {
    const operatorNode = await operatorNodeBesides(world, LOAD_NODE)
    const victim = await leaderOf(world, drill.topic, (node) => node === operatorNode)
    const incident = { name: 'power cut of a node, with the leading operator on it', targetMs: 8000 }
    await drill.incident(incident, async () => {
      await untilRestarted(world, victim, async () => {
        await world.kubernetes.killNode(victim.node)
        await sleep(CUT_MS)
        await world.kubernetes.startNode(victim.node)
      })
    })
  })

  const cutOff = async (name: string, state: LinkState): Promise<void> => {
    const operatorNode = nodeOf(await leadingOperator(world))
    const { node } = await leaderOf(world, drill.topic, (each) => each !== LOAD_NODE && each !== operatorNode)
    await drill.incident({ name, targetMs: 8000 }, async () => {
      await world.kubernetes.setLink(node, state)
      try {
        await sleep(CUT_MS)
      } finally {
        await world.kubernetes.setLink(node, 'up')
      }
    })
  }

  it('a node is cut off from the API server', () => cutOff('a node cut off from the API server', 'no-api'))
  it('a node is cut off from the others', () => cutOff('a node cut off from the other nodes', 'no-peers'))
  it('a node is cut off fully', () => cutOff('a node cut off fully', 'down'))

  it('the API server is away', async () => {
    const before = await fencings(world)
    // The limit is shorter than the outage: writes must continue during it.
    const incident = { name: 'the API server stopped for a minute', targetMs: 300, limitMs: 30_000 }
    await drill.incident(incident, async () => {
      await world.kubernetes.stopApi()
      try {
        await sleep(60_000)
      } finally {
        await world.kubernetes.startApi()
      }
      await untilLeasesRenewed(world)
    })
    assert.deepEqual(await fencings(world), before, 'nobody is fenced for that')
  })
})
