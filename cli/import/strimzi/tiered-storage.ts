/** Strimzi tiers through a plugin. The bucket of Aiven's S3 backend becomes `spec.tieredStorage`. */
import { clusterTieredStorage } from '../../../crds/schemas/cluster-tiering.ts'
import { checkValue } from '../../../store/local/check.ts'
import { StoreError } from '../../../store/resource-store.ts'
import type { SourceField } from '../source-field.ts'

const FIELDS = {
  bucket: 'storage.s3.bucket.name',
  prefix: 'key.prefix',
  region: 'storage.s3.region',
  endpoint: 'storage.s3.endpoint.url',
}

/** `source`: the Kafka. Undefined if it names no bucket that Ottla can use. */
export function convertTieredStorage(source: SourceField): object | undefined {
  const section = source.at('spec', 'kafka', 'tieredStorage')
  if (!section.isPresent) return undefined
  const config = section.at('remoteStorageManager', 'config')
  const s3: Record<string, string | boolean> = {}
  for (const [field, key] of Object.entries(FIELDS)) {
    const value = config.at(key).string()
    if (value !== undefined) s3[field] = value
  }
  const pathStyle = config.at('storage.s3.path.style.access.enabled').take()
  if (pathStyle === true || pathStyle === 'true') s3['forcePathStyle'] = true
  try {
    checkValue(clusterTieredStorage, { s3 }, undefined, 'tieredStorage')
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    section.skip('not converted: found no valid S3 settings. Write spec.tieredStorage (docs/use/tiered-storage.md)')
    return undefined
  }
  for (const field of [section.at('type'), section.at('remoteStorageManager', 'className')]) field.skip()
  section.at('remoteStorageManager', 'classPath').skip()
  section.note(
    "Ottla does not read the plugin's objects. Without workload identity, set spec.tieredStorage.s3.credentialsSecretName",
  )
  return { s3 }
}
