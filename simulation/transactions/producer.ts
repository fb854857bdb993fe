/** A transactional producer that records in the history what it is told. Methods resolve with whether they succeeded. */
import { NO_PRODUCER, type TransactionalProducer } from '../../broker/coordinator/transaction/transaction-metadata.ts'
import { ErrorCode, errorInfo } from '../../broker/protocol/error-codes.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { randomInt } from '../../common/random.ts'
import type { SimClient } from '../client.ts'
import * as apis from './apis.ts'
import { GROUP, INPUT, type TransactionContext } from './context.ts'
import type { Transaction } from './history.ts'

export interface ProducerOptions {
  readonly transactionalId: string
  readonly version: 1 | 2
  readonly timeoutMs: number
  /** Another instance may fence this one between a commit and its retry, so a refused retry proves nothing. */
  readonly hasRivals?: boolean
}

/** An error code; undefined if the outcome is unknown. */
type Answer = number | undefined

const COORDINATOR = 'coordinator'
const MAX_ATTEMPTS = 30
const REFUSALS: readonly Answer[] = [
  ErrorCode.PRODUCER_FENCED,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.INVALID_PRODUCER_ID_MAPPING,
  ErrorCode.INVALID_TXN_STATE,
  ErrorCode.TRANSACTION_ABORTABLE,
]

export class SimProducer {
  readonly client: SimClient
  identity: TransactionalProducer
  readonly #context: TransactionContext
  readonly #options: ProducerOptions
  /** Broker ids by topic, GROUP or COORDINATOR. */
  readonly #routes = new Map<string, number | undefined>()
  readonly #topicIds = new Map<string, string>()
  readonly #sequences = new Map<string, number>()
  readonly #added = new Set<string>()
  #transaction: Transaction
  /** The identity at the start of the transaction, as Flink keeps it in a checkpoint. */
  #checkpoint: TransactionalProducer

  constructor(context: TransactionContext, options: ProducerOptions) {
    this.#context = context
    this.#options = options
    this.client = context.newClient()
    this.identity = { transactionalId: options.transactionalId, ...NO_PRODUCER }
    this.#checkpoint = this.identity
    this.#transaction = context.history.begin(options.transactionalId)
  }

  /** Retries until it succeeds. `keepsIdentity` asks for an epoch bump first (KIP-360). */
  async init(keepsIdentity = false): Promise<void> {
    for (let identity = keepsIdentity ? this.identity : NO_PRODUCER; ; identity = NO_PRODUCER) {
      const body = { ...this.identity, ...identity, transactionTimeoutMs: this.#options.timeoutMs }
      const answer = await this.#request('init', COORDINATOR, (brokerId) =>
        this.client.call(brokerId, apis.initProducerId, body, (response) => this.#adopt(response)),
      )
      if (answer === ErrorCode.NONE) return
    }
  }

  begin(): void {
    this.#transaction = this.#context.history.begin(this.identity.transactionalId)
    this.#checkpoint = this.identity
    this.#added.clear()
  }

  /** Adds the topic's partition to the transaction, where the protocol leaves that to the client. */
  async add(topic: string): Promise<boolean> {
    if (this.#options.version === 2 || this.#added.has(topic)) return true
    const body = {
      v3AndBelowTransactionalId: this.identity.transactionalId,
      v3AndBelowProducerId: this.identity.producerId,
      v3AndBelowProducerEpoch: this.identity.producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: [0] }],
    }
    const answer = await this.#request(`add ${topic}`, COORDINATOR, (brokerId) =>
      this.client.call(
        brokerId,
        apis.addPartitionsToTxn,
        body,
        ({ resultsByTopicV3AndBelow: [result] }) => result?.resultsByPartition[0]?.partitionErrorCode,
      ),
    )
    if (answer === ErrorCode.NONE) this.#added.add(topic)
    return answer === ErrorCode.NONE
  }

  /** Sends one batch. Calls may overlap; their order is the order of the sequences. */
  async send(topic: string, contents: readonly { key?: string; source?: string }[] = [{}]): Promise<boolean> {
    const { client, identity } = this
    const { history, ledger } = this.#context
    const sent = contents.map((content) => history.newRecord(this.#transaction, topic, content))
    const baseSequence = this.#sequences.get(topic) ?? 0
    this.#sequences.set(topic, baseSequence + sent.length)
    if (!(await this.add(topic))) return false
    const timestamp = client.process.wallMs()
    const records = encodeBatch({
      ...identity,
      baseSequence,
      isTransactional: true,
      records: sent.map(({ key, value }) => ({ timestamp, key, value })),
    })
    const body = {
      ...identity,
      acks: -1,
      timeoutMs: 4000,
      topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
    }
    const api = this.#options.version === 2 ? apis.produce2 : apis.produce
    const answer = await this.#request(`send ${topic} sequence ${baseSequence}`, topic, async (brokerId) => {
      const result = await client.call(brokerId, api, body, ({ responses }) => responses[0]?.partitionResponses[0])
      if (result?.errorCode !== ErrorCode.NONE || result.baseOffset < 0) return result?.errorCode
      for (const [i, record] of sent.entries()) {
        record.offset = result.baseOffset + i
        ledger.acknowledged({ topicId: this.#topicIds.get(topic) ?? topic, partition: 0 }, record.offset, record.value)
      }
      return ErrorCode.NONE
    })
    return answer === ErrorCode.NONE
  }

  async sendOffset(committedOffset: number): Promise<boolean> {
    const { client } = this
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: null }]
    const body = { ...this.identity, groupId: GROUP, topics: [{ name: INPUT, partitions }] }
    if (this.#options.version === 1) {
      const added = await this.#request('add offsets', COORDINATOR, (brokerId) =>
        client.call(brokerId, apis.addOffsetsToTxn, body, ({ errorCode }) => errorCode),
      )
      if (added !== ErrorCode.NONE) return false
    }
    const api = this.#options.version === 2 ? apis.txnOffsetCommit2 : apis.txnOffsetCommit
    const answer = await this.#request(`send offset ${committedOffset}`, GROUP, (brokerId) =>
      client.call(brokerId, api, body, ({ topics }) => topics[0]?.partitions[0]?.errorCode),
    )
    return answer === ErrorCode.NONE
  }

  commit(): Promise<boolean> {
    return this.#end(true, this.#options.version)
  }

  abort(): Promise<boolean> {
    return this.#end(false, this.#options.version)
  }

  /** Commits the last transaction, maybe again, as Flink does after a restart. Call `init` before the next one. */
  resumeCommit(coordinatorId?: number): Promise<boolean> {
    this.#routes.set(COORDINATOR, coordinatorId)
    return this.#end(true, 1)
  }

  async #end(committed: boolean, version: 1 | 2): Promise<boolean> {
    const { history } = this.#context
    const transaction = this.#transaction
    const body = { ...this.#checkpoint, committed }
    const what = committed ? 'commit' : 'abort'
    let attempts = transaction.isCommitRequested ? 1 : 0
    // Without an epoch bump a late version 2 write starts another transaction, and a retry is answered for that one.
    const mayReopen = version < this.#options.version && this.identity === this.#checkpoint
    transaction.isCommitRequested ||= committed
    const answer = await this.#request(what, COORDINATOR, (brokerId) => {
      attempts++
      return this.client.call(brokerId, version === 2 ? apis.endTxn2 : apis.endTxn, body, (response) =>
        this.#adopt(response),
      )
    })
    const isConclusive = attempts === 1 || !(this.#options.hasRivals === true || mayReopen)
    if (answer === ErrorCode.NONE)
      history.decide(transaction, committed ? 'committed' : 'aborted', `its ${what} was acknowledged`)
    else if (answer !== undefined && committed && isConclusive) {
      history.decide(transaction, 'aborted', `its commit was refused with ${errorInfo(answer).name}`)
    }
    return answer === ErrorCode.NONE
  }

  /** Under version 1 an unanswered request is not retried: it could still hit the next transaction, so `init` must follow. */
  async #request(what: string, target: string, send: (brokerId: number) => Promise<Answer>): Promise<Answer> {
    const { client } = this
    const who = `${this.#transaction.name} (${this.identity.producerId}/${this.identity.producerEpoch})`
    for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      const brokerId = this.#routes.get(target) ?? (await this.#find(target))
      this.#routes.set(target, brokerId)
      if (brokerId !== undefined) {
        const answer = await send(brokerId)
        const error = answer === undefined ? undefined : errorInfo(answer)
        client.trace.add(who, `${what} at broker ${brokerId}: ${error?.name ?? 'no answer'}`)
        if (answer === ErrorCode.NONE || REFUSALS.includes(answer)) return answer
        if (
          error?.retriable === false &&
          answer !== ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER &&
          answer !== ErrorCode.CONCURRENT_TRANSACTIONS
        ) {
          this.#context.ledger.fail('faults cause retriable errors', `${who}: ${what}: ${error.name}`)
        }
        // Like real clients, it stays with a broker that only asks it to wait.
        if (answer !== ErrorCode.CONCURRENT_TRANSACTIONS) this.#routes.delete(target)
        if (answer === undefined && this.#options.version === 1 && what !== 'init') return undefined
      }
      await client.sleep(randomInt(client.random, 20, 100) * attempt)
    }
    return undefined
  }

  async #find(target: string): Promise<number | undefined> {
    if (target === COORDINATOR) return await this.client.coordinator(this.identity.transactionalId, 'transaction')
    if (target === GROUP) return await this.client.coordinator(GROUP)
    const topic = await this.client.topic(target)
    if (topic !== undefined) this.#topicIds.set(target, topic.topicId)
    return topic?.leaders.get(0)
  }

  #adopt({ errorCode, producerId, producerEpoch }: typeof NO_PRODUCER & { readonly errorCode: number }): number {
    const isNew = producerId !== this.identity.producerId || producerEpoch !== this.identity.producerEpoch
    if (errorCode === ErrorCode.NONE && producerId >= 0 && isNew) {
      this.identity = { ...this.identity, producerId, producerEpoch }
      this.#sequences.clear()
      this.#context.history.transactionalIds.set(producerId, this.identity.transactionalId)
    }
    return errorCode
  }
}
