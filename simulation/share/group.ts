/** One share group of a run: its admin, its random workers, and the watch on its start offsets. */
import { ConfigResourceType } from '../../broker/admin/config-resources.ts'
import { groupPartition } from '../../broker/coordinator/group/group-coordinator.ts'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { AcknowledgeType } from '../../broker/share/acknowledgements.ts'
import { randomInt } from '../../common/random.ts'
import { GROUP_METADATA_TOPIC } from '../../crds/types/topic.ts'
import type { SimClient } from '../client.ts'
import type { TopicPartition } from '../invariants.ts'
import { COORDINATOR_PARTITIONS } from '../transactions/context.ts'
import * as apis from './apis.ts'
import { DEAD_LETTERS, type GroupPlan, type ShareContext } from './context.ts'
import { ShareHistory } from './history.ts'
import { SimMember, type Acknowledgements, type Acquired } from './member.ts'

const { Gap, Accept, Release, Reject, Renew } = AcknowledgeType
const WATCH_INTERVAL_MS = 50
/** Every so many offsets there is a record that no worker can process. */
const POISON_INTERVAL = 37

export class SimShareGroup {
  readonly plan: GroupPlan
  readonly history: ShareHistory
  /** Workers no longer vanish or sit on records, and no reset begins. */
  isCalm = false
  /** Start offsets are not watched meanwhile. */
  isResetting = false
  readonly #context: ShareContext
  readonly #admin: SimClient
  readonly #workers = new Set<SimMember>()
  /** They are judged one watch later, when the ledger knows what retention has deleted. */
  #seen: [at: TopicPartition, startOffset: number, lettersEndOffset: number][] = []

  constructor(context: ShareContext, plan: GroupPlan) {
    this.#context = context
    this.plan = plan
    this.history = new ShareHistory(plan, context.ledger)
    this.#admin = context.newClient()
    this.#watch()
  }

  /** The broker that coordinates the group, as the store says. */
  get coordinatorId(): number | undefined {
    return this.#context.probe.leader(GROUP_METADATA_TOPIC, groupPartition(this.plan.groupId, COORDINATOR_PARTITIONS))
      ?.entry.leader
  }

  /** Returns once every broker has the configs: one that goes by the defaults would skip records, as in Kafka. */
  async configure(): Promise<void> {
    const { groupId, autoOffsetReset, lockMs, deliveryLimit, transactions, log } = this.plan
    const configs = Object.entries({
      'share.auto.offset.reset': autoOffsetReset,
      'share.record.lock.duration.ms': lockMs,
      'share.delivery.count.limit': deliveryLimit,
      'share.isolation.level': (transactions ?? log) === undefined ? 'read_uncommitted' : 'read_committed',
      'errors.deadletterqueue.topic.name': DEAD_LETTERS,
      'errors.deadletterqueue.copy.record.enable': this.#chance(0.5),
    }).map(([name, value]) => ({ name, value: String(value) }))
    const resources = [{ resourceType: ConfigResourceType.Group, resourceName: groupId, configs }]
    while (this.#context.brokers.some(({ broker }) => !broker?.metadata.configuredGroups().includes(groupId))) {
      await this.#admin.call(this.#admin.anyBroker(), apis.alterConfigs, { resources }, () => true)
      await this.#admin.sleep(300)
    }
  }

  newMember(): SimMember {
    return new SimMember(this.#context, this.plan, this.history)
  }

  startWorkers(count: number): void {
    for (let i = 0; i < count; i++) {
      const member = this.newMember()
      this.#workers.add(member)
      void this.#beat(member)
      void this.#work(member)
    }
  }

  /** Now and then kills all workers, resets the group, and starts others. */
  async resetAtTimes(): Promise<void> {
    for (;;) {
      await this.#admin.sleep(this.#between(10_000, 40_000))
      if (this.isCalm) return
      const { size } = this.#workers
      for (const member of this.#workers) this.#kill(member)
      const { topicName } = this.plan
      const ends = (await this.#admin.topic(topicName))?.leaders
        .keys()
        .map((partition) => [partition, this.#context.probe.leader(topicName, partition)?.highWatermark ?? 0] as const)
      await this.reset(new Map(ends?.map(([partition, end]) => [partition, this.#between(0, end)])))
      this.startWorkers(size)
    }
  }

  /** Retries until the group is empty. `startOffsets`: by partition. */
  async reset(startOffsets: ReadonlyMap<number, number>): Promise<void> {
    const { groupId, topicName } = this.plan
    const partitions = [...startOffsets].map(([partitionIndex, startOffset]) => ({ partitionIndex, startOffset }))
    const body = { groupId, topics: [{ topicName, partitions }] }
    this.isResetting = true
    const { topicId } = await this.#ask((coordinator) =>
      this.#admin.call(coordinator, apis.alterOffsets, body, ({ responses: [topic] }) =>
        topic?.partitions.every(({ errorCode }) => errorCode === ErrorCode.NONE) === true ? topic : undefined,
      ),
    )
    this.#admin.trace.add(groupId, `is reset to ${JSON.stringify(partitions)}`)
    this.#judgeSeen()
    for (const [partition, startOffset] of startOffsets) this.history.reset({ topicId, partition }, startOffset)
    this.isResetting = false
  }

  /** Returns once DescribeShareGroupOffsets shows no lag in any partition, and the history has seen that. */
  async untilNoLag(): Promise<void> {
    const { groupId, topicName } = this.plan
    await this.#ask(async (coordinator) => {
      const partitions = [...((await this.#admin.topic(topicName))?.leaders.keys() ?? [])]
      const body = { groups: [{ groupId, topics: [{ topicName, partitions }] }] }
      const found = await this.#admin.call(
        coordinator,
        apis.describeOffsets,
        body,
        ({ groups }) => groups[0]?.topics[0]?.partitions,
      )
      this.#admin.trace.add(
        groupId,
        `start offsets and lag: ${JSON.stringify(found?.map(({ startOffset, lag }) => [startOffset, lag]))}`,
      )
      return (!this.isResetting && partitions.length > 0 && found?.every(({ lag }) => lag === 0)) || undefined
    })
    await this.#admin.sleep(3 * WATCH_INTERVAL_MS)
  }

  async #ask<T>(request: (coordinator: number) => Promise<T | undefined>): Promise<T> {
    for (;;) {
      const coordinator = await this.#admin.coordinator(this.plan.groupId)
      const answer = coordinator === undefined ? undefined : await request(coordinator)
      if (answer !== undefined) return answer
      await this.#admin.sleep(500)
    }
  }

  #watch(): void {
    const { brokers, probe, world } = this.#context
    world.network.scheduler.schedule(WATCH_INTERVAL_MS, () => this.#watch())
    this.#judgeSeen()
    const broker = brokers[this.coordinatorId ?? -1]?.broker
    if (broker === undefined || this.isResetting) return
    const letters = probe.leader(DEAD_LETTERS, 0)
    const lettersEndOffset = letters?.isEndOffsetKnown === true ? letters.highWatermark : Infinity
    for (const { topicName, partition, offset } of broker.groups.group(this.plan.groupId)?.offsets() ?? []) {
      const topicId = broker.metadata.topic(topicName)?.topicId
      if (topicId !== undefined) this.#seen.push([{ topicId, partition }, offset, lettersEndOffset])
    }
  }

  #judgeSeen(): void {
    for (const seen of this.#seen) this.history.startOffsetSeen(...seen)
    this.#seen = []
  }

  async #beat(member: SimMember): Promise<never> {
    for (;;) await member.client.sleep((await member.heartbeat()) ? 1000 : 300)
  }

  async #work(member: SimMember): Promise<void> {
    const { client } = member
    const isStrict = this.#chance(0.5)
    /** By broker id: to be sent with the next fetch. */
    const pending = new Map<number, Acknowledgements[]>()
    for (let leaders: ReadonlyMap<number, number> | undefined; ;) {
      await client.sleep(this.#between(1, this.isCalm ? 50 : 300))
      leaders ??= (await client.topic(this.plan.topicName))?.leaders
      const brokerId = leaders?.get(member.assigned[this.#between(0, member.assigned.length - 1)]?.partition ?? -1)
      if (brokerId === undefined) {
        leaders = undefined
        continue
      }
      const wanted = member.assigned.filter(({ partition }) => leaders?.get(partition) === brokerId)
      const options = {
        isStrict,
        maxRecords: this.isCalm ? 100 : this.#between(1, 30),
        acknowledgements: pending.get(brokerId) ?? [],
      }
      const later: Acknowledgements[] = []
      pending.set(brokerId, later)
      const fetched = await member.fetch(brokerId, wanted, options)
      if (fetched === undefined || this.#chance(0.05)) leaders = undefined
      for (const acquired of fetched ?? []) {
        if (!this.isCalm && this.#chance(0.02)) {
          this.#kill(member)
          this.startWorkers(1)
          return
        }
        const acknowledgements = await this.#process(member, brokerId, acquired)
        if (this.#chance(0.5)) later.push(acknowledgements)
        else await member.acknowledge(brokerId, acknowledgements, this.#chance(0.05))
      }
    }
  }

  async #process(member: SimMember, brokerId: number, { at, values }: Acquired): Promise<Acknowledgements> {
    if (!this.isCalm && this.#chance(0.1)) {
      await member.client.sleep(this.#between(0, this.plan.lockMs))
      if (this.#chance(0.5))
        await member.acknowledge(brokerId, { at, types: new Map(values.keys().map((offset) => [offset, Renew])) })
      await member.client.sleep(this.#between(0, this.plan.lockMs))
    }
    const types = new Map<number, number>()
    for (const [offset, value] of values) {
      if (value === undefined) types.set(offset, Gap)
      else if (offset % POISON_INTERVAL === 0 || this.#chance(0.05)) types.set(offset, Release)
      else if (this.isCalm || this.#chance(0.99)) types.set(offset, this.#chance(0.05) ? Reject : Accept)
    }
    return { at, types }
  }

  #kill(member: SimMember): void {
    this.#workers.delete(member)
    member.client.process.kill()
  }

  #chance(probability: number): boolean {
    return this.#context.world.random.next() < probability
  }

  #between(min: number, max: number): number {
    return randomInt(this.#context.world.random, min, max)
  }
}
