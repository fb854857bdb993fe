/**
 * Expands the PVCs of a Cluster with `spec.storage.maxSize`, as `planner/volume-growth.ts` decides. Only the samples for the growth
 * rate are in memory: a step is recorded on its PVC, and each broker's size in the Cluster's status.
 */
import type { Clock } from '../../../common/clock.ts'
import { healthReportOf, type HealthReport, type VolumeUsage } from '../../../crds/rules/health-report.ts'
import { leaseName } from '../../../crds/types/lease.ts'
import { NO_LEADER } from '../../../crds/types/partition-slice.ts'
import { refOf, type Condition } from '../../../crds/types/resource.ts'
import { annotate } from '../../../store/annotations.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { decideGrowth, growthRate, sustainedRate, withSample, type UsageSample } from '../../planner/volume-growth.ts'
import type { ClusterProblem } from '../../resources/cluster-problem.ts'
import { podName } from '../../resources/names.ts'
import { quantityText, quantityValue } from '../../resources/quantity.ts'
import { VOLUME_CLAIM, type VolumeClaim } from '../api.ts'
import type { ClusterView } from '../cluster-view.ts'
import type { Events } from '../events.ts'
import { excerpt } from '../excerpt.ts'
import type { Incident } from '../incidents.ts'
import { readClaims } from './new-claims.ts'
import { requestOf } from './unused-claims.ts'
import { EXPANDED_ANNOTATION } from './volumes.ts'

export const VOLUMES_EXPANDABLE = 'VolumesExpandable'

export interface VolumeExpanderOptions {
  readonly api: ApiClient
  readonly store: ResourceStore
  readonly clock: Clock
  readonly events: Events
}

export interface VolumeGrowth {
  readonly condition: Pick<Condition, 'status' | 'reason' | 'message'>
  /** For `status.volumeSizes`. */
  readonly sizes: Readonly<Record<string, string>>
  /** Volumes that need to grow and cannot. They leave the Cluster ready, as its brokers still serve. */
  readonly incidents: readonly Incident[]
}

interface Volume {
  readonly brokerId: number
  readonly claim: VolumeClaim
  readonly capacityBytes: number
  readonly maxBytes: number
  readonly expectedBytes: number
  readonly usage: VolumeUsage | undefined
}

const GIB = 2 ** 30
const HOUR_MS = 3_600_000
const MAX_LISTED = 3

export class VolumeExpander {
  readonly #options: VolumeExpanderOptions
  /** By broker id. A new PVC or capacity starts a new series, as a larger file system reserves more blocks. */
  readonly #series = new Map<number, { readonly key: string; readonly samples: readonly UsageSample[] }>()

  constructor(options: VolumeExpanderOptions) {
    this.#options = options
  }

  /** Undefined without `maxSize`. Errors: StoreError. */
  async reconcile(view: ClusterView): Promise<VolumeGrowth | undefined> {
    const { api, events } = this.#options
    const { cluster, statefulSet, pods } = view
    const maxBytes = quantityValue(cluster.spec.storage.maxSize ?? '')
    if (maxBytes === undefined) return undefined
    const claims = await readClaims(api, cluster, Math.max(cluster.spec.brokers, statefulSet?.spec.replicas ?? 0))
    const recorded = cluster.status?.volumeSizes ?? {}
    const [smallestBytes = 0] = Object.values(recorded)
      .map((size) => quantityValue(size) ?? 0)
      .sort((a, b) => a - b)
    const sizes: Record<string, string> = {}
    const incidents: Incident[] = []
    const unreported: string[] = []
    for (const [brokerId, claim] of claims.entries()) {
      const pod = podName(cluster, brokerId)
      const expectedBytes = quantityValue(recorded[brokerId] ?? '') ?? smallestBytes
      const capacityBytes = quantityValue(claim?.status?.capacity?.['storage'] ?? '')
      const knownBytes = Math.min(maxBytes, Math.max(expectedBytes, capacityBytes ?? 0))
      if (knownBytes > 0) sizes[brokerId] = quantityText(knownBytes)
      if (claim === undefined || capacityBytes === undefined || claim.metadata.deletionTimestamp !== undefined) continue
      const report = await this.#reportOf(view, brokerId)
      if (report !== undefined && report.volume === undefined) unreported.push(pod)
      const volume = { brokerId, claim, capacityBytes, maxBytes, expectedBytes, usage: report?.volume }
      const problem = await this.#grow(view, volume)
      if (problem === undefined) continue
      events.tell(cluster, { type: 'Warning', ...problem })
      incidents.push({ ...problem, kind: 'volume', brokerId, pod, node: pods.get(brokerId)?.spec.nodeName ?? '' })
    }
    return { condition: conditionOf(incidents, unreported), sizes, incidents }
  }

  /**
   * Only from the current pod: an earlier one may have had another volume. The last report of a process that has ended still
   * counts, since a full disk may be the cause. It leads to one step at most, because its file system never grows.
   */
  async #reportOf({ brokers, pods }: ClusterView, brokerId: number): Promise<HealthReport | undefined> {
    const { store } = this.#options
    const { incarnation, podUid } = brokers.get(brokerId)?.status ?? {}
    if (incarnation === undefined || podUid === undefined || podUid !== pods.get(brokerId)?.metadata.uid)
      return undefined
    const lease = await store.get('Lease', { namespace: store.namespace, name: leaseName(brokerId) })
    return healthReportOf(lease, incarnation)
  }

  /** Returns what keeps the volume from growing, if it needs to. Its message has no figure that changes with each report. */
  async #grow(view: ClusterView, volume: Volume): Promise<ClusterProblem | undefined> {
    const { brokerId, claim, capacityBytes, maxBytes, expectedBytes, usage } = volume
    const requestBytes = quantityValue(requestOf(claim) ?? '') ?? 0
    const samples = this.#measure(view, volume)
    const bytesPerMs = growthRate(samples)
    const decision = decideGrowth({ ...volume, requestBytes, bytesPerMs, sustainedBytesPerMs: sustainedRate(samples) })
    const subject = `PVC ${claim.metadata.name} of ${quantityText(capacityBytes)}`
    if (decision.type === 'atMaxSize') {
      const message = `${subject} is filling, and its file system has reached spec.storage.maxSize (${quantityText(maxBytes)}). Raise that, reduce retention or add brokers.`
      return { reason: 'VolumeAtMaxSize', message }
    }
    if (decision.type === 'fileSystemTooSmall' && view.isLive(brokerId)) {
      const message = `${subject} is filling, and its file system is much smaller than that. If this lasts, delete the pod, or check the storage driver.`
      return { reason: 'FileSystemNotExpanded', message }
    }
    if (decision.type !== 'expand') return undefined
    let problem: ClusterProblem | undefined
    for (const bytes of decision.sizes) {
      const size = quantityText(bytes)
      const outcome = await this.#request(claim, size)
      if (outcome === 'changed') return undefined
      if (outcome === 'accepted') {
        const cause =
          bytes > expectedBytes && usage !== undefined
            ? describeUsage(usage, bytesPerMs)
            : "the broker's replicas may need as much as its former volume, or the smallest of the others"
        const message = `expanding ${subject} to ${size}${bytes === maxBytes ? ', which is spec.storage.maxSize' : ''}: ${cause}`
        this.#options.events.tell(view.cluster, { type: 'Normal', reason: 'VolumeExpanding', message })
        return undefined
      }
      const message = `${subject} cannot be expanded to ${size}: ${excerpt(outcome.message)}. Check allowVolumeExpansion of its StorageClass, the namespace's ResourceQuotas and LimitRanges, and admission webhooks.`
      problem = { reason: 'VolumeExpansionRefused', message }
    }
    return problem
  }

  /** Copying replicas is fast and ends by itself, so it says nothing about growth. */
  #measure({ entries }: ClusterView, { brokerId, claim, capacityBytes, usage }: Volume): readonly UsageSample[] {
    const isCopying = entries.some(
      ([, { leader, replicas, isr }]) => leader !== NO_LEADER && replicas.includes(brokerId) && !isr.includes(brokerId),
    )
    if (isCopying) this.#series.delete(brokerId)
    if (isCopying || usage === undefined) return []
    const key = `${claim.metadata.uid} ${capacityBytes}`
    const known = this.#series.get(brokerId)
    const sample = { atMs: this.#options.clock.monotonicMs(), usedBytes: usage.totalBytes - usage.freeBytes }
    const samples = withSample(known?.key === key ? known.samples : [], sample)
    this.#series.set(brokerId, { key, samples })
    return samples
  }

  /** `changed`: someone else wrote the PVC since it was read, perhaps with a larger request. Errors: StoreError. */
  async #request(claim: VolumeClaim, size: string): Promise<'accepted' | 'changed' | ApiError> {
    const { api } = this.#options
    const { resourceVersion } = claim.metadata
    try {
      await api.patch(VOLUME_CLAIM, refOf(claim), [
        { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion },
        { op: 'add', path: '/spec/resources/requests/storage', value: size },
        ...annotate(claim.metadata, EXPANDED_ANNOTATION, size),
      ])
      return 'accepted'
    } catch (error) {
      if ((await api.get(VOLUME_CLAIM, refOf(claim)))?.metadata.resourceVersion !== resourceVersion) return 'changed'
      // 403: the StorageClass, a quota or a LimitRange. 400 and 422: validation, or an admission policy. 500: a webhook is down.
      if (error instanceof ApiError && [400, 403, 422, 500].some((status) => status === error.status)) return error
      throw error
    }
  }
}

function describeUsage({ freeBytes }: VolumeUsage, bytesPerMs: number | undefined): string {
  const free = `${(freeBytes / GIB).toFixed(1)} GiB are free`
  return bytesPerMs === undefined
    ? free
    : `${free}, and it fills by ${((bytesPerMs * HOUR_MS) / GIB).toFixed(1)} GiB an hour`
}

function conditionOf(incidents: readonly Incident[], unreported: readonly string[]): VolumeGrowth['condition'] {
  const [first] = incidents
  if (first !== undefined) {
    const listed = incidents.slice(0, MAX_LISTED).map(({ message }) => message)
    const more = incidents.length > MAX_LISTED ? [`And ${incidents.length - MAX_LISTED} more.`] : []
    return { status: 'False', reason: first.reason, message: [...listed, ...more].join(' ') }
  }
  const [pod] = unreported
  if (pod !== undefined) {
    const message = `${pod} does not report its free space, so its volume is not expanded. Upgrade the brokers' image.`
    return { status: 'Unknown', reason: 'UsageNotReported', message }
  }
  return { status: 'True', reason: 'NoObstacle', message: 'no volume expansion is blocked' }
}
