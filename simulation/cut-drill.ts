/**
 * The liveness check of rule R36: one lasting fault between the brokers of a healthy cluster. While it lasts, writes must
 * resume and leaders must then stay put; or, where routing around it cannot help, nobody may be isolated.
 */
import type { SimCluster } from './cluster.ts'
import { invariant } from '../common/invariant.ts'
import { randomInt } from '../common/random.ts'
import { isIsolated } from '../crds/rules/broker-health.ts'

export const CUTS = ['bothWays', 'oneWay', 'oneLink', 'ingress', 'egress', 'intermittent', 'all', 'overload'] as const
export type Cut = (typeof CUTS)[number]

const WARM_UP_MS = 8000
/** Simulated time from the cut until leaders and ISRs have changed. A cut that only one end notices takes longer. */
const FAILOVER_MS = 10_000
const ONE_SIDED_FAILOVER_MS = 15_000
/** Covers a producer's request timeout and its rest, and ends before leaders would drop followers for lag. */
const RESUME_MS = 12_000
const DURATION_MS = 45_000
const REJOIN_MS = 60_000

export async function runCutDrill(cut: Cut, targets: SimCluster): Promise<void> {
  const { world, topics, ledger, workload, probe, hasFailed } = targets
  const { scheduler } = world.network
  const keys = topics.flatMap(({ name, partitions }) => Array.from({ length: partitions }, (_, i) => `${name}-${i}`))
  const leaders = (): string => keys.map((key) => ledger.leaderOf(key)).join()
  await scheduler.run(scheduler.nowMs + WARM_UP_MS + randomInt(world.random, 0, 2000), hasFailed)
  const isolated = new Set<number>()
  let transitions = 0
  const watch = world.store.current?.watch('Broker', (event) => {
    if (event.type !== 'put') return
    const { brokerId } = event.object.spec
    if (isIsolated(event.object) === isolated.has(brokerId)) return
    transitions++
    if (!isolated.delete(brokerId)) isolated.add(brokerId)
  })
  const endMs = scheduler.nowMs + DURATION_MS
  begin(cut, targets)
  const expected = cut === 'all' || cut === 'overload' ? 0 : 1
  if (expected > 0) {
    const failoverMs = cut === 'ingress' || cut === 'egress' ? ONE_SIDED_FAILOVER_MS : FAILOVER_MS
    await scheduler.run(scheduler.nowMs + failoverMs, hasFailed)
    const settled = leaders()
    workload.progress.clear()
    await scheduler.run(scheduler.nowMs + RESUME_MS, hasFailed)
    const stuck = keys.filter((key) => !workload.progress.has(key))
    if (stuck.length > 0) ledger.fail('writes resume during a cut', `${cut}: ${stuck.join()} acknowledged nothing`)
    await scheduler.run(endMs, hasFailed)
    if (leaders() !== settled) ledger.fail('a cut causes no flapping', `${cut}: leaders ${settled} became ${leaders()}`)
  } else await scheduler.run(endMs, hasFailed)
  if (transitions !== expected) {
    ledger.fail('a cut causes no flapping', `${cut}: Isolated changed ${transitions} times, expected ${expected}`)
  }
  world.trace.add('drill', 'the cut ends')
  world.network.mendAll()
  if (!(await scheduler.run(endMs + REJOIN_MS, () => hasFailed() || (isolated.size === 0 && probe.isWhole(topics))))) {
    ledger.fail('an isolated broker rejoins', `${cut}: ${probe.whatIsMissing(topics).join('; ')}`)
  }
  watch?.close()
}

function begin(cut: Cut, { world: { network, random, trace }, brokers }: SimCluster): void {
  const victim = brokers[randomInt(random, 0, brokers.length - 1)]
  invariant(victim !== undefined, 'a drill needs brokers')
  const { name, process } = victim
  const peers = brokers.filter((node) => node !== victim).map((node) => node.name)
  const cutBothWays = (): void => {
    for (const peer of peers) {
      network.cut(name, peer)
      network.cut(peer, name)
    }
  }
  const repeat = (onMs: number, offMs: number, on: () => void, off: () => void): void => {
    for (let atMs = 0; atMs + onMs < DURATION_MS; atMs += onMs + offMs) {
      network.scheduler.schedule(atMs, on)
      network.scheduler.schedule(atMs + onMs, off)
    }
  }
  const faults: Record<Cut, () => void> = {
    bothWays: cutBothWays,
    oneWay: () => peers.forEach((peer) => network.cut(name, peer)),
    oneLink: () => peers.slice(0, 1).forEach((peer) => network.cut(name, peer)),
    ingress: () => peers.forEach((peer) => network.blockRequests(peer, name)),
    egress: () => peers.forEach((peer) => network.blockRequests(name, peer)),
    intermittent: () => repeat(12_000, 4000, cutBothWays, () => network.mendAll()),
    all: () => brokers.forEach((from) => brokers.forEach((to) => network.cut(from.name, to.name))),
    // Long enough to miss probes, with just enough time between the pauses to renew the Lease.
    overload: () =>
      repeat(
        4800,
        200,
        () => process.freeze(),
        () => process.thaw(),
      ),
  }
  trace.add('drill', `${cut} at ${name}`)
  faults[cut]()
}
