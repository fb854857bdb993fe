/** Verifies OIDC and ServiceAccount tokens locally. A token needs an asymmetric signature, an issuer, a recipient and an expiry. */
import { decodeJwt, decodeProtectedHeader, errors, jwtVerify, type JWTPayload } from 'jose'
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { OidcSettings } from '../../../crds/types/security-settings.ts'
import { isReservedPrincipal } from '../../../crds/types/user.ts'
import type { KeySource } from './key-sources.ts'
import { AuthenticationError, LoginUnavailableError, type Login } from './login.ts'
import { ServiceAccountKeys, type ServiceAccountKeySources } from './service-account-keys.ts'
import { SigningKeys } from './signing-keys.ts'

const ALGORITHMS = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519']
/** For `nbf` only: an expired token would start a session that is already over. */
const CLOCK_SKEW_SECONDS = 30
const SERVICE_ACCOUNT = /^system:serviceaccount:[^:]+:[^:]+$/
const PRINCIPAL_CLAIM = /^\P{Cc}{1,512}$/u
const MAX_QUOTED_LENGTH = 200

export interface TokenVerifierOptions {
  readonly oidc: readonly (OidcSettings & { readonly source: KeySource })[]
  readonly serviceAccounts: (ServiceAccountKeySources & { readonly audience: string }) | undefined
  readonly clock: Clock
  readonly logger: Logger
}

interface Issuer {
  /** Undefined for the Kubernetes API server, whose name comes with its keys. */
  readonly name: string | undefined
  /** This claim must have one of the `recipients`. */
  readonly recipientClaim: 'aud' | 'client_id'
  readonly recipients: readonly string[]
  readonly keys: SigningKeys | ServiceAccountKeys
  /** Errors: {@link AuthenticationError}. */
  readonly loginOf: (claims: JWTPayload) => Login
}

export class TokenVerifier {
  readonly #issuers: Issuer[]
  readonly #clock: Clock

  constructor({ oidc, serviceAccounts, clock, logger }: TokenVerifierOptions) {
    this.#clock = clock
    this.#issuers = oidc.map((settings) => ({
      name: settings.issuer,
      recipientClaim: settings.clientIds === undefined ? 'aud' : 'client_id',
      recipients: settings.clientIds ?? settings.audiences ?? [settings.audience ?? []].flat(),
      keys: new SigningKeys(settings.source, clock, logger.child({ issuer: settings.issuer })),
      loginOf: (claims) => oidcLogin(settings, claims),
    }))
    if (serviceAccounts === undefined) return
    this.#issuers.push({
      name: undefined,
      recipientClaim: 'aud',
      recipients: [serviceAccounts.audience],
      keys: new ServiceAccountKeys(serviceAccounts, clock, logger),
      loginOf: serviceAccountLogin,
    })
  }

  /** Call at startup and then regularly. Never rejects. */
  async refreshKeys(): Promise<void> {
    await Promise.all(this.#issuers.map(({ keys }) => keys.refreshIfStale()))
  }

  /** Errors: {@link AuthenticationError}, {@link LoginUnavailableError}. */
  async verify(token: string): Promise<Login> {
    try {
      return await this.#verify(token)
    } catch (error) {
      if (error instanceof AuthenticationError || error instanceof LoginUnavailableError) throw error
      // The library's errors hold parts of the token, so they are not passed on.
      throw new AuthenticationError(describeFailure(error))
    }
  }

  async #verify(token: string): Promise<Login> {
    const { alg = '', kid } = decodeProtectedHeader(token)
    if (!ALGORITHMS.includes(alg)) throw new AuthenticationError('the token has no asymmetric signature')
    const claims = decodeJwt(token)
    const trusted = this.#issuerOf(claims)
    const { issuer, getKey } = await trusted.keys.forKeyId(kid, claims.iss)
    const { payload } = await jwtVerify(token, getKey, {
      issuer,
      algorithms: ALGORITHMS,
      requiredClaims: ['exp'],
      clockTolerance: CLOCK_SKEW_SECONDS,
      currentDate: new Date(this.#clock.wallMs()),
    })
    if (!hasRecipient(trusted, payload)) {
      const { recipientClaim: claim, recipients } = trusted
      throw wrongClaim(claim, `is ${quote(payload[claim])}; expected one of ${quote(recipients)}`)
    }
    const login = trusted.loginOf(payload)
    const expiresAtMs = (payload.exp ?? 0) * 1000
    if (expiresAtMs <= this.#clock.wallMs()) throw new AuthenticationError('the token has expired')
    return { ...login, expiresAtMs }
  }

  /** By unverified claims. The API server may also be an OIDC issuer, and then the recipient decides. */
  #issuerOf(claims: JWTPayload): Issuer {
    const candidates = this.#issuers.filter(({ name }) => name === undefined || name === claims.iss)
    const issuer =
      candidates.find((each) => hasRecipient(each, claims)) ??
      candidates.find(({ name }) => name !== undefined || isServiceAccount(claims.sub))
    if (issuer !== undefined) return issuer
    const names = this.#issuers.map(({ name }) => name ?? 'the Kubernetes API server')
    throw wrongClaim('iss', `names no trusted issuer; expected one of ${quote(names)}`)
  }
}

function hasRecipient({ recipientClaim, recipients }: Issuer, claims: JWTPayload): boolean {
  const named = [claims[recipientClaim]].flat()
  return recipients.some((each) => named.includes(each))
}

function isServiceAccount(sub: unknown): sub is string {
  return typeof sub === 'string' && SERVICE_ACCOUNT.test(sub)
}

function serviceAccountLogin({ sub }: JWTPayload): Login {
  if (!isServiceAccount(sub)) throw wrongClaim('sub', "is no ServiceAccount's principal")
  return { user: sub }
}

function oidcLogin({ principalClaim = 'sub', principalPrefix }: OidcSettings, claims: JWTPayload): Login {
  const subject = claims[principalClaim]
  if (typeof subject !== 'string' || !PRINCIPAL_CLAIM.test(subject))
    throw wrongClaim(principalClaim, 'is missing or no valid principal')
  // Many providers let users enter any address.
  if (principalClaim === 'email' && (claims['email_verified'] ?? true) !== true)
    throw wrongClaim('email_verified', 'is not true, so its email cannot be the principal')
  const user = principalPrefix + subject
  if (isReservedPrincipal(user)) throw wrongClaim(principalClaim, 'yields a reserved principal')
  return { user, subject }
}

function wrongClaim(claim: string, problem: string): AuthenticationError {
  return new AuthenticationError(`the token's ${claim} claim ${problem}`)
}

function quote(value: unknown): string {
  const text = value === undefined ? 'missing' : JSON.stringify(value)
  return text.length > MAX_QUOTED_LENGTH ? `${text.slice(0, MAX_QUOTED_LENGTH)}...` : text
}

function describeFailure(error: unknown): string {
  if (error instanceof errors.JWTExpired) return 'the token has expired'
  if (error instanceof errors.JWTClaimValidationFailed) return `the token's ${error.claim} claim is missing or wrong`
  if (error instanceof errors.JWKSNoMatchingKey) return 'the token is signed with an unknown key'
  if (error instanceof errors.JWSSignatureVerificationFailed) return "the token's signature is wrong"
  return 'malformed token'
}
