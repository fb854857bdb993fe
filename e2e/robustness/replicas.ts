/** Compares the logs that brokers hold of one partition, batch by batch, byte by byte. */
import { hash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import * as recordBatch from '../../broker/protocol/records/record-batch.ts'
import { decodeRecords } from '../../broker/protocol/records/record.ts'
import { checkpointFiles, parseOffsetCheckpoint } from '../../broker/storage/log-dir.ts'

interface Log {
  /** Of its first segment. */
  readonly startOffset: number
  readonly endOffset: number
  /** By the base offset of each batch. */
  readonly digests: ReadonlyMap<number, string>
  /** Of a compacted log: the last value of each key that is not deleted, outside of transactions. */
  readonly values: ReadonlyMap<string, string>
}

/**
 * What differs between the replicas of a partition; nothing where they are the same in all that all of them hold. Where one may have
 * been compacted, they must end with the same value for each key.
 */
export function compareReplicas(partition: string, brokerFolders: readonly string[], isCompacted: boolean): string[] {
  const folders = brokerFolders.filter((folder) => existsSync(join(folder, partition)))
  const logs = folders.map((folder) => readLog(join(folder, partition), isCompacted))
  const cleanedEnds = isCompacted ? folders.map((folder) => cleanedEnd(folder, partition)) : []
  const start = Math.max(...logs.map(({ startOffset }) => startOffset), ...cleanedEnds)
  const ends = logs.map(({ endOffset }) => endOffset)
  const complaints: string[] = []
  if (folders.length !== brokerFolders.length) complaints.push(`${partition}: ${folders.length} replicas`)
  if (new Set(ends).size > 1) complaints.push(`${partition}: replicas end at ${ends.join(', ')}`)
  const [first, ...others] = logs
  if (others.some(({ values }) => !isDeepStrictEqual(values, first?.values)))
    complaints.push(`${partition}: the last values of its keys are not the same on all brokers`)
  for (const [baseOffset, digest] of first?.digests ?? []) {
    if (baseOffset < start || others.every((other) => other.digests.get(baseOffset) === digest)) continue
    return [...complaints, `${partition}: the batch at ${baseOffset} is not the same on all brokers`]
  }
  return complaints
}

function cleanedEnd(brokerFolder: string, partition: string): number {
  const file = join(brokerFolder, checkpointFiles.cleanerCheckpoint)
  return parseOffsetCheckpoint(existsSync(file) ? readFileSync(file, 'utf8') : '')?.get(partition) ?? 0
}

function readLog(folder: string, isCompacted: boolean): Log {
  const digests = new Map<number, string>()
  const values = new Map<string, string>()
  const names = readdirSync(folder)
    .filter((each) => each.endsWith('.log'))
    .sort()
  let endOffset = 0
  for (const name of names) {
    const bytes = readFileSync(join(folder, name))
    endOffset = parseInt(name, 10)
    for (let position = 0; position < bytes.length;) {
      const end = recordBatch.batchEnd(bytes, position)
      if (end < 0) throw new Error(`${folder}/${name} ends within a batch`)
      digests.set(recordBatch.baseOffset(bytes, position), hash('sha1', bytes.subarray(position, end), 'base64'))
      endOffset = recordBatch.nextOffset(bytes, position)
      const hasValues = isCompacted && !recordBatch.isTransactional(bytes, position)
      for (const { key, value } of hasValues ? decodeRecords(bytes, position) : []) {
        if (value === null) values.delete(key?.toString('hex') ?? '')
        else values.set(key?.toString('hex') ?? '', value.toString('hex'))
      }
      position = end
    }
  }
  return { startOffset: parseInt(names[0] ?? '0', 10), endOffset, digests, values }
}
