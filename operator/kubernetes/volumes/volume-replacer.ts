/**
 * Replaces the brokers' volumes, one at a time: for another StorageClass, or because a local volume's node is gone. The Cluster's
 * status records each step before it is taken, and every step can be repeated.
 *
 *  1. Stopping: the PersistentVolume gets the reclaim policy Retain, and the broker is held down (`pod-hold.ts`). The PVC is deleted
 *     if a consistent read then still finds no obstacle. Otherwise the broker returns as after a restart.
 *  2. Copying: the StatefulSet creates a PVC and a pod. Once the broker is in all its ISRs, the former volume gets its policy back.
 *  3. Reverting, if the broker does not register from the new volume: it is held down, and the new PVC is deleted.
 *  4. Reattaching: the former volume is reserved for the next PVC, which the StatefulSet creates with the former class.
 *
 * A lost node's volume takes only step 1, and stays retained: a deleted Node can register again.
 */
import type { Clock } from '../../../common/clock.ts'
import type { Cluster } from '../../../crds/types/cluster.ts'
import { refOf } from '../../../crds/types/resource.ts'
import type { VolumeReplacement } from '../../../crds/types/volume-replacement.ts'
import { annotate } from '../../../store/annotations.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import type { PatchOperation, ResourceStore } from '../../../store/resource-store.ts'
import type { SliceCache } from '../../controllers/slice-cache.ts'
import type { ClusterProblem } from '../../resources/cluster-problem.ts'
import { claimRef, podName } from '../../resources/names.ts'
import { globalRef, isPodReady, VOLUME, VOLUME_CLAIM, type Volume, type VolumeClaim } from '../api.ts'
import { hasWantedSize, readCluster, type ClusterView } from '../cluster-view.ts'
import type { Events } from '../events.ts'
import { excerpt } from '../excerpt.ts'
import type { Finding } from '../finding.ts'
import { holdDown, isHeldDown, releasePods } from './pod-hold.ts'
import { findObstacle, hasCaughtUp, isLost, ledByNoOther } from './replacement-gate.ts'
import { isUnbound, requestOf } from './unused-claims.ts'
import { isLess } from './volumes.ts'

export interface VolumeReplacerOptions {
  readonly api: ApiClient
  readonly store: ResourceStore
  readonly slices: SliceCache
  readonly clock: Clock
  readonly events: Events
}

export interface Replacing {
  /** For `status.volumeReplacement`. */
  readonly record?: VolumeReplacement | undefined
  /** `ReplacingVolumes`. */
  readonly condition: Finding
  /** The record's broker is to stay down. */
  readonly holdsPod?: boolean
}

/** `held`: the spec is not applied, or the metadata is being recovered. `rolling`: pods are not as the spec says yet. */
export type Rollout = 'held' | 'rolling' | 'done'

interface Subject {
  readonly view: ClusterView
  readonly rollout: Rollout
  readonly record: VolumeReplacement
  readonly claim: VolumeClaim | undefined
  /** The former one. */
  readonly volume: Volume | undefined
}

/** For a broker to stop, and again to register from its new volume. */
const STEP_MINUTES = 10
/** On a PVC that is kept after all. Writing it fails a deletion that is still on its way. */
const KEPT_ANNOTATION = 'ottla.dev/kept-at'
const HELD = {
  reason: 'ReplacementHeld',
  message: 'the Cluster is paused, stopped or recovering, or its spec is refused',
}
const CANCELLED = { reason: 'ReplacementCancelled', message: 'the replacement is no longer wanted' }
const BUSY = { reason: 'WaitingForBrokers', message: 'not all brokers are ready and up to date' }

/** The Cluster with the claim template that the former volume satisfies, while that is reattached. Pure. */
export function withFormerClaims(cluster: Cluster): Cluster {
  const { spec, status } = cluster
  if (status?.volumeReplacement?.step !== 'Reattaching') return cluster
  const { size, storageClassName } = status.volumeReplacement.former
  return { ...cluster, spec: { ...spec, storage: { ...spec.storage, size, storageClassName } } }
}

export class VolumeReplacer {
  readonly #options: VolumeReplacerOptions

  constructor(options: VolumeReplacerOptions) {
    this.#options = options
  }

  /** Undefined unless the Cluster asks for replacements, or one is under way. Errors: StoreError. */
  async reconcile(view: ClusterView, rollout: Rollout): Promise<Replacing | undefined> {
    const record = view.cluster.status?.volumeReplacement
    const isIdle = record === undefined || record.step === 'Failed'
    let next: Replacing | undefined
    try {
      next = isIdle ? await this.#choose(view, rollout) : await this.#advance(view, rollout, record)
    } catch (error) {
      if (!isRefusal(error)) throw error
      const message = `replacing volumes needs the rights that the chart grants with operator.manageVolumes=true: ${excerpt(error.message)}`
      next = { record, condition: { status: 'False', reason: 'VolumesForbidden', message } }
    }
    const held = next?.holdsPod === true ? record?.brokerId : undefined
    await releasePods(
      this.#options.api,
      [...view.pods].flatMap(([brokerId, pod]) => (brokerId === held ? [] : [pod])),
    )
    return next
  }

  /** Lost brokers come first. A broker with an obstacle does not hold up the others. */
  async #choose(view: ClusterView, rollout: Rollout): Promise<Replacing | undefined> {
    const { cluster, brokers, pods } = view
    const { healing, storage } = cluster.spec
    if (healing === undefined && storage.replaceVolumes !== true) return undefined
    const last = cluster.status?.volumeReplacement
    const failed = last?.generation === cluster.metadata.generation ? last : undefined
    const ids = [...brokers.keys()].filter((id) => id < cluster.spec.brokers).sort((a, b) => b - a)
    const lost = ids.filter((id) => healing !== undefined && isLost(brokers.get(id)))
    const others = storage.replaceVolumes === true && failed === undefined ? ids.filter((id) => !lost.includes(id)) : []
    const isCalm =
      rollout === 'done' && hasWantedSize(view) && pods.size === ids.length && [...pods.values()].every(isPodReady)
    let waiting: Finding | undefined
    for (const brokerId of [...lost, ...others]) {
      const found = await this.#describe(view, brokerId, lost.includes(brokerId) ? 'NodeLost' : 'StorageClass')
      if (found === undefined || !isWanted(view, found.record) || found.record.cause === failed?.cause) continue
      const { record, volume } = found
      const isDue = record.cause === 'NodeLost' || (isCalm && templateClass(view) === storage.storageClassName)
      const obstacle =
        rollout === 'held' ? HELD : isDue ? await findObstacle(this.#options, view, record, volume) : BUSY
      if (obstacle === undefined) return at(cluster, record)
      waiting ??= kept(cluster, record, obstacle)
      if (obstacle === HELD || obstacle === BUSY) break
    }
    if (waiting !== undefined) return { record: failed, condition: waiting }
    if (failed !== undefined) return at(cluster, failed)
    // So that missing rights show before a node is lost.
    if (others.length === 0) await this.#describe(view, 0, 'NodeLost')
    return { condition: { status: 'False', reason: 'VolumesCurrent', message: 'no volume needs to be replaced' } }
  }

  async #describe(
    { cluster, brokers }: ClusterView,
    brokerId: number,
    cause: VolumeReplacement['cause'],
  ): Promise<{ record: VolumeReplacement; volume: Volume } | undefined> {
    const { api } = this.#options
    const claim = await api.get(VOLUME_CLAIM, claimRef(cluster, brokerId))
    const volumeName = claim?.spec.volumeName ?? ''
    const volume = volumeName === '' ? undefined : await api.get(VOLUME, globalRef(volumeName))
    if (!isStaying(claim) || volume?.spec.claimRef?.uid !== claim.metadata.uid) return undefined
    const { storageClassName = '', persistentVolumeReclaimPolicy: reclaimPolicy = 'Retain', capacity } = volume.spec
    const size = (isLess(capacity?.['storage'], requestOf(claim)) ? capacity?.['storage'] : requestOf(claim)) ?? ''
    const directoryId = brokers.get(brokerId)?.status?.directoryId ?? ''
    const former = { claimUid: claim.metadata.uid, volumeName, storageClassName, size, reclaimPolicy, directoryId }
    const { generation } = cluster.metadata
    return { record: { brokerId, cause, step: 'Stopping', since: this.#now(), generation, former }, volume }
  }

  async #advance(view: ClusterView, rollout: Rollout, record: VolumeReplacement): Promise<Replacing> {
    const { api } = this.#options
    const claim = await api.get(VOLUME_CLAIM, claimRef(view.cluster, record.brokerId))
    const volume = await api.get(VOLUME, globalRef(record.former.volumeName))
    const subject = { view, rollout, record, claim, volume }
    if (record.step === 'Stopping') return await this.#stop(subject)
    if (!view.brokers.has(record.brokerId)) return this.#end(subject, 'Retain')
    if (isStaying(claim) && claim.spec.volumeName === record.former.volumeName) {
      if (volume?.spec.claimRef?.uid !== claim.metadata.uid) return at(view.cluster, record)
      await this.#setPolicy(volume, record.former.reclaimPolicy)
      return this.#enter(subject, 'Failed', record.failure ?? 'the former volume was reattached')
    }
    return record.step === 'Copying' ? await this.#copy(subject) : await this.#revert(subject)
  }

  async #stop(subject: Subject): Promise<Replacing> {
    const { view, rollout, record, claim, volume } = subject
    const { brokerId, former } = record
    const proceed = (): Replacing =>
      record.cause === 'NodeLost' ? this.#end(subject, 'Retain') : this.#enter(subject, 'Copying')
    if (!isStaying(claim) || claim.metadata.uid !== former.claimUid || volume === undefined) return proceed()
    const keep = async (outcome: Replacing): Promise<Replacing> => {
      await this.#patch(claim, annotate(claim.metadata, KEPT_ANNOTATION, this.#now()))
      await this.#setPolicy(volume, former.reclaimPolicy)
      return outcome
    }
    const fresh = await this.#read(view)
    const obstacle =
      rollout === 'held'
        ? HELD
        : isWanted(fresh, record)
          ? await findObstacle(this.#options, fresh, record, volume)
          : CANCELLED
    if (obstacle !== undefined) return await keep({ condition: kept(view.cluster, record, obstacle) })
    if (volume.spec.persistentVolumeReclaimPolicy !== 'Retain') {
      await this.#setPolicy(volume, 'Retain')
      return this.#enter(subject, 'Stopping')
    }
    // The pod as it was before the slices were read.
    const pod = view.pods.get(brokerId)
    const isDown = pod !== undefined && isHeldDown(pod) && fresh.pods.get(brokerId)?.metadata.uid === pod.metadata.uid
    if (!isDown || fresh.isLive(brokerId) || ledByNoOther(fresh, brokerId).length > 0) {
      if (record.cause === 'NodeLost' || !this.#isLate(record)) return await this.#holdDown(fresh, record)
      const failure = `it did not stop within ${STEP_MINUTES} minutes. Check its node and its PodDisruptionBudgets`
      return await keep(this.#enter(subject, 'Failed', failure))
    }
    try {
      await this.#delete(claim)
    } catch (error) {
      if (!isRefusal(error) && !(error instanceof ApiError && error.reason === 'Invalid')) throw error
      return await keep(this.#enter(subject, 'Failed', `its PVC cannot be deleted: ${excerpt(error.message)}`))
    }
    return proceed()
  }

  async #copy(subject: Subject): Promise<Replacing> {
    const { view, rollout, record, claim, volume } = subject
    const { brokerId, former } = record
    if (!hasRegistered(view, record)) {
      const failure = this.#whyRevert(subject)
      const canRevert = rollout !== 'held' && volume !== undefined && claim?.metadata.uid !== former.claimUid
      return failure !== undefined && canRevert ? this.#enter(subject, 'Reverting', failure) : at(view.cluster, record)
    }
    if (isLost(view.brokers.get(brokerId)) && this.#isLate(record)) return this.#end(subject, 'Retain')
    if (!hasCaughtUp(view, brokerId) || !hasCaughtUp(await this.#read(view), brokerId)) return at(view.cluster, record)
    // Someone may have bound it elsewhere since.
    if (volume?.spec.claimRef?.uid === former.claimUid) await this.#setPolicy(volume, former.reclaimPolicy)
    // As when a webhook sets the class. Going on would replace volumes for ever.
    if (claim?.spec.storageClassName === former.storageClassName)
      return this.#enter(subject, 'Failed', 'its new PVC has the former StorageClass')
    return this.#end(subject, former.reclaimPolicy)
  }

  #whyRevert({ view, record }: Subject): string | undefined {
    if (!isWanted(view, record)) return CANCELLED.message
    if (ledByNoOther(view, record.brokerId).length > 0) return 'some of its partitions lost their leader'
    if (!this.#isLate(record)) return undefined
    return `it did not start on a new volume within ${STEP_MINUTES} minutes. See the Events of its pod and PVC`
  }

  async #revert(subject: Subject): Promise<Replacing> {
    const { view, rollout, record, claim, volume } = subject
    const { cluster } = view
    const reservation = claimRef(cluster, record.brokerId)
    if (volume === undefined || hasRegistered(view, record)) {
      if (volume?.spec.claimRef !== undefined && volume.spec.claimRef.uid === undefined)
        await this.#patch(volume, [{ op: 'add', path: '/spec/claimRef/uid', value: record.former.claimUid }])
      return this.#enter(subject, 'Copying')
    }
    if (rollout === 'held') return at(cluster, record)
    if (record.step === 'Reattaching') {
      const isAstray = isStaying(claim) && (!isUnbound(claim) || this.#isLate(record))
      if (isAstray) return this.#enter(subject, 'Reverting')
      return {
        ...at(cluster, record),
        holdsPod: templateClass(view) !== record.former.storageClassName && !this.#isLate(record),
      }
    }
    const pod = view.pods.get(record.brokerId)
    if (pod !== undefined && !isHeldDown(pod)) return await this.#holdDown(view, record)
    if (isStaying(claim)) await this.#delete(claim)
    // Until it is gone, an unbound PVC would take the reserved volume with it.
    if (claim !== undefined && isUnbound(claim)) return { ...at(cluster, record), holdsPod: true }
    await this.#patch(volume, [{ op: 'add', path: '/spec/claimRef', value: reservation }])
    return { ...this.#enter(subject, 'Reattaching'), holdsPod: true }
  }

  async #holdDown({ cluster, pods }: ClusterView, record: VolumeReplacement): Promise<Replacing> {
    const pod = pods.get(record.brokerId)
    if (pod !== undefined) await holdDown(this.#options.api, pod)
    return { ...at(cluster, record), holdsPod: true }
  }

  #enter({ view, record }: Subject, step: VolumeReplacement['step'], failure?: string): Replacing {
    const next = at(view.cluster, { ...record, step, since: this.#now(), ...(failure !== undefined && { failure }) })
    this.#options.events.tell(view.cluster, {
      type: step === 'Stopping' || step === 'Copying' ? 'Normal' : 'Warning',
      ...next.condition,
    })
    return next
  }

  #end({ view: { cluster }, record }: Subject, reclaimPolicy: string): Replacing {
    const fate = reclaimPolicy === 'Retain' ? 'is kept until you delete it' : 'is deleted by its reclaim policy'
    const message = `${podName(cluster, record.brokerId)} no longer uses PersistentVolume ${record.former.volumeName}, which ${fate}`
    const condition = { status: 'True', reason: 'VolumeReplaced', message } as const
    this.#options.events.tell(cluster, { type: 'Normal', ...condition })
    return { condition }
  }

  /** A consistent read (R7), which includes entries whose key is in two slices. */
  async #read({ cluster }: ClusterView): Promise<ClusterView> {
    const { api, store, slices } = this.#options
    const read = await slices.read()
    const entries = [...read.slices()].flatMap(({ spec }) => Object.entries(spec.entries))
    const view = await readCluster(api, store, cluster, read)
    return { ...view, entriesOf: (brokerId) => entries.filter(([, { replicas }]) => replicas.includes(brokerId)) }
  }

  async #setPolicy(volume: Volume, value: string): Promise<void> {
    if (volume.spec.persistentVolumeReclaimPolicy === value) return
    await this.#patch(volume, [{ op: 'add', path: '/spec/persistentVolumeReclaimPolicy', value }])
  }

  async #patch(object: Volume | VolumeClaim, operations: readonly PatchOperation[]): Promise<void> {
    const test = { op: 'test', path: '/metadata/resourceVersion', value: object.metadata.resourceVersion } as const
    if (object.kind === VOLUME.kind)
      await this.#options.api.patch(VOLUME, globalRef(object.metadata.name), [test, ...operations])
    else await this.#options.api.patch(VOLUME_CLAIM, refOf(object), [test, ...operations])
  }

  async #delete(claim: VolumeClaim): Promise<void> {
    const { uid, resourceVersion } = claim.metadata
    await this.#options.api.delete(VOLUME_CLAIM, refOf(claim), { preconditions: { uid, resourceVersion } })
  }

  #isLate({ since }: VolumeReplacement): boolean {
    return this.#options.clock.wallMs() - Date.parse(since) > STEP_MINUTES * 60_000
  }

  #now(): string {
    return new Date(this.#options.clock.wallMs()).toISOString()
  }
}

function isWanted(
  { cluster: { spec }, brokers }: ClusterView,
  { brokerId, cause, former }: VolumeReplacement,
): boolean {
  if (cause === 'NodeLost') return spec.healing !== undefined && isLost(brokers.get(brokerId))
  const { replaceVolumes, storageClassName = former.storageClassName } = spec.storage
  return replaceVolumes === true && storageClassName !== former.storageClassName
}

/** From another volume than the former. A broker registers before it stores a record. */
function hasRegistered({ brokers }: ClusterView, { brokerId, former }: VolumeReplacement): boolean {
  return (brokers.get(brokerId)?.status?.directoryId ?? former.directoryId) !== former.directoryId
}

function templateClass({ statefulSet }: ClusterView): string | undefined {
  return statefulSet?.spec.volumeClaimTemplates?.[0]?.spec?.storageClassName
}

function isStaying(claim: VolumeClaim | undefined): claim is VolumeClaim & { metadata: { deletionTimestamp?: never } } {
  return claim !== undefined && claim.metadata.deletionTimestamp === undefined
}

function isRefusal(error: unknown): error is ApiError & { status: 403 } {
  return error instanceof ApiError && error.status === 403
}

function kept(cluster: Cluster, { brokerId }: VolumeReplacement, { reason, message }: ClusterProblem): Finding {
  return { status: 'False', reason, message: `${podName(cluster, brokerId)} keeps its volume: ${message}` }
}

/** The record with the condition for its step. */
function at(cluster: Cluster, record: VolumeReplacement): Replacing {
  const { step, failure = '', former } = record
  const pod = podName(cluster, record.brokerId)
  const reverting = {
    reason: 'RevertingVolume',
    message: `${pod} returns to PersistentVolume ${former.volumeName}: ${failure}`,
  }
  const texts = {
    Stopping: { reason: 'StoppingBroker', message: `${pod} is stopped to get a new volume` },
    Copying: { reason: 'CopyingReplicas', message: `${pod} starts on a new volume, and copies its replicas` },
    Reverting: reverting,
    Reattaching: reverting,
    Failed: { reason: 'ReplacementFailed', message: `${pod}: ${failure}. Any change of the spec tries again` },
  }
  return { record, condition: { status: step === 'Failed' ? 'False' : 'True', ...texts[step] } }
}
