/**
 * A node loses its power while the API server is stopped, and while it flaps (replication rules R38 and R39), under a steady load
 * whose every record is verified. Prints when each step of the failover happened. Needs the cluster of this machine.
 *
 * With OTTLA_E2E_API_SERVER=1, the chart's `apiServer` is set first, so that the times can be compared.
 */
import assert from 'node:assert/strict'
import { isFenced, type Broker } from '../../crds/types/broker.ts'
import { sleep, waitFor } from '../../common/testing/wait.ts'
import { Drill, LOAD_NODE, untilWhole } from './lib/drill.ts'
import { isReady, POLL_MS, type Objects, type Pod } from './lib/objects.ts'
import {
  fencings,
  leaderOf,
  leadingOperator,
  nodeOf,
  operatorNodeBesides,
  untilLeasesRenewed,
  untilRestarted,
  type Victim,
} from './lib/victims.ts'
import { sharedWorld, upgradeValues, type World } from './lib/world.ts'

const HAS_API_SERVER = process.env['OTTLA_E2E_API_SERVER'] === '1'
const ROLL_TIMEOUT_MS = 300_000
const OUTAGE_MS = 40_000
const FLAP_DOWN_MS = 3000
const FLAP_UP_MS = 7000
/** The proxies of the nodes open the way to the API server up to a minute late. */
const FENCE_TIMEOUT_MS = 120_000

const NO_FILTER = 'add table inet flap; delete table inet flap\n'
/** For the control plane's network namespace. Nodes and pods come through its bridge; the test's kubectl does not. */
const API_FILTER = `table inet flap {
  chain input { type filter hook input priority -10; iifname "br0" tcp dport 6443 drop; }
  chain output { type filter hook output priority -10; oifname "br0" tcp sport 6443 drop; }
}
`

/** What the operator and the brokers log. */
const OPERATOR_REACHED = 'broker Leases can be read again'
const BROKER_REACHED = 'Lease is renewed again'
const FENCED = 'fenced a failed broker'

/** By the wall clock, which all nodes of this machine share. */
interface Failover {
  readonly fencedMs: number
  readonly resumedMs: number
  /** Of the operator that fenced the broker. */
  readonly operatorLog: string
  readonly brokerLogs: readonly string[]
}

describe('a node loses its power while the API is unhealthy', () => {
  let world: World
  let drill: Drill

  before(async function () {
    world = await sharedWorld()
    if (!world.kubernetes.isOwn) this.skip()
    if (HAS_API_SERVER) await setApiServer(world, await controlPlaneAddress(world))
    drill = await Drill.begin(world, 'api-outage')
  })
  after(() => (drill as Drill | undefined)?.end())
  after(() => (HAS_API_SERVER ? setApiServer(world, '') : undefined))

  /** `trouble` cuts the victim's power. Afterwards the node comes back, and no other broker may have been fenced. */
  const incident = async (name: string, victim: Victim, trouble: () => Promise<void>): Promise<void> => {
    const ofOthers = async (): Promise<unknown[]> => (await fencings(world)).toSpliced(victim.brokerId, 1)
    const before = await ofOthers()
    await drill.incident({ name, limitMs: OUTAGE_MS + FENCE_TIMEOUT_MS }, async () => {
      await untilRestarted(world, victim, trouble)
      await untilLeasesRenewed(world)
    })
    assert.deepEqual(await ofOthers(), before, 'no live broker is fenced')
  }

  /** Waits until the victim is fenced and every partition is written and read again, while its node is still off. */
  const untilFailedOver = async (victim: Victim, sinceMs: number): Promise<Failover> => {
    await world.objects.until<Broker>('broker.ottla.dev', `broker-${victim.brokerId}`, isFenced, FENCE_TIMEOUT_MS)
    await drill.untilAllServed()
    const operatorLogs = await logsOf(world.system, 'operator', victim, sinceMs)
    const operatorLog = operatorLogs.find((log) => log.includes(FENCED)) ?? operatorLogs.join('\n')
    const fencedMs = timeOf(operatorLog, FENCED)
    const stalls = (await drill.pauses()).filter(({ beginMs }) => beginMs < fencedMs)
    const resumedMs = Math.max(...stalls.map(({ beginMs, durationMs }) => beginMs + durationMs))
    return { fencedMs, resumedMs, operatorLog, brokerLogs: await logsOf(world.objects, 'broker', victim, sinceMs) }
  }

  it('fails over once the stopped API server returns', async () => {
    const { kubernetes } = world
    const operatorNode = nodeOf(await leadingOperator(world))
    const victim = await leaderOf(world, drill.topic, (node) => node !== LOAD_NODE && node !== operatorNode)
    await incident('power cut of a node while the API server is stopped', victim, async () => {
      await kubernetes.stopApi()
      const lostMs = Date.now()
      try {
        try {
          await kubernetes.killNode(victim.node)
          await sleep(OUTAGE_MS)
        } finally {
          await kubernetes.startApi()
        }
        const returnedMs = Date.now()
        const { fencedMs, resumedMs, operatorLog, brokerLogs } = await untilFailedOver(victim, lostMs)
        const operatorMs = timeOf(operatorLog, OPERATOR_REACHED)
        const brokersMs = Math.max(...brokerLogs.map((log) => timeOf(log, BROKER_REACHED)))
        printTimes('the API server is ready again', returnedMs, {
          'the node loses its power': lostMs,
          'the operator reaches the API': operatorMs,
          'all live brokers reach it': brokersMs,
          'the broker is fenced': fencedMs,
          'writes have resumed on every partition': resumedMs,
        })
        const waitedMs = fencedMs - Math.max(operatorMs, brokersMs)
        assert.ok(waitedMs < 20_000, `the dead broker had a grace period: it was fenced after ${waitedMs} ms`)
      } finally {
        await kubernetes.startNode(victim.node)
      }
    })
  })

  it('fails over while the API flaps, also if the leading operator is on that node', async () => {
    const { kubernetes } = world
    const operatorNode = await operatorNodeBesides(world, LOAD_NODE)
    await untilOperatorsReady(world)
    const victim = await leaderOf(world, drill.topic, (node) => node === operatorNode)
    await incident('power cut of a node with the leading operator, while the API flaps', victim, () =>
      whileApiFlaps(world, async () => {
        await sleep(FLAP_DOWN_MS + FLAP_UP_MS + Math.random() * FLAP_UP_MS)
        const lostMs = Date.now()
        try {
          await kubernetes.killNode(victim.node)
          const { fencedMs, resumedMs, operatorLog } = await untilFailedOver(victim, lostMs)
          printTimes('the node loses its power', lostMs, {
            'the broker is fenced': fencedMs,
            'writes have resumed on every partition': resumedMs,
          })
          assert.ok(
            fencedMs - lostMs < 30_000,
            `the dead broker was fenced after ${fencedMs - lostMs} ms:\n${operatorLog}`,
          )
        } finally {
          await kubernetes.startNode(victim.node)
        }
      }),
    )
  })
})

async function controlPlaneAddress({ objects }: World): Promise<string> {
  return new URL(await objects.kubectl(['config', 'view', '--minify', '-o', 'jsonpath={.clusters[0].cluster.server}']))
    .host
}

/** Resolves once the operator and all brokers run with it. */
async function setApiServer(world: World, apiServer: string): Promise<void> {
  await upgradeValues(world, { apiServer })
  await untilOperatorsReady(world)
  const isUpdated = (pod: Pod): boolean =>
    isReady(pod) && JSON.stringify(pod.spec).includes('KUBERNETES_SERVICE_HOST') === (apiServer !== '')
  const probe = async (): Promise<true | undefined> => {
    const pods = await world.objects.list<Pod>('pod', 'app.kubernetes.io/component=broker')
    return pods.filter(isUpdated).length === 3 ? true : undefined
  }
  await waitFor('the brokers to restart', ROLL_TIMEOUT_MS, probe, POLL_MS)
  await untilWhole(world)
}

async function untilOperatorsReady({ system, objects }: World): Promise<void> {
  await system.kubectl(['rollout', 'status', `deployment/${objects.namespace}-operator`])
}

/** Drops all packets between the nodes and the API server for 3 s in every 10, until `run` has ended. */
async function whileApiFlaps({ kubernetes }: World, run: () => Promise<void>): Promise<void> {
  const filter = (input: string): Promise<string> => kubernetes.run('nft', ['-f', '-'], { input })
  const ended = new AbortController()
  const flap = async (): Promise<void> => {
    while (!ended.signal.aborted) {
      await filter(API_FILTER)
      await sleep(FLAP_DOWN_MS)
      await filter(NO_FILTER)
      await sleep(FLAP_UP_MS)
    }
  }
  // Neither may outlive the test if the other fails.
  for (const result of await Promise.allSettled([flap(), run().finally(() => ended.abort())])) {
    if (result.status === 'rejected') throw result.reason
  }
}

/** The logs of a component's pods, except on the victim's node. Each line begins with its time. */
async function logsOf(objects: Objects, component: string, victim: Victim, sinceMs: number): Promise<string[]> {
  const pods = await objects.list<Pod>('pod', `app.kubernetes.io/component=${component}`)
  const live = pods.filter((pod) => pod.status?.phase === 'Running' && nodeOf(pod) !== victim.node)
  const since = `--since-time=${new Date(sinceMs).toISOString()}`
  return await Promise.all(live.map(({ metadata }) => objects.kubectl(['logs', '--timestamps', since, metadata.name])))
}

/** When a message was first logged. */
function timeOf(log: string, message: string): number {
  const line = log.split('\n').find((each) => each.includes(message))
  assert.ok(line !== undefined, `'${message}' is not in this log:\n${log}`)
  return Date.parse(line.slice(0, line.indexOf(' ')))
}

function printTimes(origin: string, originMs: number, times: Readonly<Record<string, number>>): void {
  const rows = Object.entries(times).map(([name, ms]) => `| ${name} | ${((ms - originMs) / 1000).toFixed(1)} |`)
  console.log(['', `| | seconds after ${origin} |`, '| --- | --: |', ...rows, ''].join('\n'))
}
