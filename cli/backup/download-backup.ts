/** Reads a backup from the bucket. Writes nothing. */
import { listResourceBackups, type ResourceBackup } from '../../broker/recovery/bucket/resource-backups.ts'
import type { ObjectStore } from '../../broker/storage/remote/object-store.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import { UsageError } from '../shared/errors.ts'
import { MAX_BACKUP_MIB, parseBackup, type Backup } from './backup-file.ts'
import type { Decrypt } from './encryption.ts'
import { nameOf, namespaceName, namespacesOf, type SavedObject } from './saved-object.ts'

export interface Download {
  readonly clusterId: string
  /** Default: the newest. */
  readonly name: string | undefined
  readonly decrypt: Decrypt
  readonly print: (line: string) => void
}

/** Encryption adds a header, and 16 bytes to every 64 KiB. */
const MAX_BYTES = (MAX_BACKUP_MIB + 1) * 2 ** 20

/** Newest first, and not empty. Errors: UsageError, ObjectStoreError. */
export async function availableBackups(bucket: ObjectStore, clusterId: string): Promise<ResourceBackup[]> {
  const backups = await listResourceBackups(bucket, clusterId)
  if (backups.length > 0) return backups
  throw new UsageError(
    `the bucket has no backup of the resources of cluster ${clusterId}. To restore only its topics, see docs/operate/backup.md`,
  )
}

/** What a partial backup lacks comes from the last one that has it. Errors: UsageError, ObjectStoreError. */
export async function downloadBackup(bucket: ObjectStore, download: Download): Promise<Backup> {
  const { clusterId, name, print } = download
  const all = await availableBackups(bucket, clusterId)
  const chosen = all.find((each) => name === undefined || each.name === name || each.key === name)
  if (chosen === undefined) throw new UsageError(`the bucket has no backup '${name ?? ''}'. --list shows the names`)
  const older = all.slice(all.indexOf(chosen) + 1)
  const backup = await readOne(bucket, chosen, download).catch((error: unknown) => {
    if (!(error instanceof UsageError) || older[0] === undefined) throw error
    throw new UsageError(`${error.message}. For the one before, pass --backup ${older[0].name}`, { cause: error })
  })
  print(`Read ${chosen.key}`)

  const objects = new Map(backup.objects.map((object) => [nameOf(object), object]))
  let missing = new Set(backup.missing)
  for (const each of older) {
    if (missing.size === 0) break
    const former = await readOne(bucket, each, download).catch((error: unknown) => {
      if (!(error instanceof UsageError)) throw error
      print(`Warning: ${error.message}`)
    })
    if (former === undefined) continue
    for (const object of former.objects) {
      const isMissing = missing.has(nameOf(object)) || missing.has(namespaceName(object.metadata.namespace))
      if (!isMissing || objects.has(nameOf(object))) continue
      objects.set(nameOf(object), object)
      print(`Took ${nameOf(object)} from ${each.name}`)
    }
    for (const lacked of former.missing ?? []) {
      const namespace = / (.+)\//.exec(lacked)?.[1]
      if (missing.has(namespaceName(namespace)) && !objects.has(lacked)) missing.add(lacked)
    }
    // A namespace that could not be read has its own object in the backup all the same.
    missing = missing.difference(new Set(former.objects.map(nameOf)).difference(new Set(former.missing)))
  }
  for (const lost of missing) print(`Warning: no backup has the contents of ${lost}`)
  return { ...backup, objects: [...objects.values()], missing: [...missing] }
}

/** age does not tell who wrote a file, so one that has more than `ottla backup` uploads is refused. */
async function readOne(
  bucket: ObjectStore,
  { key }: ResourceBackup,
  { clusterId, decrypt }: Download,
): Promise<Backup> {
  const found = await bucket.get(key, MAX_BYTES)
  if (found === undefined) throw new UsageError(`${key} was just deleted`)
  const backup = parseBackup(key, await decrypt(key, found.content))
  const [cluster, ...others] = backup.objects.filter(({ kind }) => kind === 'Cluster')
  if (cluster?.spec === undefined || others.length > 0 || (cluster.status?.clusterId ?? clusterId) !== clusterId)
    throw new UsageError(`${key} is not a backup of cluster ${clusterId} alone`)
  const namespaces = new Set<string | undefined>(namespacesOf(cluster as Cluster))
  const isForeign = ({ kind, metadata }: SavedObject): boolean =>
    kind.startsWith('PersistentVolume') || !namespaces.has(kind === 'Namespace' ? metadata.name : metadata.namespace)
  const foreign = backup.objects.find(isForeign)
  if (foreign !== undefined) throw new UsageError(`${key} has ${nameOf(foreign)}, which 'ottla backup' does not upload`)
  return backup
}
