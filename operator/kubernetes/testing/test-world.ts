import { silentLogger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { brokerObjectName, DRAINED_CONDITION } from '../../../crds/types/broker.ts'
import type { Cluster, ClusterSpec } from '../../../crds/types/cluster.ts'
import { createKubernetesStore, type KubernetesStore } from '../../../store/kubernetes/kubernetes-store.ts'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { refOf, type Condition } from '../../../crds/types/resource.ts'
import type { OwnerReference } from '../../resources/kubernetes-object.ts'
import { claimRef, selectorLabels } from '../../resources/names.ts'
import { testCluster } from '../../resources/testing/test-cluster.ts'
import { CLUSTER, EVENT, POD, STATEFUL_SET, VOLUME_CLAIM, type VolumeClaim } from '../api.ts'
import { ClusterController, type ClusterControllerOptions } from '../cluster/cluster-controller.ts'
import { Events } from '../events.ts'
import { FakeApi } from './fake-api.ts'
import { SliceCache } from '../../controllers/slice-cache.ts'

const NAMESPACE = 'kafka'
export const MISSING_IMAGE = 'ottla:missing'

/**
 * A Cluster controller in a world that answers: {@link settle} does what the StatefulSet controller, kubelets and brokers do.
 */
export class TestWorld {
  readonly api = new FakeApi()
  readonly time = new ManualTime()
  readonly store: KubernetesStore
  controller: ClusterController
  /** Where pods are placed that are made from now on. */
  nodeName: string | undefined
  /** Brokers whose pods never start. */
  readonly unschedulable = new Set<number>()
  readonly #options: Partial<ClusterControllerOptions>

  constructor(spec: Partial<ClusterSpec> = {}, options: Partial<ClusterControllerOptions> = {}) {
    this.#options = options
    this.store = createKubernetesStore({ client: this.api, namespace: NAMESPACE, logger: silentLogger })
    this.controller = this.#begin(testCluster(spec))
  }

  /** The Cluster is deleted and made anew, for whose controller the next look is. */
  async replaceCluster(): Promise<void> {
    const { metadata, ...cluster } = await this.cluster()
    this.controller = this.#begin({ ...cluster, metadata: { ...metadata, uid: `after-${metadata.uid}` } })
  }

  async restartOperator(): Promise<void> {
    this.controller = this.#begin(await this.cluster())
  }

  #begin(cluster: Cluster): ClusterController {
    const shared = { api: this.api, clock: this.time, random: new SeededRandom(3), logger: silentLogger }
    this.api.put(CLUSTER, cluster)
    return new ClusterController({
      ...shared,
      store: this.store,
      slices: new SliceCache(this.store),
      cluster: cluster.metadata,
      events: new Events({ ...shared, instance: 'operator' }),
      defaultImage: 'ottla:1',
      namespaces: undefined,
      ...this.#options,
    })
  }

  async cluster(): Promise<Cluster> {
    const cluster = await this.api.get(CLUSTER, { namespace: NAMESPACE, name: 'ottla' })
    if (cluster === undefined) throw new Error('there is no Cluster')
    return cluster
  }

  async change(spec: Partial<ClusterSpec>): Promise<void> {
    const cluster = await this.cluster()
    const metadata = { ...cluster.metadata, generation: cluster.metadata.generation + 1 }
    this.api.put(CLUSTER, { ...cluster, metadata, spec: { ...cluster.spec, ...spec } })
  }

  /** Reason of a condition of the Cluster. */
  async reason(type: string): Promise<string | undefined> {
    return (await this.#condition(type))?.reason
  }

  async message(type: string): Promise<string> {
    return (await this.#condition(type))?.message ?? ''
  }

  /** How often something was told of the Cluster. */
  async eventCount(reason: string): Promise<number> {
    const events = (await this.api.list(EVENT)).items as readonly { readonly reason?: string }[]
    return events.filter((event) => event.reason === reason).length
  }

  /** Pods that the world was asked to evict, in order. */
  evictions(): string[] {
    return this.api.writes.flatMap((write) => /^EVICT pods\/(.*)/.exec(write)?.slice(1) ?? [])
  }

  /** The volumes of these brokers are there, with so much space. */
  giveVolumes(ordinals: readonly number[], size: string, ownerReferences: readonly OwnerReference[] = []): void {
    for (const ordinal of ordinals) {
      const metadata = { namespace: NAMESPACE, name: `data-ottla-${ordinal}`, uid: `claim-${ordinal}`, generation: 1 }
      const spec = { resources: { requests: { storage: size } } }
      const status = { phase: 'Bound', capacity: { storage: size } }
      this.api.put(VOLUME_CLAIM, { metadata: { ...metadata, ownerReferences }, spec, status })
    }
  }

  /** A PVC as the StatefulSet creates it. It is bound if `more` has a `volumeName`. */
  async giveClaim(ordinal: number, size: string, more: VolumeClaim['spec'] = {}): Promise<void> {
    const cluster = await this.cluster()
    const created = { uid: `claim-${ordinal}`, generation: 1, creationTimestamp: '2026-01-01T00:00:00Z' }
    this.api.put(VOLUME_CLAIM, {
      metadata: { ...claimRef(cluster, ordinal), ...created, labels: selectorLabels(cluster) },
      spec: { resources: { requests: { storage: size } }, ...more },
      status: { phase: more.volumeName === undefined ? 'Pending' : 'Bound' },
    })
  }

  async volumeSize(ordinal: number): Promise<string | undefined> {
    const claim = await this.api.get(VOLUME_CLAIM, { namespace: NAMESPACE, name: `data-ottla-${ordinal}` })
    return claim?.spec.resources?.requests?.['storage']
  }

  async podNames(): Promise<string[]> {
    return (await this.api.list(POD)).items.map(({ metadata }) => metadata.name).sort()
  }

  async imageOf(ordinal: number): Promise<string | undefined> {
    const pod = await this.api.get(POD, { namespace: NAMESPACE, name: `ottla-${ordinal}` })
    return pod?.spec.containers[0]?.image
  }

  /** Looks, and lets the world answer, so many times. */
  async rounds(count: number): Promise<void> {
    for (let round = 0; round < count; round++) {
      await this.controller.reconcile()
      await this.settle()
      await this.time.advance(1000)
    }
  }

  async settle(): Promise<void> {
    for (const set of (await this.api.list(STATEFUL_SET)).items) {
      const { replicas = 0, template } = set.spec
      const names = await this.podNames()
      for (let ordinal = 0; ordinal < replicas; ordinal++) {
        const name = `ottla-${ordinal}`
        if (!names.includes(name)) {
          const metadata = { ...template.metadata, name, namespace: NAMESPACE }
          const spec = { ...template.spec, ...(this.nodeName !== undefined && { nodeName: this.nodeName }) }
          const pod = { ...template, apiVersion: 'v1', kind: 'Pod', metadata, spec }
          await this.api.create(POD, pod)
        }
        if (!this.unschedulable.has(ordinal)) await this.#run(ordinal)
      }
      for (const name of names) {
        if (Number(name.split('-')[1]) >= replicas) this.api.remove(POD, { namespace: NAMESPACE, name })
      }
      const { generation } = set.metadata
      if ((set.status?.observedGeneration ?? 0) < generation) {
        this.api.put(STATEFUL_SET, { ...set, status: { observedGeneration: generation } })
      }
    }
  }

  /** The entries of partitions, by key: replicas, the ISR, and the minimum. */
  async place(entries: Readonly<Record<string, readonly [number[], number[], number]>>): Promise<void> {
    const ref = { namespace: NAMESPACE, name: 'slice' }
    const whole = Object.entries(entries).map(([key, [replicas, isr, minIsr]]): [string, PartitionEntry] => {
      const brokerEpochs = replicas.map(() => 1)
      const epochs = { leader: isr[0] ?? -1, leaderEpoch: 0, partitionEpoch: 0 }
      return [key, { topicId: 'AAAAAAAAAAAAAAAAAAAAAA', replicas, brokerEpochs, isr, elr: [], minIsr, ...epochs }]
    })
    const spec = { allocationEpoch: 0, entries: Object.fromEntries(whole) }
    if ((await this.store.get('PartitionSlice', ref)) !== undefined) await this.store.delete('PartitionSlice', ref)
    await this.store.create({ kind: 'PartitionSlice', metadata: ref, spec })
  }

  /** As the liveness controller does it. */
  async fence(brokerIds: readonly number[]): Promise<void> {
    const value = [{ type: 'Fenced', status: 'True', reason: 'LeaseExpired', message: '', lastTransitionTime: '' }]
    for (const brokerId of brokerIds) {
      const ref = { namespace: NAMESPACE, name: brokerObjectName(brokerId) }
      await this.store.patch('Broker', ref, [{ op: 'add', path: '/status/conditions', value }], {
        subresource: 'status',
      })
    }
  }

  /** As the drain controller says it. */
  async sayDrained(brokerId: number): Promise<void> {
    const conditions = [
      { type: DRAINED_CONDITION, status: 'True', reason: 'Drained', message: '', lastTransitionTime: '' },
    ]
    const ref = { namespace: NAMESPACE, name: brokerObjectName(brokerId) }
    const value = { ...(await this.store.get('Broker', ref))?.status, conditions }
    await this.store.patch('Broker', ref, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
  }

  async #condition(type: string): Promise<Condition | undefined> {
    return (await this.cluster()).status?.conditions?.find((condition) => condition.type === type)
  }

  async #run(brokerId: number): Promise<void> {
    const pod = await this.api.get(POD, { namespace: NAMESPACE, name: `ottla-${brokerId}` })
    if (pod === undefined) return
    const isBroken = pod.spec.containers[0]?.image === MISSING_IMAGE
    const known = pod.status?.conditions ?? []
    const ready = { type: 'Ready', status: isBroken ? 'False' : 'True' }
    const waiting = isBroken ? { waiting: { reason: 'ImagePullBackOff', message: 'no such image' } } : { running: {} }
    const status = {
      conditions: [...known.filter(({ type }) => type !== 'Ready'), ready],
      containerStatuses: [{ name: 'broker', state: waiting }],
    }
    this.api.put(POD, { ...pod, status })
    const ref = { namespace: NAMESPACE, name: brokerObjectName(brokerId) }
    const broker =
      (await this.store.get('Broker', ref)) ??
      (await this.store.create({ kind: 'Broker', metadata: ref, spec: { brokerId } }))
    const incarnation = pod.metadata.uid
    const acknowledged = isBroken ? undefined : { incarnation, brokerEpoch: 1 }
    const value = { ...broker.status, incarnation, acknowledged, podUid: pod.metadata.uid, node: pod.spec.nodeName }
    await this.store.patch('Broker', refOf(broker), [{ op: 'add', path: '/status', value }], { subresource: 'status' })
  }
}
