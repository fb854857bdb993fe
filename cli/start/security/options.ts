/** The `security`, `listeners` and `users` keys in the config file of `ottla start`. */
import type { KafkaAuthorizerSettings } from '../../../broker/security/kafka-settings.ts'
import { WEB_ENDPOINT } from '../../../broker/web/web-endpoint.ts'
import { list, object, optional, text, truth } from '../../../crds/schemas/schema.ts'
import { aclRule } from '../../../crds/schemas/user.ts'
import {
  REPLICATION_LISTENER,
  type AuthenticationMethod,
  type ListenerSecurity,
  type SecuritySettings,
} from '../../../crds/types/security-settings.ts'
import { isReservedPrincipal, MAX_ACL_RULES, MAX_PRINCIPAL_LENGTH, type AclRule } from '../../../crds/types/user.ts'
import { UsageError } from '../../shared/errors.ts'
import {
  authentication,
  authorization,
  checked,
  nonEmpty,
  oidc,
  plaintext,
  port,
  superUsers,
} from '../../shared/security-options.ts'
import { isMap } from '../../shared/yaml-file.ts'
import type { StartListener } from '../listeners.ts'
import { MAX_PORT, type SecurityKeys } from '../settings.ts'

export interface SecureListener {
  readonly name: string
  readonly port: number
  readonly advertisedHost?: string
  readonly advertisedPort?: number
  /** Without `certFile` and `keyFile`, the certificate comes from the cluster CA. */
  readonly tls?: Partial<NonNullable<ListenerSecurity['tls']>>
  readonly allowSaslWithoutTls?: boolean
  readonly authentication?: readonly AuthenticationMethod[]
}

export interface ConfiguredUser {
  /** The principal's name. */
  readonly name: string
  readonly passwordFile?: string
  /** From Kafka's configs; the file cannot have it. */
  readonly password?: string
  readonly certificate?: object
  readonly acls?: readonly AclRule[]
}

type General = Pick<SecuritySettings, 'plaintext' | 'authorization' | 'superUsers' | 'oidc'> & {
  readonly httpsPort: number
}

export interface StartSecurity extends Omit<General, 'httpsPort'> {
  /** Undefined: no web console over HTTPS. */
  readonly httpsPort: number | undefined
  /** Set if this comes from Kafka's configs. Its listeners replace the plaintext ones. */
  readonly kafka?: KafkaAuthorizerSettings & { readonly listeners: readonly StartListener[] }
  /** Whether the data directory may be served with less protection than at its last start. */
  readonly allowsDowngrade: boolean
  readonly listeners: readonly SecureListener[]
  readonly users: readonly ConfiguredUser[]
}

export const DEFAULTS: General = {
  plaintext: 'Enabled',
  authorization: 'Disabled',
  superUsers: [],
  oidc: [],
  httpsPort: 8443,
}
const RESERVED_NAMES = ['PLAINTEXT', 'HTTPS', REPLICATION_LISTENER, WEB_ENDPOINT]

const general = object<Partial<General>>('', {
  plaintext: optional(plaintext),
  authorization: optional(authorization),
  superUsers: optional(superUsers),
  oidc: optional(oidc),
  httpsPort: optional(port),
})

const listener = object<SecureListener>(
  '',
  {
    name: text(undefined, { pattern: /^[A-Z][A-Z0-9_]*$/, maxSize: 63 }),
    port,
    advertisedHost: optional(
      text(undefined, {
        pattern: /^([\w.-]+|[\da-fA-F]*:[\da-fA-F]*:[\da-fA-F:]*|\[[\da-fA-F]*:[\da-fA-F:]+\])$/,
        maxSize: 253,
      }),
    ),
    advertisedPort: optional(port),
    tls: optional(
      object<NonNullable<SecureListener['tls']>>('', {
        certFile: optional(nonEmpty),
        keyFile: optional(nonEmpty),
        clientCaFile: optional(nonEmpty),
        principalMappingRules: optional(text()),
      }),
    ),
    allowSaslWithoutTls: optional(truth('')),
    authentication: optional(authentication),
  },
  {
    rules: [
      {
        message: 'tls is missing; only SASL can run without it, with allowSaslWithoutTls: true',
        holds: (each) =>
          each.tls !== undefined ||
          (each.allowSaslWithoutTls === true && each.authentication?.includes('MTLS') === false),
      },
      { message: 'set both certFile and keyFile, or neither', holds: ({ tls }) => !tls?.certFile === !tls?.keyFile },
      {
        message: 'clientCaFile requires authentication: [MTLS]',
        holds: (each) => !each.tls?.clientCaFile || each.authentication?.[0] === 'MTLS',
      },
      {
        message: 'principalMappingRules requires clientCaFile',
        holds: ({ tls }) => tls?.principalMappingRules === undefined || tls.clientCaFile !== undefined,
      },
    ],
  },
)

const user = object<Omit<ConfiguredUser, 'password'>>(
  '',
  {
    name: text(undefined, { minSize: 1, maxSize: MAX_PRINCIPAL_LENGTH }),
    passwordFile: optional(nonEmpty),
    certificate: optional(object<object>('', {})),
    acls: optional(list('', aclRule, { maxSize: MAX_ACL_RULES })),
  },
  {
    rules: [
      {
        message: 'set at most one of passwordFile and certificate',
        holds: (each) => !each.passwordFile || !each.certificate,
      },
      {
        message: 'this name is reserved and cannot have a credential',
        holds: (each) =>
          !(each.passwordFile ?? each.certificate) || !isReservedPrincipal(each.name, { isStandalone: true }),
      },
    ],
  },
)

/** Errors: {@link UsageError}. */
export function parseStartSecurity(
  { path, security, listeners = [], users = [] }: SecurityKeys,
  plaintextListeners: readonly StartListener[],
  brokers: number,
  httpsPort: number | undefined,
): StartSecurity {
  if (security === undefined) {
    throw new UsageError(`${path}: listeners and users require security (Kafka's listeners config goes under 'config')`)
  }
  const parsed = {
    ...DEFAULTS,
    ...checked(general, withAudienceLists(security), `${path}: security`),
    ...(httpsPort !== undefined && { httpsPort }),
    // The file states every protection that it gives up.
    allowsDowngrade: true,
    listeners: checked(list('', listener, { maxSize: 16, uniqueBy: 'name' }), listeners, `${path}: listeners`),
    users: checked(list('', user, { maxSize: 1000, uniqueBy: 'name' }), users, `${path}: users`),
  }
  const problem = listenersProblem(parsed, parsed.plaintext === 'Enabled' ? plaintextListeners : [], brokers)
  if (problem !== undefined) throw new UsageError(`${path}: ${problem}`)
  return parsed
}

/** Kafka's `sasl.oauthbearer.expected.audience` takes a list, so a list in `audience` stands for `audiences`. */
function withAudienceLists(security: unknown): unknown {
  if (!isMap(security) || !Array.isArray(security['oidc'])) return security
  const issuers = security['oidc'].map((entry: unknown) =>
    isMap(entry) && Array.isArray(entry['audience']) && !('audiences' in entry)
      ? { ...entry, audience: undefined, audiences: entry['audience'] }
      : entry,
  )
  return { ...security, oidc: issuers }
}

function listenersProblem(
  security: StartSecurity & General,
  others: readonly StartListener[],
  brokers: number,
): string | undefined {
  const { listeners, httpsPort } = security
  if (listeners.length + others.length === 0) return 'plaintext is Disabled, so listeners needs at least one entry'
  const reserved =
    listeners.find(({ name }) => RESERVED_NAMES.includes(name)) ??
    others.find(({ name }) => name === REPLICATION_LISTENER)
  if (reserved) return `the listener name ${reserved.name} is reserved`
  if (security.oidc.length === 0 && listeners.some((each) => each.authentication?.includes('OAUTHBEARER'))) {
    return 'OAUTHBEARER requires an issuer in security.oidc'
  }
  const secure = [...listeners, { name: 'HTTPS', port: httpsPort }]
  for (const [index, a] of secure.entries()) {
    if (a.port + brokers - 1 > MAX_PORT) return `the port of ${a.name} leaves no room for ${brokers} brokers`
    for (const b of [...others, ...secure.slice(0, index)]) {
      if (a.name === b.name) return `two listeners have the name ${a.name}`
      if (a.port !== 0 && Math.abs(a.port - b.port) < brokers) {
        return `the ports of ${b.name} and ${a.name} must be at least ${brokers} apart: each broker takes one`
      }
    }
  }
  return undefined
}
