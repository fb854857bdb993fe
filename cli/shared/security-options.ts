/** The security settings that `broker.yaml` and the config file of `ottla start` share. An unknown key is an error: it may be a typo. */
import { AUTHORIZATION_MODES, PLAINTEXT_MODES } from '../../crds/types/cluster-security.ts'
import { oneRecipientField, recipientLists } from '../../crds/schemas/cluster-security.ts'
import { integer, list, object, oneOf, optional, text, type Schema } from '../../crds/schemas/schema.ts'
import {
  AUTHENTICATION_METHODS,
  type AuthenticationMethod,
  type OidcSettings,
} from '../../crds/types/security-settings.ts'
import { checkValue } from '../../store/local/check.ts'
import type { JsonValue } from '../../store/local/json-value.ts'
import { asError } from '../../common/as-error.ts'
import { UsageError } from './errors.ts'

export const nonEmpty = text(undefined, { minSize: 1, maxSize: 4096 })
export const httpUrl = text(undefined, {
  maxSize: 2048,
  rules: [
    {
      message: 'must be an http:// or https:// URL without credentials or a query',
      holds: (url) => /^https?:\/\/[^\s@?#]+$/.test(url) && URL.canParse(url),
    },
  ],
})
export const port = integer(undefined, { min: 0, max: 65_535 })
export const plaintext = oneOf('', PLAINTEXT_MODES)
export const authorization = oneOf('', AUTHORIZATION_MODES)
export const superUsers = list('', text(undefined, { pattern: /^User:.+$/ }), { maxSize: 100 })

export const authentication: Schema<readonly AuthenticationMethod[]> = {
  ...list('', oneOf('', AUTHENTICATION_METHODS), { minSize: 1, isSet: true }),
  rules: [
    {
      message: 'MTLS cannot be combined with SASL mechanisms; use two listeners',
      holds: (methods: readonly AuthenticationMethod[]) => methods.length === 1 || !methods.includes('MTLS'),
    },
  ],
}

const issuer = object<OidcSettings>(
  '',
  {
    issuer: text(undefined, { pattern: /^https:\/\/[^\s?#]+$/ }),
    audience: optional(nonEmpty),
    ...recipientLists,
    principalClaim: optional(nonEmpty),
    principalPrefix: nonEmpty,
    caFile: optional(nonEmpty),
  },
  { rules: [oneRecipientField] },
)

export const oidc: Schema<readonly OidcSettings[]> = {
  ...list('', issuer, { maxSize: 8, uniqueBy: 'issuer' }),
  rules: [
    {
      message: "no principalPrefix may start with another issuer's",
      holds: (all: readonly OidcSettings[]) =>
        all.every((a) => all.every((b) => a === b || !a.principalPrefix.startsWith(b.principalPrefix))),
    },
  ],
}

/** Checks parsed YAML, whose integers are bigints. Errors: {@link UsageError}. */
export function checked<T>(schema: Schema<T>, value: unknown, at: string): T {
  const toJson = (key: string, item: unknown): unknown => {
    if (item === null)
      throw new Error(
        `${key === '' ? at : `${at}: ${key}`} has no value; write {} for the defaults of a section, or else a value`,
      )
    return typeof item === 'bigint' ? Number(item) : item
  }
  try {
    const json = JSON.parse(JSON.stringify(value, toJson)) as JsonValue
    checkValue(schema, json, undefined, at)
    return json as T
  } catch (error) {
    throw new UsageError(asError(error).message, { cause: error })
  }
}
