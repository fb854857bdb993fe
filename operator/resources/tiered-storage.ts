/** How a broker's pod gets `spec.tieredStorage`. Pure. */
import type { V1EnvVar, V1Volume, V1VolumeMount } from '@kubernetes/client-node'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { Json } from './kubernetes-object.ts'

const MOUNT_DIR = '/etc/ottla-tiered-storage'
const CA_KEY = 'ca.crt'

export interface TieringSecret {
  readonly field: 'credentialsSecretName' | 'caSecretName'
  readonly name: string
  readonly volume: 'credentials' | 'ca'
  readonly keys: readonly string[]
  readonly optionalKeys: readonly string[]
}

const SECRETS: readonly Omit<TieringSecret, 'name'>[] = [
  {
    field: 'credentialsSecretName',
    volume: 'credentials',
    keys: ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'],
    optionalKeys: ['AWS_SESSION_TOKEN'],
  },
  { field: 'caSecretName', volume: 'ca', keys: [CA_KEY], optionalKeys: [] },
]

export function tieringSecrets({ spec }: Cluster): TieringSecret[] {
  return SECRETS.flatMap((secret) => {
    const name = spec.tieredStorage?.s3[secret.field]
    return name === undefined ? [] : [{ ...secret, name }]
  })
}

/** The volumes are optional: without its Secret, a broker still starts and serves its local records. */
export function tieringVolumes(cluster: Cluster): Json<V1Volume>[] {
  return tieringSecrets(cluster).map(({ name, volume, keys, optionalKeys }) => ({
    name: `tiered-storage-${volume}`,
    secret: { secretName: name, optional: true, items: [...keys, ...optionalKeys].map((key) => ({ key, path: key })) },
  }))
}

export function tieringMounts(cluster: Cluster): Json<V1VolumeMount>[] {
  return tieringSecrets(cluster).map(({ volume }) => ({
    name: `tiered-storage-${volume}`,
    mountPath: `${MOUNT_DIR}/${volume}`,
    readOnly: true,
  }))
}

export function tieringEnv({ spec }: Cluster): Json<V1EnvVar>[] {
  if (spec.tieredStorage === undefined) return []
  const { bucket, prefix, region, endpoint, forcePathStyle, caSecretName, credentialsSecretName } =
    spec.tieredStorage.s3
  const s3 = {
    ...{ bucket, prefix, region, endpoint, forcePathStyle },
    caFile: caSecretName && `${MOUNT_DIR}/ca/${CA_KEY}`,
    credentialsDir: credentialsSecretName && `${MOUNT_DIR}/credentials`,
  }
  return [{ name: 'OTTLA_TIERED_STORAGE', value: JSON.stringify({ s3 }) }]
}
