/** The Secrets and ConfigMaps of a secured cluster. Pure. */
import type { V1ConfigMap, V1Secret } from '@kubernetes/client-node'
import type { Cluster } from '../../../crds/types/cluster.ts'
import { withPruneProtection } from '../argo-cd.ts'
import { CONFIG_FILE } from '../config-map.ts'
import type { KubernetesObject } from '../kubernetes-object.ts'
import { labelsOf, ownerOf } from '../names.ts'
import { issuedSpecAnnotation } from './issued-spec.ts'
import { brokerSecretName, type Files } from './names.ts'

type Metadata = KubernetesObject['metadata']

export function secretObject(metadata: Metadata, files: Files): KubernetesObject<V1Secret> {
  const data = Object.entries(files).map(([name, text]) => [name, Buffer.from(text).toString('base64')] as const)
  return { apiVersion: 'v1', kind: 'Secret', metadata, ...(data.length > 0 && { data: Object.fromEntries(data) }) }
}

/** Has no owner, so that it outlives the Cluster as the volumes do. */
export function retainedSecret(cluster: Cluster, name: string, files: Files): KubernetesObject<V1Secret> {
  const { ownerReferences, ...metadata } = ownedBy(cluster, name)
  return secretObject({ ...metadata, annotations: withPruneProtection() }, files)
}

/** One volume, so that a broker never sees a `broker.yaml` without the files that it names. */
export function brokerSecret(cluster: Cluster, files: Files, brokerCount: number): KubernetesObject<V1Secret> {
  const annotations = issuedSpecAnnotation(cluster, brokerCount)
  return secretObject({ ...ownedBy(cluster, brokerSecretName(cluster)), annotations }, files)
}

export function caBundle(cluster: Cluster, roots: string): KubernetesObject<V1ConfigMap> {
  const metadata = ownedBy(cluster, `${cluster.metadata.name}-ca-bundle`)
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { 'ca.crt': roots } }
}

/**
 * Replaces the ConfigMap of unsecured brokers. An operator that predates security fails to overwrite it, and so never reaches the
 * StatefulSet; no broker starts on it (docs/design/security.md, S3). It is immutable: never change its data.
 */
export function sealedConfigMap(cluster: Cluster): KubernetesObject<V1ConfigMap> {
  const data = { [CONFIG_FILE]: `movedToSecret: ${brokerSecretName(cluster)}\n` }
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: ownedBy(cluster, cluster.metadata.name),
    immutable: true,
    data,
  }
}

export function ownedBy(cluster: Cluster, name: string): Metadata {
  const { namespace } = cluster.metadata
  return { name, namespace, labels: labelsOf(cluster), ownerReferences: [ownerOf(cluster)] }
}
