import type { Kind } from '../resource-store.ts'
import { isJsonObject, jsonEqual, type JsonObject } from './json-value.ts'

/** Whether a change of an object does no more than renew a Lease for the holder that it has. */
export function isRenewal(kind: Kind, before: JsonObject, after: JsonObject): boolean {
  return kind === 'Lease' && jsonEqual(withoutRenewal(before), withoutRenewal(after))
}

/** Everything but the time of the renewal and what counts changes. */
function withoutRenewal(lease: JsonObject): JsonObject {
  const { spec, metadata } = lease
  return {
    ...lease,
    spec: isJsonObject(spec) ? { ...spec, renewTime: undefined } : spec,
    metadata: isJsonObject(metadata) ? { ...metadata, generation: undefined, resourceVersion: undefined } : metadata,
  }
}
