/**
 * What clients learned about each transaction. Every answer and every read is evidence of an outcome, and all evidence must
 * agree: across records, partitions, replicas and time.
 */
import type { Ledger } from '../invariants.ts'

type Outcome = 'committed' | 'aborted'

export interface Transaction {
  readonly name: string
  isCommitRequested: boolean
  decision?: { readonly outcome: Outcome; readonly evidence: string }
}

export interface SentRecord {
  readonly transaction: Transaction
  readonly topic: string
  /** Unique in a run. */
  readonly value: string
  /** Equal to the value unless compaction may remove the record. */
  readonly key: string
  /** The input value that this record was derived from. */
  readonly source: string | undefined
  /** -1 until it is known. */
  offset: number
}

/** What a `read_committed` consumer got for [startOffset, endOffset) of a topic's only partition. */
export interface CommittedRead {
  readonly topic: string
  readonly brokerId: number
  readonly startOffset: number
  readonly endOffset: number
  /** By offset, ascending. */
  readonly values: ReadonlyMap<number, string>
}

const ATOMIC = 'transactions are atomic'

export class TransactionHistory {
  /** By producer id. */
  readonly transactionalIds = new Map<number, string>()
  readonly counts = { begun: 0, committed: 0, aborted: 0 }
  readonly #ledger: Pick<Ledger, 'fail'>
  readonly #records = new Map<string, SentRecord>()

  constructor(ledger: Pick<Ledger, 'fail'>) {
    this.#ledger = ledger
  }

  begin(transactionalId: string): Transaction {
    return { name: `${transactionalId}#${this.counts.begun++}`, isCommitRequested: false }
  }

  newRecord(
    transaction: Transaction,
    topic: string,
    { key, source }: { key?: string; source?: string } = {},
  ): SentRecord {
    const value = `${transaction.name}:${this.#records.size}`
    const record = { transaction, topic, value, key: key ?? value, source, offset: -1 }
    this.#records.set(value, record)
    return record
  }

  decide(transaction: Transaction, outcome: Outcome, evidence: string): void {
    const { name, decision, isCommitRequested } = transaction
    if (outcome === 'committed' && !isCommitRequested) {
      this.#ledger.fail('only committed records are read', `${evidence}, but nobody asked to commit ${name}`)
    } else if (decision === undefined) {
      transaction.decision = { outcome, evidence }
      this.counts[outcome]++
    } else if (decision.outcome !== outcome) this.#ledger.fail(ATOMIC, `${name}: ${decision.evidence}, but ${evidence}`)
  }

  /** Where the records of the transactions are that are known to have committed. */
  committedOffsets(topic: string): Set<number> {
    const records = this.#records
      .values()
      .filter((record) => record.topic === topic && record.transaction.decision?.outcome === 'committed')
    return new Set(records.map(({ offset }) => offset))
  }

  read({ topic, brokerId, startOffset, endOffset, values }: CommittedRead): void {
    for (const [offset, value] of values) {
      const record = this.#records.get(value)
      const evidence = `broker ${brokerId} returned ${value} at ${topic}@${offset}`
      if (record === undefined) this.#ledger.fail('only committed records are read', `${evidence}, which nobody sent`)
      else {
        record.offset = offset
        this.decide(record.transaction, 'committed', evidence)
      }
    }
    for (const record of this.#records.values()) {
      const { offset, key, value } = record
      const isCovered = record.topic === topic && offset >= startOffset && offset < endOffset
      if (isCovered && key === value && !values.has(offset)) this.#skipped(record, brokerId)
    }
  }

  /** A replica was read to its end after all transactions ended: what is missing, and not deleted or compacted, was aborted. */
  readWhole({ topic, brokerId, startOffset, values }: CommittedRead): void {
    const newest = new Map([...values].map(([offset, value]) => [this.#records.get(value)?.key, offset]))
    for (const record of this.#records.values()) {
      if (record.topic !== topic || (startOffset > 0 && record.offset < startOffset)) continue
      if ((newest.get(record.key) ?? -Infinity) < record.offset) this.#skipped(record, brokerId)
    }
  }

  /** The output must be the input below the group's offset: each record once, in order. */
  checkExactlyOnce(input: CommittedRead, output: CommittedRead, groupOffset: number): void {
    const consumed = [...input.values].flatMap(([offset, value]) => (offset < groupOffset ? value : [])).join()
    const produced = [...output.values.values()].map((value) => this.#records.get(value)?.source).join()
    if (consumed !== produced)
      this.#ledger.fail('each input is output once', `consumed [${consumed}], produced [${produced}]`)
  }

  #skipped({ transaction, value, topic, offset }: SentRecord, brokerId: number): void {
    this.decide(transaction, 'aborted', `broker ${brokerId} skipped ${value} at ${topic}@${offset}`)
  }
}
