/**
 * How `spec.mirrorHosts` and the Secrets of Mirrors reach a broker's pod (M13). Pure.
 *
 * They have a volume of their own: an unsecured cluster has no broker Secret, and earlier releases refuse new keys in `broker.yaml`.
 */
import type { V1ConfigMap, V1Secret, V1Volume, V1VolumeMount } from '@kubernetes/client-node'
import { keyPairProblem } from '../../common/certificates.ts'
import { MAX_MIRROR_HOSTS, MIRROR_HOST_PATTERN } from '../../crds/rules/mirror-hosts.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import {
  MIRROR_DIR,
  MIRROR_HOSTS_ANNOTATION,
  MIRROR_HOSTS_FILE,
  MIRROR_SECRET_LABEL,
  MIRROR_SECRETS_FILE,
  type MirrorSecret,
} from '../../crds/types/mirror-access.ts'
import type { Json, KubernetesObject } from './kubernetes-object.ts'
import type { Files } from './security/names.ts'
import { ownedBy, secretObject } from './security/objects.ts'
import { bundleProblem } from './security/pem-problem.ts'

export const MIRROR_VOLUME = 'mirrors'
/** All copies share one Secret, of at most 1 MiB. */
export const MAX_MIRROR_SECRETS = 32
const MAX_COPY_BYTES = 31 * 1024

export function hasMirrorHosts({ spec }: Cluster): boolean {
  return (spec.mirrorHosts?.length ?? 0) > 0
}

/** Its sources are optional: a broker starts without them. */
export function mirrorVolumes(cluster: Cluster): Json<V1Volume>[] {
  if (!hasMirrorHosts(cluster)) return []
  const source = { name: objectName(cluster), optional: true }
  return [{ name: MIRROR_VOLUME, projected: { sources: [{ configMap: source }, { secret: source }] } }]
}

export function mirrorMounts(cluster: Cluster): Json<V1VolumeMount>[] {
  return hasMirrorHosts(cluster) ? [{ name: MIRROR_VOLUME, mountPath: MIRROR_DIR, readOnly: true }] : []
}

/** Not in the Secret, since the operator may have no access to Secrets. */
export function mirrorHostsObject(cluster: Cluster): KubernetesObject<V1ConfigMap> {
  const data = { [MIRROR_HOSTS_FILE]: JSON.stringify(cluster.spec.mirrorHosts ?? []) }
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: ownedBy(cluster, objectName(cluster)), data }
}

export function mirrorSecretsObject(cluster: Cluster, copies: readonly MirrorSecret[]): KubernetesObject<V1Secret> {
  return secretObject(ownedBy(cluster, objectName(cluster)), { [MIRROR_SECRETS_FILE]: JSON.stringify(copies) })
}

export interface GivenSecret {
  readonly metadata: { readonly labels?: Files | undefined; readonly annotations?: Files | undefined }
  readonly files: Files
}

/**
 * The label keeps a Mirror's author from using any Secret, and the annotation from sending one source's Secret to another. A
 * problem goes into the Mirror's status, so it quotes nothing of the Secret, and does not reveal whether one without the label exists.
 */
export function copyOfSecret(name: string, secret: GivenSecret | undefined): MirrorSecret {
  const refused = (problem: string): MirrorSecret => ({ name, problem })
  if (secret?.metadata.labels?.[MIRROR_SECRET_LABEL] === undefined) {
    return refused(`does not exist, or lacks the label ${MIRROR_SECRET_LABEL}`)
  }
  const hosts = secret.metadata.annotations?.[MIRROR_HOSTS_ANNOTATION]?.match(/[^\s,]+/g) ?? []
  if (hosts.length === 0 || hosts.length > MAX_MIRROR_HOSTS || !hosts.every((each) => MIRROR_HOST_PATTERN.test(each))) {
    return refused(
      `needs the annotation ${MIRROR_HOSTS_ANNOTATION} with the source's addresses, as in mirrorHosts and separated by commas`,
    )
  }
  const { 'ca.crt': ca, username, password, 'tls.crt': cert, 'tls.key': key } = secret.files
  const copy = { name, hosts, credentials: { ca, username, password, cert, key } }
  if (Buffer.byteLength(JSON.stringify(copy)) > MAX_COPY_BYTES) {
    return refused(`has over ${MAX_COPY_BYTES / 1024} KiB of certificates and credentials`)
  }
  if (ca !== undefined && bundleProblem(ca) !== undefined) return refused('has a ca.crt that is not valid PEM')
  const pairProblem = (cert ?? key) === undefined ? undefined : keyPairProblem({ cert: cert ?? '', key: key ?? '' })
  return pairProblem === undefined ? copy : refused(`has no usable tls.crt and tls.key: ${pairProblem}`)
}

function objectName({ metadata }: Cluster): string {
  return `${metadata.name}-mirror-access`
}
