/** Names, labels and paths of a ConnectCluster's objects. */
import type { ConnectCluster } from '../../../crds/types/connect.ts'
import type { ObjectRef } from '../../../crds/types/resource.ts'
import type { KubernetesObject } from '../kubernetes-object.ts'
import { FIELD_MANAGER, INSTANCE_LABEL, MANAGER_LABEL, ownerOf } from '../names.ts'

export type Config = Readonly<Record<string, string>>

export const REST_PORT = 8083
export const CONFIG_DIR = '/etc/connect/config'
export const SECRETS_DIR = '/etc/connect/secrets'
export const PLUGINS_DIR = '/opt/connect/plugins'
export const SECRETS_PROVIDER = 'ottla-secrets'
/** On the internal Topics. They have no owner, so that offsets outlive the ConnectCluster. */
export const CONNECT_CLUSTER_LABEL = 'ottla.dev/connect-cluster'
/** Of the ids that Connect chooses: each sink's group, and each leader's transactional id. */
export const SHARED_PREFIX = 'connect-'

export function workerSelector({ metadata }: ConnectCluster): Config {
  return { 'app.kubernetes.io/name': 'kafka-connect', [INSTANCE_LABEL]: metadata.name, [MANAGER_LABEL]: FIELD_MANAGER }
}

/** Of the Deployment, the User and the policies. */
export function workersRef({ metadata: { namespace, name } }: ConnectCluster): ObjectRef {
  return { namespace, name: `${name}-connect` }
}

export function configSecretRef({ metadata: { namespace, name } }: ConnectCluster): ObjectRef {
  return { namespace, name: `${name}-connect-config` }
}

/** Holds a copy of each secret value that a Connector refers to. */
export function valuesSecretRef({ metadata: { namespace, name } }: ConnectCluster): ObjectRef {
  return { namespace, name: `${name}-connect-values` }
}

export function ownedMetadata(connect: ConnectCluster, ref = workersRef(connect)): KubernetesObject['metadata'] {
  return { ...ref, labels: workerSelector(connect), ownerReferences: [ownerOf(connect)] }
}

export function clusterNamespaceOf({ metadata, spec }: ConnectCluster): string {
  return spec.clusterNamespace ?? metadata.namespace
}

export function isInClusterNamespace(connect: ConnectCluster): boolean {
  return clusterNamespaceOf(connect) === connect.metadata.namespace
}

export function prefixed(prefixes: readonly string[], config: Config): Config {
  return Object.fromEntries(
    prefixes.flatMap((prefix) => Object.entries(config).map(([key, value]) => [prefix + key, value] as const)),
  )
}
