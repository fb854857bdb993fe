/**
 * GET /api/v1/topics/{name}/records: the partitions that this broker leads, newest first or from an offset or time on.
 *
 * Bounded: a few requests read at a time and a few more wait; each reads so many partitions and bytes; the answer is cut
 * to a size, so that a value that is larger must be asked for by itself.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { within } from '../../../common/within.ts'
import type { Partition } from '../../replication/partition.ts'
import { ObjectStoreError } from '../../storage/remote/object-store.ts'
import { readNewestRecords, readRecordsFrom, searchRecords, type RecordView } from '../read-records.ts'
import type { RequestDecoder } from '../schemas/wire-format.ts'
import type { ApiSources } from '../web-sources.ts'
import { ApiError, invalidArgument } from './api-error.ts'
import { authorize } from './authorize.ts'
import { leaderReplica } from './leader-replica.ts'
import { booleanParam, integerParam } from './query.ts'
import { findTopic } from './topics.ts'

export interface RecordsView {
  /** The newest first; in offset order where an offset was asked for. */
  readonly records: readonly RecordView[]
  /** What is not shown and why, as sentences. */
  readonly notes: readonly string[]
}

const DEFAULT_RECORDS = 50
const MAX_RECORDS = 500
const DEFAULT_VALUE_BYTES = 4096
const MAX_VALUE_BYTES = 1024 * 1024
/** Keys and values in one answer, before they become JSON. */
const MAX_ANSWER_BYTES = 4 * 1024 * 1024
const MAX_READ_BYTES = 16 * 1024 * 1024
/** Decompression runs on the event loop: this much takes some 50 ms. */
const MAX_DECOMPRESSED_BYTES = 16 * 1024 * 1024
const MAX_DECOMPRESSED_BYTES_IN_ALL = 64 * 1024 * 1024
const MAX_NOTES = 10
const MAX_PARTITIONS = 64
const MAX_SEARCH_LENGTH = 1000
const MAX_SEARCHED_OFFSETS = 200_000
/** Less than a peer waits for this broker's share, and than the object store's own deadline. */
const MAX_READ_MS = 8000

export async function readRecords(
  sources: ApiSources,
  topicName: string,
  query: URLSearchParams,
): Promise<RecordsView> {
  if (!sources.broker.configs.current.get('ottla.web.records.enable')) {
    throw new ApiError(
      403,
      'RECORDS_DISABLED',
      'Record browsing is disabled on this broker (ottla.web.records.enable=false).',
    )
  }
  authorize(sources.access, 'Read', 'Topic', topicName)
  sources.access?.record('Read', 'Topic', topicName)
  const topic = findTopic(sources, topicName)
  const partition = integerParam(query, 'partition', [0, 2 ** 31 - 1], undefined)
  const offset = integerParam(query, 'offset', [0, Number.MAX_SAFE_INTEGER], undefined)
  const maxRecords = integerParam(query, 'limit', [1, MAX_RECORDS], DEFAULT_RECORDS)
  const wantedValueBytes = integerParam(query, 'maxBytes', [1, MAX_VALUE_BYTES], DEFAULT_VALUE_BYTES)
  const maxValueBytes = Math.min(wantedValueBytes, Math.max(1024, Math.floor(MAX_ANSWER_BYTES / maxRecords)))
  const limits = {
    maxRecords,
    maxBytes: MAX_READ_BYTES,
    maxDecompressedBytes: MAX_DECOMPRESSED_BYTES,
    decompression: { leftBytes: MAX_DECOMPRESSED_BYTES_IN_ALL },
    maxValueBytes,
  }
  if (partition !== undefined && !topic.partitions.has(partition)) {
    throw invalidArgument(`Topic '${topicName}' has no partition ${partition}.`)
  }
  if (offset !== undefined && partition === undefined) {
    throw invalidArgument('An offset needs a partition: add partition=N.')
  }
  const timestamp = integerParam(query, 'timestamp', [0, Number.MAX_SAFE_INTEGER], undefined)
  if (offset !== undefined && timestamp !== undefined) throw invalidArgument('Give an offset or a time, not both.')
  const search = query.get('search') ?? ''
  if (search.length > MAX_SEARCH_LENGTH) throw invalidArgument(`search is limited to ${MAX_SEARCH_LENGTH} characters.`)
  const wantsDecoding = booleanParam(query, 'decode')
  const read = async (
    { log, partition: index }: Partition,
    count: number,
    decoder?: RequestDecoder,
  ): Promise<RecordsView> => {
    const share = { ...limits, decoder, maxBytes: Math.floor(limits.maxBytes / count) }
    const start =
      timestamp === undefined ? offset : ((await log.offsetForTimestamp(timestamp))?.offset ?? log.highWatermark)
    if (search !== '') {
      const maxOffsets = Math.floor(MAX_SEARCHED_OFFSETS / count)
      return searchRecords(log, index, start, { ...share, maxOffsets, search: Buffer.from(search) })
    }
    return start === undefined ? readNewestRecords(log, index, share) : readRecordsFrom(log, index, start, share)
  }
  const indexes = partition === undefined ? [...topic.partitions.keys()].sort((a, b) => a - b) : [partition]
  return sources.readGate.run(async () => {
    const { replicas, notes } = chooseReplicas(sources, topicName, indexes)
    let records: readonly RecordView[] = []
    const deadlineMs = sources.clock.monotonicMs() + MAX_READ_MS
    const decoder = wantsDecoding ? (await sources.decoder?.())?.forRequest(sources.access, topicName) : undefined
    for (const [index, replica] of replicas.entries()) {
      decoder?.shareTime(1 / (replicas.length - index))
      const reading = read(replica, replicas.length, decoder).catch((error: unknown) =>
        noteStoreFailure(replica, error),
      )
      // If the time runs out, the read ends by itself.
      const found = await within(sources.timers, Math.max(0, deadlineMs - sources.clock.monotonicMs()), reading)
      if (found === undefined) {
        notes.unshift(timeoutNote(replica, replica !== replicas.at(-1)))
        break
      }
      if (found.notes.length > 0 && replicas.length > 1) notes.unshift('Choose a partition to read more of it.')
      notes.push(...found.notes)
      records = mergeRecords([{ records, notes: [] }, found], query).records
      await nextTurn()
    }
    return mergeRecords([{ records, notes: [...(decoder?.notes() ?? []), ...notes] }], query)
  })
}

/** Time and transaction look-ups throw where a read returns its failure. */
function noteStoreFailure({ partition }: Partition, error: unknown): RecordsView {
  if (!(error instanceof ObjectStoreError)) throw error
  return { records: [], notes: [`Partition ${partition} can't be read from tiered storage: ${error.message}.`] }
}

function timeoutNote({ partition, log }: Partition, hasOthers: boolean): string {
  const { logStartOffset, localLogStartOffset } = log
  return [
    `Reading stopped at partition ${partition} after ${MAX_READ_MS / 1000} s.`,
    ...(logStartOffset < localLogStartOffset
      ? [`Its offsets below ${localLogStartOffset} are in tiered storage, which may be slow or unavailable.`]
      : []),
    ...(hasOthers ? ['Choose a partition to see the others.'] : []),
  ].join(' ')
}

/** Sorts one partition by offset and several by time, and applies the limit. */
export function mergeRecords(views: readonly RecordsView[], query: URLSearchParams): RecordsView {
  const has = (name: string): boolean => (query.get(name) ?? '') !== ''
  const records = views
    .flatMap((view) => view.records)
    .sort(has('partition') ? (a, b) => b.offset - a.offset : newestFirst)
  if (has('offset') || has('timestamp')) records.reverse()
  return withFewNotes({
    records: records.slice(0, integerParam(query, 'limit', [1, MAX_RECORDS], DEFAULT_RECORDS)),
    notes: [...new Set(views.flatMap(({ notes }) => notes))],
  })
}

function withFewNotes({ records, notes }: RecordsView): RecordsView {
  if (notes.length <= MAX_NOTES) return { records, notes }
  return { records, notes: [...notes.slice(0, MAX_NOTES), 'More notes were omitted.'] }
}

function chooseReplicas(
  sources: ApiSources,
  topicName: string,
  indexes: readonly number[],
): { replicas: Partition[]; notes: string[] } {
  const notes: string[] = []
  const filled = indexes.flatMap((index) => {
    const replica = leaderReplica(sources, topicName, index)
    if (replica !== undefined) return replica.log.highWatermark > replica.log.logStartOffset ? [replica] : []
    if (sources.broker.metadata.partition(topicName, index)?.leader === sources.brokerId)
      notes.push(`The leader of partition ${index} is not ready.`)
    return []
  })
  const replicas = filled.slice(0, MAX_PARTITIONS)
  if (replicas.length < filled.length) {
    const last = replicas.at(-1)?.partition ?? 0
    notes.push(
      `Only partitions up to ${last} were read on broker ${sources.brokerId}: choose a partition to see the others.`,
    )
  }
  return { replicas, notes }
}

function newestFirst(a: RecordView, b: RecordView): number {
  return b.timestampMs - a.timestampMs || a.partition - b.partition || b.offset - a.offset
}
