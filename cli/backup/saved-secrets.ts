/** Which Secrets the bucket's backups have had. The job cannot decrypt those, so it keeps the hashes of the names beside them. */
import { createHash } from 'node:crypto'
import { encodeObject, getObject } from '../../broker/recovery/bucket/backup-objects.ts'
import { listResourceBackups, savedSecretsKey } from '../../broker/recovery/bucket/resource-backups.ts'
import type { ObjectStore } from '../../broker/storage/remote/object-store.ts'
import type { Collection } from './collect-objects.ts'
import { nameOf } from './saved-object.ts'

interface SavedSecrets {
  /** The absent Secrets that an earlier backup had. */
  readonly lost: readonly string[]
  readonly record: (saved: Collection) => Promise<void>
}

const hashOf = (name: string): string => createHash('sha256').update(name).digest('base64url').slice(0, 16)

/** Errors: ObjectStoreError. */
export async function readSavedSecrets(
  bucket: ObjectStore,
  clusterId: string,
  { absent }: Collection,
): Promise<SavedSecrets> {
  const key = savedSecretsKey(clusterId)
  const { value } = await getObject<{ hashes: string[] }>(bucket, key, true)
  const known = new Set(value?.hashes)
  // Without the hashes, the last complete backup is taken to have the Secrets of every resource that is older.
  const complete = value
    ? undefined
    : (await listResourceBackups(bucket, clusterId)).find(({ isPartial }) => !isPartial)
  const lost = [...absent]
    .filter(([name, sinceMs]) => (complete ? sinceMs <= complete.createdAtMs : known.has(hashOf(name))))
    .map(([name]) => name)
  return {
    lost,
    record: ({ objects, isPartial }) => {
      const names = [...lost, ...objects.filter(({ kind }) => kind === 'Secret').map(nameOf)]
      const hashes = new Set([...(isPartial ? known : []), ...names.map(hashOf)])
      return bucket.upload(key, [encodeObject(key, { hashes: [...hashes] })])
    },
  }
}
