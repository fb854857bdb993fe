/** Moves a running cluster toward its `spec.security`, and never back (docs/design/security.md, S1 and S2). */
import type { Cluster } from '../../../crds/types/cluster.ts'
import {
  ALLOW_DOWNGRADE_ANNOTATION,
  ALLOW_NEW_CREDENTIALS_ANNOTATION,
  allowsNewCredentials,
  securityLevel,
  weakenedSetting,
  type SecurityState,
} from '../../../crds/types/cluster-security.ts'
import type { FeatureLevels, ClusterState } from '../../../crds/types/cluster-state.ts'
import { highestLevels, SECURITY_VERSION } from '../../../crds/rules/features.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { annotationPointer } from '../../../store/annotations.ts'
import type { PatchOperation, ResourceStore } from '../../../store/resource-store.ts'
import type { ClusterProblem } from '../../resources/cluster-problem.ts'
import { canonicalText } from '../../resources/hash.ts'
import { podName } from '../../resources/names.ts'
import { brokerSecretName } from '../../resources/security/names.ts'
import type { Pod } from '../api.ts'
import type { ClusterView } from '../cluster-view.ts'

export interface SecurityStage {
  /** With as much of `spec.security` as can be applied now. */
  readonly cluster: Cluster
  /** Some pods still run without security. */
  readonly isMigrating: boolean
  readonly problem?: ClusterProblem
}

export function securityStage(view: ClusterView, state: ClusterState): SecurityStage {
  const { cluster, pods, brokers } = view
  const { security } = cluster.spec
  const isComplete = hasSecurity(state.spec.features) || state.spec.security?.plaintext === 'Disabled'
  const isMigrating = !isComplete && securedPods(view).includes(false)
  if (security === undefined || !isMigrating) return { cluster, isMigrating: false }
  const outdated = [...pods.keys()].find((brokerId) => {
    const status = brokers.get(brokerId)?.status
    return status?.incarnation !== undefined && !hasSecurity(status.features?.supported)
  })
  if (outdated !== undefined && !wasSecured(view, state)) {
    const message = `spec.security is not in effect: ${podName(cluster, outdated)} runs a release without it. It applies once all brokers are upgraded.`
    return { cluster: withoutSecurity(cluster), isMigrating, problem: { reason: 'SecurityPending', message } }
  }
  // Unsecured brokers replicate over the plaintext listener.
  return {
    cluster: { ...cluster, spec: { ...cluster.spec, security: { ...security, plaintext: 'Enabled' } } },
    isMigrating,
  }
}

/** TLS and SASL listeners are dropped too: an unsecured broker would serve them as plaintext. */
export function withoutSecurity(cluster: Cluster): Cluster {
  const { security, listeners = [], ...spec } = cluster.spec
  return {
    ...cluster,
    spec: { ...spec, listeners: listeners.filter(({ tls, authentication }) => (tls ?? authentication) === undefined) },
  }
}

export function downgradeProblem(view: ClusterView, state: ClusterState): ClusterProblem | undefined {
  const reason = 'SecurityDowngrade'
  const { security } = view.cluster.spec
  if (security === undefined) {
    const message =
      'The cluster was secured, and spec.security cannot be removed. Restore it; until then, no change is applied.'
    return wasSecured(view, state) ? { reason, message } : undefined
  }
  const weakened = weakenedSetting(state.spec.security, securityLevel(security))
  if (weakened === undefined || isDowngradeAllowed(state)) return undefined
  const { namespace, name } = state.metadata
  const message = `The spec is not applied, because it gives up '${weakened}'. Restore that, or confirm: kubectl annotate -n ${namespace} clusterstate/${name} ${ALLOW_DOWNGRADE_ANNOTATION}=true`
  return { reason, message }
}

export function isDowngradeAllowed({ metadata }: ClusterState): boolean {
  return metadata.annotations?.[ALLOW_DOWNGRADE_ANNOTATION] === 'true'
}

/** Records what was applied. A downgrade and new credentials use up their confirmations. Errors: StoreError. */
export async function recordSecurity(
  store: ResourceStore,
  state: ClusterState,
  security: SecurityState,
  isMigrating: boolean,
): Promise<void> {
  const { spec, metadata } = state
  const operations: PatchOperation[] = []
  if (canonicalText(spec.security ?? null) !== canonicalText(security)) {
    operations.push({ op: 'add', path: '/spec/security', value: security })
  }
  if (!isMigrating && !hasSecurity(spec.features)) {
    operations.push({
      op: 'add',
      path: '/spec/features',
      value: highestLevels([spec.features, { [SECURITY_VERSION]: 1 }]),
    })
  }
  if (isDowngradeAllowed(state) && weakenedSetting(spec.security, security) !== undefined) {
    operations.push({ op: 'remove', path: annotationPointer(ALLOW_DOWNGRADE_ANNOTATION) })
  }
  if (allowsNewCredentials(state)) {
    operations.push({ op: 'remove', path: annotationPointer(ALLOW_NEW_CREDENTIALS_ANNOTATION) })
  }
  if (operations.length === 0) return
  const test = { op: 'test', path: '/metadata/resourceVersion', value: metadata.resourceVersion } as const
  await store.patch('ClusterState', refOf(state), [test, ...operations])
}

/** Any one trace is enough, since the others may be lost. */
export function wasSecured(view: ClusterView, { spec }: ClusterState): boolean {
  return (
    spec.security !== undefined ||
    hasSecurity(spec.features) ||
    securedPods(view).includes(true) ||
    [...view.brokers.values()].some(({ status }) => status?.security !== undefined)
  )
}

/** For each pod and for the StatefulSet's template, whether it mounts the broker Secret. */
function securedPods({ cluster, pods, statefulSet }: ClusterView): boolean[] {
  const isSecured = ({ volumes = [] }: Pod['spec']): boolean =>
    volumes.some(({ name, secret }) => name === 'config' && secret?.secretName === brokerSecretName(cluster))
  return [statefulSet?.spec.template, ...pods.values()].flatMap((pod) => pod?.spec ?? []).map(isSecured)
}

function hasSecurity(levels: FeatureLevels | undefined): boolean {
  return (levels?.[SECURITY_VERSION] ?? 0) > 0
}
