/** The encrypted files of `ottla backup` in the bucket. The cluster cannot read them, so their names say what it needs to know. */
import type { ObjectStore } from '../../storage/remote/object-store.ts'

export interface ResourceBackup {
  readonly key: string
  /** The last part of the key. */
  readonly name: string
  /** In whole seconds. */
  readonly createdAtMs: number
  /** Eight hex digits, which change with each recovery or restore. */
  readonly timeline: string
  /** A Secret or a namespace could not be saved. */
  readonly isPartial: boolean
}

const NAME = /^(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d)Z-([\da-f]{8})(-partial)?\.age$/

const prefixOf = (clusterId: string): string => `${clusterId}/resources/`
export const savedSecretsKey = (clusterId: string): string => `${prefixOf(clusterId)}secret-names`

export function resourceBackupKey(clusterId: string, backup: Omit<ResourceBackup, 'key' | 'name'>): string {
  const time = new Date(backup.createdAtMs).toISOString().replaceAll(/:|\.\d+/g, '')
  return `${prefixOf(clusterId)}${time}-${backup.timeline}${backup.isPartial ? '-partial' : ''}.age`
}

/** Newest first, without objects of other names. Errors: ObjectStoreError. */
export async function listResourceBackups(bucket: ObjectStore, clusterId: string): Promise<ResourceBackup[]> {
  const prefix = prefixOf(clusterId)
  const backups: ResourceBackup[] = []
  for await (const key of bucket.list(prefix)) {
    const [name, hour, minute, second, timeline = '', partial] = NAME.exec(key.slice(prefix.length)) ?? []
    const createdAtMs = Date.parse(`${[hour, minute, second].join(':')}Z`)
    if (name !== undefined && !Number.isNaN(createdAtMs))
      backups.push({ key, name, createdAtMs, timeline, isPartial: partial !== undefined })
  }
  return backups.sort((a, b) => b.createdAtMs - a.createdAtMs)
}
