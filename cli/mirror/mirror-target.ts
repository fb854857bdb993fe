import type { MirrorsView, MirrorView } from '../../broker/web/api/mirrors.ts'
import type { Promotion } from '../../crds/types/mirror.ts'
import { UsageError } from '../shared/errors.ts'

/** By topic: its new entry in `promote`, or null to remove it. */
export type PromotionChanges = ReadonlyMap<string, Promotion | null>

/** The Mirrors of one cluster. Errors: UsageError, CommandFailure. */
export interface MirrorTarget {
  /** On Kubernetes, `orphanedCopies` costs a list of all Topics, so it has to be asked for. */
  read(options?: { readonly withOrphans: boolean }): Promise<MirrorsView>
  changePromotions(mirrorName: string, changes: PromotionChanges): Promise<void>
}

export function findMirror({ mirrors }: MirrorsView, name: string): MirrorView {
  const found = mirrors.find((mirror) => mirror.name === name)
  if (found !== undefined) return found
  const others = mirrors.map((mirror) => mirror.name).join(', ')
  throw new UsageError(`there is no Mirror '${name}'${others === '' ? '' : `, only ${others}`}`)
}
