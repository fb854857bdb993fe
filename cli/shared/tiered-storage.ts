/** The settings of tiered storage, and the store for them. Imported only if there are such settings. */
import type { Disk } from '../../common/disk.ts'
import type { Timers } from '../../common/timers.ts'
import { object, optional, text, truth } from '../../crds/schemas/schema.ts'
import { DirectoryStore } from '../../broker/storage/remote/directory-store.ts'
import type { ObjectStore } from '../../broker/storage/remote/object-store.ts'
import type { S3Settings } from '../../broker/storage/remote/s3/s3-settings.ts'
import { S3Store } from '../../broker/storage/remote/s3/s3-store.ts'
import { UsageError } from './errors.ts'
import { checked, httpUrl, nonEmpty } from './security-options.ts'

export type TieredStorage = { readonly s3: S3Settings } | { readonly directory: string }

function textThat(message: string, holds: (value: string) => boolean, maxSize: number): ReturnType<typeof text> {
  return text(undefined, { maxSize, rules: [{ message, holds }] })
}

const schema = object<{ s3: S3Settings }>('', {
  s3: object<S3Settings>('', {
    bucket: textThat("must be a bucket's name, without s3:// or a path", (name) => /^\w[\w.-]*$/.test(name), 255),
    prefix: optional(
      textThat(
        "must be a path without '.', '..', backslashes or control characters",
        (prefix) => !/(^|\/)\.\.?(\/|$)|[\\\p{Cc}]/u.test(prefix),
        512,
      ),
    ),
    region: optional(textThat('must be a name such as eu-west-1', (name) => /^[a-z\d][a-z\d-]*$/i.test(name), 63)),
    endpoint: optional(httpUrl),
    forcePathStyle: optional(truth('')),
    caFile: optional(nonEmpty),
    credentialsDir: optional(nonEmpty),
  }),
})

/** `at`: for the messages, which quote no value. Errors: {@link UsageError}. */
export function parseTieredStorage(value: unknown, at: string): { readonly s3: S3Settings } {
  return checked(schema, value, at)
}

/** Errors: {@link UsageError}. */
export function parseTieredStorageVariable(json: string): TieredStorage {
  const at = 'OTTLA_TIERED_STORAGE'
  let value: unknown
  try {
    value = JSON.parse(json)
  } catch {
    throw new UsageError(`${at} must be JSON, such as {"s3":{"bucket":"NAME"}}`)
  }
  return parseTieredStorage(value, at)
}

/** Does no I/O. Each broker needs a store of its own, which it closes. */
export function openObjectStore(settings: TieredStorage, disk: Disk, timers: Timers): ObjectStore {
  return 's3' in settings ? new S3Store(settings.s3, timers) : new DirectoryStore(settings.directory, disk, timers)
}
