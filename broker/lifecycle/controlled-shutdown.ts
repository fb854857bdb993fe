/**
 * The controlled shutdown of a broker, while it still serves: it says that it wants to stop, and waits until it leads
 * nothing that a live, in-sync replica elsewhere could lead. The operator moves the leaderships and takes the broker out of
 * the ISRs (rule R26 of docs/design/replication.md), so that clients lose no more than one round of requests. Then it stays for a
 * moment: who asks it learns from the answer who leads now, which is far quicker than to find out after a connection broke.
 *
 * When all brokers stop, nobody is left to take over, and often no operator to say so. So each tells the others that it stops, the
 * last one too; and one that can't tell any more, as its rights are gone already, is known by its silence.
 */
import type { Logger } from '../../common/logger.ts'
import { sleep, type Timers } from '../../common/timers.ts'
import { NO_LEADER } from '../../crds/types/partition-slice.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { throughOutages } from './broker-lifecycle.ts'
import type { StatusReporter } from './status-reporter.ts'

/** For so long a store that is away is asked again. The broker serves meanwhile, so nobody waits for it. */
const MAX_OUTAGE_MS = 5000
/** A client with something to do asks within this time. */
const REDIRECT_MS = 500
/**
 * For so long it is waited until leaders can do without this broker: until another operator leads, where an upgrade replaces
 * the operators as well. Not for ever, since it is not always known at once that a leader has died.
 */
const MAX_MEMBER_MS = 10_000
/** Silence is no event: it has to be looked for. */
const SILENCE_CHECK_MS = 250

export interface ControlledShutdownOptions {
  readonly store: ResourceStore
  readonly status: StatusReporter
  readonly metadata: MetadataCache
  readonly timers: Timers
  readonly logger: Logger
  readonly brokerId: number
  readonly incarnation: string
  readonly timeoutMs: number
  /** A follower of a partition that this broker leads has stopped to fetch. */
  readonly isSilent: (key: string, followerId: number) => boolean
  /** False: this broker follows it in vain, or not at all. */
  readonly isLeaderAnswering: (leaderId: number) => boolean
}

/** Resolves once the broker may stop: at once where there is nobody to hand over to, after `timeoutMs` at the latest, and a little more where the store is away. */
export async function controlledShutdown(options: ControlledShutdownOptions): Promise<void> {
  const { metadata, brokerId } = options
  const isAlone = metadata.brokers().every((broker) => broker.isFenced || broker.brokerId === brokerId)
  if (isAlone) return
  // Each change of the metadata checks these again, so they are kept apart from all others.
  const remaining = new Set<string>()
  const track = (keys: Iterable<string>): void => {
    for (const key of keys) {
      const entry = metadata.entry(key)
      if (entry?.leader === brokerId || entry?.isr.includes(brokerId) === true) remaining.add(key)
      else remaining.delete(key)
    }
  }
  track(metadata.keys())
  const unsubscribe = metadata.subscribe(({ partitions }) => track(partitions))
  try {
    await handOver(options, remaining)
  } finally {
    unsubscribe()
  }
}

/** `remaining`: the keys of the partitions that this broker leads or is in the ISR of. */
async function handOver(options: ControlledShutdownOptions, remaining: ReadonlySet<string>): Promise<void> {
  const { store, status, metadata, timers, timeoutMs, logger, brokerId, incarnation } = options
  const ledBefore = [...remaining].filter((key) => metadata.entry(key)?.leader === brokerId)
  try {
    await throughOutages(store, timers, logger, () => status.write({ shuttingDown: incarnation }), MAX_OUTAGE_MS)
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    logger.warn(
      { err: error },
      'could not request a controlled shutdown; new leaders are elected once this broker is fenced',
    )
    return
  }
  for (let leftMs = timeoutMs; leftMs > 0; leftMs -= SILENCE_CHECK_MS) {
    const deadline = { timers, timeoutMs: Math.min(leftMs, SILENCE_CHECK_MS) }
    const isMember = leftMs > timeoutMs - MAX_MEMBER_MS ? () => isNeededByLeaders(options, remaining) : () => false
    if (!(await metadata.waitFor(() => !leadsForOthers(options, remaining) && !isMember(), deadline))) continue
    const isHandedOver = ledBefore.some((key) => metadata.entry(key)?.leader !== brokerId)
    if (isHandedOver) await sleep(timers, REDIRECT_MS)
    return
  }
  logger.warn({ brokerId, timeoutMs }, 'controlled shutdown did not move all leaders; stopping anyway')
}

/** Brokers that can be elected. */
function successors({ metadata, brokerId }: ControlledShutdownOptions): ReadonlySet<number> {
  const live = metadata.brokers().filter(({ isFenced, isShuttingDown }) => !isFenced && !isShuttingDown)
  return new Set(live.map((broker) => broker.brokerId).filter((id) => id !== brokerId))
}

function leadsForOthers(options: ControlledShutdownOptions, remaining: ReadonlySet<string>): boolean {
  const { metadata, brokerId, isSilent } = options
  const live = successors(options)
  for (const key of remaining) {
    const entry = metadata.entry(key)
    if (entry?.leader !== brokerId) continue
    const canTakeOver = (id: number): boolean =>
      live.has(id) && metadata.brokerResource(id)?.status?.offline?.includes(key) !== true && !isSilent(key, id)
    if (entry.isr.some(canTakeOver)) return true
  }
  return false
}

/** A living leader commits nothing without this broker, until the operator has taken it out of the ISR. */
function isNeededByLeaders(options: ControlledShutdownOptions, remaining: ReadonlySet<string>): boolean {
  const { metadata, isLeaderAnswering } = options
  const live = new Set([...successors(options)].filter(isLeaderAnswering))
  return remaining.values().some((key) => live.has(metadata.entry(key)?.leader ?? NO_LEADER))
}
