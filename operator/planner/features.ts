/** Which feature levels a cluster has, and which it can have (docs/design/transactions.md, T15). Pure. */
import type { Broker } from '../../crds/types/broker.ts'
import type { FeatureLevels, ClusterState } from '../../crds/types/cluster-state.ts'
import {
  finalizableFeatures,
  highestLevels,
  HOLD_FEATURES_ANNOTATION,
  missingFeatures,
  SUPPORTED_FEATURES,
} from '../../crds/rules/features.ts'

/** The volumes count too: they remember a finalization that a rebuilt or restored ClusterState has lost. */
export function finalizedFeatures(state: ClusterState | undefined, brokers: readonly Broker[]): FeatureLevels {
  return highestLevels([state?.spec.features, ...brokers.map(({ status }) => status?.features?.onVolume)])
}

/** The new `spec.features`, or undefined if it stays. Stopped brokers count, since they may return with their old release. */
export function featuresToFinalize(
  state: ClusterState,
  brokers: readonly Broker[],
  mayFinalize: boolean,
  hasMirror: boolean,
): FeatureLevels | undefined {
  if (state.spec.recovery !== undefined || brokers.length === 0) return undefined
  const isHeld = !mayFinalize || state.metadata.annotations?.[HOLD_FEATURES_ANNOTATION] === 'true'
  const common = Object.keys(SUPPORTED_FEATURES).map((name) => ({
    [name]: Math.min(
      ...brokers.flatMap(({ status }) => [
        status?.features?.supported[name] ?? 0,
        finalizableFeatures({ status, state, hasMirror })[name] ?? 0,
      ]),
    ),
  }))
  const target = highestLevels([finalizedFeatures(state, brokers), ...(isHeld ? [] : common)])
  return missingFeatures(state.spec.features, target).length > 0 ? target : undefined
}
