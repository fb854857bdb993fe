/** A consumer of either protocol: it reads its partitions, commits, and now and then commits one that it has lost. */
import { ErrorCode, errorInfo } from '../../broker/protocol/error-codes.ts'
import { offsetCommitApi } from '../../broker/protocol/messages/08-offset-commit.ts'
import { offsetFetchApi } from '../../broker/protocol/messages/09-offset-fetch.ts'
import { randomInt } from '../../common/random.ts'
import type { SimClient, TopicView } from '../client.ts'
import type { SimCluster } from '../cluster.ts'
import { HEARTBEAT_MS, TOPIC } from './application.ts'
import type { Commit, GroupHistory, Holding } from './history.ts'

const OFFSET_COMMIT = { ...offsetCommitApi, apiVersion: 9 }
const OFFSET_FETCH = { ...offsetFetchApi, apiVersion: 7 }
const FENCING_ERRORS: ReadonlySet<number | undefined> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.FENCED_INSTANCE_ID,
  ErrorCode.REBALANCE_IN_PROGRESS,
])

export interface Identity {
  readonly memberId: string
  /** The generation or member epoch. */
  readonly epoch: number
}

/** The client's side of a group protocol. */
export interface Membership extends Identity {
  /** Sends what is due. Returns the error code, or undefined without an answer. */
  poll(coordinator: number): Promise<number | undefined>
  /** Whether the protocol has a way to go on after the error, which it then takes. */
  recover(errorCode: number): boolean
  leave(coordinator: number): Promise<void>
}

export class SimConsumer {
  readonly client: SimClient
  readonly name: string
  readonly instanceId: string | null
  readonly history: GroupHistory
  isLeaving = false
  readonly #cluster: SimCluster
  #holdings: Holding[] = []
  /** By partition: its last successful commit. */
  readonly #commits = new Map<number, Identity & Commit>()
  #topic: TopicView | undefined

  constructor(cluster: SimCluster, history: GroupHistory, name: string, instanceId: string | null) {
    this.client = cluster.newClient()
    this.#cluster = cluster
    this.history = history
    this.name = name
    this.instanceId = instanceId
  }

  get partitions(): number[] {
    return this.#holdings.map(({ partition }) => partition)
  }

  /** Uses exactly these partitions from now on. */
  hold(partitions: readonly number[]): void {
    const { name: owner, client } = this
    if (partitions.join() !== this.partitions.join()) client.trace.add(owner, `holds [${partitions.join()}]`)
    const sinceMs = client.process.monotonicMs()
    this.#holdings = partitions.map(
      (partition) => this.#holdings.find((each) => each.partition === partition) ?? { owner, partition, sinceMs },
    )
  }

  async run(membership: Membership): Promise<void> {
    const { client, name } = this
    let coordinator: number | undefined
    while (!this.isLeaving) {
      coordinator ??= await client.coordinator(this.history.groupId)
      const reported = this.partitions
      const code = coordinator === undefined ? undefined : await membership.poll(coordinator)
      if (code === undefined) coordinator = undefined
      else if (code !== ErrorCode.NONE) {
        const error = errorInfo(code)
        client.trace.add(name, `gets ${error.name} at epoch ${membership.epoch}`)
        if (error.retriable) coordinator = undefined
        else if (!membership.recover(code))
          this.#cluster.ledger.fail('no fault is fatal to a consumer', `${name}: ${error.name}`)
      }
      await client.sleep(randomInt(client.random, 1, 2 * HEARTBEAT_MS))
      if (coordinator === undefined) continue
      for (const holding of this.#holdings) await this.#consume(coordinator, membership, holding)
      if (code === ErrorCode.NONE) await this.#commitLost(coordinator, membership, reported)
    }
    this.hold([])
    if (coordinator !== undefined) await membership.leave(coordinator)
    client.process.kill()
  }

  async #consume(coordinator: number, { memberId, epoch }: Identity, holding: Holding): Promise<void> {
    const { client, history } = this
    const { partition } = holding
    if (holding.position === undefined) await this.#resume(coordinator, holding)
    if (holding.position === undefined) return
    const topic = (this.#topic ??= await client.topic(TOPIC))
    const read = topic && (await this.#cluster.workload.fetch(client, topic, partition, holding.position, 0))
    if (read === undefined) this.#topic = undefined
    else history.process(holding, read.nextOffset)
    const commit = { memberId, epoch, partition, offset: holding.position, sentMs: client.process.monotonicMs() }
    if (!(await this.#commit(coordinator, commit))) return
    history.committed(holding, commit)
    this.#commits.set(partition, commit)
  }

  async #resume(coordinator: number, holding: Holding): Promise<void> {
    const body = { groupId: this.history.groupId, topics: [{ name: TOPIC, partitionIndexes: [holding.partition] }] }
    const found = await this.client.call(coordinator, OFFSET_FETCH, body, ({ errorCode, topics }) =>
      errorCode === ErrorCode.NONE ? topics[0]?.partitions[0] : undefined,
    )
    if (found?.errorCode === ErrorCode.NONE) this.history.resume(holding, Math.max(Number(found.committedOffset), 0))
  }

  /** Repeats commits of an earlier epoch, as a request that was delayed across a rebalance. What it last reported is still its own. */
  async #commitLost(coordinator: number, { memberId, epoch }: Identity, reported: readonly number[]): Promise<void> {
    for (const [partition, commit] of this.#commits) {
      if ([...reported, ...this.partitions].includes(partition) || commit.epoch >= epoch) continue
      this.#commits.delete(partition)
      // If a deposed coordinator made it take a new id, the old one stays the owner until its session ends.
      if (commit.memberId !== memberId) continue
      if (!(await this.#commit(coordinator, commit))) continue
      const detail = `${this.name} at epoch ${epoch} committed partition ${partition} with epoch ${commit.epoch}`
      this.#cluster.ledger.fail('a former owner cannot commit', detail)
    }
  }

  async #commit(coordinator: number, commit: Identity & Commit): Promise<boolean> {
    const { history } = this
    const body = {
      groupId: history.groupId,
      memberId: commit.memberId,
      groupInstanceId: this.instanceId,
      generationIdOrMemberEpoch: commit.epoch,
      topics: [{ name: TOPIC, partitions: [{ partitionIndex: commit.partition, committedOffset: commit.offset }] }],
    }
    history.undecided.add(commit)
    const code = await this.client.call(
      coordinator,
      OFFSET_COMMIT,
      body,
      ({ topics }) => topics[0]?.partitions[0]?.errorCode,
    )
    if (FENCING_ERRORS.has(code)) history.fencedCommitCount++
    if (FENCING_ERRORS.has(code) || code === ErrorCode.NONE) history.undecided.delete(commit)
    return code === ErrorCode.NONE
  }
}
