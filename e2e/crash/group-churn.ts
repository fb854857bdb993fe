/** Groups whose members come, go and die while the broker is being killed. */
import { type Random, randomInt, SeededRandom } from '../../common/random.ts'
import type { Address } from '../bench/wire-client.ts'
import { sleep, waitFor } from '../../common/testing/wait.ts'
import { describeGroup } from './coordinator.ts'
import { GroupLedger, type Protocol, whyUnsettled } from './group-ledger.ts'
import { ClassicMember, ConsumerMember, type GroupMember } from './group-member.ts'

export const membersTopic = { topic: 'crash-members', partitions: 6, config: {} } as const

const groups: readonly (readonly [group: string, protocol: Protocol])[] = [
  ['members-classic-1', 'classic'],
  ['members-classic-2', 'classic'],
  ['members-consumer-1', 'consumer'],
  ['members-consumer-2', 'consumer'],
]

/** Short, so that groups miss their dead soon. */
export const sessionTimeoutMs = 1000
export const heartbeatMs = 150
const subscription = { ...membersTopic, sessionTimeoutMs, heartbeatMs, rebalanceTimeoutMs: 5000 }

const maxMembers = 4

/** How soon after a restart a group that nobody joins or leaves must be stable. */
const settleTimeoutMs = 30_000

export class GroupChurn {
  readonly counts = { joined: 0, left: 0, killed: 0, settled: 0, totalMs: 0, longestMs: 0 }
  readonly #groups: ChurningGroup[]

  constructor(address: Address, seed: number) {
    this.#groups = groups.map(
      ([group, protocol], index) =>
        new ChurningGroup(
          new GroupLedger(group, protocol),
          protocol,
          address,
          new SeededRandom(seed + index),
          this.counts,
        ),
    )
  }

  get violations(): string[] {
    return this.#groups.flatMap(({ ledger }) => ledger.violations)
  }

  get isRebalancing(): boolean {
    return this.#groups.some((group) => group.isRebalancing)
  }

  start(): void {
    for (const group of this.#groups) group.start()
  }

  /** Lets nobody come or go until all groups are stable, and compares what members and broker say. */
  async settle(): Promise<void> {
    const startedMs = performance.now()
    await Promise.all(this.#groups.map((group) => group.settle()))
    const elapsedMs = Math.round(performance.now() - startedMs)
    this.counts.settled += 1
    this.counts.totalMs += elapsedMs
    this.counts.longestMs = Math.max(this.counts.longestMs, elapsedMs)
  }

  /** All members fall silent. */
  async stop(): Promise<void> {
    await Promise.all(this.#groups.map((group) => group.stop()))
  }

  describe(): string {
    const epochs = this.#groups.map(({ ledger }) => `${ledger.group} at ${ledger.epoch}, ${ledger.grantCount} grants`)
    return `${JSON.stringify(this.counts)}; ${epochs.join('; ')}`
  }
}

class ChurningGroup {
  readonly ledger: GroupLedger
  readonly #protocol: Protocol
  readonly #address: Address
  readonly #random: Random
  readonly #counts: { joined: number; left: number; killed: number }
  readonly #members = new Map<GroupMember, Promise<void>>()
  #isPaused = false
  #isStopped = false
  #loop: Promise<void> | undefined
  /** The change under way. */
  #change: Promise<void> = Promise.resolve()

  constructor(
    ledger: GroupLedger,
    protocol: Protocol,
    address: Address,
    random: Random,
    counts: { joined: number; left: number; killed: number },
  ) {
    this.ledger = ledger
    this.#protocol = protocol
    this.#address = address
    this.#random = random
    this.#counts = counts
  }

  get isRebalancing(): boolean {
    return [...this.#members.keys()].some((member) => member.isRebalancing)
  }

  start(): void {
    this.#loop = this.#run()
  }

  async settle(): Promise<void> {
    this.#isPaused = true
    await this.#change
    let why = 'it was not asked'
    try {
      await waitFor(
        'a stable group',
        settleTimeoutMs,
        async () => {
          why = (await this.#whyUnsettled()) ?? ''
          return why === '' ? true : undefined
        },
        50,
      )
    } catch (error) {
      this.ledger.fail(`${why} (${String(error)})`)
    }
    this.#isPaused = false
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#loop
    await Promise.all([...this.#members.keys()].map((member) => this.#end(member, 'kill')))
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      if (!this.#isPaused) {
        this.#change = this.#changeSomething()
        await this.#change
      }
      await sleep(randomInt(this.#random, 100, 900))
    }
  }

  async #changeSomething(): Promise<void> {
    const members = [...this.#members.keys()]
    const [one] = members.slice(randomInt(this.#random, 0, Math.max(0, members.length - 1)))
    const dice = this.#random.next()
    if (one === undefined || members.length === 1 || (dice < 0.5 && members.length < maxMembers)) this.#add()
    else await this.#end(one, dice < 0.75 ? 'leave' : 'kill')
  }

  #add(): void {
    const Member = this.#protocol === 'classic' ? ClassicMember : ConsumerMember
    const member = new Member(this.#address, this.ledger, subscription)
    this.#members.set(member, member.run())
    this.#counts.joined += 1
  }

  async #end(member: GroupMember, how: 'leave' | 'kill'): Promise<void> {
    const running = this.#members.get(member)
    this.#members.delete(member)
    await (how === 'leave' ? member.leave() : member.kill())
    await running
    this.#counts[how === 'leave' ? 'left' : 'killed'] += 1
  }

  async #whyUnsettled(): Promise<string | undefined> {
    const mark = this.ledger.mark()
    const views = [...this.#members.keys()].map(({ view }) => view)
    const described = await describeGroup(this.#address, this.ledger.group, this.#protocol, views)
    if (described.epoch !== undefined && views.length > 0) this.ledger.described(described.epoch, mark)
    return whyUnsettled(views, described, subscription.partitions)
  }
}
