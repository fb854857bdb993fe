import { annotate, annotationPointer } from '../../../store/annotations.ts'
import type { Clock } from '../../../common/clock.ts'
import { brokerObjectName, DRAINED_CONDITION, FILL_ANNOTATION, type Broker } from '../../../crds/types/broker.ts'
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { leaseName } from '../../../crds/types/lease.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { StoreError, type PatchOperation, type ResourceStore } from '../../../store/resource-store.ts'
import { topicNameOf } from '../../../crds/types/topic.ts'
import { readManagedTopics, resizeInternalTopic } from '../../controllers/topics/internal-topic-controller.ts'
import { planSize, type ClusterSize } from '../../planner/cluster-size.ts'
import { claimRef } from '../../resources/names.ts'
import { ifServed, VOLUME_CLAIM } from '../api.ts'
import { largestTopic, type ClusterView } from '../cluster-view.ts'
import { wasProvisionedEmpty } from '../volumes/unused-claims.ts'

/** On Brokers that are drained because fewer are wanted: a drain that a user asked for is never taken back. */
const SCALE_IN_ANNOTATION = 'ottla.dev/drained-for-scale-in'
/** On Brokers that had no PVC when they were added: the UID of their Cluster, which a restore changes. */
const NEW_VOLUME_ANNOTATION = 'ottla.dev/new-volume-of'
/** How long a broker has to hold nothing before its pod goes: a replica may be on its way, decided before the drain. */
const EMPTY_MS = 5000

/**
 * Carries out what `planner/cluster-size.ts` decides on the Brokers: begins and ends drains, and removes what is left of
 * brokers that are gone.
 */
export class BrokerSize {
  readonly #api: ApiClient
  readonly #store: ResourceStore
  readonly #clock: Clock
  /** Since when brokers have been seen to hold nothing. */
  readonly #emptySince = new Map<number, number>()

  constructor(api: ApiClient, store: ResourceStore, clock: Clock) {
    this.#api = api
    this.#store = store
    this.#clock = clock
  }

  /** Errors: StoreError. */
  async plan(view: ClusterView, current: number): Promise<ClusterSize> {
    const { cluster, holders, brokers, entries } = view
    if (cluster.spec.paused === true && current > 0) return { brokers: current, drainFrom: current }
    const drained = new Set<number>()
    for (let brokerId = 0; brokerId < current; brokerId++) {
      const broker = brokers.get(brokerId)
      const isEmpty = !holders.has(brokerId) && (broker === undefined || isDrained(broker))
      if (!isEmpty) this.#emptySince.delete(brokerId)
      else if (!this.#emptySince.has(brokerId)) this.#emptySince.set(brokerId, this.#clock.monotonicMs())
      const sinceMs = this.#emptySince.get(brokerId) ?? Infinity
      if (this.#clock.monotonicMs() - sinceMs >= EMPTY_MS) drained.add(brokerId)
    }
    const wanted = cluster.spec.brokers
    const shrinkable = wanted < current ? await readManagedTopics(this.#store) : []
    const isShrinking = wanted < Math.max(current, ...[...holders].map((brokerId) => brokerId + 1))
    const largest = isShrinking ? largestTopic(entries, shrinkable.map(topicNameOf)) : undefined
    return planSize({ wanted, current, holders, drained, largest })
  }

  /** Says of brokers that are to join a cluster that they are to get their share of its replicas. Errors: StoreError. */
  async announce({ cluster, statefulSet, brokers, holders }: ClusterView, size: ClusterSize): Promise<void> {
    // Without a StatefulSet the cluster is new, or has data and Brokers.
    const current = statefulSet?.spec.replicas ?? (holders.size === 0 ? size.brokers : 0)
    for (let brokerId = current; brokerId < size.brokers; brokerId++) {
      if (brokers.has(brokerId)) continue
      const { namespace, uid } = cluster.metadata
      const isNew = (await this.#api.get(VOLUME_CLAIM, claimRef(cluster, brokerId))) === undefined
      const annotations = { [FILL_ANNOTATION]: 'true', ...(isNew && { [NEW_VOLUME_ANNOTATION]: uid }) }
      const metadata = { namespace, name: brokerObjectName(brokerId), annotations }
      await this.#store.create({ kind: 'Broker', metadata, spec: { brokerId } })
    }
  }

  /** Begins the drains that the plan asks for, and ends those that it does not ask for any more. Errors: StoreError. */
  async drain({ brokers }: ClusterView, { drainFrom }: ClusterSize): Promise<void> {
    for (const broker of brokers.values()) {
      const { spec, metadata } = broker
      const isOurs = metadata.annotations?.[SCALE_IN_ANNOTATION] !== undefined
      if (spec.brokerId >= drainFrom && spec.drain !== true) {
        await this.#patch(broker, [
          ...annotate(metadata, SCALE_IN_ANNOTATION, 'true'),
          { op: 'add', path: '/spec/drain', value: true },
        ])
      } else if (spec.brokerId < drainFrom && isOurs) {
        await this.#patch(broker, [
          { op: 'remove', path: annotationPointer(SCALE_IN_ANNOTATION) },
          // It gets back as much as it has given away.
          ...annotate(metadata, FILL_ANNOTATION, 'true'),
          ...(spec.drain === undefined ? [] : [{ op: 'remove', path: '/spec/drain' } as const]),
        ])
      }
    }
  }

  /** Call after {@link drain}, so that the replicas of the leaving brokers are the ones to go. Errors: StoreError. */
  async shrinkInternalTopics({ brokers, drainFrom }: ClusterSize): Promise<void> {
    if (drainFrom === brokers) return
    for (const topic of await readManagedTopics(this.#store)) {
      if (topic.spec.replicas > drainFrom) await resizeInternalTopic(this.#store, topic, drainFrom, drainFrom)
    }
  }

  /**
   * Removes Lease, LoadReport and Broker of those whose pods are gone for good, and the volume if the Cluster says so or it was never used.
   * Errors: StoreError.
   */
  async removeGone({ cluster, statefulSet, brokers, pods, holders }: ClusterView, size: ClusterSize): Promise<void> {
    if (statefulSet?.spec.replicas === undefined) return
    // Those that are wanted, and only have no pod yet, are not gone.
    const count = Math.max(statefulSet.spec.replicas, size.brokers)
    const { namespace } = cluster.metadata
    for (const [brokerId, broker] of brokers) {
      if (brokerId < count || pods.has(brokerId) || holders.has(brokerId)) continue
      await this.#deleteClaim(cluster, broker)
      await ignoringAbsence(this.#store.delete('Lease', { namespace, name: leaseName(brokerId) }))
      await ifServed(this.#store.delete('LoadReport', refOf(broker)))
      const { uid, resourceVersion } = broker.metadata
      await ignoringAbsence(this.#store.delete('Broker', refOf(broker), { uid, resourceVersion }))
    }
  }

  async #deleteClaim(cluster: Cluster, broker: Broker): Promise<void> {
    const ref = claimRef(cluster, broker.spec.brokerId)
    const claim = await this.#api.get(VOLUME_CLAIM, ref)
    if (claim?.metadata.deletionTimestamp !== undefined || claim === undefined) return
    const isUnused = hasNeverStarted(cluster, broker) && wasProvisionedEmpty(claim)
    if (cluster.spec.storage.deletionPolicy !== 'Delete' && !isUnused) return
    await ignoringAbsence(this.#api.delete(VOLUME_CLAIM, ref, { preconditions: { uid: claim.metadata.uid } }))
  }

  async #patch(broker: Broker, operations: readonly PatchOperation[]): Promise<void> {
    const { resourceVersion } = broker.metadata
    const test = { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion } as const
    await this.#store.patch('Broker', refOf(broker), [test, ...operations])
  }
}

/** Whether the broker was added without a PVC, and has never registered, which it does before it stores a record. */
function hasNeverStarted(cluster: Cluster, { metadata, spec, status }: Broker): boolean {
  const isNew = metadata.annotations?.[NEW_VOLUME_ANNOTATION] === cluster.metadata.uid
  return isNew && (spec.directoryId ?? status?.incarnation ?? status?.acknowledged) === undefined
}

function isDrained(broker: Broker): boolean {
  return broker.status?.conditions?.some(({ type, status }) => type === DRAINED_CONDITION && status === 'True') ?? false
}

async function ignoringAbsence(deletion: Promise<void>): Promise<void> {
  try {
    await deletion
  } catch (error) {
    if (!(error instanceof StoreError) || error.reason !== 'NotFound') throw error
  }
}
