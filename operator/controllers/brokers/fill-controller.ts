import { readAssignment, type AssignmentSources } from './assignment.ts'
import type { Logger } from '../../../common/logger.ts'
import type { PeriodicTask } from '../../../common/periodic-task.ts'
import type { Timers } from '../../../common/timers.ts'
import { annotationPointer } from '../../../store/annotations.ts'
import { healthReportOf } from '../../../crds/rules/health-report.ts'
import { FILL_ANNOTATION, type Broker } from '../../../crds/types/broker.ts'
import { leaseName } from '../../../crds/types/lease.ts'
import { refOf } from '../../../crds/types/resource.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { planFill } from '../../planner/fill.ts'
import { BrokerFacts } from '../broker-facts.ts'
import { periodicController } from '../periodic-controller.ts'

/**
 * Moves replicas to brokers that joined a cluster with data, as long as their annotation {@link FILL_ANNOTATION} asks for it,
 * and removes that once they have their share. Works as the drain does: by patches that test the entries as they were
 * cached.
 */
export interface FillOptions extends AssignmentSources {
  readonly timers: Timers
  readonly logger: Logger
  /** All brokers, as watches have shown them: they only tell whether there is anything to look at. */
  readonly brokers: () => Iterable<Broker>
}

const TICK_MS = 2000

export function fillController(options: FillOptions): PeriodicTask {
  const warn = (err: Error): void =>
    options.logger.warn({ err }, 'could not reassign replicas to new brokers; retrying')
  const tick = (): Promise<void> => fill(options)
  return periodicController(options.timers, TICK_MS, tick, warn)
}

async function fill(options: FillOptions, isConsistent = false): Promise<void> {
  const { store, logger, brokers: watched } = options
  const seen = new BrokerFacts([...watched()])
  if (!seen.placement().some(({ brokerId, isUsable, isLive }) => isUsable && isLive && isFilling(seen, brokerId)))
    return
  const { brokers, entries, facts, apply } = await readAssignment(options, { isConsistent })
  const usedBytes = await readUsedBytes(store, brokers)
  const { changes, done } = planFill(entries, {
    ...facts,
    usedBytes,
    isFilling: (brokerId) => isFilling(brokers, brokerId),
  })
  // Nothing resumes a fill that was ended on stale entries.
  if (done.length > 0 && !isConsistent) {
    await fill(options, true)
    return
  }
  await apply(changes)
  if (changes.size > 0) logger.info({ partitions: changes.size }, 'reassigning replicas to new brokers')
  const path = annotationPointer(FILL_ANNOTATION)
  for (const broker of done.flatMap((brokerId) => brokers.get(brokerId) ?? [])) {
    await store.patch('Broker', refOf(broker), [
      { op: 'test', path, value: broker.metadata.annotations?.[FILL_ANNOTATION] },
      { op: 'remove', path },
    ])
    logger.info({ brokerId: broker.spec.brokerId }, 'a new broker has its share of the replicas')
  }
}

/** By broker: the used space of its volume, from its last Lease renewal. Errors: StoreError. */
async function readUsedBytes(store: ResourceStore, brokers: BrokerFacts): Promise<Map<number, number>> {
  const leases = new Map((await store.list('Lease')).map((lease) => [lease.metadata.name, lease]))
  const used = new Map<number, number>()
  for (const { spec, status } of brokers.all()) {
    const { volume } = healthReportOf(leases.get(leaseName(spec.brokerId)), status?.incarnation ?? '') ?? {}
    if (volume !== undefined) used.set(spec.brokerId, volume.totalBytes - volume.freeBytes)
  }
  return used
}

/**
 * A new broker waits until it has an address on every external listener of the live brokers. Otherwise it would take over
 * partitions that external clients could then no longer reach.
 */
function isFilling(brokers: BrokerFacts, brokerId: number): boolean {
  const broker = brokers.get(brokerId)
  if (broker?.metadata.annotations?.[FILL_ANNOTATION] === undefined) return false
  return [...brokers.all()]
    .filter(({ spec }) => brokers.liveness(spec.brokerId) === 'live')
    .flatMap(({ spec }) => Object.keys(spec.endpoints ?? {}))
    .every((listener) => broker.spec.endpoints?.[listener] !== undefined)
}
