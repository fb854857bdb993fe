/**
 * One run: a cluster of production code on simulated time, its clients, what goes wrong, and what must hold. Everything that
 * happens follows from the seed.
 */
import type { TopicPlan } from './topic-plan.ts'
import { groupPartition } from '../broker/coordinator/group/group-coordinator.ts'
import { silentLogger, type Logger } from '../common/logger.ts'
import { randomInt, SeededRandom, type Random } from '../common/random.ts'
import { clusterStateRef } from '../crds/types/cluster-state.ts'
import { partitionKey } from '../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../crds/types/resource.ts'
import { GROUP_METADATA_TOPIC, INTERNAL_TOPICS } from '../crds/types/topic.ts'
import { Admin } from './admin.ts'
import { BalancingRun, drawBalancingConfigs, drawMovePolicy, SKEWED_TOPIC } from './balancing-run.ts'
import { BrokerNode, CLUSTER_ID, type World } from './broker-node.ts'
import { SimClient } from './client.ts'
import { CUTS, runCutDrill, type Cut } from './cut-drill.ts'
import { FaultPlan } from './faults.ts'
import { NO_STORE_FAULTS } from './faulty-store.ts'
import { InvariantViolation, Ledger, type KnownRecords } from './invariants.ts'
import type { MirroringDrill } from './mirroring/drills.ts'
import { MirroringRun } from './mirroring/mirroring-run.ts'
import { Mixing } from './mixing.ts'
import { SimNetwork } from './network.ts'
import { OperatorNode } from './operator-node.ts'
import { OUTAGES, runOutageDrill, type Outage } from './outage-drill.ts'
import { Probe } from './probe.ts'
import { Scheduler } from './scheduler.ts'
import { SHARE_BROKER_CONFIGS } from './share/context.ts'
import { deadLetterPlan } from './share/dead-letters.ts'
import type { ShareDrill } from './share/drills.ts'
import { ShareRun } from './share/share-run.ts'
import { SimProcess } from './sim-process.ts'
import { Steps } from './steps.ts'
import { StoreServer } from './store-server.ts'
import { STREAMS_BROKER_CONFIGS } from './streams/application.ts'
import { StreamsRun } from './streams/streams-run.ts'
import { SimBucket } from './tiering/bucket.ts'
import { TIERING_DRILL_CONFIGS } from './tiering/drill-cluster.ts'
import type { TieringDrill } from './tiering/drills.ts'
import { drawBrokerConfigs, drawTieredTopic } from './tiering/plan.ts'
import { TieringRun } from './tiering/tiering-run.ts'
import { Trace } from './trace.ts'
import { COORDINATOR_PARTITIONS } from './transactions/context.ts'
import type { TransactionDrill } from './transactions/drills.ts'
import { TransactionRun } from './transactions/transaction-run.ts'
import { Workload } from './workload.ts'

export interface SimulationOptions {
  readonly seed: number
  /** How many lines of the trace are kept. */
  readonly traceLines?: number
  /** Default: drawn from the seed. */
  readonly brokers?: number
  /** Whether the store may go back to a backup; default: no. */
  readonly hasRestores?: boolean
  /** Runs only this cut drill, without random faults. Needs three brokers or more. */
  readonly cut?: Cut | undefined
  /** Runs only this outage drill, without random faults. Needs three brokers or more. */
  readonly outage?: Outage | undefined
  /** Whether transactional clients run; default: with every third seed. Or a drill to run alone, on three brokers. */
  readonly transactions?: boolean | TransactionDrill
  /** Whether share groups read the topics; default: with seeds 13 to 15 of every 16. Or a drill to run alone, on three brokers. */
  readonly shares?: boolean | ShareDrill
  /** Whether topics are tiered; default: with every fourth seed. Or a drill to run alone, on three brokers. */
  readonly tiering?: boolean | TieringDrill
  /** Whether a Mirror copies topics; default: with seeds 8 to 11 of every 16. Or a drill to run alone, on three brokers. */
  readonly mirroring?: boolean | MirroringDrill
  /** Whether all four run, on three brokers or more, with reassignments; default: with every 27th seed, unless one of them is set. */
  readonly isMixed?: boolean
  /** Whether a streams group runs; default: with seed 5 of every 7, unless one of the four is set. */
  readonly hasStreams?: boolean
  /** Whether the operator balances and heals, by default on four or five brokers; default: no. */
  readonly isBalanced?: boolean
}

export interface SimulationResult {
  readonly seed: number
  readonly hash: string
  readonly violation: Error | undefined
  readonly trace: readonly string[]
  readonly summary: string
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
  /** Whether replicas are moved in this run. */
  readonly #hasMoves: boolean
  /** Whether the first topic is deleted and made again. */
  readonly #hasDeletions: boolean
  /** Whether the oldest records of other topics are deleted. */
  readonly #hasTrims: boolean
  /** Whether records count before they are flushed, as in Kafka. */
  readonly #isFlushRelaxed: boolean
  readonly #shares: boolean | ShareDrill
  readonly #transactions: boolean | TransactionDrill
  readonly #tiering: boolean | TieringDrill
  readonly #mirroring: boolean | MirroringDrill
  readonly #isDrill: boolean
  readonly #isMixed: boolean
  readonly #hasStreams: boolean
  readonly #clients: SimClient[] = []
  readonly #balancing: BalancingRun | undefined
  #tieringRun: TieringRun | undefined
  #mixing: Mixing | undefined
  #violation: Error | undefined

  constructor(options: SimulationOptions) {
    this.#options = options
    const random = new SeededRandom(options.seed)
    this.#random = random
    const isDrill = [options.transactions, options.tiering, options.shares, options.mirroring].some(
      (part) => typeof part === 'string',
    )
    this.#isDrill = isDrill
    // Atomicity is not promised after a restore.
    const mayTransact = options.hasRestores !== true && !isDrill
    const hasAdmin = (options.cut ?? options.outage) === undefined
    const mayTier = !isDrill && hasAdmin
    const isDrawn = (options.transactions ?? options.tiering ?? options.shares ?? options.mirroring) === undefined
    const isMixed = options.isMixed ?? (options.seed % 27 === 0 && isDrawn && mayTransact && mayTier)
    this.#isMixed = isMixed
    this.#hasStreams = options.hasStreams ?? (options.seed % 7 === 5 && isDrawn && mayTransact && mayTier)
    this.#transactions = isMixed || (options.transactions ?? (options.seed % 3 === 0 && mayTransact))
    // Only a tiered run draws anything for tiering.
    this.#tiering = isMixed || (options.tiering ?? (options.seed % 4 === 3 && mayTier))
    this.#shares = isMixed || (options.shares ?? (options.seed % 16 >= 13 && mayTransact && mayTier))
    this.#mirroring =
      isMixed || (options.mirroring ?? (Math.floor(options.seed / 4) % 4 === 2 && mayTransact && mayTier))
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
    const isQuiet = random.next() < 0.4 || this.#transactions === true || this.#mirroring === true
    this.#workload = new Workload(this.#ledger, outside, isQuiet ? (this.#shares ? 800 : 4000) : 250)
    const network = new SimNetwork(this.#scheduler, random)
    const { isBalanced = false } = options
    const brokerCounts = isBalanced ? [4, 4, 4, 5, 5] : [isMixed ? 4 : 1, 3, 3, 3, 4]
    const brokerCount = options.brokers ?? brokerCounts[randomInt(random, 0, 4)] ?? 3
    this.#ledger.hasCopies = brokerCount > 1
    this.#hasMoves = hasAdmin && brokerCount > 1 && (isMixed || random.next() < 0.4)
    this.#hasDeletions = hasAdmin && random.next() < 0.3
    this.#hasTrims = hasAdmin && random.next() < 0.3
    this.#isFlushRelaxed = !isDrill && random.next() < 0.15
    const segmentMs = !isDrill && random.next() < 0.5 ? randomInt(random, 500, 10_000) : undefined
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
        ...(this.#shares !== false && SHARE_BROKER_CONFIGS),
        ...(this.#hasStreams && STREAMS_BROKER_CONFIGS),
        'log.cleaner.backoff.ms': '1000',
        'log.cleaner.min.cleanable.ratio': '0.1',
        'offsets.topic.replication.factor': String(replicas),
        ...(this.#tiering !== false && (isDrill ? TIERING_DRILL_CONFIGS : drawBrokerConfigs(random))),
        ...(isBalanced && drawBalancingConfigs(random)),
      },
      movePolicy: isBalanced ? drawMovePolicy(random) : undefined,
      bucket: this.#tiering === false ? undefined : new SimBucket(this.#scheduler, random, trace),
      loggerOf: (name) => traceLogger(trace, name),
    }
    this.#brokers = Array.from({ length: brokerCount }, (_, id) => new BrokerNode(id, this.#world))
    this.#operators = Array.from(
      { length: random.next() < 0.3 ? 2 : 1 },
      (_, i) => new OperatorNode(`operator-${i}`, this.#world),
    )
    // Transactions and mirroring bring their own topics.
    const topicCount = isDrill ? 0 : randomInt(random, 1, this.#transactions || this.#mirroring || isBalanced ? 1 : 2)
    const topics = Array.from({ length: topicCount }, (_, i) => ({
      name: `topic-${i}`,
      partitions: randomInt(random, 1, 2),
      replicas,
      minIsr,
      isCompacted: segmentMs !== undefined && random.next() < 0.5,
    }))
    if (isBalanced) topics.push({ ...SKEWED_TOPIC, replicas, minIsr })
    this.#balancing = isBalanced ? new BalancingRun(this.#world, this.#ledger, this.#hasMoves) : undefined
    this.#topics = this.#tiering === false ? topics : topics.map((plan) => drawTieredTopic(random, plan, true))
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
    const probe = new Probe({ brokers: this.#brokers, store, ledger: this.#ledger })
    const hasFailed = (): boolean => this.#violation !== undefined
    const tiering = this.#startTiering(probe, hasFailed)
    const transactions = this.#startTransactions(probe, hasFailed)
    const shares = this.#startShares(probe, hasFailed, transactions)
    const mirroring = this.#startMirroring(probe, hasFailed)
    if (this.#isMixed && transactions && shares && mirroring) this.#startMixing(probe, transactions, shares, mirroring)
    const streams = this.#hasStreams ? new StreamsRun(this.#ledger, () => this.#client()) : undefined
    void streams?.startWorkload(this.#brokers.length)
    const look = (): void => {
      probe.look()
      tiering?.invariants.look()
      this.#scheduler.schedule(PROBE_INTERVAL_MS, look)
    }
    look()
    if (typeof this.#transactions === 'string') await transactions?.runDrill(this.#transactions)
    if (typeof this.#tiering === 'string') await tiering?.runDrill(this.#tiering)
    if (typeof this.#shares === 'string') await shares?.runDrill(this.#shares)
    if (typeof this.#mirroring === 'string') await mirroring?.runDrill(this.#mirroring)
    const hasFaults = (this.#options.cut ?? this.#options.outage) === undefined && !this.#isDrill
    const { cut, outage } = hasFaults ? this.#drawDrill() : this.#options
    const cluster = { world: this.#world, brokers: this.#brokers, operators: this.#operators, topics: this.#topics }
    const targets = { ...cluster, ledger: this.#ledger, workload: this.#workload, probe, hasFailed }
    if (cut !== undefined) await runCutDrill(cut, targets)
    if (outage !== undefined) await runOutageDrill(outage, { ...targets, transactions: transactions?.history })
    const balancing = this.#balancing
    const safetyMs = balancing === undefined ? SAFETY_MS : BALANCED_SAFETY_MS
    const healMs = this.#scheduler.nowMs + (hasFaults ? safetyMs : 0)
    const faults = new FaultPlan({
      world: this.#world,
      brokers: this.#brokers,
      operators: this.#operators,
      hasRestores: this.#options.hasRestores === true,
      isFlushRelaxed: this.#isFlushRelaxed,
      hasOlderDisks: this.#isMixed,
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
      mirroring?.heal()
      this.#admin.isDone = true
      shares?.heal()
      streams?.heal()
      if (tiering !== undefined) tiering.isDone = true
      if (balancing !== undefined) balancing.isDone = true
      const isWhole = (): boolean => hasFailed() || probe.isWhole(this.#topics)
      if (!(await this.#scheduler.run(healMs + LIVENESS_MS, isWhole))) {
        this.#ledger.fail('a healed cluster becomes whole', probe.whatIsMissing(this.#topics).join('; '))
      }
    }
    const steps = new Steps(this.#scheduler, this.#ledger, hasFailed)
    if (!hasFailed()) await streams?.finish(steps)
    if (!hasFailed()) await this.#finish(probe)
    if (!hasFailed()) await transactions?.finish()
    if (!hasFailed()) await mirroring?.finish()
    if (!hasFailed() && this.#mixing !== undefined)
      await steps.complete('shared topics can be read', this.#mixing.readAll())
    if (!hasFailed()) await shares?.finish()
    if (!hasFailed()) await tiering?.finish()
    if (!hasFailed()) await balancing?.finish(hasFailed)
    const extras = [transactions, tiering, shares, streams, mirroring, balancing]
      .map((run) => (run === undefined ? '' : `, ${run.summary}`))
      .join('')
    const { acknowledgedCount, readCount, commitCount } = this.#ledger
    return {
      seed: this.#options.seed,
      hash: this.#trace.hash,
      violation: this.#violation,
      trace: this.#trace.lastLines,
      summary: `${this.#brokers.length} brokers, ${acknowledgedCount} acknowledged, ${readCount} read, ${commitCount} commits, ${this.#scheduler.count} events, ${Math.round(this.#scheduler.nowMs / 1000)} s${extras}`,
    }
  }

  #startTiering(probe: Probe, hasFailed: () => boolean): TieringRun | undefined {
    const { bucket } = this.#world
    if (bucket === undefined) return undefined
    const cluster = { world: this.#world, bucket, brokers: this.#brokers, ledger: this.#ledger, probe }
    this.#tieringRun = new TieringRun({ ...cluster, newClient: () => this.#client() }, hasFailed)
    for (const plan of this.#topics) this.#tieringRun.startWorkload(plan, true)
    return this.#tieringRun
  }

  #startShares(probe: Probe, hasFailed: () => boolean, transactions: TransactionRun | undefined): ShareRun | undefined {
    if (this.#shares === false) return undefined
    const cluster = { world: this.#world, brokers: this.#brokers, ledger: this.#ledger, probe }
    const run = new ShareRun({ ...cluster, newClient: () => this.#client() }, hasFailed)
    const [topic] = this.#topics
    if (topic !== undefined) void run.startWorkload(topic, this.#hasDeletions, transactions?.history)
    return run
  }

  #startTransactions(probe: Probe, hasFailed: () => boolean): TransactionRun | undefined {
    if (this.#transactions === false) return undefined
    const cluster = { world: this.#world, brokers: this.#brokers, ledger: this.#ledger, probe }
    const run = new TransactionRun({ ...cluster, newClient: () => this.#client() }, hasFailed)
    if (this.#transactions === true) {
      run.startWorkload(async (untiered) => {
        const plan = untiered.isCompacted ? untiered : (this.#tieringRun?.tierWithoutLoss(untiered) ?? untiered)
        await this.#admin.createTopic(this.#client(), plan)
        if (this.#hasMoves) void this.#admin.administer(this.#client(), plan, this.#brokers.length)
        if (this.#hasTrims && plan.isCompacted)
          void this.#admin.trim(this.#client(), plan, this.#ledger, this.#workload)
      })
    }
    return run
  }

  #startMirroring(probe: Probe, hasFailed: () => boolean): MirroringRun | undefined {
    if (this.#mirroring === false) return undefined
    const cluster = { world: this.#world, brokers: this.#brokers, operators: this.#operators, ledger: this.#ledger }
    const run = new MirroringRun({ ...cluster, probe, newClient: () => this.#client() }, hasFailed)
    if (this.#mirroring === true) {
      run.startWorkload((plan) => {
        if (this.#hasMoves) void this.#admin.administer(this.#client(), plan, this.#brokers.length)
        this.#mixing?.shareCopy(plan.name)
        if (!plan.isCompacted)
          this.#tieringRun?.startWorkload({ ...plan, configs: { 'local.retention.ms': '1' } }, false)
      })
    }
    return run
  }

  /** Also moves the partitions in which coordinators and share groups keep their state. */
  #startMixing(probe: Probe, transactions: TransactionRun, shares: ShareRun, mirroring: MirroringRun): void {
    const cluster = { world: this.#world, brokers: this.#brokers, ledger: this.#ledger, probe }
    this.#mixing = new Mixing({ ...cluster, newClient: () => this.#client() }, shares, mirroring, transactions.history)
    const letters = deadLetterPlan(this.#brokers.length)
    const internal = [...INTERNAL_TOPICS].map((name) => ({ ...letters, name, partitions: COORDINATOR_PARTITIONS }))
    for (const plan of this.#hasMoves ? [letters, ...internal] : [])
      void this.#admin.administer(this.#client(), plan, this.#brokers.length)
  }

  /** Some runs begin with a cut or outage drill, if no admin moves leaders or pauses producers in them. */
  #drawDrill(): Pick<SimulationOptions, 'cut' | 'outage'> {
    if (this.#tiering !== false || this.#mirroring !== false || this.#balancing !== undefined) return {}
    if (this.#brokers.length < 3 || this.#hasMoves || this.#hasDeletions || this.#hasTrims) return {}
    if (this.#transactions === false && this.#random.next() < 0.5) {
      return { cut: CUTS[randomInt(this.#random, 0, CUTS.length - 1)] }
    }
    return this.#options.seed % 2 === 0 ? { outage: OUTAGES[randomInt(this.#random, 0, OUTAGES.length - 1)] } : {}
  }

  async #begin(): Promise<void> {
    const { store } = this.#world
    await store.start()
    const metadata = clusterStateRef(LOCAL_NAMESPACE)
    const spec = { clusterId: CLUSTER_ID, brokers: this.#brokers.length, config: {}, nextProducerId: 0 }
    await store.current?.create({ kind: 'ClusterState', metadata, spec })
    for (const node of this.#operators) node.start()
    for (const node of this.#brokers) node.start()
    const admin = this.#client()
    for (const [index, plan] of this.#topics.entries()) {
      await this.#admin.createTopic(admin, plan)
      if (plan.name === SKEWED_TOPIC.name) void this.#balancing?.administer(this.#client(), plan)
      else if (this.#hasMoves) void this.#admin.administer(this.#client(), plan, this.#brokers.length)
      // What groups committed for a topic goes with it.
      if (this.#hasDeletions && index === 0) void this.#admin.recreate(this.#client(), plan)
      else {
        void this.#workload.commit(this.#client(), `group-${plan.name}`, plan)
        if (this.#hasTrims) void this.#admin.trim(this.#client(), plan, this.#ledger, this.#workload)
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
    if (this.#options.hasRestores === true && !this.#hasMoves && !this.#hasDeletions) this.#backUpLater()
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
    const hasFailed = (): boolean => this.#violation !== undefined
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
      this.#tieringRun?.invariants.look()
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
