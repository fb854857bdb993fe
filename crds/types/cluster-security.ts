/** The security fields of Cluster and ClusterState (docs/design/security.md). */
import type { ObjectMeta } from './resource.ts'
import type { TokenRecipients } from './security-settings.ts'

/** From the weakest to the strictest. */
export const AUTHORIZATION_MODES = ['Disabled', 'Audit', 'Enforce'] as const
export type AuthorizationMode = (typeof AUTHORIZATION_MODES)[number]

export const PLAINTEXT_MODES = ['Enabled', 'Disabled'] as const
export type PlaintextMode = (typeof PLAINTEXT_MODES)[number]

export interface ClusterSecurity {
  /** Default: `Enabled`. */
  readonly plaintext?: PlaintextMode
  /** Default: `Disabled`. */
  readonly authorization?: AuthorizationMode
  readonly superUsers?: readonly string[]
  readonly oidc?: readonly OidcProvider[]
  readonly certificateAuthority?: CertificateAuthoritySettings
}

export interface OidcProvider extends TokenRecipients {
  readonly issuer: string
  /** Default: `sub`. */
  readonly principalClaim?: string
  readonly principalPrefix: string
  readonly caSecretName?: string
}

export interface CertificateAuthoritySettings {
  /** Raising it rotates the CAs. Default: 0. */
  readonly generation?: number
  /** How long clients get for each step of a rotation. Default: 30 days. */
  readonly overlapSeconds?: number
}

export interface ListenerTls {
  /** Default: a certificate from the cluster CA. */
  readonly secretName?: string
  /** More DNS names or IP addresses for a certificate from the cluster CA. */
  readonly alternativeNames?: readonly string[]
  /** Trusted besides the clients CA. */
  readonly clientCaSecretName?: string
  /** Kafka's `ssl.principal.mapping.rules`, for the certificates of `clientCaSecretName`. */
  readonly principalMappingRules?: string
}

/** What a secured cluster has reached. It outlives the Cluster, and the operator refuses a spec that asks for less. */
export interface SecurityState {
  readonly plaintext: PlaintextMode
  readonly authorization: AuthorizationMode
  readonly caGeneration?: number
}

/** With the value `true` on the ClusterState, the operator applies one spec that is weaker than its {@link SecurityState}. */
export const ALLOW_DOWNGRADE_ANNOTATION = 'ottla.dev/allow-security-downgrade'

/** With the value `true` on the ClusterState or a User, the operator replaces its lost credentials, and removes the annotation. */
export const ALLOW_NEW_CREDENTIALS_ANNOTATION = 'ottla.dev/allow-new-credentials'

export function allowsNewCredentials({ metadata }: { readonly metadata: Pick<ObjectMeta, 'annotations'> }): boolean {
  return metadata.annotations?.[ALLOW_NEW_CREDENTIALS_ANNOTATION] === 'true'
}

export function securityLevel({ plaintext = 'Enabled', authorization = 'Disabled' }: ClusterSecurity): SecurityState {
  return { plaintext, authorization }
}

/** The protection that `next` gives up, if any. */
export function weakenedSetting(reached: SecurityState | undefined, next: SecurityState): string | undefined {
  if (reached?.plaintext === 'Disabled' && next.plaintext !== 'Disabled') return 'plaintext: Disabled'
  if (reached?.authorization === 'Enforce' && next.authorization !== 'Enforce') return 'authorization: Enforce'
  return undefined
}

/** `stored`, with the protections that the volumes recorded. */
export function recoveredSecurity(stored: SecurityState | undefined, saved: SecurityState): SecurityState {
  return {
    ...(stored ?? securityLevel(saved)),
    ...(saved.plaintext === 'Disabled' && { plaintext: saved.plaintext }),
    ...(saved.authorization === 'Enforce' && { authorization: saved.authorization }),
  }
}
