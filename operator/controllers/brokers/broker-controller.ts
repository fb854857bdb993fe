import type { Clock } from '../../../common/clock.ts'
import { invariant } from '../../../common/invariant.ts'
import type { Logger } from '../../../common/logger.ts'
import { BROKER_READY, isIsolated } from '../../../crds/rules/broker-health.ts'
import { brokerObjectName, FENCED_CONDITION, type Broker } from '../../../crds/types/broker.ts'
import { ConfigError } from '../../../config/config-def.ts'
import type { LiveConfig } from '../../../config/live-config.ts'
import type { BrokerConfig } from '../../../config/resolve.ts'
import {
  FENCED_EPOCH,
  parsePartitionKey,
  type PartitionEntry,
  type PartitionSlice,
} from '../../../crds/types/partition-slice.ts'
import { refOf } from '../../../crds/types/resource.ts'
import type { PatchOperation, ResourceStore } from '../../../store/resource-store.ts'
import { topicsByName } from '../../../crds/types/topic.ts'
import { acknowledgeReplica, type Incarnation } from '../../planner/acknowledgement.ts'
import { BrokerFacts } from '../broker-facts.ts'
import { withCondition } from '../conditions.ts'
import { outcomeOf, SliceEdits } from '../slice-edits.ts'
import type { SliceCache } from '../slice-cache.ts'
import { brokersOf, type SliceView } from '../slice-view.ts'
import type { Outcome } from '../work-queue.ts'
import { clusterStateRef } from '../../../crds/types/cluster-state.ts'
import { missingFeatures } from '../../../crds/rules/features.ts'
import { finalizedFeatures } from '../../planner/features.ts'

/**
 * Acknowledges the incarnations of brokers, one broker at a time.
 *
 *  1. Read consistently: the broker, all brokers, all slices. The new epoch is higher than every one in them.
 *  2. Give each entry that lists the broker the new epoch, with what a restart means for ISR and leader, in one patch per
 *     slice that tests the whole entries as they were read; re-read and re-decide until a consistent read shows no entry
 *     without the epoch. Give up when a read that follows that of the slices shows another incarnation, or that this one is
 *     acknowledged: another operator was there.
 *  3. Record the directory in `Broker.spec`, then the acknowledgement in `Broker.status`, testing the whole
 *     object as it was read.
 * A crash between them is repaired by doing all of it again with a higher epoch. Entries that were born while the
 * acknowledgement was under way are mended by the settlement controller.
 *
 * A broker counts as alive from its acknowledgement on, until its lease says otherwise: step 3 also ends its fencing.
 */
export interface BrokerControllerOptions {
  readonly store: ResourceStore
  readonly slices: SliceCache
  readonly namespace: string
  readonly clock: Clock
  readonly logger: Logger
  readonly config: LiveConfig
}

const MAX_ROUNDS = 20
const NOT_FENCED = {
  type: FENCED_CONDITION,
  status: 'False',
  reason: 'Acknowledged',
  message: 'The operator accepted the registration of this broker process.',
} as const

export class BrokerController {
  readonly #options: BrokerControllerOptions
  /** Within one call of `process`: a read of the Topics, and the Brokers as they were before it. */
  #flushed: { readonly topics: ReadonlySet<string>; readonly brokers: BrokerFacts } | undefined

  constructor(options: BrokerControllerOptions) {
    this.#options = options
  }

  /** Looks at some brokers, by id as text, one after the other. */
  async process(keys: readonly string[]): Promise<ReadonlyMap<string, Outcome>> {
    const outcomes = new Map<string, Outcome>()
    this.#flushed = undefined
    for (const key of keys) outcomes.set(key, await this.#reconcile(Number(key)))
    return outcomes
  }

  /** Whether a broker's incarnation is acknowledged, by what watches have shown. */
  isSettled(brokerId: number, brokers: BrokerFacts): boolean {
    const broker = brokers.get(brokerId)
    return broker?.status?.incarnation === undefined || brokers.acknowledgedEpoch(brokerId) !== FENCED_EPOCH
  }

  async #reconcile(brokerId: number): Promise<Outcome> {
    const { store, namespace } = this.#options
    const broker = await store.get('Broker', { namespace, name: brokerObjectName(brokerId) })
    if (broker?.status?.incarnation === undefined) return 'done'
    const all = await store.list('Broker')
    const brokers = new BrokerFacts(all)
    if (this.isSettled(brokerId, brokers)) return 'done'
    const finalized = finalizedFeatures(await store.get('ClusterState', clusterStateRef(namespace)), all)
    const missing = missingFeatures(broker.status.features?.supported, finalized)
    if (missing.length === 0) return await this.#acknowledge(broker, brokers)
    this.#options.logger.error(
      { brokerId, missing },
      'refused a broker whose release lacks finalized features; upgrade it',
    )
    return 'done'
  }

  async #acknowledge(broker: Broker, brokers: BrokerFacts): Promise<Outcome> {
    const { logger } = this.#options
    const { brokerId } = broker.spec
    const view = await this.#options.slices.read()
    const slices = [...view.slices()]
    const brokerEpoch = Math.max(brokers.highestEpoch(), highestEpochIn(slices)) + 1
    const isDataLost = isDirectoryLost(broker, slices)
    const isUnclean = broker.status?.cleanShutdownEpoch !== broker.status?.acknowledged?.brokerEpoch
    const flushed = isUnclean ? await this.#topicsFlushedAtOnce(broker, brokers) : undefined
    const tails = new Set(broker.status?.lost?.tails)
    const logs = new Set(broker.status?.lost?.logs)
    const incarnationFor = (key: string): Incarnation => ({
      brokerId,
      brokerEpoch,
      isDataLost: isDataLost || logs.has(key),
      isTailLost: tails.has(key) || flushed?.has(parsePartitionKey(key)?.topicName ?? '') === false,
    })
    if (isDataLost) {
      logger.error(
        { brokerId, recorded: broker.spec.directoryId, found: broker.status?.directoryId },
        'a broker returned with a different data directory; its former replicas are lost, and are copied again from their leaders',
      )
    }
    const outcome = await this.#settleEntries(broker, incarnationFor, brokers, view)
    if (outcome !== 'done') return outcome
    return await this.#conclude(broker, brokerEpoch, isUnclean)
  }

  /** Step 2: patches until a consistent read shows nothing left to do. */
  async #settleEntries(
    broker: Broker,
    incarnationFor: (key: string) => Incarnation,
    brokers: BrokerFacts,
    first: SliceView,
  ): Promise<Outcome> {
    const { store, slices } = this.#options
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const view = round === 0 ? first : await slices.read()
      // Read after the slices: had another operator acknowledged it, or its successor, the entries would have changed, and
      // what is decided here would fail its test; or it shows here.
      const current = await store.get('Broker', refOf(broker))
      if (!isSameIncarnation(broker, current)) return 'again'
      const own = [...view.slices()].filter((slice) => brokersOf(slice).has(broker.spec.brokerId))
      const edits = decide(own, incarnationFor, brokers)
      if (edits.isEmpty) return 'done'
      const outcomes = await slices.edit(edits, { decidedOn: view })
      if ([...outcomes.values()].includes('retry')) return 'retry'
    }
    return 'retry'
  }

  /** Step 3. */
  async #conclude(broker: Broker, brokerEpoch: number, isUnclean: boolean): Promise<Outcome> {
    const { store, logger, clock } = this.#options
    const { status } = broker
    invariant(status?.incarnation !== undefined, 'a broker without an incarnation is not acknowledged')
    const { incarnation, directoryId } = status
    let current = broker
    try {
      if (directoryId !== undefined && directoryId !== broker.spec.directoryId) {
        const operation = { op: 'add', path: '/spec/directoryId', value: directoryId } as const
        current = await store.patch('Broker', refOf(broker), [versionTest(current), operation])
      }
      const acknowledgement = { op: 'add', path: '/status/acknowledged', value: { incarnation, brokerEpoch } } as const
      const unfenced = withCondition(status.conditions, NOT_FENCED, clock)
      const value = isIsolated(broker) ? unfenced : withCondition(unfenced, BROKER_READY, clock)
      const conditions = { op: 'add', path: '/status/conditions', value } as const
      const operations = [versionTest(current), acknowledgement, conditions]
      await store.patch('Broker', refOf(broker), operations, { subresource: 'status' })
    } catch (error) {
      return outcomeOf(error)
    }
    logger.info({ brokerId: broker.spec.brokerId, brokerEpoch, isUnclean }, 'accepted a broker registration')
    return 'done'
  }

  /**
   * Topics whose appends count once they are fsynced. An unclean stop may have lost some of all others, also of those without a
   * Topic. Brokers that have registered together, as after a recovery, share one read.
   */
  async #topicsFlushedAtOnce(broker: Broker, brokers: BrokerFacts): Promise<ReadonlySet<string>> {
    const { store, config } = this.#options
    const known = this.#flushed
    if (known !== undefined && isSameIncarnation(broker, known.brokers.get(broker.spec.brokerId))) return known.topics
    const all = topicsByName(await store.list('Topic'))
    const topics = new Set<string>()
    for (const alike of Map.groupBy(all, ([, { spec }]) => JSON.stringify(spec.config)).values()) {
      if (isFlushedAtOnce(config.current, alike[0]?.[1].spec.config ?? {})) for (const [name] of alike) topics.add(name)
    }
    this.#flushed = { topics, brokers }
    return topics
  }
}

function isFlushedAtOnce(config: BrokerConfig, topicConfig: Readonly<Record<string, string>>): boolean {
  try {
    config.validateTopic(topicConfig)
    return config.topic(topicConfig).get('flush.messages') === 1
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    // Brokers run such a topic with what they knew before; nothing is known of its flushing.
    return false
  }
}

/** The changes that the entries listing a broker need. */
function decide(
  slices: readonly PartitionSlice[],
  incarnationFor: (key: string) => Incarnation,
  brokers: BrokerFacts,
): SliceEdits {
  const edits = new SliceEdits()
  for (const slice of slices) {
    for (const [key, entry] of Object.entries(slice.spec.entries)) {
      const incarnation = incarnationFor(key)
      const { brokerId } = incarnation
      if (!entry.replicas.includes(brokerId)) continue
      const canLead = (id: number): boolean => {
        if (id === brokerId) return !brokers.isOffline(id, key)
        return id === entry.leader ? brokers.canStay(id, key) : brokers.canLead(id, key)
      }
      const to = acknowledgeReplica(entry, incarnation, canLead)
      if (to !== entry) edits.change(slice.metadata.name, { key, from: entry, to, reason: describeStart(incarnation) })
    }
  }
  return edits
}

function describeStart({ brokerId, isDataLost, isTailLost }: Incarnation): string {
  if (isDataLost) return `broker ${brokerId} started without its data`
  return `broker ${brokerId} started${isTailLost ? ', and may have lost its last records' : ''}`
}

function isSameIncarnation(broker: Broker, current: Broker | undefined): boolean {
  const { incarnation, acknowledged } = current?.status ?? {}
  return (
    current?.metadata.uid === broker.metadata.uid &&
    incarnation === broker.status?.incarnation &&
    acknowledged?.incarnation === broker.status?.acknowledged?.incarnation
  )
}

function highestEpochIn(slices: readonly PartitionSlice[]): number {
  let highest = FENCED_EPOCH
  for (const { spec } of slices) {
    for (const entry of Object.values(spec.entries)) {
      for (const epoch of entry.brokerEpochs) highest = Math.max(highest, epoch)
    }
  }
  return highest
}

/**
 * The whole object as it was read: the incarnation alone would let an acknowledgement whose outcome was unknown land after
 * the one that followed it, and take the epoch back.
 */
function versionTest(broker: Broker): PatchOperation {
  return { op: 'test', path: '/metadata/resourceVersion', value: broker.metadata.resourceVersion }
}

/** An unknown directory of a broker that holds something is a lost one: its Broker object was made anew. */
function isDirectoryLost(broker: Broker, slices: readonly PartitionSlice[]): boolean {
  const { brokerId, directoryId } = broker.spec
  if (directoryId !== undefined) return directoryId !== broker.status?.directoryId
  const holds = (entry: PartitionEntry): boolean => entry.isr.includes(brokerId) || entry.elr.includes(brokerId)
  return slices.some(({ spec }) => Object.values(spec.entries).some(holds))
}
