/**
 * How a broker's pod gets `spec.schemaRegistry`. Pure.
 *
 * By a variable, which earlier releases ignore; they refuse unknown flags and keys of `broker.yaml`. The kubelet mounts the Secrets,
 * so the operator never reads them, and a rotation restarts nothing.
 */
import type { V1EnvVar, V1Volume, V1VolumeMount } from '@kubernetes/client-node'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { Json } from './kubernetes-object.ts'

const VOLUME = 'schema-registry'
const MOUNT_DIR = '/etc/ottla-schema-registry'
const CA_KEY = 'ca.crt'

/** Its sources are optional: without them, a broker still starts and serves. */
export function schemaRegistryVolumes({ spec }: Cluster): Json<V1Volume>[] {
  const source = (name: string | undefined, keys: readonly string[]) =>
    name === undefined ? [] : [{ secret: { name, optional: true, items: keys.map((key) => ({ key, path: key })) } }]
  const { credentialsSecretName, caSecretName } = spec.schemaRegistry ?? {}
  const sources = [...source(credentialsSecretName, ['username', 'password']), ...source(caSecretName, [CA_KEY])]
  return sources.length === 0 ? [] : [{ name: VOLUME, projected: { sources } }]
}

export function schemaRegistryMounts(cluster: Cluster): Json<V1VolumeMount>[] {
  return schemaRegistryVolumes(cluster).map(({ name }) => ({ name, mountPath: MOUNT_DIR, readOnly: true }))
}

export function schemaRegistryEnv({ spec }: Cluster): Json<V1EnvVar>[] {
  if (spec.schemaRegistry === undefined) return []
  const { url, credentialsSecretName, caSecretName } = spec.schemaRegistry
  const settings = {
    url,
    caFile: caSecretName && `${MOUNT_DIR}/${CA_KEY}`,
    credentialsDir: credentialsSecretName && MOUNT_DIR,
  }
  return [{ name: 'OTTLA_SCHEMA_REGISTRY', value: JSON.stringify(settings) }]
}
