/**
 * The files of a data dir that belong to no single log, in Kafka's formats: lock, `meta.properties`, checkpoints of
 * offsets by partition, the clean-shutdown mark.
 *
 * Only one process has a data dir open; the kernel gives the lock back however that process ends.
 */
import { crc32 } from 'node:zlib'
import type { Logger } from '../../common/logger.ts'
import { dirname } from 'node:path'
import type { FeatureLevels } from '../../crds/types/cluster-state.ts'
import type { Disk, DiskLock } from '../../common/disk.ts'
import { randomUuid, type Random } from '../../common/random.ts'
import { missingFeatures, KNOWN_FEATURES } from '../../crds/rules/features.ts'

/** The data dir can't be used; the message is one sentence for the person who starts the broker. */
export class DataDirError extends Error {
  override readonly name = 'DataDirError'
}

const LOCK_FILE = '.lock'
export const META_PROPERTIES = 'meta.properties'
/** Ottla's own version of that file. Releases that would ignore its features refuse it. */
const VERSION_WITH_FEATURES = '2'
const FEATURE_PREFIX = 'feature.'
/** Kafka's name, so that each understands the other's stop. */
const CLEAN_SHUTDOWN_FILE = '.kafka_cleanshutdown'

/** Java writes this line to every properties file. */
const JAVA_DATE_COMMENT = /^#\w{3} \w{3} \d\d \d\d:\d\d:\d\d /m
const KRAFT_FILES = ['bootstrap.checkpoint', '__cluster_metadata-0']

export const checkpointFiles = {
  recoveryPoint: 'recovery-point-offset-checkpoint',
  logStartOffset: 'log-start-offset-checkpoint',
  highWatermark: 'replication-offset-checkpoint',
  cleanerCheckpoint: 'cleaner-offset-checkpoint',
} as const

export interface DataDirIdentity {
  readonly clusterId: string
  readonly nodeId: number
}

/** Offsets by `topic-partition`. */
export type OffsetCheckpoint = Map<string, number>

export class LogDir {
  readonly folder: string
  /** UUID of this data dir, minted at its first use. */
  readonly directoryId: string
  /** The broker epoch of the clean-shutdown mark that was there; it is gone now. */
  readonly cleanShutdownEpoch: number | undefined
  readonly #disk: Disk
  readonly #lock: DiskLock

  private constructor(
    disk: Disk,
    folder: string,
    lock: DiskLock,
    directoryId: string,
    cleanShutdownEpoch: number | undefined,
  ) {
    this.#disk = disk
    this.folder = folder
    this.#lock = lock
    this.directoryId = directoryId
    this.cleanShutdownEpoch = cleanShutdownEpoch
  }

  /**
   * Makes the data dir if need be, takes its lock, checks whose it is, and removes the clean-shutdown mark durably.
   *
   * @throws {@link DataDirError}
   */
  static async open(disk: Disk, folder: string, identity: DataDirIdentity, random: Random): Promise<LogDir> {
    const lock = await lockFolder(disk, folder)
    try {
      const directoryId = await checkIdentity(disk, folder, identity, random)
      const cleanShutdownEpoch = await takeCleanMark(disk, folder)
      return new LogDir(disk, folder, lock, directoryId, cleanShutdownEpoch)
    } catch (error) {
      lock.release()
      throw asDataDirError(error, folder)
    }
  }

  /** Undefined if it is missing or unreadable: its values are lower bounds that others make good. */
  async readCheckpoint(file: string, logger: Logger): Promise<OffsetCheckpoint | undefined> {
    const content = await this.#disk.readFile(`${this.folder}/${file}`)
    const offsets = content && parseOffsetCheckpoint(content.toString('utf8'))
    if (content !== undefined && offsets === undefined)
      logger.error({ file: `${this.folder}/${file}` }, 'ignoring a damaged checkpoint; check the disk')
    return offsets
  }

  async writeCheckpoint(file: string, offsets: Iterable<readonly [string, number]>): Promise<void> {
    const lines: string[] = []
    for (const [key, offset] of offsets) {
      const dash = key.lastIndexOf('-')
      lines.push(`${key.slice(0, dash)} ${key.slice(dash + 1)} ${offset}\n`)
    }
    if (file === checkpointFiles.logStartOffset) lines.push(`${checksumLine(lines.join(''))}\n`)
    await this.#disk.replaceFile(`${this.folder}/${file}`, `0\n${lines.length}\n${lines.join('')}`)
  }

  /** States that everything is on disk; the last thing before {@link close}. */
  async writeCleanMark(brokerEpoch: number): Promise<void> {
    const content = JSON.stringify({ version: 0, brokerEpoch })
    await this.#disk.replaceFile(`${this.folder}/${CLEAN_SHUTDOWN_FILE}`, content)
  }

  /** Gives the lock back. */
  close(): void {
    this.#lock.release()
  }
}

/** `topic-3` as its parts; undefined for what is no folder of a partition. */
export function parseLogFolderName(name: string): { topicName: string; partitionIndex: number } | undefined {
  const match = /^([a-zA-Z0-9._-]{1,249})-(0|[1-9]\d{0,9})$/.exec(name)
  const [, topicName, partition] = match ?? []
  if (topicName === undefined || partition === undefined) return undefined
  const partitionIndex = Number(partition)
  return partitionIndex > 0x7fff_ffff ? undefined : { topicName, partitionIndex }
}

/**
 * A damaged log start offset would delete records on all replicas, so their checkpoint ends with a checksum. It has the form of an
 * entry for a partition that cannot exist, which Kafka and earlier releases ignore.
 */
const CHECKSUM_PREFIX = 'ottla.crc32 2147483647 '

function checksumLine(entries: string): string {
  return `${CHECKSUM_PREFIX}${crc32(entries)}`
}

/** Lines of `topic partition offset` after a version and a count; undefined if any is damaged. */
export function parseOffsetCheckpoint(content: string): OffsetCheckpoint | undefined {
  const lines = content.split('\n')
  const offsets: OffsetCheckpoint = new Map<string, number>()
  if (lines[0] !== '0' || Number(lines[1]) !== lines.length - 3) return undefined
  const entries = lines.slice(2, -1)
  const checksum = entries.at(-1)?.startsWith(CHECKSUM_PREFIX) === true ? entries.pop() : undefined
  if (checksum !== undefined && checksum !== checksumLine(entries.map((line) => `${line}\n`).join(''))) return undefined
  for (const line of entries) {
    const [topicName, partition, offset, ...rest] = line.split(' ')
    const value = Number(offset)
    if (topicName === undefined || partition === undefined || rest.length > 0 || !Number.isSafeInteger(value)) {
      return undefined
    }
    offsets.set(`${topicName}-${partition}`, value)
  }
  return offsets
}

async function lockFolder(disk: Disk, folder: string): Promise<DiskLock> {
  let lock: DiskLock | undefined
  try {
    await disk.makeFolder(folder)
    lock = await disk.lock(`${folder}/${LOCK_FILE}`)
  } catch (error) {
    throw asDataDirError(error, folder)
  }
  if (lock === undefined) {
    throw new DataDirError(
      `the data directory ${folder} is in use by another process; stop that one, or choose another data directory`,
    )
  }
  return lock
}

async function checkIdentity(
  disk: Disk,
  folder: string,
  { clusterId, nodeId }: DataDirIdentity,
  random: Random,
): Promise<string> {
  const path = `${folder}/${META_PROPERTIES}`
  const content = await disk.readFile(path)
  const properties = content === undefined ? undefined : parseProperties(content.toString('utf8'))
  if (properties !== undefined) {
    const version = properties.get('version')
    if (version !== '1' && version !== VERSION_WITH_FEATURES) {
      throw new DataDirError(`${path} has version ${version ?? '(none)'}, but only versions 1 and 2 are known`)
    }
    const missing = missingFeatures(KNOWN_FEATURES, featuresOf(path, properties))
    if (missing.length > 0) throw new DataDirError(`${path} needs a newer release of Ottla, for ${missing.join(', ')}`)
    expectSame(path, 'cluster.id', properties.get('cluster.id'), clusterId)
    expectSame(path, 'node.id', properties.get('node.id'), String(nodeId))
    const directoryId = properties.get('directory.id')
    if (directoryId !== undefined) return directoryId
  }
  const directoryId = randomUuid(random)
  await disk.replaceFile(path, `version=1\ncluster.id=${clusterId}\nnode.id=${nodeId}\ndirectory.id=${directoryId}\n`)
  // The folder itself may be new.
  await disk.syncFolder(dirname(folder))
  return directoryId
}

/** The cluster id in a data directory, undefined for an unused one. Changes nothing. Errors: {@link DataDirError}. */
export async function readClusterId(disk: Disk, folder: string, nodeId: number): Promise<string | undefined> {
  const path = `${folder}/${META_PROPERTIES}`
  const content = await disk.readFile(path).catch((error: unknown) => {
    throw asDataDirError(error, folder)
  })
  if (content === undefined) return undefined
  const properties = parseProperties(content.toString('utf8'))
  if (properties.get('version') !== VERSION_WITH_FEATURES && (await isKafkaLogDir(disk, folder, content))) {
    throw new DataDirError(
      `${folder} is a Kafka log directory, which Ottla cannot take over; use an empty one and see docs/start/migrating.md`,
    )
  }
  expectSame(path, 'node.id', properties.get('node.id'), String(nodeId))
  return properties.get('cluster.id')
}

/** A directory that an earlier release took over has a file of Ottla's, and stays in use. */
async function isKafkaLogDir(disk: Disk, folder: string, metaProperties: Buffer): Promise<boolean> {
  const names = (await disk.list(folder)).map(({ name }) => name)
  if (names.some((name) => name.startsWith('ottla-'))) return false
  return JAVA_DATE_COMMENT.test(metaProperties.toString('utf8')) || KRAFT_FILES.some((name) => names.includes(name))
}

/** The finalized features recorded in an open data directory. */
export async function readFeatures(disk: Disk, folder: string): Promise<FeatureLevels> {
  const path = `${folder}/${META_PROPERTIES}`
  return featuresOf(path, await readProperties(disk, path))
}

/** Records them atomically and durably; level 0 removes a feature. Calls must not overlap. */
export async function writeFeatures(disk: Disk, folder: string, levels: FeatureLevels): Promise<void> {
  const path = `${folder}/${META_PROPERTIES}`
  const properties = await readProperties(disk, path)
  for (const [name, level] of Object.entries(levels)) {
    if (level === 0) properties.delete(FEATURE_PREFIX + name)
    else properties.set(FEATURE_PREFIX + name, String(level))
  }
  properties.set('version', Object.keys(featuresOf(path, properties)).length > 0 ? VERSION_WITH_FEATURES : '1')
  await disk.replaceFile(path, [...properties].map(([key, value]) => `${key}=${value}\n`).join(''))
}

async function readProperties(disk: Disk, path: string): Promise<Map<string, string>> {
  const content = await disk.readFile(path)
  if (content === undefined) throw new DataDirError(`${path} is missing`)
  return parseProperties(content.toString('utf8'))
}

function featuresOf(path: string, properties: ReadonlyMap<string, string>): FeatureLevels {
  const levels: Record<string, number> = {}
  for (const [key, value] of properties) {
    if (!key.startsWith(FEATURE_PREFIX)) continue
    if (!/^[1-9]\d{0,3}$/.test(value))
      throw new DataDirError(`${path} has ${key}=${value}, but a level is a positive integer`)
    levels[key.slice(FEATURE_PREFIX.length)] = Number(value)
  }
  return levels
}

function expectSame(path: string, key: string, found: string | undefined, expected: string): void {
  if (found === expected) return
  throw new DataDirError(
    `the data directory belongs to ${key} ${found ?? '(none)'} as ${path} says, but this broker has ${key} ${expected}; give the broker its own directory or volume back`,
  )
}

function parseProperties(content: string): Map<string, string> {
  const properties = new Map<string, string>()
  for (const line of content.split('\n')) {
    const separator = line.indexOf('=')
    if (line.startsWith('#') || separator < 0) continue
    properties.set(line.slice(0, separator).trim(), line.slice(separator + 1).trim())
  }
  return properties
}

async function takeCleanMark(disk: Disk, folder: string): Promise<number | undefined> {
  const path = `${folder}/${CLEAN_SHUTDOWN_FILE}`
  const content = await disk.readFile(path)
  if (content === undefined) return undefined
  await disk.remove(path)
  await disk.syncFolder(folder)
  try {
    const mark: unknown = JSON.parse(content.toString('utf8'))
    if (typeof mark === 'object' && mark !== null && 'brokerEpoch' in mark && typeof mark.brokerEpoch === 'number') {
      return mark.brokerEpoch
    }
  } catch {
    // A mark that can't be read proves nothing: the stop counts as unclean.
  }
  return undefined
}

function asDataDirError(error: unknown, folder: string): unknown {
  const code = error instanceof Error && 'code' in error ? error.code : undefined
  const reasons: Record<string, string> = {
    EACCES: 'is not writable by this user',
    EPERM: 'is not writable by this user',
    EROFS: 'is on a read-only file system',
    ENOTDIR: 'is not a directory',
    EEXIST: 'is not a directory',
    ENOSPC: 'has no space left',
  }
  const reason = typeof code === 'string' ? reasons[code] : undefined
  if (reason !== undefined) return new DataDirError(`the data directory ${folder} ${reason}`, { cause: error })
  // SQLite, which keeps the lock, has its own words for a file that it can't write.
  if (error instanceof Error && /unable to open database file|readonly database/.test(error.message)) {
    return new DataDirError(`the data directory ${folder} is not writable by this user`, { cause: error })
  }
  return error
}
