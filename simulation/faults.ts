/** What goes wrong in a run, and when: drawn from the seed. */
import { randomInt, type Random } from '../common/random.ts'
import { leaseName, VOLUME_SEQUENCE_ANNOTATION } from '../crds/types/lease.ts'
import { LOCAL_NAMESPACE } from '../crds/types/resource.ts'
import { NO_STORE_FAULTS } from './faulty-store.ts'
import type { BrokerNode, World } from './broker-node.ts'
import type { OperatorNode } from './operator-node.ts'

export interface FaultTargets {
  readonly world: World
  readonly brokers: readonly BrokerNode[]
  readonly operators: readonly OperatorNode[]
  readonly hasRestores: boolean
  /** Records count before they are flushed: what takes them from a disk may take acknowledged ones. */
  readonly isFlushRelaxed: boolean
  /** Default: yes. */
  readonly mayLoseDisk?: boolean
  /** A disk may also go back to an older copy. */
  readonly hasOlderDisks: boolean
  /** The metadata goes back to a backup. */
  readonly restoreStore: () => Promise<void>
}

/** Within it all is answered that a disk began before the cluster was healed. */
const LAST_ERRORS_MS = 1000
/** Within it the writes arrive that are still on their way to the bucket. */
const LAST_BUCKET_WRITES_MS = 20_000

/** Runs the end of a fault, or the next step of it, when its time has come, or when the cluster is healed. */
type After = (delayMs: number, run: (isHealed: boolean) => void) => void
type Fault = (targets: FaultTargets, after: After) => void

/** Draws one of a list that is not empty. */
function pick<T>(random: Random, all: readonly T[]): T {
  const found = all[randomInt(random, 0, all.length - 1)]
  if (found === undefined) throw new Error('nothing to draw from')
  return found
}

function crashBroker({ world, brokers }: FaultTargets, after: After, losesPower: boolean): void {
  const node = pick(world.random, brokers)
  if (node.process.isFrozen) return
  node.crash(losesPower)
  startLater(node, after, randomInt(world.random, 100, world.random.next() < 0.3 ? 30_000 : 4000))
}

function startLater(node: BrokerNode, after: After, delayMs: number): void {
  const { process } = node
  after(delayMs, () => {
    if (node.process === process && !node.isStarted) node.start()
  })
}

/** Stops and starts one broker after the other. */
function restartInTurn(random: Random, [node, ...others]: readonly BrokerNode[], after: After): void {
  if (node === undefined) return
  const next = (): void => {
    after(randomInt(random, 100, 10_000), (isHealed) => {
      if (!isHealed) restartInTurn(random, others, after)
    })
  }
  if (node.process.isFrozen) {
    next()
    return
  }
  node.stop(() => {
    startLater(node, after, randomInt(random, 100, 3000))
    next()
  })
}

const FAULTS: Readonly<Record<string, Fault>> = {
  kill: (targets, after) => crashBroker(targets, after, false),
  powerLoss: (targets, after) => crashBroker(targets, after, true),
  powerLossOfAll: ({ world, brokers }, after) => {
    for (const node of brokers) {
      if (node.process.isFrozen) continue
      node.crash(true)
      startLater(node, after, randomInt(world.random, 100, 5000))
    }
  },
  stop: ({ world, brokers }, after) => {
    const node = pick(world.random, brokers)
    if (node.process.isFrozen) return
    node.stop(() => startLater(node, after, randomInt(world.random, 100, 3000)))
  },
  rollingRestart: ({ world, brokers }, after) => restartInTurn(world.random, brokers, after),
  /** Brokers take no older metadata than they have: they are to be started anew. */
  restoreStore: ({ world, brokers, restoreStore }, after) => {
    const { store, random } = world
    if (!store.hasBackup || store.restoreCount > 0) return
    void restoreStore()
    after(randomInt(random, 0, 10_000), () => restartInTurn(random, brokers, after))
  },
  fullDisk: ({ world, brokers }, after) => {
    const node = pick(world.random, brokers)
    if (node.isDiskFull) return
    world.trace.add(node.name, 'has a full disk')
    node.isDiskFull = true
    after(randomInt(world.random, 100, 20_000), () => {
      world.trace.add(node.name, 'has space again')
      node.isDiskFull = false
      if (!node.process.isFrozen) node.restartIfNeeded()
    })
  },
  freeze: ({ world, brokers }, after) => {
    const { process, name } = pick(world.random, brokers)
    if (process.isFrozen) return
    world.trace.add(name, 'is frozen')
    process.freeze()
    after(randomInt(world.random, 100, world.random.next() < 0.3 ? 40_000 : 5000), () => {
      world.trace.add(name, 'wakes up')
      process.thaw()
    })
  },
  wallClock: ({ world, brokers }) => {
    const { process, name } = pick(world.random, brokers)
    // Brokers refuse records from more than an hour ahead of them.
    process.wallErrorMs = randomInt(world.random, -3_000_000, 3_000_000)
    world.trace.add(name, `wall clock is wrong by ${process.wallErrorMs} ms`)
  },
  cutLink: ({ world, brokers }, after) => {
    const { network, trace, random } = world
    const from = pick(random, brokers).name
    const to = pick(random, [...brokers.map(({ name }) => name), 'client'])
    const isBoth = random.next() < 0.5
    trace.add(from, `is cut from ${to}${isBoth ? ' and back' : ''}`)
    network.cut(from, to)
    if (isBoth) network.cut(to, from)
    after(randomInt(random, 200, 20_000), () => {
      trace.add(from, `reaches ${to} again`)
      network.mend(from, to)
      network.mend(to, from)
    })
  },
  isolate: ({ world, brokers }, after) => {
    const { network, trace, random } = world
    const node = pick(random, brokers)
    const others = brokers.filter((each) => each !== node)
    trace.add(node.name, 'is isolated from the other brokers')
    for (const { name } of others) {
      network.cut(node.name, name)
      network.cut(name, node.name)
    }
    const isStoreCut = random.next() < 0.5
    if (isStoreCut) node.storeLink.isCut = true
    after(randomInt(random, 500, 30_000), () => {
      trace.add(node.name, 'is no longer isolated')
      for (const { name } of others) {
        network.mend(node.name, name)
        network.mend(name, node.name)
      }
      if (isStoreCut) node.storeLink.isCut = false
    })
  },
  cutStore: ({ world, brokers, operators }, after) => {
    const { name, storeLink } = pick(world.random, [...brokers, ...operators])
    world.trace.add(name, 'is cut from the store')
    storeLink.isCut = true
    after(randomInt(world.random, 200, 30_000), () => {
      world.trace.add(name, 'reaches the store again')
      storeLink.isCut = false
    })
  },
  storeCrash: ({ world }, after) => {
    const { store, random } = world
    if (store.current === undefined) return
    store.crash(random.next() < 0.5)
    after(randomInt(random, 100, random.next() < 0.3 ? 60_000 : 3000), () => void store.start())
  },
  operatorCrash: ({ world, operators }, after) => {
    const node = pick(world.random, operators)
    if (node.process.isFrozen) return
    node.crash()
    const { process } = node
    after(randomInt(world.random, 100, 20_000), () => {
      if (node.process === process) node.start()
    })
  },
  operatorFreeze: ({ world, operators }, after) => {
    const { process, name } = pick(world.random, operators)
    if (process.isFrozen) return
    world.trace.add(name, 'is frozen')
    process.freeze()
    after(randomInt(world.random, 1000, 60_000), () => {
      world.trace.add(name, 'wakes up')
      process.thaw()
    })
  },
}

/** Only runs with a bucket draw from these. */
const BUCKET_FAULTS: Readonly<Record<string, Fault>> = {
  bucketOutage: ({ world: { bucket, trace, random } }, after) => {
    if (bucket === undefined || bucket.isDown) return
    trace.add('bucket', 'is down')
    bucket.isDown = true
    after(randomInt(random, 200, 20_000), () => {
      trace.add('bucket', 'is up')
      bucket.isDown = false
    })
  },
  cutBucket: ({ world: { bucket, trace, random }, brokers }, after) => {
    const { name } = pick(random, brokers)
    trace.add(name, 'is cut from the bucket')
    bucket?.cutOff.add(name)
    after(randomInt(random, 200, 30_000), () => {
      trace.add(name, 'reaches the bucket again')
      bucket?.cutOff.delete(name)
    })
  },
}

/** Long enough for healing to rebuild its replicas. */
function stayDown({ world, brokers }: FaultTargets, after: After): void {
  const node = pick(world.random, brokers)
  if (node.process.isFrozen) return
  node.crash(false)
  startLater(node, after, randomInt(world.random, 15_000, 40_000))
}

/** One disk of several may be lost in a run: that much is promised. */
function loseDisk({ world, brokers }: FaultTargets, after: After): void {
  const node = pick(world.random, brokers)
  if (node.process.isFrozen) return
  node.crash(true)
  node.loseDisk()
  startLater(node, after, randomInt(world.random, 100, 10_000))
}

/** In place of that loss, a disk may go back to a copy, once the broker's Lease shows that it is older (rule R37). */
function restoreOlderDisk({ world, brokers }: FaultTargets, after: After): void {
  const node = pick(world.random, brokers)
  const copy = node.disk.copy()
  const sequence = Number(copy.peek('/data/ottla-volume-sequence')?.toString() ?? 0)
  const restore = async (): Promise<void> => {
    const lease = await world.store.current?.get('Lease', {
      namespace: LOCAL_NAMESPACE,
      name: leaseName(node.brokerId),
    })
    const published = Number(lease?.metadata.annotations?.[VOLUME_SEQUENCE_ANNOTATION]?.split('/')[1])
    if (node.process.isFrozen || !(published > sequence)) return
    node.crash(true)
    node.restoreDisk(copy)
    startLater(node, after, randomInt(world.random, 100, 10_000))
  }
  after(randomInt(world.random, 8000, 25_000), (isHealed) => void (isHealed || restore()))
}

/** They may take what was not flushed. */
const LOSES_UNFLUSHED: ReadonlySet<string> = new Set(['powerLoss', 'powerLossOfAll'])

export class FaultPlan {
  readonly #targets: FaultTargets
  readonly #kinds: readonly Fault[]
  readonly #meanGapMs: number
  /** Ends of faults under way: each is run at its time, or when the cluster is healed. */
  readonly #endings = new Set<() => void>()
  #isHealed = false

  constructor(targets: FaultTargets) {
    this.#targets = targets
    const { random, network, storeFaults, diskFaults, trace, bucket } = targets.world
    const faults = bucket === undefined ? FAULTS : { ...FAULTS, ...BUCKET_FAULTS }
    // Runs differ in which faults they have, not only in when.
    const known = Object.keys(faults).filter((name) => targets.hasRestores || name !== 'restoreStore')
    const drawn = known.filter(() => random.next() < 0.5)
    const names = drawn.filter((name) => !targets.isFlushRelaxed || !LOSES_UNFLUSHED.has(name))
    this.#kinds = names.map((name) => faults[name] as Fault)
    // The operator begins no move while brokers keep failing.
    this.#meanGapMs = randomInt(random, 500, 10_000) + (targets.world.movePolicy === undefined ? 0 : 4000)
    const rate = (highest: number): number => (random.next() < 0.5 ? 0 : highest * random.next())
    Object.assign(network.faults, { lossRate: rate(0.003), slowRate: rate(0.05) })
    Object.assign(storeFaults, {
      unavailableRate: rate(0.1),
      unknownRate: rate(0.1),
      slowRate: rate(0.1),
      silenceRate: rate(0.02),
    })
    Object.assign(diskFaults, { errorRate: rate(0.0005), slowRate: rate(0.1) })
    if (targets.isFlushRelaxed) diskFaults.errorRate = 0
    if (bucket !== undefined) {
      const rates = {
        throttleRate: rate(0.1),
        lostReplyRate: rate(0.2),
        slowRate: rate(0.1),
        shortReadRate: rate(0.05),
      }
      Object.assign(bucket.faults, rates)
    }
    trace.add('faults', [...names, `every ${this.#meanGapMs} ms`].join(', '))
  }

  start(): void {
    this.#next()
    const { world, brokers, isFlushRelaxed, hasOlderDisks, mayLoseDisk = true } = this.#targets
    if (world.movePolicy?.healingDelayMs !== undefined) {
      this.#after(randomInt(world.random, 0, 50_000), (isHealed) => {
        if (!isHealed) stayDown(this.#targets, this.#after)
      })
    }
    // What is promised after a restored backup is promised while no disk is lost.
    const isPromised = !isFlushRelaxed && !this.#kinds.includes(FAULTS['restoreStore'] as Fault)
    if (brokers.length < 3 || !isPromised || !mayLoseDisk) return
    const dice = world.random.next()
    if (dice < (hasOlderDisks ? 0.2 : 0.6)) return
    const [fault, latestMs] = dice < 0.6 ? [restoreOlderDisk, 30_000] : [loseDisk, 50_000]
    world.network.scheduler.schedule(randomInt(world.random, 0, latestMs), () => {
      if (!this.#isHealed) fault(this.#targets, this.#after)
    })
  }

  /** Ends all faults, and lets no new one begin. */
  heal(): void {
    this.#isHealed = true
    const { world, brokers, operators } = this.#targets
    world.trace.add('faults', 'all healed')
    Object.assign(world.network.faults, { lossRate: 0, slowRate: 0 })
    Object.assign(world.storeFaults, NO_STORE_FAULTS)
    Object.assign(world.diskFaults, { errorRate: 0, slowRate: 0 })
    for (const end of [...this.#endings]) end()
    world.network.mendAll()
    world.bucket?.heal(LAST_BUCKET_WRITES_MS)
    for (const node of [...brokers, ...operators]) node.storeLink.isCut = false
    for (const node of brokers) {
      node.process.wallErrorMs = 0
      node.restartIfNeeded()
    }
    // Only now a broker may hear what a full disk has refused.
    world.network.scheduler.schedule(LAST_ERRORS_MS, () => {
      for (const node of brokers) node.restartIfNeeded()
    })
  }

  #next(): void {
    const { random, network } = this.#targets.world
    if (this.#kinds.length === 0) return
    network.scheduler.schedule(this.#meanGapMs * 2 * random.next(), () => {
      if (this.#isHealed) return
      pick(random, this.#kinds)(this.#targets, this.#after)
      this.#next()
    })
  }

  readonly #after: After = (delayMs, run) => {
    const end = (): void => {
      if (this.#endings.delete(end)) run(this.#isHealed)
    }
    this.#endings.add(end)
    this.#targets.world.network.scheduler.schedule(this.#isHealed ? 0 : delayMs, end)
  }
}
