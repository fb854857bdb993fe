/**
 * Decides what goes into the file, given the backup that it replaces. Nothing in a granted namespace may stop the backup of the
 * others, so what cannot be saved of one is kept as the former backup had it.
 */
import { jsonBytes, largestOver } from '../../common/largest-over.ts'
import { CommandFailure } from '../shared/errors.ts'
import { MAX_BACKUP_MIB, MAX_OBJECTS_BYTES } from './backup-file.ts'
import type { Collection } from './collect-objects.ts'
import { grantedNamespaceOf, nameOf, namespaceName, type SavedObject } from './saved-object.ts'

/** `former`: the objects in the file `path`. Pure. Errors: CommandFailure. */
export function completeBackup(
  { objects: collected, missing, absent, warnings: earlier, isPartial }: Collection,
  path: string,
  former: readonly SavedObject[],
  maxBytes = MAX_OBJECTS_BYTES,
): Collection {
  const warnings = [...earlier]
  const grantOf = grantedNamespaceOf(collected)
  // The file may have the only copy.
  const lost = former.filter((object) => missing.has(nameOf(object)) || absent.has(nameOf(object)))
  for (const object of lost) {
    const problem = `${path} has ${nameOf(object)}, which the cluster has lost`
    if (grantOf(object) === undefined)
      throw new CommandFailure(`${problem}. Restore that Secret, or back up to another file`)
    warnings.push(`${problem}. That copy is kept`)
  }
  const all = [...collected, ...lost]
  const byGrant = Map.groupBy(all, grantOf)
  const grants = [...byGrant.keys()].filter((namespace) => namespace !== undefined)
  const bytesOf = (namespace?: string): number => sizeOf(byGrant.get(namespace) ?? [])
  const tooLarge = largestOver<string | undefined>(grants, bytesOf, maxBytes - bytesOf(undefined))
  let objects = all.filter((object) => !tooLarge.has(grantOf(object)))
  for (const namespace of tooLarge) {
    const withCopy = objects.concat(former.filter((object) => grantOf(object) === namespace))
    const isKept = withCopy.length > objects.length && sizeOf(withCopy) <= maxBytes
    if (isKept) objects = withCopy
    warnings.push(
      `the namespace ${namespace ?? ''} is not saved, because the backup would exceed ${MAX_BACKUP_MIB} MiB. ` +
        `${isKept ? `Its earlier copy in ${path} is kept. ` : ''}Remove its largest Secrets or annotations`,
    )
  }
  return {
    objects,
    warnings,
    missing: new Set([...missing, ...lost.map(nameOf), ...[...tooLarge].map(namespaceName)]),
    absent,
    isPartial: isPartial || missing.size + lost.length + tooLarge.size > 0,
  }
}

/** With the separator of each. */
function sizeOf(objects: readonly SavedObject[]): number {
  return objects.reduce((sum, object) => sum + jsonBytes(object) + 2, 0)
}
