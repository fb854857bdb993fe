/** The final check of a promoted partition: each replica is read whole, and compared with the history that it copied. */
import type { SimClient } from '../client.ts'
import type { LocalClients } from './clients.ts'
import type { MirroredCluster } from './context.ts'
import { LOCAL_RECORDS, NO_ABORTED_RECORDS, NOTHING_LEFT_BEHIND, type Copy } from './copy.ts'
import type { SourceRecord } from './source-batch.ts'

const COMPLETE = 'a copy has every record up to its end'

interface ExpectedRecord extends SourceRecord {
  /** On the source, by now. */
  readonly isCommitted: boolean
  /** Its transaction, if it has one, committed before the mirrored end. */
  readonly isVisible: boolean
}

export async function audit({ probe, ledger, newClient }: MirroredCluster, clients: LocalClients): Promise<void> {
  const { copy } = clients
  const client = newClient()
  const { acknowledged } = ledger.known(copy)
  let leader
  while ((leader = probe.leader(copy.sourceTopic.name, copy.partition)) === undefined) await client.sleep(200)
  const endOffset = leader.log.nextOffset
  for (const brokerId of leader.entry.replicas) {
    const all = await readAll(client, clients, { brokerId, endOffset, isReadCommitted: false })
    const committed = await readAll(client, clients, { brokerId, endOffset, isReadCommitted: true })
    const fail = (invariant: string, message: string): void =>
      ledger.fail(invariant, `${copy.key} on broker ${brokerId} ${message}`)
    for (const [offset, value] of acknowledged) {
      if (committed.get(offset) !== value) fail(LOCAL_RECORDS, `lacks ${value} at ${offset}`)
    }
    const expected = expectedRecords(copy, ledger.retainedFrom(copy))
    for (const { offset, isVisible } of expected) {
      if (!isVisible && committed.has(offset) && !copy.mayLackMarkers)
        fail(NO_ABORTED_RECORDS, `returns the record at ${offset}`)
    }
    if (copy.isCompacted) {
      const key = findWrongKey(copy, expected, committed)
      if (key !== undefined) fail(COMPLETE, `does not end with ${JSON.stringify(key)}`)
    } else {
      const copied = expected.filter(({ offset }) => offset < (copy.mirror.endOffset ?? 0))
      const missing = copied.find(({ offset, isVisible }) => !(isVisible ? committed : all).has(offset))
      if (missing !== undefined) fail(COMPLETE, `lacks ${JSON.stringify(missing)}`)
    }
  }
  if (copy.mirror.offsetGap === undefined && !copy.isOnCurrentHistory) {
    ledger.fail(NOTHING_LEFT_BEHIND, `${copy.key} has a history that the source has lost`)
  }
}

/** Of the copied history, also past the mirrored end. */
function expectedRecords({ history = [], mirror }: Copy, startOffset: number): ExpectedRecord[] {
  const decided = new Set(
    history
      .filter(({ isMarker, baseOffset }) => isMarker && baseOffset < (mirror.endOffset ?? 0))
      .map(({ transaction }) => transaction),
  )
  return history.flatMap(({ records, transaction }) => {
    const isCommitted = transaction === undefined || transaction.outcome === 'COMMIT'
    const isVisible = isCommitted && (transaction === undefined || decided.has(transaction))
    return records
      .filter(({ offset }) => offset >= startOffset)
      .map((record) => ({ ...record, isCommitted, isVisible: isVisible || record.offset >= (mirror.endOffset ?? 0) }))
  })
}

/** A record that is the source's last of its key and within the copy, but that the copy does not end with. */
function findWrongKey(
  copy: Copy,
  expected: readonly ExpectedRecord[],
  committed: ReadonlyMap<number, string>,
): SourceRecord | undefined {
  // A record of a lost history may have replaced it.
  if (copy.source.lostHistories.length > 0 || copy.mayLackMarkers) return undefined
  // A local replica that is down while the local cleaner removes a tombstone misses it, as in Kafka.
  const mayMissTombstones = copy.hasExpiry && 'segment.ms' in copy.sourceTopic.configs
  const newest = new Map(expected.filter(({ isCommitted }) => isCommitted).map((record) => [record.key, record]))
  return [...newest.values()].find(({ key, offset, isTombstone, isVisible }) => {
    if (!isVisible || offset >= (copy.mirror.endOffset ?? 0) || committed.has(offset)) return false
    if (!isTombstone) return true
    const survivor = expected.findLast(
      (older) => older.key === key && older.offset < offset && committed.has(older.offset),
    )
    return survivor?.isTombstone === false && !mayMissTombstones
  })
}

/** Ends only once no transaction is open. */
async function readAll(
  client: SimClient,
  clients: LocalClients,
  { brokerId, endOffset, isReadCommitted }: { brokerId: number; endOffset: number; isReadCommitted: boolean },
): Promise<Map<number, string>> {
  const { sourceTopic, partition } = clients.copy
  const values = new Map<number, string>()
  for (let offset = 0; ;) {
    const read = await clients.fetch(client, brokerId, offset, isReadCommitted)
    if (read === 'out of range') offset = (await client.logStartOffset(brokerId, sourceTopic.name, partition)) ?? offset
    else if (read === undefined) await client.sleep(200)
    else {
      for (const [at, value] of read.values) values.set(at, value)
      offset = read.endOffset
      if (offset >= endOffset) return values
    }
  }
}
