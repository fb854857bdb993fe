/**
 * A broker's registration: takes the broker's Lease, which ends whoever held it, makes its Broker resource, reports this
 * incarnation, and waits until the operator has acknowledged it. Until then the broker leads and follows nothing.
 *
 * All of it is repeated for as long as the store is away: a process that ended for that would only be slower to come back.
 */
import { FEATURES } from '../../crds/rules/features.ts'
import type { Logger } from '../../common/logger.ts'
import { sleep, type Timers } from '../../common/timers.ts'
import { brokerObjectName, type BrokerStatus } from '../../crds/types/broker.ts'
import { type ObjectRef } from '../../crds/types/resource.ts'
import { StoreError, type PatchOperation, type ResourceStore } from '../../store/resource-store.ts'
import type { LeaseKeeper } from '../metadata/lease-keeper.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'

const OUTAGE_RETRY_MS = 500

export interface Registration {
  readonly brokerId: number
  readonly incarnation: string
  readonly directoryId: string
  readonly cleanShutdownEpoch: number | undefined
  readonly endpoints: NonNullable<BrokerStatus['endpoints']>
  readonly rack: string | undefined
  readonly version: string
  readonly pod: Pick<BrokerStatus, 'podUid' | 'startedAt' | 'node'> | undefined
  readonly highestProducerId: number
  readonly hasTieredStorage?: boolean
  readonly features: NonNullable<BrokerStatus['features']>
  readonly lost: NonNullable<BrokerStatus['lost']>
}

/** Resolves with the broker epoch that the operator gave to this incarnation. Errors: StoreError. */
export async function registerBroker(
  store: ResourceStore,
  metadata: MetadataCache,
  lease: LeaseKeeper,
  registration: Registration,
  timers: Timers,
  logger: Logger,
): Promise<number> {
  const { brokerId, incarnation } = registration
  const ref = { namespace: store.namespace, name: brokerObjectName(brokerId) }
  await throughOutages(store, timers, logger, async () => {
    await lease.acquire()
    if ((await store.get('Broker', ref)) === undefined) await createBroker(store, brokerId)
    while (!(await report(store, ref, registration))) {
      // The operator wrote to it meanwhile; it is read again.
    }
  })
  logger.info({ brokerId, incarnation }, 'registered; waiting for the operator to accept the registration')
  const acknowledgedEpoch = (): number | undefined => {
    const acknowledged = metadata.brokerResource(brokerId)?.status?.acknowledged
    return acknowledged?.incarnation === incarnation ? acknowledged.brokerEpoch : undefined
  }
  await metadata.waitFor(() => acknowledgedEpoch() !== undefined)
  const brokerEpoch = acknowledgedEpoch()
  if (brokerEpoch === undefined) throw new Error('the acknowledgement vanished')
  logger.info({ brokerId, brokerEpoch }, 'the operator accepted the registration')
  return brokerEpoch
}

/** Replaces the status but for what the operator wrote; false when it changed since it was read. Errors: StoreError. */
async function report(store: ResourceStore, ref: ObjectRef, registration: Registration): Promise<boolean> {
  const known = await store.get('Broker', ref)
  if (known === undefined) throw new StoreError('NotFound', `Broker ${ref.name} was removed`)
  const { acknowledged, conditions } = known.status ?? {}
  const status: BrokerStatus = {
    incarnation: registration.incarnation,
    directoryId: registration.directoryId,
    endpoints: registration.endpoints,
    version: registration.version,
    topicSpecVersion: FEATURES['topic.spec.version'].level,
    features: registration.features,
    ...(registration.hasTieredStorage === true && { tieredStorage: {} }),
    ...registration.pod,
    highestProducerId: registration.highestProducerId,
    ...((registration.lost.tails.length > 0 || registration.lost.logs.length > 0) && { lost: registration.lost }),
    ...(registration.cleanShutdownEpoch !== undefined && { cleanShutdownEpoch: registration.cleanShutdownEpoch }),
    ...(registration.rack !== undefined && { rack: registration.rack }),
    ...(acknowledged !== undefined && { acknowledged }),
    ...(conditions !== undefined && { conditions }),
  }
  const { resourceVersion } = known.metadata
  const operations: readonly PatchOperation[] = [
    { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion },
    { op: 'add', path: '/status', value: status },
  ]
  try {
    await store.patch('Broker', ref, operations, { subresource: 'status' })
    return true
  } catch (error) {
    if (!(error instanceof StoreError) || error.reason !== 'Invalid') throw error
    if ((await store.get('Broker', ref))?.metadata.resourceVersion === resourceVersion) throw error
    return false
  }
}

async function createBroker(store: ResourceStore, brokerId: number): Promise<void> {
  try {
    await store.create({
      kind: 'Broker',
      metadata: { namespace: store.namespace, name: brokerObjectName(brokerId) },
      spec: { brokerId },
    })
  } catch (error) {
    if (!(error instanceof StoreError) || error.reason !== 'AlreadyExists') throw error
  }
}

/**
 * Tries `step`, which may be done more than once, until the store answers, or for about `timeoutMs`. Errors: StoreError for a store
 * that won't.
 */
export async function throughOutages<T>(
  store: ResourceStore,
  timers: Timers,
  logger: Logger,
  step: () => Promise<T>,
  timeoutMs = Infinity,
): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await step()
    } catch (error) {
      const isOutage = error instanceof StoreError && ['Unavailable', 'UnknownOutcome'].includes(error.reason)
      if (!isOutage || store.failure !== undefined || tries * OUTAGE_RETRY_MS > timeoutMs) throw error
      if (tries === 1) logger.warn({ err: error }, 'the metadata store is unavailable; retrying')
    }
    await sleep(timers, OUTAGE_RETRY_MS)
  }
}
