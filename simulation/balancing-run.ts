/** Balancing and healing in a run: a topic that is skewed again and again, requests to the operator, and the checks of its moves. */
import { randomInt, type Random } from '../common/random.ts'
import { isReassigned, originOf, targetOf } from '../crds/rules/replica-moves.ts'
import { clusterBalanceRef, isActive, type ClusterBalance } from '../crds/types/cluster-balance.ts'
import { FENCED_EPOCH, type PartitionEntry, type PartitionSlice } from '../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../crds/types/resource.ts'
import { topicNameOf } from '../crds/types/topic.ts'
import type { MovePolicy } from '../operator/controllers/moves/move-policy.ts'
import { PINNED_ANNOTATION } from '../operator/controllers/topics/pinned-partitions.ts'
import { hasCommand } from '../operator/controllers/topics/topic-entries.ts'
import { topicOf } from '../operator/planner/placement.ts'
import { annotationPointer } from '../store/annotations.ts'
import { createIfAbsent } from '../store/create-if-absent.ts'
import { StoreError, type ResourceStore } from '../store/resource-store.ts'
import { reassignApi } from './admin.ts'
import type { World } from './broker-node.ts'
import type { SimClient } from './client.ts'
import type { PartRun, SimCluster } from './cluster.ts'
import { FaultyStore, NO_STORE_FAULTS } from './faulty-store.ts'
import type { Ledger } from './invariants.ts'
import type { Steps } from './steps.ts'
import type { TopicPlan } from './topic-plan.ts'

export const SKEWED_TOPIC = { name: 'skewed', partitions: 3, isCompacted: false }

const BALANCE = clusterBalanceRef(LOCAL_NAMESPACE)
/** Longer than a new operator waits before it balances. */
const QUIET_MS = 20_000

export function drawMovePolicy(random: Random): MovePolicy {
  return { healingDelayMs: randomInt(random, 1000, 5000), balancing: { mode: 'Enabled', minBytesPerSecond: 500 } }
}

/** At these rates a copy takes seconds, so that faults and cancellations meet it. */
export function drawBalancingConfigs(random: Random): Record<string, string> {
  return {
    'ottla.load.report.interval.ms': '1000',
    'ottla.rebalance.bytes.per.second': String(randomInt(random, 3000, 20_000)),
    ...(random.next() < 0.5 && { 'ottla.move.bytes.per.second': '30000' }),
  }
}

export class BalancingRun implements PartRun {
  /** Nothing is skewed or requested any more. */
  #isDone = false
  readonly #world: World
  readonly #ledger: Ledger
  /** Whether an admin changes the replication factors of the other topics. */
  readonly #hasAdminMoves: boolean
  readonly #entries = new Map<string, PartitionEntry>()
  /** Topics with a user's reassignment that the operator has yet to take up. */
  readonly #commanded = new Set<string>()
  /** The operator's copies in progress, by partition key. */
  readonly #copies = new Map<string, 'balancing' | 'healing' | 'filling'>()
  readonly #counts = { balancing: 0, healing: 0, filling: 0, reordering: 0, abandoned: 0 }
  #balance: ClusterBalance | undefined
  #lastMove = { key: '', atMs: 0 }

  constructor({ world, ledger, hasMoves }: SimCluster) {
    this.#world = world
    this.#ledger = ledger
    this.#hasAdminMoves = hasMoves
    world.store.onOpen((store) => {
      store.watch('ClusterBalance', (event) => (this.#balance = event.type === 'put' ? event.object : undefined))
      store.watch('Topic', (event) => {
        for (const topic of event.type === 'sync' ? event.items : [event.object])
          this.#commanded[hasCommand(topic) ? 'add' : 'delete'](topicNameOf(topic))
      })
      store.watch('PartitionSlice', () => void store.list('PartitionSlice').then((slices) => this.#observe(slices)))
    })
  }

  get summary(): string {
    return `moves: ${Object.entries(this.#counts)
      .map(([kind, count]) => `${count} ${kind}`)
      .join(', ')}`
  }

  /** Crowds the topic on the first brokers, unpins it, and asks for previews, rebalances and their cancellation. */
  async administer(client: SimClient, { name, partitions, replicas }: TopicPlan): Promise<void> {
    const { random, trace } = this.#world
    const store = new FaultyStore(this.#world.store, client.process, random, trace, NO_STORE_FAULTS, { isCut: false })
    const crowded = Array.from({ length: replicas }, (_, brokerId) => brokerId)
    const moves = Array.from({ length: partitions }, (_, partitionIndex) => ({ partitionIndex, replicas: crowded }))
    const skew = { timeoutMs: 5000, topics: [{ name, partitions: moves }] }
    const hasRequests = random.next() < 0.7
    for (let round = 0; !this.#isDone; round++) {
      if (round % 5 === 0) await client.call(client.anyBroker(), reassignApi, skew, () => true, 10_000)
      await client.sleep(randomInt(random, 500, 10_000))
      try {
        const topic = await store.get('Topic', { namespace: LOCAL_NAMESPACE, name })
        if (topic?.metadata.annotations?.[PINNED_ANNOTATION] !== undefined)
          await store.patch('Topic', topic.metadata, [{ op: 'remove', path: annotationPointer(PINNED_ANNOTATION) }])
        if (hasRequests) await request(client, store, `request-${round}`)
      } catch (error) {
        if (!(error instanceof StoreError)) throw error
        trace.add('admin', `a request for balance failed: ${error.reason}`)
      }
    }
  }

  heal(): void {
    this.#isDone = true
  }

  finish(steps: Steps): Promise<void> {
    const { scheduler } = this.#world.network
    const startMs = scheduler.nowMs
    return steps.until('moves end once faults stop', () => {
      const moving = this.#entries.entries().find(([, entry]) => isReassigned(entry))
      if (moving !== undefined) return `still moving: ${JSON.stringify(moving)}`
      const { spec = {}, status } = this.#balance ?? {}
      if (Object.keys(spec).length > 0 || isActive(status?.rebalance))
        return `still rebalancing: ${JSON.stringify([spec, status?.rebalance])}`
      const { key, atMs } = this.#lastMove
      return scheduler.nowMs - Math.max(startMs, atMs) < QUIET_MS ? `${key} has just moved` : undefined
    })
  }

  #observe(slices: readonly PartitionSlice[]): void {
    const earlier = new Map(this.#entries)
    this.#entries.clear()
    for (const [key, entry] of slices.flatMap(({ spec }) => Object.entries(spec.entries))) {
      const before = earlier.get(key)
      this.#entries.set(key, entry)
      if (before?.topicId !== entry.topicId) this.#copies.delete(key)
      else if (targetOf(before).join() !== targetOf(entry).join()) this.#retargeted(key, before, entry)
      const kind = this.#copies.get(key)
      if (kind === undefined || isReassigned(entry)) continue
      this.#copies.delete(key)
      this.#counts[kind]++
    }
  }

  #retargeted(key: string, before: PartitionEntry, entry: PartitionEntry): void {
    const { replicas, brokerEpochs, removingReplicas = [], rebalancing = false } = entry
    const text = `${key} goes from ${originOf(before).join()} to ${targetOf(entry).join()}`
    this.#world.trace.add('moves', text)
    this.#lastMove = { key, atMs: this.#world.network.scheduler.nowMs }
    const mayShrink = this.#hasAdminMoves && topicOf(key) !== SKEWED_TOPIC.name && !rebalancing
    if (!mayShrink && targetOf(entry).length < targetOf(before).length)
      this.#ledger.fail('no move lowers a replication factor', text)
    if (this.#copies.delete(key)) this.#counts.abandoned++
    if (this.#commanded.has(topicOf(key))) return
    const isHealing = removingReplicas.some((brokerId) => brokerEpochs[replicas.indexOf(brokerId)] === FENCED_EPOCH)
    if (isReassigned(entry)) this.#copies.set(key, rebalancing ? 'balancing' : isHealing ? 'healing' : 'filling')
    else if (!isReassigned(before)) this.#counts.reordering++
  }
}

/** Errors: StoreError. */
async function request(client: SimClient, store: ResourceStore, id: string): Promise<void> {
  const { random } = client
  await createIfAbsent(store, { kind: 'ClusterBalance', metadata: BALANCE, spec: {} })
  const path = random.next() < 0.3 ? '/spec/preview' : '/spec/execute'
  await store.patch('ClusterBalance', BALANCE, [{ op: 'add', path, value: id }])
  if (random.next() < 0.7) return
  await client.sleep(randomInt(random, 0, 2500))
  await store.patch('ClusterBalance', BALANCE, [{ op: 'add', path: '/spec/cancel', value: true }])
}
