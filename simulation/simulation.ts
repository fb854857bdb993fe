/**
 * One run: a cluster of production code on simulated time, its clients, what goes wrong, and what must hold. Everything that
 * happens follows from the seed.
 */
import type { PartRun, SimCluster } from './cluster.ts'
import { drawParts, resolveParts, type Part, type PartName } from './parts.ts'
import type { RunOptions, SimulationResult } from './result.ts'
import type { TopicPlan } from './topic-plan.ts'
import { groupPartition } from '../broker/coordinator/group/group-coordinator.ts'
import { silentLogger, type Logger } from '../common/logger.ts'
import { randomInt, SeededRandom, type Random } from '../common/random.ts'
import { clusterStateRef } from '../crds/types/cluster-state.ts'
import { partitionKey } from '../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../crds/types/resource.ts'
import { GROUP_METADATA_TOPIC } from '../crds/types/topic.ts'
import { Admin } from './admin.ts'
import { BalancingRun, drawMovePolicy, SKEWED_TOPIC } from './balancing-run.ts'
import { BrokerNode, CLUSTER_ID, type World } from './broker-node.ts'
import { SimClient } from './client.ts'
import { CUTS, runCutDrill } from './cut-drill.ts'
import { FaultPlan } from './faults.ts'
import { NO_STORE_FAULTS } from './faulty-store.ts'
import { InvariantViolation, Ledger, type KnownRecords } from './invariants.ts'
import { SimNetwork } from './network.ts'
import { OperatorNode } from './operator-node.ts'
import { OUTAGES, runOutageDrill } from './outage-drill.ts'
import { Probe } from './probe.ts'
import { Scheduler } from './scheduler.ts'
import { SimProcess } from './sim-process.ts'
import { Steps } from './steps.ts'
import { StoreServer } from './store-server.ts'
import { SimBucket } from './tiering/bucket.ts'
import { drawTieredTopic } from './tiering/plan.ts'
import { Trace } from './trace.ts'
import { COORDINATOR_PARTITIONS } from './transactions/context.ts'
import { Workload } from './workload.ts'

export interface SimulationOptions extends RunOptions {
  /** Default: drawn from the seed. */
  readonly brokers?: number | undefined
  /** Default: drawn from the seed. */
  readonly parts?: readonly PartName[]
  /** Whether the store may go back to a backup; default: no. */
  readonly hasRestores?: boolean
  readonly drill?: Drill
}

/** A script in place of the random faults and the admin. */
export interface Drill {
  readonly run: (cluster: SimCluster) => Promise<void>
  /** Whether the plain clients and those of the parts run meanwhile; default: no. */
  readonly hasWorkload?: boolean
  /** Override those of the run and its parts. */
  readonly brokerConfigs?: Readonly<Record<string, string>> | undefined
}

const SAFETY_MS = 60_000
/** Nothing is balanced while a broker stays down. */
const BALANCED_SAFETY_MS = 90_000
/** Within it a healed cluster has to be whole. */
const LIVENESS_MS = 120_000
const PROBE_INTERVAL_MS = 20

export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  const run = new Run(options)
  const onUncaught = (error: unknown): void => run.fail(error instanceof Error ? error : new Error(String(error)))
  process.on('uncaughtException', onUncaught)
  process.on('unhandledRejection', onUncaught)
  try {
    return await run.run()
  } finally {
    process.off('uncaughtException', onUncaught)
    process.off('unhandledRejection', onUncaught)
  }
}

class Run {
  readonly #options: SimulationOptions
  readonly #random: Random
  readonly #scheduler = new Scheduler()
  readonly #trace: Trace
  readonly #ledger: Ledger
  readonly #workload: Workload
  readonly #admin = new Admin()
  readonly #world: World
  readonly #brokers: readonly BrokerNode[]
  readonly #operators: readonly OperatorNode[]
  readonly #topics: readonly TopicPlan[]
  readonly #cluster: SimCluster
  /** Whether records count before they are flushed, as in Kafka. */
  readonly #isFlushRelaxed: boolean
  readonly #hasWorkload: boolean
  readonly #parts: ReadonlyMap<PartName, Part>
  readonly #partRuns: PartRun[] = []
  readonly #clients: SimClient[] = []
  #violation: Error | undefined

  constructor(options: SimulationOptions) {
    this.#options = options
    const random = new SeededRandom(options.seed)
    this.#random = random
    const parts = resolveParts(options.parts ?? drawParts(options.seed, options.brokers, options.hasRestores))
    this.#parts = parts
    const hasAdmin = options.drill === undefined
    this.#hasWorkload = hasAdmin || options.drill.hasWorkload === true
    const isMixed = parts.has('mixed')
    const isBalanced = parts.has('balanced')
    const hasOtherTopics = parts.has('transactions') || parts.has('mirrored')
    const trace = new Trace(this.#scheduler, options.traceLines ?? 200)
    this.#trace = trace
    this.#ledger = new Ledger((violation) => this.fail(violation))
    const outside = {
      topicIdAt: (brokerId: number, name: string, partition: number) =>
        this.#brokers[brokerId]?.broker?.replicas.partition(name, partition)?.topicId,
      isCoordinator: (brokerId: number, group: string) => {
        const partition = groupPartition(group, COORDINATOR_PARTITIONS)
        return this.#ledger.leaderOf(partitionKey(GROUP_METADATA_TOPIC, partition)) === brokerId
      },
    }
    // Where few records come, logs often part at the offsets at which others begin or end.
    const isQuiet = random.next() < 0.4 || hasOtherTopics
    this.#workload = new Workload(this.#ledger, outside, isQuiet ? (parts.has('shares') ? 800 : 4000) : 250)
    const network = new SimNetwork(this.#scheduler, random)
    const brokerCounts = isBalanced ? [4, 4, 4, 5, 5] : [isMixed ? 4 : 1, 3, 3, 3, 4]
    const brokerCount = options.brokers ?? brokerCounts[randomInt(random, 0, 4)] ?? 3
    this.#ledger.hasCopies = brokerCount > 1
    const hasMoves = hasAdmin && brokerCount > 1 && (isMixed || random.next() < 0.4)
    const hasDeletions = hasAdmin && random.next() < 0.3
    const hasTrims = hasAdmin && random.next() < 0.3
    this.#isFlushRelaxed = this.#hasWorkload && random.next() < 0.15
    const segmentMs = this.#hasWorkload && random.next() < 0.5 ? randomInt(random, 500, 10_000) : undefined
    const replicas = Math.min(3, brokerCount)
    const minIsr = replicas === 3 ? 2 : 1
    this.#world = {
      network,
      store: new StoreServer(this.#scheduler, trace, random),
      trace,
      random,
      storeFaults: { ...NO_STORE_FAULTS },
      diskFaults: { errorRate: 0, slowRate: 0 },
      notReady: new Set(),
      oldSources: new Map(),
      config: {
        'default.replication.factor': String(replicas),
        'min.insync.replicas': String(minIsr),
        'offsets.topic.num.partitions': String(COORDINATOR_PARTITIONS),
        'transaction.state.log.num.partitions': String(COORDINATOR_PARTITIONS),
        ...(this.#isFlushRelaxed && { 'log.flush.interval.messages': '1000' }),
        ...(segmentMs !== undefined && { 'log.roll.ms': String(segmentMs) }),
        // Small journals rotate and fill up within a run.
        'ottla.journal.bytes': String([0, 2 ** 20, 2 ** 16, 2 ** 18, 2 ** 22][options.seed % 5]),
        'log.cleaner.backoff.ms': '1000',
        'log.cleaner.min.cleanable.ratio': '0.1',
        'offsets.topic.replication.factor': String(replicas),
        ...Object.fromEntries(parts.values().flatMap((part) => Object.entries(part.brokerConfigs?.(random) ?? {}))),
        ...options.drill?.brokerConfigs,
      },
      movePolicy: isBalanced ? drawMovePolicy(random) : undefined,
      bucket: parts.has('tiered') ? new SimBucket(this.#scheduler, random, trace) : undefined,
      loggerOf: (name) => traceLogger(trace, name),
    }
    this.#brokers = Array.from({ length: brokerCount }, (_, id) => new BrokerNode(id, this.#world))
    this.#operators = Array.from(
      { length: random.next() < 0.3 ? 2 : 1 },
      (_, i) => new OperatorNode(`operator-${i}`, this.#world),
    )
    const topicCount = this.#hasWorkload ? randomInt(random, 1, hasOtherTopics || isBalanced ? 1 : 2) : 0
    const topics = Array.from({ length: topicCount }, (_, i) => ({
      name: `topic-${i}`,
      partitions: randomInt(random, 1, 2),
      replicas,
      minIsr,
      isCompacted: segmentMs !== undefined && random.next() < 0.5,
    }))
    if (isBalanced) topics.push({ ...SKEWED_TOPIC, replicas, minIsr })
    this.#topics = parts.has('tiered') ? topics.map((plan) => drawTieredTopic(random, plan, true)) : topics
    const hasFailed = (): boolean => this.#violation !== undefined
    this.#cluster = {
      world: this.#world,
      brokers: this.#brokers,
      operators: this.#operators,
      ledger: this.#ledger,
      probe: new Probe({ brokers: this.#brokers, store: this.#world.store, ledger: this.#ledger }),
      steps: new Steps(this.#scheduler, (error) => this.fail(error), hasFailed),
      admin: this.#admin,
      workload: this.#workload,
      topics: this.#topics,
      hasMoves,
      hasDeletions,
      hasTrims,
      newClient: () => this.#client(),
      hasFailed,
      part: (type) => this.#partRuns.flatMap((run) => (run instanceof type ? [run] : []))[0],
    }
    const flushing = this.#isFlushRelaxed ? 'flushed later, ' : ''
    const rolling = segmentMs === undefined ? '' : `segments of ${segmentMs} ms, `
    trace.add(
      'run',
      `seed ${options.seed}: ${brokerCount} brokers, ${flushing}${rolling}${JSON.stringify(this.#topics)}`,
    )
  }

  fail(error: Error): void {
    if (this.#violation !== undefined) return
    this.#violation = error
    this.#trace.add(
      'VIOLATION',
      error instanceof InvariantViolation ? `${error.invariant}: ${error.message}` : (error.stack ?? ''),
    )
  }

  async run(): Promise<SimulationResult> {
    const { store } = this.#world
    store.onOpen((opened) => {
      opened.watch('PartitionSlice', (event) => {
        if (event.type === 'put') this.#ledger.slice(event.object)
        else if (event.type === 'sync') for (const slice of event.items) this.#ledger.slice(slice)
      })
    })
    void this.#begin()
    const cluster = this.#cluster
    const { probe, steps, hasFailed } = cluster
    const runs = this.#partRuns
    for (const part of this.#parts.values()) runs.push(new part.Run(cluster))
    if (this.#hasWorkload) for (const run of runs) run.startWorkload?.(cluster)
    const look = (): void => {
      probe.look()
      for (const run of runs) run.look?.()
      this.#scheduler.schedule(PROBE_INTERVAL_MS, look)
    }
    look()
    const { drill } = this.#options
    await (drill === undefined ? this.#runDrawnDrill() : drill.run(cluster))
    const safetyMs = this.#parts.has('balanced') ? BALANCED_SAFETY_MS : SAFETY_MS
    const healMs = this.#scheduler.nowMs + (drill === undefined ? safetyMs : 0)
    const faults = new FaultPlan({
      world: this.#world,
      brokers: this.#brokers,
      operators: this.#operators,
      hasRestores: this.#options.hasRestores === true,
      isFlushRelaxed: this.#isFlushRelaxed,
      mayLoseDisk: !this.#parts.has('damaged'),
      hasOlderDisks: this.#parts.has('mixed'),
      restoreStore: async () => {
        const isOpen = store.restore()
        this.#ledger.storeWentBack()
        for (const client of this.#clients) client.forgetLeaders()
        await isOpen
      },
    })
    this.#scheduler.schedule(5000, () => faults.start())
    await this.#scheduler.run(healMs, hasFailed)
    if (!hasFailed()) {
      faults.heal()
      this.#admin.isDone = true
      for (const run of runs) run.heal?.()
      const isWhole = (): boolean => hasFailed() || probe.isWhole(this.#topics)
      if (!(await this.#scheduler.run(healMs + LIVENESS_MS, isWhole))) {
        this.#ledger.fail('a healed cluster becomes whole', probe.whatIsMissing(this.#topics).join('; '))
      }
    }
    for (const run of runs) if (!hasFailed()) await run.settle?.(steps)
    if (!hasFailed()) await this.#finish(probe)
    for (const run of runs) if (!hasFailed()) await run.finish?.(steps)
    const extras = runs.map(({ summary }) => (summary === undefined ? '' : `, ${summary}`)).join('')
    const { acknowledgedCount, readCount, commitCount } = this.#ledger
    return {
      hash: this.#trace.hash,
      violation: this.#violation,
      trace: this.#trace.lastLines,
      summary: `${this.#brokers.length} brokers, ${acknowledgedCount} acknowledged, ${readCount} read, ${commitCount} commits, ${this.#scheduler.count} events, ${Math.round(this.#scheduler.nowMs / 1000)} s${extras}`,
    }
  }

  /** Some runs begin with a cut or outage drill, if no admin moves leaders or pauses producers in them. */
  async #runDrawnDrill(): Promise<void> {
    const cluster = this.#cluster
    const parts = this.#parts
    if (parts.has('tiered') || parts.has('mirrored') || parts.has('balanced') || parts.has('damaged')) return
    if (this.#brokers.length < 3 || cluster.hasMoves || cluster.hasDeletions || cluster.hasTrims) return
    if (!parts.has('transactions') && this.#random.next() < 0.5) {
      await runCutDrill(CUTS[randomInt(this.#random, 0, CUTS.length - 1)] ?? CUTS[0], cluster)
    } else if (this.#options.seed % 2 === 0) {
      await runOutageDrill(OUTAGES[randomInt(this.#random, 0, OUTAGES.length - 1)] ?? OUTAGES[0], cluster)
    }
  }

  async #begin(): Promise<void> {
    const { store } = this.#world
    const { hasMoves, hasDeletions, hasTrims, part } = this.#cluster
    await store.start()
    const metadata = clusterStateRef(LOCAL_NAMESPACE)
    const spec = { clusterId: CLUSTER_ID, brokers: this.#brokers.length, config: {}, nextProducerId: 0 }
    await store.current?.create({ kind: 'ClusterState', metadata, spec })
    for (const node of this.#operators) node.start()
    for (const node of this.#brokers) node.start()
    const admin = this.#client()
    for (const [index, plan] of this.#topics.entries()) {
      await this.#admin.createTopic(admin, plan)
      if (plan.name === SKEWED_TOPIC.name) void part(BalancingRun)?.administer(this.#client(), plan)
      else if (hasMoves) void this.#admin.administer(this.#client(), plan, this.#brokers.length)
      // What groups committed for a topic goes with it.
      if (hasDeletions && index === 0) void this.#admin.recreate(this.#client(), plan)
      else {
        void this.#workload.commit(this.#client(), `group-${plan.name}`, plan)
        if (hasTrims) void this.#admin.trim(this.#client(), plan, this.#ledger, this.#workload)
      }
      for (let partition = 0; partition < plan.partitions; partition++) {
        for (const isIdempotent of [true, false]) {
          const producer = `${plan.name}-${partition}-${isIdempotent ? 'i' : 'p'}`
          void this.#workload.produce(this.#client(), producer, plan, partition, isIdempotent)
        }
        void this.#workload.consume(this.#client(), plan, partition)
      }
    }
    // Replicas that were moved, and topics that were made since, would be lost with the metadata.
    if (this.#options.hasRestores === true && !hasMoves && !hasDeletions) this.#backUpLater()
  }

  /** Once everything that clients use is there; what came later would be gone with the metadata. */
  #backUpLater(): void {
    this.#scheduler.schedule(randomInt(this.#random, 1000, 10_000), () => {
      const { store } = this.#world
      if (store.current !== undefined && this.#ledger.commitCount > 0) store.backUp()
      else this.#backUpLater()
    })
  }

  /** The cluster takes records again; then everything is read, and the replicas are compared. */
  async #finish(probe: Probe): Promise<void> {
    const { hasFailed } = this.#cluster
    const keys = this.#topics.flatMap(({ name, partitions }) =>
      Array.from({ length: partitions }, (_, partition) => `${name}-${partition}`),
    )
    const untilMs = (): number => this.#scheduler.nowMs + LIVENESS_MS
    this.#workload.progress.clear()
    const hasProgress = (): boolean => hasFailed() || keys.every((key) => this.#workload.progress.has(key))
    if (!(await this.#scheduler.run(untilMs(), hasProgress))) {
      const stuck = keys.filter((key) => !this.#workload.progress.has(key))
      this.#ledger.fail('a healed cluster takes records', `nothing was acknowledged by ${stuck.join()}`)
    }
    if (hasFailed()) return
    this.#workload.isPaused = true
    let isRead = false
    this.#readAll(probe).then(
      () => (isRead = true),
      (error: unknown) => this.fail(error instanceof Error ? error : new Error(String(error))),
    )
    if (!(await this.#scheduler.run(untilMs(), () => hasFailed() || isRead))) {
      this.#ledger.fail('a healed cluster can be read', 'reading everything does not end')
    }
    if (hasFailed()) return
    let isCompared = false
    const compare = (): void => {
      // A leader may still be killed while it seals a mirror, and its reads end with it.
      const retry = this.#scheduler.schedule(LIVENESS_MS / 4, compare)
      probe.compareReplicas(this.#topics, (isSame) => {
        retry.cancel()
        isCompared = isSame
        if (!isSame) this.#scheduler.schedule(500, compare)
      })
    }
    compare()
    if (!(await this.#scheduler.run(untilMs(), () => hasFailed() || isCompared))) {
      this.#ledger.fail('replicas become equal', 'the logs still differ in length')
    }
  }

  async #readAll(probe: Probe): Promise<void> {
    const client = this.#client()
    for (const plan of this.#topics) {
      for (let partition = 0; partition < plan.partitions; partition++)
        await this.#readWhole(client, probe, plan, partition)
    }
  }

  async #readWhole(client: SimClient, probe: Probe, plan: TopicPlan, partition: number): Promise<void> {
    const records = new Map<number, string>()
    let known: KnownRecords | undefined
    let topicId: string | undefined
    for (let offset = 0; ;) {
      const topic = await client.topic(plan.name)
      const at = topic && { topicId: topic.topicId, partition }
      if (at !== undefined && at.topicId !== topicId) {
        // A deletion that nobody heard of came now.
        topicId = at.topicId
        known = undefined
        offset = 0
        records.clear()
      }
      known ??= at && this.#ledger.known(at)
      const read = topic && (await this.#workload.fetch(client, topic, partition, offset, 0))
      if (at === undefined || known === undefined || read === undefined) {
        await client.sleep(200)
        continue
      }
      for (const [recordOffset, value] of read.records) records.set(recordOffset, value)
      offset = read.nextOffset
      if (offset < read.highWatermark) continue
      // A leader may still be killed while it seals a mirror, and the high watermark of the broker that answers then lags.
      if (offset < (probe.leader(plan.name, partition)?.log.nextOffset ?? Infinity)) {
        await client.sleep(200)
        continue
      }
      // Retention may have moved the log start just now.
      for (const run of this.#partRuns) run.look?.()
      this.#ledger.readWhole(at, known, records, records.size, plan.isCompacted)
      return
    }
  }

  #client(): SimClient {
    const process = new SimProcess('client', this.#scheduler, this.#trace)
    const network = this.#world.network.of(process)
    const client = new SimClient(process, network, this.#random, this.#trace, this.#brokers.length)
    this.#clients.push(client)
    return client
  }
}

/** What the production code logs is part of the trace. */
function traceLogger(trace: Trace, name: string): Logger {
  const say = (level: string, fields: object, message: string): void => {
    const told = Object.entries(fields).map(
      ([key, value]) => `${key}=${value instanceof Error ? value.message : JSON.stringify(value)}`,
    )
    trace.add(name, `${level}: ${message} ${told.join(' ')}`.trimEnd())
  }
  return {
    ...silentLogger,
    info: (fields, message) => say('info', fields, message),
    warn: (fields, message) => say('warn', fields, message),
    error: (fields, message) => say('error', fields, message),
    child: () => traceLogger(trace, name),
  }
}
