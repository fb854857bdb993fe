/** Features that need every broker's support (KIP-584). The operator finalizes a level once, and it never goes down. */

/** Levels by feature name; a missing feature has level 0. */
export type FeatureLevels = Readonly<Record<string, number>>

export const TRANSACTION_VERSION = 'transaction.version'

/** The highest levels of this release. */
export const SUPPORTED_FEATURES: FeatureLevels = { [TRANSACTION_VERSION]: 2 }

/** With the value `true` on the ClusterState, no new level is finalized. Earlier releases ignore it. */
export const HOLD_FEATURES_ANNOTATION = 'ottla.dev/hold-features'

/** The features whose level in `levels` is below the one in `required`. */
export function missingFeatures(levels: FeatureLevels | undefined, required: FeatureLevels): string[] {
  return Object.entries(required).flatMap(([name, level]) => ((levels?.[name] ?? 0) < level ? [name] : []))
}

export function highestLevels(all: readonly (FeatureLevels | undefined)[]): FeatureLevels {
  const ascending = all.flatMap((levels) => Object.entries(levels ?? {})).sort(([, a], [, b]) => a - b)
  return Object.fromEntries(ascending.filter(([, level]) => level > 0))
}
