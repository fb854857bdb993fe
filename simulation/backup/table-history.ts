/** All records that leaders of one partition have appended, and so the table that any log or backup of it must give. */
import assert from 'node:assert/strict'
import { encodeEndTransactionMarker, readEndTransactionMarker } from '../../broker/protocol/records/control-record.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import * as recordBatch from '../../broker/protocol/records/record-batch.ts'
import { decodeRecords } from '../../broker/protocol/records/record.ts'
import type { Partition } from '../../broker/replication/partition.ts'
import { NO_TXN } from '../../broker/storage/producer/producer-state.ts'
import type { Trailer } from '../../broker/storage/remote/manifest.ts'
import { randomInt, type Random } from '../../common/random.ts'

interface Write {
  readonly key: string
  readonly value: string | null
  readonly isAborted: boolean
}

/** A log or a backup. `aborts` decide the transactions that are open at its end. */
export interface Contents extends Pick<Trailer, 'epochs' | 'aborts'> {
  readonly batches: Buffer
  readonly logStartOffset: number
  readonly endOffset: number
}

const KEYS = 40
const PRODUCERS = [1, 2]

export class TableHistory {
  /** By leader epoch and offset. */
  readonly #writes = new Map<string, Write>()
  readonly #random: Random
  #count = 0

  constructor(random: Random) {
    this.#random = random
  }

  /** Appends a batch, which may be transactional, or ends a transaction. Its outcome is drawn when it begins. */
  write(leader: Partition, timestamp: number): void {
    const random = this.#random
    const producerId = PRODUCERS[randomInt(random, 0, 2 * PRODUCERS.length)]
    const open = producerId === undefined ? undefined : this.#openTransaction(leader, producerId)
    if (producerId !== undefined && open !== undefined && random.next() < 0.6) {
      this.#end(leader, producerId, timestamp)
      return
    }
    const isAborted = open?.isAborted ?? (producerId !== undefined && random.next() < 0.5)
    const records = Array.from({ length: randomInt(random, 1, 3) }, () => {
      const key = `k${Math.floor(KEYS * random.next() ** 2)}`
      return { key, value: random.next() < 0.3 ? null : `v${this.#count++}`, timestamp, isAborted }
    })
    const producer = producerId !== undefined && {
      producerId,
      producerEpoch: 0,
      baseSequence: 0,
      isTransactional: true,
    }
    const outcome = leader.appendAsLeader(encodeBatch({ records, ...producer }), -1, { origin: 'coordinator' })
    if (!outcome.ok) return
    for (const [i, record] of records.entries())
      this.#writes.set(`${leader.leaderEpoch}@${outcome.info.firstOffset + i}`, record)
  }

  endTransactions(leader: Partition, timestamp: number): void {
    for (const producerId of PRODUCERS) this.#end(leader, producerId, timestamp)
  }

  /** A `read_committed` consumer must end with the table as it was at `endOffset`. Without compaction it gets every record. */
  check(what: string, contents: Contents, isCompacted: boolean): void {
    const expected: Write[] = []
    for (let offset = contents.logStartOffset; offset < contents.endOffset; offset++) {
      const epoch = contents.epochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch
      const write = this.#writes.get(`${epoch}@${offset}`)
      if (write?.isAborted === false) expected.push(write)
    }
    const [found, wanted] = [committedWrites(contents), expected].map((writes) => {
      const rows = writes.map(({ key, value }) => [key, value] as const)
      return isCompacted
        ? [...new Map(rows)]
            .filter(([, value]) => value !== null)
            .map(String)
            .sort()
        : rows.map(String)
    })
    assert.deepEqual(
      found,
      wanted,
      `${what} gives the table of its end offset\nup to ${contents.endOffset} it has ${found?.join(' ')}, not ${wanted?.join(' ')}`,
    )
  }

  #openTransaction({ log }: Partition, producerId: number): Write | undefined {
    const offset = log.producerEntry(producerId)?.currentTxnFirstOffset ?? NO_TXN
    if (offset === NO_TXN) return undefined
    return this.#writes.get(`${log.epochForOffset(offset)}@${offset}`) ?? assert.fail(`nobody wrote offset ${offset}`)
  }

  #end(leader: Partition, producerId: number, timestamp: number): void {
    const open = this.#openTransaction(leader, producerId)
    if (open === undefined) return
    const marker = { type: open.isAborted ? 'ABORT' : 'COMMIT', coordinatorEpoch: 0 } as const
    const batch = encodeEndTransactionMarker({ marker, producerId, producerEpoch: 0, timestamp })
    leader.appendAsLeader(batch, -1, { origin: 'coordinator' })
  }
}

function committedWrites({ batches, aborts, logStartOffset, endOffset }: Contents): Write[] {
  const aborting = new Set(aborts.filter(({ lastOffset }) => lastOffset >= endOffset).map((txn) => txn.producerId))
  const writes: Write[] = []
  for (const position of [...recordBatch.batchPositions(batches)].reverse()) {
    const producerId = recordBatch.producerId(batches, position)
    if (recordBatch.recordsCount(batches, position) === 0) continue
    if (recordBatch.isControlBatch(batches, position)) {
      if (readEndTransactionMarker(batches, position)?.marker.type === 'ABORT') aborting.add(producerId)
      else aborting.delete(producerId)
    } else if (!aborting.has(producerId)) {
      for (const { offset, key, value } of [...decodeRecords(batches, position)].reverse())
        if (offset >= logStartOffset) writes.push({ key: String(key), value: value && String(value), isAborted: false })
    }
  }
  return writes.reverse()
}
