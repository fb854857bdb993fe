/** Lists the partition directories of a data directory: open logs, logs that could not be opened, and those set aside. */
import type { Disk } from '../../common/disk.ts'
import { parseLogFolderName } from './log-dir.ts'
import { folderSuffixOf } from './log-folders.ts'
import type { LogManager } from './log-manager.ts'
import type { UnifiedLog } from './log/unified-log.ts'
import { parsePartitionMetadata, PARTITION_METADATA } from './recovery/log-loader.ts'

export interface PartitionDirectory {
  /** `<topic>-<partition>`, unless it is set aside. */
  readonly name: string
  readonly topicName: string
  readonly topicId: string | undefined
  readonly isSetAside: boolean
  readonly bytes: number
  /** Absent unless the log is open. */
  readonly log?: UnifiedLog
}

export class PartitionDirectories {
  readonly #disk: Disk
  readonly #logs: LogManager
  /** Directories that are set aside never change, so each is measured once. */
  #measured = new Map<string, PartitionDirectory>()

  constructor(disk: Disk, logs: LogManager) {
    this.#disk = disk
    this.#logs = logs
  }

  /** A log that is renamed meanwhile may be listed under both names, but is never missed. Errors: those of the disk. */
  async list(): Promise<PartitionDirectory[]> {
    const open = new Set(this.#logs.logs())
    await this.#logs.whenChangesDone()
    for (const log of this.#logs.logs()) open.add(log)
    const entries = await this.#disk.list(this.#logs.folder)
    const found = [...open].map((log): PartitionDirectory => {
      const { topicPartition: name, topicName, topicId, sizeBytes: bytes } = log
      return { name, topicName, topicId, isSetAside: false, bytes, log }
    })
    const openNames = new Set(found.map(({ name }) => name))
    for (const { name, isFolder } of entries) {
      if (!isFolder || openNames.has(name)) continue
      const directory = this.#measured.get(name) ?? (await this.#measure(name))
      if (directory !== undefined) found.push(directory)
    }
    this.#measured = new Map(found.filter(({ isSetAside }) => isSetAside).map((each) => [each.name, each]))
    return found
  }

  /** Returns false if the directory was renamed or replaced since it was listed. Errors: those of the disk. */
  async erase({ name, log }: PartitionDirectory, reason: string): Promise<boolean> {
    if (log === undefined) return await this.#logs.deleteUnopened(name, reason)
    if (this.#logs.getLog(log.topicName, log.partitionIndex) !== log) return false
    return await this.#logs.deleteLog(log.topicName, log.partitionIndex, reason)
  }

  async #measure(name: string): Promise<PartitionDirectory | undefined> {
    const isSetAside = folderSuffixOf(name) === '-stray'
    const topicName = parseLogFolderName(isSetAside ? name.slice(0, name.lastIndexOf('.')) : name)?.topicName
    if (topicName === undefined) return undefined
    const path = `${this.#logs.folder}/${name}`
    const topicId = parsePartitionMetadata(await this.#disk.readFile(`${path}/${PARTITION_METADATA}`))
    let bytes = 0
    for (const file of await this.#disk.list(path)) {
      if (!file.isFolder) bytes += (await this.#disk.stat(`${path}/${file.name}`))?.sizeBytes ?? 0
    }
    return { name, topicName, topicId, isSetAside, bytes }
  }
}
