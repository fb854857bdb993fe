/** Which Secrets of its namespace a resource needs. Pure. */
import type { Cluster } from '../../crds/types/cluster.ts'
import type { ConnectCluster, Connector } from '../../crds/types/connect.ts'
import type { User } from '../../crds/types/user.ts'
import { needsSecret } from '../../operator/kubernetes/security/user-credentials.ts'
import { userSecretRef } from '../../operator/kubernetes/security/user-secret.ts'
import { configSecretRef, valuesSecretRef } from '../../operator/resources/connect/names.ts'
import { authoritySecretName } from '../../operator/resources/security/names.ts'
import { verifierSecretName } from '../../store/verifiers/secret-verifier-store.ts'
import type { SavedObject } from './saved-object.ts'

/** Fields that hold a Secret's name, in Ottla's specs and in the pod specs and volumes within them. */
const NAME_FIELD = /^secretName$|SecretName$/
/** Fields that hold `{ name }` of a Secret, or a list of those. */
const REFERENCE_FIELD = /^(secret|secretRef|secretKeyRef|imagePullSecrets)$|SecretRef$/
/** Maps whose keys are the user's own. */
const FREE_FORM_FIELD = /^(config|secretConfig|annotations|serviceAccountAnnotations|labels|volumeAttributes)$/

const SECRET_NAME = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/

/** Nothing validates the names in a pod template, and the API server takes one such as `.` or `a/b` for another path. */
export function isSecretName(name: string): boolean {
  return SECRET_NAME.test(name)
}

export function secretsOf(saved: SavedObject): Set<string> {
  return new Set([...ownSecrets(saved as Cluster | User | ConnectCluster | Connector), ...namedIn(saved.spec)])
}

/** Whether the resource alone shows that a backup needs this Secret: the cluster depends on it, or the operator has written it. */
export function mustExist(saved: SavedObject, name: string): boolean {
  if (saved.kind === 'Cluster') return true
  const resource = saved as User | ConnectCluster | Connector
  if (resource.kind === 'User') return resource.status?.secretName === name
  return (
    resource.kind === 'ConnectCluster' && resource.status?.groupId !== undefined && ownSecrets(resource).includes(name)
  )
}

/** The brokers' Secret is not among them: the operator derives it from the CAs. */
function ownSecrets(resource: Cluster | User | ConnectCluster | Connector): string[] {
  switch (resource.kind) {
    case 'Cluster':
      return resource.spec.security ? [authoritySecretName(resource), verifierSecretName(resource.metadata.name)] : []
    case 'User':
      return needsSecret(resource) ? [userSecretRef(resource).name] : []
    case 'ConnectCluster':
      return [configSecretRef(resource).name, valuesSecretRef(resource).name]
    case 'Connector':
      return Object.values(resource.spec.secretConfig ?? {}).map(({ name }) => name)
    default:
      return []
  }
}

function namedIn(value: unknown, isReference = false): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => namedIn(item, isReference))
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([field, member]) => {
    if (typeof member !== 'string')
      return FREE_FORM_FIELD.test(field) ? [] : namedIn(member, REFERENCE_FIELD.test(field))
    return member !== '' && (NAME_FIELD.test(field) || (isReference && field === 'name')) ? [member] : []
  })
}
