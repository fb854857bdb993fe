/** A member of a share group: its requests, each sent once, and what the history has to know of them. One request at a time. */
import { ErrorCode, errorInfo } from '../../broker/protocol/error-codes.ts'
import { AcknowledgeType } from '../../broker/share/acknowledgements.ts'
import { randomUuid } from '../../common/random.ts'
import type { SimClient } from '../client.ts'
import { keyOf, type TopicPartition } from '../invariants.ts'
import { valuesIn } from '../workload.ts'
import * as apis from './apis.ts'
import type { GroupPlan, ShareContext } from './context.ts'
import type { Session, ShareHistory, Term } from './history.ts'

/** The records that one fetch acquired in one partition. */
export interface Acquired {
  readonly at: TopicPartition
  /** By offset, ascending. Undefined where the batch has no record. */
  readonly values: ReadonlyMap<number, string | undefined>
}

export interface Acknowledgements {
  readonly at: TopicPartition
  /** By offset, ascending. */
  readonly types: ReadonlyMap<number, number>
}

export interface FetchOptions {
  readonly maxWaitMs?: number
  readonly maxRecords?: number
  readonly isStrict?: boolean
  readonly acknowledgements?: readonly Acknowledgements[]
}

/** Java's consumers throw on the others (Q12). */
const PASSING_FETCH_ERRORS: readonly number[] = [
  ErrorCode.NONE,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.OFFSET_NOT_AVAILABLE,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
]
const CLOSING_EPOCH = -1

export class SimMember {
  readonly client: SimClient
  assigned: TopicPartition[] = []
  readonly #context: ShareContext
  readonly #plan: GroupPlan
  readonly #history: ShareHistory
  readonly #identity: { readonly groupId: string; readonly memberId: string }
  /** By broker id. */
  readonly #sessions = new Map<number, Session & { partitions: readonly TopicPartition[] }>()
  /** Every record that it was given. */
  readonly #received = new Set<string>()
  #memberEpoch = 0
  #coordinator: number | undefined

  constructor(context: ShareContext, plan: GroupPlan, history: ShareHistory) {
    this.client = context.newClient()
    this.#context = context
    this.#plan = plan
    this.#history = history
    this.#identity = { groupId: plan.groupId, memberId: randomUuid(context.world.random) }
  }

  /** Joins if it has to. Resolves with whether the coordinator took it. May run beside another request. */
  async heartbeat(isLeaving = false): Promise<boolean> {
    const { groupId, topicName } = this.#plan
    this.#coordinator ??= await this.client.coordinator(groupId)
    if (this.#coordinator === undefined) return false
    const body = {
      ...this.#identity,
      memberEpoch: isLeaving ? -1 : this.#memberEpoch,
      subscribedTopicNames: this.#memberEpoch === 0 ? [topicName] : null,
    }
    const response = await this.client.call(this.#coordinator, apis.heartbeat, body, (answer) => answer)
    if (response?.errorCode === ErrorCode.NONE) {
      this.#memberEpoch = Math.max(0, response.memberEpoch)
      this.assigned =
        response.assignment?.topicPartitions.flatMap(({ topicId, partitions }) =>
          partitions.map((partition) => ({ topicId, partition })),
        ) ?? this.assigned
      return true
    }
    this.#coordinator = undefined
    if (response !== undefined && !errorInfo(response.errorCode).retriable) this.#memberEpoch = 0
    return false
  }

  /** Acknowledgements are dropped if there is no session, as clients do. Undefined after an error. */
  async fetch(
    brokerId: number,
    wanted: readonly TopicPartition[],
    options: FetchOptions = {},
  ): Promise<Acquired[] | undefined> {
    const session = this.#sessions.get(brokerId) ?? { epoch: 0, partitions: [] }
    const acknowledgements = session.epoch === 0 ? [] : (options.acknowledgements ?? [])
    const unacknowledged = wanted.filter((at) => !acknowledgements.some((each) => keyOf(each.at) === keyOf(at)))
    const forgotten = session.partitions.filter((at) => !wanted.some((each) => keyOf(each) === keyOf(at)))
    session.partitions = wanted
    const body = {
      ...{ ...this.#identity, shareSessionEpoch: session.epoch, minBytes: 1, maxBytes: 10_000 },
      maxWaitMs: options.maxWaitMs ?? 500,
      ...{ maxRecords: options.maxRecords ?? 500, batchSize: 500, shareAcquireMode: Number(options.isStrict ?? false) },
      topics: this.#sending([
        ...acknowledgements,
        ...unacknowledged.map((at) => ({ at, types: new Map<number, number>() })),
      ]),
      forgottenTopicsData: forgotten.map(({ topicId, partition }) => ({ topicId, partitions: [partition] })),
    }
    const { isAnswered, termOf } = this.#begin(brokerId, session)
    const askedAtMs = this.#nowMs
    return await this.client.call(brokerId, apis.fetch, body, ({ errorCode, responses }) => {
      if (!isAnswered(errorCode)) return undefined
      const acquired: Acquired[] = []
      let hasErrors = false
      for (const { topicId, partitions } of responses) {
        for (const {
          partitionIndex: partition,
          errorCode,
          acknowledgeErrorCode,
          records,
          acquiredRecords,
        } of partitions) {
          const at = { topicId, partition }
          if (!PASSING_FETCH_ERRORS.includes(errorCode))
            this.#context.ledger.fail('a fetch gets only passing errors', `${keyOf(at)}: ${errorInfo(errorCode).name}`)
          hasErrors ||= errorCode !== ErrorCode.NONE
          const sent = acknowledgements.find((each) => keyOf(each.at) === keyOf(at))
          if (sent !== undefined) this.#answered(sent, acknowledgeErrorCode)
          const stored = valuesIn(records ?? Buffer.alloc(0))
          const values = new Map<number, string | undefined>()
          for (const { firstOffset, lastOffset, deliveryCount } of acquiredRecords) {
            this.#trace(
              `gets ${keyOf(at)}@${firstOffset}-${lastOffset} from broker ${brokerId}, delivery ${deliveryCount}`,
            )
            for (let offset = firstOffset; offset <= lastOffset; offset++) {
              values.set(offset, stored.get(offset))
              this.#received.add(`${keyOf(at)}@${offset}`)
              this.#history.delivered(
                at,
                offset,
                stored.get(offset),
                { session, term: termOf(at), deliveryCount, askedAtMs },
                this.#nowMs,
              )
            }
          }
          if (values.size > 0) acquired.push({ at, values })
        }
      }
      return hasErrors && acquired.length === 0 ? undefined : acquired
    })
  }

  /** Resolves with the partition's error code; undefined if there is none. `isClosing` ends the session. */
  async acknowledge(brokerId: number, sent: Acknowledgements, isClosing = false): Promise<number | undefined> {
    const session = this.#sessions.get(brokerId)
    if (session === undefined) return undefined
    const isRenewAck = [...sent.types.values()].includes(AcknowledgeType.Renew)
    const body = {
      ...this.#identity,
      shareSessionEpoch: isClosing ? CLOSING_EPOCH : session.epoch,
      isRenewAck,
      topics: this.#sending([sent]),
    }
    const { isAnswered } = this.#begin(brokerId, session)
    return await this.client.call(brokerId, apis.acknowledge, body, ({ errorCode, responses }) => {
      const result = isAnswered(errorCode) ? responses[0]?.partitions[0]?.errorCode : undefined
      if (isClosing) this.#sessions.delete(brokerId)
      if (result !== undefined) this.#answered(sent, result)
      return result
    })
  }

  /** The session is given up unless `isAnswered` gets NONE. */
  #begin(brokerId: number, session: Session & { partitions: readonly TopicPartition[] }) {
    const { conflict } = session
    const before = this.#terms(brokerId)
    this.#sessions.delete(brokerId)
    return {
      isAnswered: (errorCode: number): boolean => {
        if (errorCode !== ErrorCode.NONE) return false
        if (conflict !== undefined) this.#context.ledger.fail('a record has one holder', conflict)
        session.epoch++
        this.#sessions.set(brokerId, session)
        return true
      },
      termOf: (at: TopicPartition): Term => {
        const term = before.get(keyOf(at))
        return term === this.#terms(brokerId).get(keyOf(at)) ? term : undefined
      },
    }
  }

  /** What a client cannot see. */
  #terms(brokerId: number): Map<string, string> {
    const node = this.#context.brokers[brokerId]
    const replicas = [...(node?.broker?.replicas.partitions() ?? [])]
    return new Map(replicas.map((replica) => [keyOf(replica), `${node?.incarnation ?? ''} ${replica.leaderEpoch}`]))
  }

  /** The topics of a request. */
  #sending(all: readonly Acknowledgements[]) {
    return all.map(({ at, types }) => {
      const batches: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }[] = []
      for (const [offset, type] of types) {
        if (this.#received.has(`${keyOf(at)}@${offset}`)) this.#history.acknowledging(at, offset, type)
        const last = batches.at(-1)
        if (last?.lastOffset === offset - 1) last.lastOffset = last.firstOffset + last.acknowledgeTypes.push(type) - 1
        else batches.push({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type] })
      }
      return { topicId: at.topicId, partitions: [{ partitionIndex: at.partition, acknowledgementBatches: batches }] }
    })
  }

  #answered({ at, types }: Acknowledgements, errorCode: number): void {
    this.#trace(
      `acknowledges ${keyOf(at)} ${[...types].map((each) => each.join(':')).join(' ')}: ${errorInfo(errorCode).name}`,
    )
    if (errorCode !== ErrorCode.NONE) return
    for (const [offset, type] of types) this.#history.acknowledged(at, offset, type, this.#nowMs)
  }

  get #nowMs(): number {
    return this.#context.world.network.scheduler.nowMs
  }

  #trace(what: string): void {
    this.client.trace.add(`${this.#plan.groupId} ${this.#identity.memberId.slice(0, 4)}`, what)
  }
}
