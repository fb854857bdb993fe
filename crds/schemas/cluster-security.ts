import {
  AUTHORIZATION_MODES,
  PLAINTEXT_MODES,
  type CertificateAuthoritySettings,
  type ClusterSecurity,
  type ListenerTls,
  type OidcProvider,
  type SecurityState,
} from '../types/cluster-security.ts'
import { AUTHENTICATION_METHODS, MAX_MAPPING_RULES_LENGTH, type TokenRecipients } from '../types/security-settings.ts'
import { MAX_INT } from './parts.ts'
import { exactlyOneOf, integer, list, object, oneOf, optional, text } from './schema.ts'

const MAX_OVERLAP_SECONDS = 365 * 86_400

export const secretName = (description: string): ReturnType<typeof optional<string>> =>
  optional(text(description, { minSize: 1, maxSize: 253, pattern: /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/ }))

export const listenerTls = object<ListenerTls>('Enables TLS. Requires `spec.security` and an explicit `port`.', {
  secretName: secretName('A Secret with `tls.crt` and `tls.key`. Default: a certificate from the cluster CA.'),
  alternativeNames: optional(
    list(
      'More DNS names or IP addresses for a certificate from the cluster CA.',
      text(undefined, { maxSize: 253, pattern: /^[-A-Za-z0-9.:]+$/ }),
      { maxSize: 100, isSet: true },
    ),
  ),
  clientCaSecretName: secretName('A Secret whose `ca.crt` verifies MTLS clients, besides the clients CA.'),
  principalMappingRules: optional(
    text("Kafka's `ssl.principal.mapping.rules`, for certificates of `clientCaSecretName`. Default: DEFAULT.", {
      minSize: 1,
      maxSize: MAX_MAPPING_RULES_LENGTH,
    }),
  ),
})

export const listenerAuthentication = list(
  'SASL mechanisms, or MTLS alone. Requires `tls` or `allowSaslWithoutTls`. Without authentication, clients are `User:ANONYMOUS`.',
  oneOf('', AUTHENTICATION_METHODS),
  { minSize: 1, maxSize: AUTHENTICATION_METHODS.length, isSet: true },
)

const recipient = text(undefined, { minSize: 1, maxSize: 1000 })
const RECIPIENTS = { minSize: 1, maxSize: 100, isSet: true } as const

export const recipientLists = {
  audiences: optional(list('Instead of `audience`: `aud` must contain one of these.', recipient, RECIPIENTS)),
  clientIds: optional(
    list('Instead of `audience`: `client_id` must be one of these, and `aud` is not checked.', recipient, RECIPIENTS),
  ),
}
export const oneRecipientField = exactlyOneOf<TokenRecipients>('audience', 'audiences', 'clientIds')

const oidcProvider = object<OidcProvider>(
  '',
  {
    issuer: text('The issuer URL, as in the `iss` claim.', { maxSize: 1000, pattern: /^https:\/\/[^\s?#]+$/ }),
    audience: optional({ ...recipient, description: 'The value that the `aud` claim must contain.' }),
    ...recipientLists,
    principalClaim: optional(text('The claim that names the user. Default: sub.', { minSize: 1, maxSize: 253 })),
    principalPrefix: text('Prepended to the claim, such as `sso:`. Unique to this issuer.', {
      minSize: 1,
      maxSize: 63,
    }),
    caSecretName: secretName("A Secret whose `ca.crt` verifies the issuer's certificate. Default: public CAs."),
  },
  { rules: [oneRecipientField] },
)

export const clusterSecurity = object<ClusterSecurity>(
  'Enables TLS listeners, Users and mutual TLS between brokers. It cannot be removed once it is in effect.',
  {
    plaintext: optional(
      oneOf('Disabled closes port 9092, and the console on port 8080. Default: Enabled.', PLAINTEXT_MODES),
    ),
    authorization: optional(oneOf('Audit only logs what Enforce denies. Default: Disabled.', AUTHORIZATION_MODES)),
    superUsers: optional(
      list(
        'Principals that ACLs do not restrict, such as `User:admin`.',
        text(undefined, { maxSize: 1000, pattern: /^User:.+$/ }),
        { maxSize: 100, isSet: true },
      ),
    ),
    oidc: optional(
      list('OpenID Connect issuers whose tokens OAUTHBEARER accepts.', oidcProvider, {
        maxSize: 8,
        uniqueBy: 'issuer',
      }),
    ),
    certificateAuthority: optional(
      object<CertificateAuthoritySettings>("Rotation of the operator's CAs.", {
        generation: optional(integer('Raise it to rotate the CAs. Default: 0.', { min: 0, max: MAX_INT })),
        overlapSeconds: optional(
          integer('How long clients get to trust a new CA, and then to load new certificates. Default: 30 days.', {
            min: 0,
            max: MAX_OVERLAP_SECONDS,
          }),
        ),
      }),
    ),
  },
)

export const securityState = object<SecurityState>('The security level reached. A weaker Cluster spec is refused.', {
  plaintext: oneOf('Whether plaintext listeners are allowed.', PLAINTEXT_MODES),
  authorization: oneOf('The authorization mode.', AUTHORIZATION_MODES),
  caGeneration: optional(integer('The generation of the newest CAs.', { min: 0, max: MAX_INT })),
})
