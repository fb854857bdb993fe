/** What cannot be converted fails closed: a listener is left out, and an unknown authorizer becomes enforced ACLs. */
import type { ExternalListener } from '../../../crds/types/cluster.ts'
import type { ClusterSecurity, ListenerTls } from '../../../crds/types/cluster-security.ts'
import type { AuthenticationMethod } from '../../../crds/types/security-settings.ts'
import type { SourceField } from '../source-field.ts'

const METHODS = new Map<string | undefined, AuthenticationMethod>([
  ['scram-sha-512', 'SCRAM-SHA-512'],
  ['tls', 'MTLS'],
])

export type ListenerProtocol = Pick<ExternalListener, 'tls' | 'authentication' | 'allowSaslWithoutTls'>

/** Undefined if there is no equivalent. */
export function convertProtocol(listener: SourceField): ListenerProtocol | undefined {
  const hasTls = listener.at('tls').boolean() === true
  const authentication = listener.at('authentication')
  if (!authentication.isPresent) return hasTls ? { tls: convertTls(listener) } : {}
  const method = METHODS.get(authentication.at('type').string())
  if (!hasTls && method === 'SCRAM-SHA-512') return { authentication: [method], allowSaslWithoutTls: true }
  return hasTls && method !== undefined ? { tls: convertTls(listener), authentication: [method] } : undefined
}

function convertTls(listener: SourceField): ListenerTls {
  const own = listener.at('configuration', 'brokerCertChainAndKey')
  const secretName = own.at('secretName').string()
  if (secretName !== undefined) {
    own.skip("the Secret needs the keys tls.crt and tls.key, and the certificate must name Ottla's addresses")
    return { secretName }
  }
  listener.at('tls').note('the Cluster has a new CA, which clients must trust')
  const alternativeNames = listener
    .at('configuration', 'bootstrap', 'alternativeNames')
    .items()
    .flatMap((name) => name.string() ?? [])
  return alternativeNames.length === 0 ? {} : { alternativeNames }
}

export function convertAuthorization(source: SourceField): ClusterSecurity | undefined {
  if (!source.isPresent) return undefined
  if (source.at('type').string() !== 'simple')
    source.widens('not converted: the Cluster enforces the ACLs of its Users instead')
  const superUsers = source
    .at('superUsers')
    .items()
    .map((name) => `User:${name.string() ?? ''}`)
  return { authorization: 'Enforce', ...(superUsers.length > 0 && { superUsers }) }
}
