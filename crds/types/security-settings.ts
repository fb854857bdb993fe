/** A broker's security settings, as the operator writes them to `broker.yaml`. All files are PEM and are reloaded when they change. */

export const REPLICATION_LISTENER = 'REPLICATION'
export const REPLICATION_PORT = 9091
/** The DNS name in the certificate that brokers present to each other. No other certificate of the cluster CA may have it. */
export const REPLICATION_NAME = 'replication.ottla.internal'

export const AUTHENTICATION_METHODS = ['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN', 'OAUTHBEARER', 'MTLS'] as const
export type AuthenticationMethod = (typeof AUTHENTICATION_METHODS)[number]

/** Brokers' principal, without `User:`. */
export const BROKER_PRINCIPAL = 'system:broker'
export const MAX_MAPPING_RULES_LENGTH = 8192

export interface KeyPairFiles {
  /** The leaf certificate, then any intermediates. */
  readonly certFile: string
  readonly keyFile: string
}

export interface ListenerSecurity {
  readonly tls?: KeyPairFiles & {
    /** CAs that MTLS trusts besides the cluster's clients CA. The subject of their certificates is the principal. */
    readonly clientCaFile?: string
    /** Kafka's `ssl.principal.mapping.rules`, for those subjects. Default: `DEFAULT`. */
    readonly principalMappingRules?: string
  }
  /** SASL mechanisms, or MTLS alone. Without `tls`, SASL runs unencrypted. */
  readonly authentication?: readonly AuthenticationMethod[]
}

/**
 * Which of an issuer's tokens are meant for this cluster. Exactly one field is set. Brokers and CRDs before 0.9.0 require
 * `audience`, so they refuse an entry with another field and cannot apply half of it.
 */
export interface TokenRecipients {
  readonly audience?: string
  /** The `aud` claim must contain one of them. */
  readonly audiences?: readonly string[]
  /** The `client_id` claim must be one of them, and `aud` is not checked. */
  readonly clientIds?: readonly string[]
}

export interface OidcSettings extends TokenRecipients {
  readonly issuer: string
  /** Default: `sub`. */
  readonly principalClaim?: string
  /** Not empty, and no prefix of another issuer's. */
  readonly principalPrefix: string
  /** Default: Node's trusted CAs. */
  readonly caFile?: string
}

/** `authorization` and `superUsers` apply at once; other changes need a restart. */
export interface SecuritySettings {
  readonly plaintext: 'Enabled' | 'Disabled'
  readonly authorization: 'Disabled' | 'Audit' | 'Enforce'
  /** Such as `User:admin`. */
  readonly superUsers: readonly string[]
  readonly oidc: readonly OidcSettings[]
  /** The audience of projected ServiceAccount tokens. Absent: they are refused. */
  readonly serviceAccountAudience?: string
  /** The certificate has {@link REPLICATION_NAME}, serverAuth and clientAuth. `caFile` has every root of the cluster CA. */
  readonly replication: KeyPairFiles & { readonly port: number; readonly caFile: string }
  /** Every root of the clients CA. Its certificates count only while a User lists their fingerprint. */
  readonly clientsCaFile?: string
  /** The HTTPS port of the web console. */
  readonly web?: KeyPairFiles & { readonly port: number }
}

/** What a secured broker has loaded. Fingerprints are SHA-256, as `X509Certificate.fingerprint256` formats them. */
export interface BrokerSecurityStatus {
  /** By listener name. */
  readonly certificates: Readonly<Record<string, string>>
  /** The roots of the cluster CA and of the clients CA. */
  readonly trustedCas: readonly string[]
  /** Whether broker-to-broker requests are accepted on the replication listener only. */
  readonly isReplicationExclusive: boolean
}
