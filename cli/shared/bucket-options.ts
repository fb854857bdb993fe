/** How a command names a bucket, and one of the clusters in it. */
import { findClusterIds } from '../../broker/recovery/bucket/read-backup.ts'
import { ObjectStoreError, type ObjectStore } from '../../broker/storage/remote/object-store.ts'
import { systemClock } from '../../common/clock.ts'
import { NodeDisk } from '../../common/disk-node.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import { CLUSTER_ID_PATTERN } from '../../crds/types/cluster-state.ts'
import { parseOptions, type Values } from './arguments.ts'
import { CommandFailure, UsageError } from './errors.ts'
import {
  openObjectStore,
  parseTieredStorage,
  parseTieredStorageVariable,
  type TieredStorage,
} from './tiered-storage.ts'

export const BUCKET_OPTIONS = {
  '--bucket LOCATION':
    "s3://BUCKET/PREFIX, gs://BUCKET/PREFIX, az://ACCOUNT/CONTAINER/PREFIX or a directory; default: OTTLA_TIERED_STORAGE, which a broker's pod has",
  '--endpoint URL': "of a server other than the cloud's own",
  '--region NAME': 'of an S3 bucket',
  '--force-path-style': "for an S3 server that takes the bucket's name in the path",
  '--bucket-ca-file FILE': 'PEM certificates to trust for the endpoint',
  '--credentials-dir DIR':
    "has a file for each key of the credentials Secret; default: the cloud's usual variables and logins",
}

/** By URL scheme: the section of `tieredStorage`, and its fields that precede the prefix. */
const SCHEMES = new Map([
  ['s3', { store: 's3', fields: ['bucket'] }],
  ['gs', { store: 'gcs', fields: ['bucket'] }],
  ['az', { store: 'azure', fields: ['account', 'container'] }],
])
const LOCATIONS = 's3://BUCKET/PREFIX, gs://BUCKET/PREFIX, az://ACCOUNT/CONTAINER/PREFIX or a directory'

/** Errors: UsageError. */
export function parseBucket(values: Values<typeof BUCKET_OPTIONS>, environment = process.env): TieredStorage {
  const { bucket, endpoint, region } = values
  const [, scheme, path = ''] = /^(\w+):\/\/(.*)$/s.exec(bucket ?? '') ?? []
  if (scheme === undefined) {
    const stray = parseOptions(BUCKET_OPTIONS).find(({ name }) => name !== 'bucket' && name in values)?.name
    if (stray !== undefined) throw new UsageError(`--${stray} needs --bucket with an s3://, gs:// or az:// URL`)
    if (bucket) return { directory: bucket }
    const variable = environment['OTTLA_TIERED_STORAGE']
    if (bucket === undefined && variable) return parseTieredStorageVariable(variable)
    throw new UsageError(`name the bucket with --bucket: ${LOCATIONS}`)
  }
  const { store, fields } = SCHEMES.get(scheme.toLowerCase()) ?? {}
  if (store === undefined || fields === undefined)
    throw new UsageError(`--bucket takes ${LOCATIONS}. A server's address goes in --endpoint`)
  const parts = path.split('/')
  const settings = {
    ...Object.fromEntries(fields.map((field, index) => [field, parts[index]])),
    prefix: parts.slice(fields.length).join('/') || undefined,
    endpoint,
    region,
    forcePathStyle: values['force-path-style'],
    caFile: values['bucket-ca-file'],
    credentialsDir: values['credentials-dir'],
  }
  return parseTieredStorage({ [store]: settings }, '--bucket')
}

/** Errors: CommandFailure for an ObjectStoreError, and those of `work`. */
export async function withBucket<T>(settings: TieredStorage, work: (bucket: ObjectStore) => Promise<T>): Promise<T> {
  const timers = new TimingWheel(systemClock)
  const bucket = openObjectStore(settings, new NodeDisk(), timers)
  try {
    return await work(bucket)
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error
    throw new CommandFailure(`${error.reason}: ${error.message}`, { cause: error })
  } finally {
    await bucket.close()
    timers.close()
  }
}

/** `given`: the value of `--cluster-id`. Errors: UsageError, ObjectStoreError. */
export async function chooseClusterId(bucket: ObjectStore, given: string | undefined): Promise<string> {
  if (given !== undefined) {
    if (CLUSTER_ID_PATTERN.test(given)) return given
    throw new UsageError("--cluster-id takes the name of a top-level directory under the bucket's prefix")
  }
  const found = await findClusterIds(bucket)
  const [first] = found.filter((id) => CLUSTER_ID_PATTERN.test(id))
  if (first === undefined) throw new UsageError('found no cluster in the bucket: check its name and the prefix')
  if (found.length === 1) return first
  throw new UsageError(`the bucket has the clusters ${found.join(', ')}: choose one with --cluster-id`)
}
