import type { V1ServiceAccount } from '@kubernetes/client-node'
import type { Endpoint } from '../../crds/types/broker.ts'
import type { Cluster, ClusterNetworkPolicy, ClusterSpec, PodTemplate } from '../../crds/types/cluster.ts'
import type { NetworkPeer } from '../../crds/types/network-peer.ts'
import type { Json } from './kubernetes-object.ts'

/** What applies to all Clusters of one operator. */
export interface Installation {
  /** Of the operator's pods; undefined when it runs outside Kubernetes. */
  readonly namespace: string | undefined
  /** `platform`: pods name no user or group ids, because admission assigns them, as on OpenShift. */
  readonly userIds: 'fixed' | 'platform'
  /** Names of the Secrets by which the operator's image is pulled. */
  readonly pullSecrets?: readonly string[]
  /** Where brokers reach the Kubernetes API. Default: its Service. */
  readonly apiServer?: Endpoint | undefined
}

/** `HOST:PORT`, with an IPv6 address in brackets. */
export const API_SERVER = /^(?:([A-Za-z0-9.-]+)|\[([0-9A-Fa-f:.]+)\]):([1-9][0-9]{0,4})$/

export interface InstalledSpec extends ClusterSpec {
  readonly apiServer?: Endpoint
}

export interface InstalledNetworkPolicy extends ClusterNetworkPolicy {
  readonly replicationPeers?: readonly NetworkPeer[]
}

/** The Cluster with what the installation adds to its spec. Pure. */
export function withInstallation(cluster: Cluster, installation: Installation | undefined): Cluster {
  const { namespace, userIds, apiServer } = installation ?? {}
  const { template, networkPolicy } = cluster.spec
  const spec: InstalledSpec = {
    ...cluster.spec,
    ...(apiServer !== undefined && { apiServer }),
    ...(userIds === 'platform' && { template: withoutDefaultIds(template) }),
    ...(namespace !== undefined && { networkPolicy: withOperatorPeer(namespace, networkPolicy) }),
  }
  return { ...cluster, spec }
}

/**
 * The Cluster with the operator's pull secrets, unless its template has some. Those of the brokers' ServiceAccount are repeated,
 * because Kubernetes adds them only to pods without any. Pure.
 */
export function withPullSecrets(
  cluster: Cluster,
  installation: Installation | undefined,
  account: Json<Pick<V1ServiceAccount, 'imagePullSecrets'>> | undefined,
): Cluster {
  const { pullSecrets = [] } = installation ?? {}
  if (pullSecrets.length === 0) return cluster
  const names = new Set([...pullSecrets, ...(account?.imagePullSecrets ?? []).flatMap(({ name }) => name ?? [])])
  const { template } = cluster.spec
  const spec = { imagePullSecrets: [...names].map((name) => ({ name })), ...template?.spec }
  return { ...cluster, spec: { ...cluster.spec, template: { ...template, spec } } }
}

/** In a template, null removes a default. Ids that the user sets stay. */
function withoutDefaultIds(template: PodTemplate = {}): PodTemplate {
  const own = template.spec?.['securityContext'] as object | null | undefined
  if (own === null) return template
  const securityContext = { runAsUser: null, runAsGroup: null, fsGroup: null, ...own }
  return { ...template, spec: { ...template.spec, securityContext } }
}

/** The operator holds a connection to each broker, to notice at once when its process ends. */
function withOperatorPeer(namespace: string, policy: ClusterNetworkPolicy = {}): InstalledNetworkPolicy {
  const operator = operatorPeer(namespace)
  const { kafkaPeers } = policy
  return { ...policy, replicationPeers: [operator], ...(kafkaPeers && { kafkaPeers: [...kafkaPeers, operator] }) }
}

export function operatorPeer(namespace: string): NetworkPeer {
  return {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    podSelector: { matchLabels: { 'app.kubernetes.io/name': 'ottla', 'app.kubernetes.io/component': 'operator' } },
  }
}
