import { brokerObjectName, FENCED_CONDITION, LOST_CONDITION } from '../../../crds/types/broker.ts'
import { refOf } from '../../../crds/types/resource.ts'
import {
  globalRef,
  NODE,
  POD,
  STATEFUL_SET,
  STORAGE_CLASS,
  VOLUME,
  VOLUME_CLAIM,
  type Volume,
  type VolumeClaim,
} from '../api.ts'
import { ref } from './secure-world.ts'
import { TestWorld } from './test-world.ts'

const IDS = [0, 1, 2]

/** Three brokers on local volumes, which are provisioned, bound and reclaimed. The class `broken` provisions none. */
export class VolumeWorld extends TestWorld {
  /** Brokers that do not join the ISR. */
  readonly lagging = new Set<number>()
  /** Besides a partition on all brokers. */
  partitions: Parameters<TestWorld['place']>[0] = {}
  smallestIsr = IDS.length
  /** As a webhook would set it. */
  forcedClass: string | undefined
  readonly #lost = new Set<number>()

  static async start(): Promise<VolumeWorld> {
    const world = new VolumeWorld({ storage: { size: '10Gi', storageClassName: 'slow' } })
    for (const name of ['slow', 'fast', 'broken']) world.api.put(STORAGE_CLASS, { metadata: { name } })
    world.nodeName = 'node'
    await world.rounds(3)
    return world
  }

  async volumes(): Promise<readonly Volume[]> {
    return (await this.api.list(VOLUME)).items
  }

  /** The names of the volumes in use, by broker. */
  async bound(): Promise<(string | undefined)[]> {
    return await Promise.all(IDS.map(async (id) => (await this.claim(id))?.spec.volumeName))
  }

  claim(brokerId: number): Promise<VolumeClaim | undefined> {
    return this.api.get(VOLUME_CLAIM, ref(`data-ottla-${brokerId}`))
  }

  /** The Node is deleted, and healing's delay has passed. Each node is named after its volume. */
  async loseNode(brokerId: number): Promise<void> {
    this.api.remove(NODE, globalRef((await this.bound())[brokerId] ?? ''))
    this.api.remove(POD, ref(`ottla-${brokerId}`))
    this.#lost.add(brokerId)
    await this.settle()
  }

  async report(brokerId: number, status: object): Promise<void> {
    const operations = Object.entries(status).map(
      ([name, value]: [string, unknown]) => ({ op: 'add', path: `/status/${name}`, value }) as const,
    )
    await this.store.patch('Broker', ref(brokerObjectName(brokerId)), operations, { subresource: 'status' })
  }

  override async settle(): Promise<void> {
    this.unschedulable.clear()
    for (const id of IDS) if (!(await this.#canRun(id))) this.unschedulable.add(id)
    await super.settle()
    for (const [id, directoryId] of (await this.bound()).entries()) {
      const pod = await this.api.get(POD, ref(`ottla-${id}`))
      if (pod === undefined) this.unschedulable.add(id)
      else if (pod.status === undefined) this.api.put(POD, { ...pod, spec: { ...pod.spec, nodeName: undefined } })
      const types = this.#lost.has(id) ? [FENCED_CONDITION, LOST_CONDITION] : [FENCED_CONDITION]
      const { storage = { strayCount: 0, retainedTopics: [] } } =
        (await this.store.get('Broker', ref(brokerObjectName(id))))?.status ?? {}
      const down = { conditions: types.map((type) => ({ type, status: 'True' })) }
      await this.report(id, this.unschedulable.has(id) ? down : { conditions: [], directoryId, storage })
    }
    const isr = IDS.filter((id) => !this.unschedulable.has(id) && !this.lagging.has(id))
    this.smallestIsr = Math.min(this.smallestIsr, isr.length)
    await this.place({ 'orders-0': [IDS, isr, 2], ...this.partitions })
    const claimUids = (await this.api.list(VOLUME_CLAIM)).items.map(({ metadata }) => metadata.uid)
    for (const { metadata, spec } of await this.volumes()) {
      const isReleased = spec.claimRef?.uid !== undefined && !claimUids.includes(spec.claimRef.uid)
      if (isReleased && spec.persistentVolumeReclaimPolicy === 'Delete') this.api.remove(VOLUME, metadata)
    }
  }

  async #canRun(brokerId: number): Promise<boolean> {
    const pod = await this.api.get(POD, ref(`ottla-${brokerId}`))
    if (pod?.metadata.deletionTimestamp !== undefined) {
      this.api.put(POD, { ...pod, status: { phase: 'Succeeded' } })
      if (pod.metadata.finalizers?.length !== 0) return false
      this.api.remove(POD, refOf(pod))
    }
    const claim = (await this.claim(brokerId)) ?? (await this.#createClaim(brokerId))
    const name = claim && (claim.spec.volumeName ?? (await this.#bind(claim)))
    return name !== undefined && (await this.api.get(NODE, globalRef(name))) !== undefined
  }

  async #createClaim(brokerId: number): Promise<VolumeClaim | undefined> {
    const [template] = (await this.api.get(STATEFUL_SET, ref('ottla')))?.spec.volumeClaimTemplates ?? []
    if (template === undefined) return undefined
    const metadata = { labels: template.metadata?.labels ?? {}, ...ref(`data-ottla-${brokerId}`) }
    const spec = { ...template.spec, storageClassName: this.forcedClass ?? template.spec?.storageClassName }
    const claim = { apiVersion: 'v1', kind: VOLUME_CLAIM.kind, metadata, spec, status: { phase: 'Pending' } }
    return await this.api.create(VOLUME_CLAIM, claim)
  }

  async #bind(claim: VolumeClaim): Promise<string | undefined> {
    const { storageClassName } = claim.spec
    const reserved = (await this.volumes()).find(
      ({ spec }) => spec.claimRef?.name === claim.metadata.name && spec.claimRef.uid === undefined,
    )
    if (reserved === undefined && storageClassName === 'broken') return undefined
    const name = reserved?.metadata.name ?? `pvc-${claim.metadata.uid}`
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [name] }]
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } }
    const spec = reserved?.spec ?? { storageClassName, nodeAffinity, persistentVolumeReclaimPolicy: 'Delete' }
    this.api.put(NODE, { metadata: { name } })
    this.api.put(VOLUME, {
      metadata: { name },
      spec: { ...spec, claimRef: { ...refOf(claim), uid: claim.metadata.uid } },
    })
    this.api.put(VOLUME_CLAIM, { ...claim, spec: { ...claim.spec, volumeName: name }, status: { phase: 'Bound' } })
    return name
  }
}
