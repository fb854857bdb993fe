/**
 * The liveness check of rule R38: the store of a healthy cluster is away, slow or flapping. A broker that dies meanwhile must be
 * fenced soon, and clients must then go on. No other broker may be fenced.
 */
import { invariant } from '../common/invariant.ts'
import { randomInt } from '../common/random.ts'
import { isFenced } from '../crds/types/broker.ts'
import type { BrokerNode } from './broker-node.ts'
import type { SimCluster } from './cluster.ts'
import type { OperatorNode } from './operator-node.ts'
import { TransactionRun } from './transactions/transaction-run.ts'

export const OUTAGES = ['absent', 'slow', 'verySlow', 'flapping', 'noMajority', 'late', 'oldReports', 'allCut'] as const
export type Outage = (typeof OUTAGES)[number]

const WARM_UP_MS = 8000
/** From the moment at which all can reach the store again. */
const FENCE_AFTER_RETURN_MS = 5000
/** Its node has to stay not ready for a lease duration first. */
const FENCE_BY_NODE_MS = 13_000
/** From the death, while the store stays unhealthy. */
const FENCE_MS = 30_000
/** Covers an election at 5 s a read, and a client's request timeout and its rest. */
const RESUME_MS = 30_000
const REJOIN_MS = 60_000
/** What the Kubernetes client gives a write. */
const WRITE_TIMEOUT_MS = 3500

export function runOutageDrill(outage: Outage, targets: SimCluster): Promise<void> {
  return new OutageDrill(outage, targets).run()
}

class OutageDrill {
  readonly #outage: Outage
  readonly #targets: SimCluster
  readonly #victim: BrokerNode
  readonly #peers: readonly BrokerNode[]
  #isVictimFenced = false

  constructor(outage: Outage, targets: SimCluster) {
    const { brokers, world } = targets
    const victim = brokers[randomInt(world.random, 0, brokers.length - 1)]
    invariant(victim !== undefined, 'a drill needs brokers')
    this.#outage = outage
    this.#targets = targets
    this.#victim = victim
    this.#peers = brokers.filter((node) => node !== victim)
  }

  async run(): Promise<void> {
    const { world, brokers, topics, probe } = this.#targets
    await this.#wait(WARM_UP_MS + randomInt(world.random, 0, 2000))
    const watch = world.store.current?.watch('Broker', (event) => {
      if (event.type !== 'put' || !isFenced(event.object)) return
      const node = brokers[event.object.spec.brokerId]
      if (node?.isStarted === true) this.#fail('an unhealthy store fences no live broker', `${node.name} is fenced`)
      else this.#isVictimFenced = true
    })
    world.trace.add('drill', `${this.#outage} at ${this.#victim.name}`)
    const drills: Record<Outage, () => Promise<void>> = {
      absent: () => this.#absent(),
      slow: () => this.#slow(2000),
      verySlow: () => this.#slow(5000),
      flapping: () => this.#flapping(),
      noMajority: () => this.#noMajority(),
      late: () => this.#late(),
      oldReports: () => this.#oldReports(),
      allCut: () => this.#allCut(),
    }
    await drills[this.#outage]()
    world.trace.add('drill', 'the outage ends')
    delete world.storeFaults.readMs
    delete world.storeFaults.timeoutMs
    this.#setCut(false)
    world.network.mendAll()
    world.notReady?.clear()
    watch?.close()
    if (!this.#victim.isStarted) this.#victim.start()
    if (!(await this.#wait(REJOIN_MS, () => probe.isWhole(topics)))) {
      this.#fail('a cluster is whole after an outage', probe.whatIsMissing(topics).join('; '))
    }
  }

  async #absent(): Promise<void> {
    const { world, operators } = this.#targets
    await this.#stopStore(randomInt(world.random, 0, 10_000))
    this.#victim.crash(true)
    await this.#wait(randomInt(world.random, 10_000, 20_000))
    const waiting = [...this.#peers, ...operators]
    while (waiting.length > 0) {
      await this.#wait(randomInt(world.random, 0, 2000))
      this.#setCut(false, waiting.splice(randomInt(world.random, 0, waiting.length - 1), 1))
    }
    await this.#expectFenced(FENCE_AFTER_RETURN_MS)
    await this.#expectProgress()
  }

  async #slow(readMs: number): Promise<void> {
    this.#targets.world.storeFaults.readMs = readMs
    await this.#dieMeanwhile()
  }

  /** Requests are refused at once, or lost. */
  async #flapping(): Promise<void> {
    const { network, random, storeFaults } = this.#targets.world
    storeFaults.timeoutMs = random.next() < 0.5 ? 1 : WRITE_TIMEOUT_MS
    const flap = (isDown: boolean): void => {
      this.#setCut(isDown)
      timer = network.scheduler.schedule(isDown ? 3000 : 7000, () => flap(!isDown))
    }
    let timer = network.scheduler.schedule(0, () => flap(true))
    await this.#dieMeanwhile()
    timer.cancel()
  }

  async #dieMeanwhile(): Promise<void> {
    await this.#wait(randomInt(this.#targets.world.random, 0, 15_000))
    this.#victim.crash(true)
    await this.#expectFenced(FENCE_MS)
    await this.#expectProgress()
  }

  /** Only one peer is back in time, and no other's node is ready. */
  async #noMajority(): Promise<void> {
    await this.#stopStore(0)
    this.#victim.crash(true)
    await this.#wait(20_000)
    this.#markNodesNotReady()
    this.#setCut(false, [...this.#targets.operators, ...this.#peers.slice(0, 1)])
    await this.#expectFenced(FENCE_BY_NODE_MS)
    this.#setCut(false)
    await this.#expectProgress()
  }

  async #late(): Promise<void> {
    this.#markNodesNotReady()
    await this.#returnLate(randomInt(this.#targets.world.random, 15_000, 60_000))
  }

  /** The last reports before the outage accuse the victim, whose links then work again. The operator reads them before new ones come. */
  async #oldReports(): Promise<void> {
    const { network } = this.#targets.world
    for (const peer of this.#peers) network.cut(peer.name, this.#victim.name)
    await this.#wait(7000)
    network.mendAll()
    await this.#returnLate(15_000, 5000)
  }

  /** Besides, no node is ready in the first seconds after the outage. */
  async #allCut(): Promise<void> {
    const { world, brokers } = this.#targets
    for (const from of brokers) for (const to of brokers) world.network.cut(from.name, to.name)
    const outageMs = 15_000
    this.#markNodesNotReady()
    world.network.scheduler.schedule(outageMs + 6000, () => world.notReady?.clear())
    await this.#returnLate(outageMs)
  }

  /** The victim lives, and reaches the store as late as R24 allows: by the length of the outage. */
  async #returnLate(outageMs: number, peersLateMs = 0): Promise<void> {
    await this.#stopStore(outageMs)
    this.#setCut(false, this.#targets.operators)
    await this.#wait(peersLateMs)
    this.#setCut(false, this.#peers)
    await this.#wait(outageMs - peersLateMs)
    this.#setCut(false)
    await this.#wait(2000)
  }

  /** From now on it refuses everybody. Returns after `waitMs`. */
  async #stopStore(waitMs: number): Promise<void> {
    this.#targets.world.storeFaults.timeoutMs = 1
    this.#setCut(true)
    await this.#wait(waitMs)
  }

  #setCut(
    isCut: boolean,
    nodes: readonly (BrokerNode | OperatorNode)[] = [...this.#targets.brokers, ...this.#targets.operators],
  ): void {
    for (const { storeLink } of nodes) storeLink.isCut = isCut
  }

  #markNodesNotReady(): void {
    const { world, brokers } = this.#targets
    for (const { brokerId } of brokers) world.notReady?.add(brokerId)
  }

  async #expectFenced(limitMs: number): Promise<void> {
    const { network, trace } = this.#targets.world
    const beginMs = network.scheduler.nowMs
    if (await this.#wait(limitMs, () => this.#isVictimFenced)) {
      trace.add('drill', `fenced after ${Math.round(network.scheduler.nowMs - beginMs)} ms`)
    } else this.#fail('a dead broker is fenced through an unhealthy store', `not within ${limitMs} ms`)
  }

  async #expectProgress(): Promise<void> {
    const { topics, workload, ledger } = this.#targets
    const transactions = this.#targets.part(TransactionRun)?.history
    const keys = topics.flatMap(({ name, partitions }) => Array.from({ length: partitions }, (_, i) => `${name}-${i}`))
    const { commitCount } = ledger
    const transactionCount = transactions?.counts.committed
    workload.progress.clear()
    const stuck = (): string[] => [
      ...keys.filter((key) => !workload.progress.has(key)),
      ...(ledger.commitCount === commitCount ? ['offset commits'] : []),
      ...(transactions !== undefined && transactions.counts.committed === transactionCount ? ['transactions'] : []),
    ]
    if (!(await this.#wait(RESUME_MS, () => stuck().length === 0))) {
      this.#fail('clients go on through an unhealthy store', `no progress of ${stuck().join()}`)
    }
  }

  /** False if the time has passed without `isDone`. */
  #wait(ms: number, isDone = (): boolean => false): Promise<boolean> {
    const { world, hasFailed } = this.#targets
    const { scheduler } = world.network
    return scheduler.run(scheduler.nowMs + ms, () => hasFailed() || isDone())
  }

  #fail(name: string, message: string): void {
    this.#targets.ledger.fail(name, `${this.#outage}: ${message}`)
  }
}
