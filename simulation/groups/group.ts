/** One consumer group, whose members join, leave, stall, die and are replaced until the cluster is healed. */
import { describeGroupsApi } from '../../broker/protocol/messages/15-describe-groups.ts'
import { consumerGroupDescribeApi } from '../../broker/protocol/messages/69-consumer-group-describe.ts'
import { randomInt } from '../../common/random.ts'
import type { SimClient } from '../client.ts'
import type { SimCluster } from '../cluster.ts'
import { PARTITIONS, TOPIC, type GroupId } from './application.ts'
import { ClassicMembership } from './classic-membership.ts'
import { ConsumerMembership } from './consumer-membership.ts'
import { SimConsumer } from './consumer.ts'
import { GroupHistory } from './history.ts'

const DESCRIBE_CLASSIC = { ...describeGroupsApi, apiVersion: 6 }
const DESCRIBE_CONSUMER = { ...consumerGroupDescribeApi, apiVersion: 0 }
const MAX_MEMBERS = 4

export class SimGroup {
  readonly history: GroupHistory
  isHealed = false
  readonly #cluster: SimCluster
  readonly #admin: SimClient
  readonly #members: SimConsumer[] = []
  #startedCount = 0

  constructor(groupId: GroupId, cluster: SimCluster) {
    this.history = new GroupHistory(groupId, cluster.ledger)
    this.#cluster = cluster
    this.#admin = cluster.newClient()
  }

  async run(): Promise<void> {
    this.startMember()
    while (!this.isHealed) {
      this.#changeMembers()
      await this.#admin.sleep(randomInt(this.#admin.random, 200, 5000))
    }
  }

  /** For a healed cluster whose producers have stopped. */
  async finish(): Promise<void> {
    if (this.#members.length === 0) return
    await this.untilSettled()
    await this.#until('a healed group commits every record', () =>
      PARTITIONS.find(
        (each) => this.history.committedOffset(each) !== this.#cluster.probe.leader(TOPIC, each)?.log.nextOffset,
      ),
    )
    for (const { client } of this.#members) client.process.kill()
  }

  async untilSettled(): Promise<void> {
    await this.#until('a healed group is Stable and fully assigned', () => this.#findUnsettled())
  }

  /** What is left out is drawn. */
  startMember(instanceId?: string | null, protocol = this.history.groupId): SimConsumer {
    const { random, trace } = this.#admin
    const name = `${this.history.groupId}-${this.#startedCount++}`
    const drawnId = instanceId === undefined && random.next() < 0.4 ? `instance-${name}` : null
    const member = new SimConsumer(this.#cluster, this.history, name, instanceId ?? drawnId)
    const isClassic = protocol === 'migrating' ? random.next() < 0.6 : protocol === 'classic'
    trace.add(name, `starts with the ${isClassic ? 'classic' : 'consumer'} protocol, instance id ${member.instanceId}`)
    this.#members.push(member)
    void member.run(isClassic ? new ClassicMembership(member) : new ConsumerMembership(member))
    return member
  }

  removeMember(member: SimConsumer, how: 'leaves' | 'dies'): void {
    this.#admin.trace.add(member.name, how)
    this.#members.splice(this.#members.indexOf(member), 1)
    if (how === 'leaves') member.isLeaving = true
    else member.client.process.kill()
  }

  #until(invariant: string, findObstacle: () => unknown): Promise<boolean> {
    const describe = async (): Promise<unknown> => [this.history.groupId, await findObstacle()]
    const options = { intervalMs: 500, patienceMs: 50_000, describe }
    return this.#admin.until(invariant, async () => (await findObstacle()) === undefined, options)
  }

  #changeMembers(): void {
    const { random, trace, process } = this.#admin
    const member = this.#members[randomInt(random, 0, MAX_MEMBERS - 1)]
    if (member === undefined || this.#members.length === 1) {
      this.startMember()
      return
    }
    const dice = random.next()
    if (dice < 0.4) {
      trace.add(member.name, 'stalls')
      member.client.process.freeze()
      process.schedule(randomInt(random, 1000, 10_000), () => member.client.process.thaw())
    }
    // Some that stall are given up, and wake up as zombies.
    if (dice < 0.25) return
    this.removeMember(member, dice < 0.75 ? 'leaves' : 'dies')
    if (member.instanceId !== null && random.next() < 0.7) this.startMember(member.instanceId)
  }

  async #findUnsettled(): Promise<string | undefined> {
    const admin = this.#admin
    const { groupId } = this.history
    const coordinator = await admin.coordinator(groupId)
    if (coordinator === undefined) return 'there is no coordinator'
    const group = [
      await admin.call(coordinator, DESCRIBE_CLASSIC, { groups: [groupId] }, ({ groups }) => groups[0]),
      await admin.call(coordinator, DESCRIBE_CONSUMER, { groupIds: [groupId] }, ({ groups }) => groups[0]),
    ].find((each) => each?.errorCode === 0)
    if (group?.groupState !== 'Stable') return `the group is ${group?.groupState ?? 'not described'}`
    if (group.members.length !== this.#members.length)
      return `it has ${group.members.length} members, not ${this.#members.length}`
    const held = this.#members
      .flatMap(({ partitions }) => partitions)
      .sort((a, b) => a - b)
      .join()
    return held === PARTITIONS.join() ? undefined : `its members hold [${held}]`
  }
}
