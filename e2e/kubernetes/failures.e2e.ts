/**
 * What fails in the life of a cluster, under a steady load whose every record is verified after each failure. Needs the
 * cluster of this machine, whose nodes can be cut off and lose their power.
 */
import assert from 'node:assert/strict'
import type { Cluster } from '../../crds/types/cluster.ts'
import { sleep, waitFor } from '../../common/testing/wait.ts'
import type { LinkState } from './lib/cluster.ts'
import { Drill, LOAD_NODE, untilWhole } from './lib/drill.ts'
import { POLL_MS } from './lib/objects.ts'
import {
  fencings,
  killContainer,
  leaderOf,
  leadingOperator,
  nodeOf,
  operatorNodeBesides,
  untilLeasesRenewed,
  untilRestarted,
  type Victim,
} from './lib/victims.ts'
import { CLUSTER_NAME, sharedWorld, type World } from './lib/world.ts'

/** Long enough for others to take over. */
const CUT_MS = 12_000
const NODE_DOWN = ['Unreachable', 'NodeNotReady']

describe('failures under load', () => {
  let world: World
  let drill: Drill

  before(async function () {
    world = await sharedWorld()
    if (!world.kubernetes.isOwn) this.skip()
    drill = await Drill.begin(world, 'failures')
  })
  after(() => (drill as Drill | undefined)?.end())

  /** Waits until the Cluster's status and an Event name the victim's pod and node, with one of these reasons. */
  const untilReported = async ({ pod, node }: Victim, reasons: readonly string[]): Promise<void> => {
    const namesVictim = ({ reason, message }: { reason: string; message: string }): boolean =>
      reasons.includes(reason) && message.startsWith(`${pod.metadata.name} on node node-${node}: `)
    const isReported = ({ status }: Cluster): boolean => status?.conditions?.some(namesVictim) === true
    await world.objects.until<Cluster>('cluster.ottla.dev', CLUSTER_NAME, isReported)
    const table = await world.objects.kubectl(['get', 'cluster.ottla.dev'])
    assert.ok(
      reasons.some((reason) => table.includes(` ${reason} `)),
      table,
    )
    const event = async (): Promise<unknown> =>
      (await world.objects.list<{ reason: string; message: string }>('events')).find(namesVictim)
    await waitFor('an Event about the incident', 10_000, event, POLL_MS)
  }

  it('a broker is killed', async () => {
    await drill.incident({ name: "kill -9 of a leader's container" }, async () => {
      const victim = await leaderOf(world, drill.topic)
      await untilRestarted(world, victim, () => killContainer(world, victim.pod))
    })
  })

  it('a pod is deleted', async () => {
    await drill.incident({ name: "a leader's pod deleted" }, async () => {
      const victim = await leaderOf(world, drill.topic)
      const { name } = victim.pod.metadata
      await untilRestarted(world, victim, async () => {
        await world.objects.kubectl(['delete', 'pod', name])
      })
    })
    const explained = async (): Promise<unknown> => {
      const description = await world.objects.kubectl(['describe', 'topic.ottla.dev', drill.topic])
      return /LeaderChanged .*partition \d+, leader (\d+) -> \d+: broker \1 is /.exec(description)?.[0]
    }
    await waitFor("the Topic's Event about its new leader", 60_000, explained, POLL_MS)
  })

  it('a disk is lost', async () => {
    await drill.incident({ name: "a broker's pod and volume deleted" }, async () => {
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
    const incident = { name: 'power cut of a node, with the leading operator on it' }
    await drill.incident(incident, async () => {
      await untilRestarted(world, victim, async () => {
        await world.kubernetes.killNode(victim.node)
        try {
          await sleep(CUT_MS)
          await untilReported(victim, NODE_DOWN)
        } finally {
          await world.kubernetes.startNode(victim.node)
        }
      })
    })
  })

  const cutOff = async (name: string, state: LinkState, reasons: readonly string[]): Promise<void> => {
    const operatorNode = nodeOf(await leadingOperator(world))
    const victim = await leaderOf(world, drill.topic, (each) => each !== LOAD_NODE && each !== operatorNode)
    const { node, brokerId } = victim
    await drill.incident({ name }, async () => {
      await world.kubernetes.setLink(node, state)
      try {
        await sleep(CUT_MS)
        await untilReported(victim, reasons)
        const row = await world.objects.kubectl(['get', 'broker.ottla.dev', `broker-${brokerId}`])
        assert.match(row, new RegExp(`zone-.* False +(${reasons.join('|')}) `))
        // Writes resume while the cut lasts.
        await drill.untilAllServed()
      } finally {
        await world.kubernetes.setLink(node, 'up')
      }
    })
  }

  it('a node is cut off from the API server', () =>
    cutOff('a node cut off from the API server', 'no-api', ['ApiUnreachable']))
  it('a node is cut off from the others', () => cutOff('a node cut off from the other nodes', 'no-peers', ['Isolated']))
  it('a node is cut off fully', () => cutOff('a node cut off fully', 'down', NODE_DOWN))

  it('a volume expansion fails', async () => {
    const victim = await leaderOf(world, drill.topic)
    const claim = `data-${victim.pod.metadata.name}`
    const before = await world.objects.get<{ status: object }>('pvc', claim)
    // The test cluster has no CSI driver, so the test writes what a resizer would.
    const setStatus = async (status: object): Promise<void> => {
      await world.objects.kubectl([
        'patch',
        'pvc',
        claim,
        '--subresource=status',
        '--type=merge',
        '-p',
        JSON.stringify({ status }),
      ])
      // Saves the wait for the next periodic reconcile.
      await world.objects.kubectl(['annotate', '--overwrite', 'cluster.ottla.dev', CLUSTER_NAME, `test=${Date.now()}`])
    }
    const error = { type: 'ControllerResizeError', status: 'True', message: 'the pool is full' }
    await setStatus({ capacity: { storage: '1Mi' }, conditions: [error] })
    try {
      await untilReported(victim, ['VolumeResizeFailed'])
    } finally {
      await setStatus({ ...before?.status, conditions: null })
    }
    await untilWhole(world)
  })

  it('the API server is away', async () => {
    const before = await fencings(world)
    // The limit is shorter than the outage: writes must continue during it.
    const incident = { name: 'the API server stopped for a minute', limitMs: 30_000 }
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
