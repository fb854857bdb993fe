/** The streams group of a run: threads of three processes join, leave, stall and die until the cluster is healed. */
// Loaded ahead, since a first import takes real time.
import '../../broker/coordinator/group/streams/requests.ts'
import { streamsGroupDescribeApi } from '../../broker/protocol/messages/89-streams-group-describe.ts'
import { randomInt } from '../../common/random.ts'
import { Admin } from '../admin.ts'
import type { SimClient } from '../client.ts'
import type { PartRun, SimCluster } from '../cluster.ts'
import type { Ledger } from '../invariants.ts'
import type { Steps } from '../steps.ts'
import { GROUP_ID, INPUT, PARTITIONS, TASKS } from './application.ts'
import { StreamsHistory } from './history.ts'
import { SimStreamsMember } from './member.ts'

const DESCRIBE = { ...streamsGroupDescribeApi, apiVersion: 0 }

export class StreamsRun implements PartRun {
  readonly #ledger: Ledger
  readonly #newClient: () => SimClient
  readonly #admin: SimClient
  readonly #history: StreamsHistory
  readonly #members: SimStreamsMember[] = []
  #startedCount = 0
  #isHealed = false

  constructor({ ledger, newClient }: SimCluster) {
    this.#ledger = ledger
    this.#newClient = newClient
    this.#admin = newClient()
    this.#history = new StreamsHistory(ledger)
  }

  get summary(): string {
    return `${this.#history.holdingCount} streams tasks held, ${this.#history.fencedCommitCount} commits fenced`
  }

  startWorkload({ brokers }: SimCluster): void {
    void this.#runMembers(brokers.length)
  }

  /** The first members join before the input topic exists. */
  async #runMembers(brokerCount: number): Promise<void> {
    this.#startMember()
    this.#startMember()
    const replicas = Math.min(3, brokerCount)
    await new Admin().createTopic(this.#admin, {
      name: INPUT,
      partitions: PARTITIONS,
      replicas,
      minIsr: Math.ceil(replicas / 2),
      isCompacted: false,
    })
    while (!this.#isHealed) {
      this.#changeMembers()
      await this.#admin.sleep(randomInt(this.#admin.random, 200, 5000))
    }
  }

  heal(): void {
    this.#isHealed = true
  }

  async settle(steps: Steps): Promise<void> {
    const settle = async (): Promise<void> => {
      const options = { intervalMs: 500, patienceMs: 100_000, describe: () => this.#obstacle() }
      await this.#admin.until(
        'a healed streams group settles',
        async () => (await this.#obstacle()) === undefined,
        options,
      )
    }
    await steps.complete('a healed streams group is Stable with every task active', settle())
    for (const { client } of this.#members) client.process.kill()
  }

  #startMember(): void {
    const processId = `process-${randomInt(this.#admin.random, 0, 2)}`
    const memberId = `${processId}-thread-${this.#startedCount++}`
    const member = new SimStreamsMember(this.#newClient(), this.#ledger, this.#history, memberId, processId)
    this.#members.push(member)
    void member.run()
  }

  /** Keeps one to six members. */
  #changeMembers(): void {
    const { random, trace, process } = this.#admin
    const index = randomInt(random, 0, 5)
    const member = this.#members[index]
    if (member === undefined || this.#members.length === 1) {
      this.#startMember()
    } else if (random.next() < 0.3) {
      trace.add(member.memberId, 'stalls')
      member.client.process.freeze()
      process.schedule(randomInt(random, 1000, 10_000), () => member.client.process.thaw())
    } else {
      this.#members.splice(index, 1)
      member.isLeaving = random.next() < 0.6
      trace.add(member.memberId, member.isLeaving ? 'leaves' : 'dies')
      if (!member.isLeaving) member.client.process.kill()
    }
  }

  async #obstacle(): Promise<string | undefined> {
    const coordinator = await this.#admin.coordinator(GROUP_ID)
    if (coordinator === undefined) return 'there is no coordinator'
    const group = await this.#admin.call(coordinator, DESCRIBE, { groupIds: [GROUP_ID] }, ({ groups }) => groups[0])
    if (group?.groupState !== 'Stable') return `the group is ${group?.groupState ?? 'not described'}`
    if (group.members.length !== this.#members.length)
      return `it has ${group.members.length} members, not ${this.#members.length}`
    const hasStandbys = new Set(this.#members.map(({ processId }) => processId)).size > 1
    const holdings = this.#members.flatMap((member) => member.holdings)
    for (const task of TASKS) {
      const roles = holdings
        .filter((each) => each.task === task)
        .map(({ role }) => role)
        .sort()
        .join()
      if (roles !== (task.isStateful && hasStandbys ? 'active,standby' : 'active'))
        return `${task.name} is held as [${roles}]`
    }
    return undefined
  }
}
