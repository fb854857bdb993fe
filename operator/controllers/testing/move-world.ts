import assert from 'node:assert/strict'
import { silentLogger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { brokerObjectName, FILL_ANNOTATION } from '../../../crds/types/broker.ts'
import type { ClusterBalanceSpec, ClusterBalanceStatus } from '../../../crds/types/cluster-balance.ts'
import type { LoadReportSpec, ReplicaLoad } from '../../../crds/types/load-report.ts'
import { entryPointer } from '../../../crds/types/partition-slice.ts'
import { StoreError } from '../../../store/resource-store.ts'
import { IDLE } from '../../planner/testing/planned-cluster.ts'
import { startControllers, type Controllers } from '../controller-manager.ts'
import type { MovePolicy } from '../moves/move-policy.ts'
import { ref, World, wrapped } from './world.ts'

/** All controllers on manual time, with brokers that renew their Leases, report their load and catch up each second. */
export class MoveWorld extends World {
  readonly time = new ManualTime()
  readonly loads = new Map<string, Partial<ReplicaLoad>>()
  /** The incarnations of the running brokers. */
  readonly running = new Map<number, string>()
  policy: MovePolicy = {}
  isCopying = true
  isApiDown = false
  /** Overrides fields in the reports of broker 0. */
  distortion: Partial<LoadReportSpec> = {}
  #operator: Controllers | undefined

  /** With the topic `t`. */
  static async start(brokerCount: number, partitions: number, replicas: number): Promise<MoveWorld> {
    const world = new MoveWorld((await World.open()).store)
    await world.restartOperator()
    for (let brokerId = 0; brokerId < brokerCount; brokerId++) await world.join(brokerId)
    await world.createTopic('t', { partitions, replicas })
    await world.seconds(3)
    return world
  }

  async restartOperator(): Promise<void> {
    await this.#operator?.close()
    const store = wrapped(this.store, (_, run) => run())
    store.list = (kind) =>
      this.isApiDown ? Promise.reject(new StoreError('Unavailable', 'down')) : this.store.list(kind)
    const config = new BrokerConfig({ staticBroker: { 'ottla.load.report.interval.ms': '2000' } })
    const shared = { clock: this.time, timers: this.time, logger: silentLogger, random: new SeededRandom(1) }
    this.#operator = startControllers({ ...shared, store, config, movePolicy: () => this.policy })
  }

  override async close(): Promise<void> {
    await Promise.all([this.#operator?.close(), this.time.advance(1000)])
    await super.close()
  }

  /** As a scale-out does. */
  async announce(brokerId: number): Promise<void> {
    const metadata = { ...ref(brokerObjectName(brokerId)), annotations: { [FILL_ANNOTATION]: 'true' } }
    await this.store.create({ kind: 'Broker', metadata, spec: { brokerId } })
  }

  async join(brokerId: number): Promise<void> {
    this.running.set(brokerId, await this.registerBroker(brokerId))
    await this.seconds(1)
  }

  async seconds(count: number): Promise<void> {
    for (let second = 0; second < count; second++) {
      for (const [brokerId, incarnation] of this.running) await this.#report(brokerId, incarnation)
      if (this.isCopying) await this.#catchUp()
      await this.time.advance(1000)
    }
  }

  async request(spec: ClusterBalanceSpec): Promise<void> {
    const operations = Object.entries<unknown>({ ...spec }).map(
      ([name, value]) => ({ op: 'add', path: `/spec/${name}`, value }) as const,
    )
    await this.store.patch('ClusterBalance', ref('ottla'), operations)
  }

  async balance(): Promise<
    ClusterBalanceStatus & { readonly spec: ClusterBalanceSpec; readonly reason: string | undefined }
  > {
    const { spec, status } = (await this.store.get('ClusterBalance', ref('ottla'))) ?? assert.fail('no ClusterBalance')
    return { ...status, spec, reason: status?.conditions?.[0]?.reason }
  }

  async reasonOf(brokerId: number, type: string): Promise<string | undefined> {
    const broker = await this.store.get('Broker', ref(brokerObjectName(brokerId)))
    return broker?.status?.conditions?.find((each) => each.type === type)?.reason
  }

  /** Replicas by broker id, including those on their way. */
  async counts(): Promise<number[]> {
    const held = [...(await this.entries()).values()].flatMap(({ replicas }) => replicas)
    return (await this.store.list('Broker')).map((_, brokerId) => held.filter((id) => id === brokerId).length)
  }

  async #report(brokerId: number, incarnation: string): Promise<void> {
    const metadata = ref(brokerObjectName(brokerId))
    const measuredAt = new Date(this.time.wallMs()).toISOString()
    const led = [...(await this.entries())].filter(([, { leader }]) => leader === brokerId)
    const replicas = Object.fromEntries(led.map(([key]) => [key, { ...IDLE, sizeBytes: 1000, ...this.loads.get(key) }]))
    const report = { brokerId, incarnation, measuredAt, capacityBytes: 1e12, otherBytes: 0, replicas, unlisted: IDLE }
    for (const [kind, spec] of [
      ['Lease', { holderIdentity: incarnation, leaseDurationSeconds: 3, renewTime: measuredAt }],
      ['LoadReport', { ...report, ...(brokerId === 0 && this.distortion) }],
    ] as const) {
      if ((await this.store.get(kind, metadata)) === undefined) await this.store.create({ kind, metadata, spec })
      else await this.store.patch(kind, metadata, [{ op: 'add', path: '/spec', value: spec }])
    }
  }

  async #catchUp(): Promise<void> {
    for (const { metadata, spec } of await this.store.list('PartitionSlice')) {
      const operations = Object.entries(spec.entries).flatMap(([key, from]) => {
        const isr = from.replicas.filter((id, index) => from.isr.includes(id) || from.brokerEpochs[index] !== -1)
        const value = { ...from, isr, elr: [], partitionEpoch: from.partitionEpoch + 1 }
        return from.leader < 0 || isr.length === from.isr.length
          ? []
          : [{ op: 'add', path: entryPointer(key), value } as const]
      })
      if (operations.length > 0) await this.store.patch('PartitionSlice', metadata, operations)
    }
  }
}
