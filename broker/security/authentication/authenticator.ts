/** Checks passwords and tokens, for SASL and for the web console. Errors: {@link AuthenticationError}, {@link LoginUnavailableError}. */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto'
import type { Random } from '../../../common/random.ts'
import type { AuthenticationMethod } from '../../../crds/types/security-settings.ts'
import {
  matchesPassword,
  MIN_SCRAM_ITERATIONS,
  SCRAM_HASHES,
  SCRAM_MECHANISMS,
  SCRAM_SALT_BYTES,
  type ScramCredential,
  type ScramMechanism,
} from '../../../store/verifiers/scram-verifier.ts'
import { SERVICE_ACCOUNT_PREFIX } from '../../../crds/types/user.ts'
import type { Passwords } from '../kafka-settings.ts'
import type { Credentials } from './credentials.ts'
import { AuthenticationError, LoginUnavailableError, type Login, type SaslExchange } from './login.ts'
import { checkAuthorizationId, parseOAuthBearer, parsePlain } from './sasl-messages.ts'
import { scramExchange, type PasswordCheck } from './scram-exchange.ts'
import type { TokenVerifier } from './token-verifier.ts'

export type SaslMechanism = Exclude<AuthenticationMethod, 'MTLS'>

export const MAX_WAITING_PASSWORDS = 500
const NONCE_BYTES = 18

export interface AuthenticatorOptions {
  readonly credentials: Credentials
  readonly tokens: Pick<TokenVerifier, 'verify'> | undefined
  /** A secret that all brokers share, so that they show the same salt for an unknown user. */
  readonly decoyKey: () => string
  readonly random: Random
  /** The JAAS users of all listeners, who may also log in to the web console. */
  readonly passwords?: readonly Passwords[]
}

export class Authenticator {
  readonly #options: AuthenticatorOptions
  #lastHash: Promise<unknown> = Promise.resolve()
  #waitingCount = 0

  constructor(options: AuthenticatorOptions) {
    this.#options = options
  }

  /** With `passwords`, PLAIN accepts those and no others. */
  exchange(mechanism: SaslMechanism, passwords?: Passwords): SaslExchange {
    if (mechanism === 'PLAIN') {
      return async (message) => {
        const { user, password } = parsePlain(message)
        if (passwords === undefined) return { reply: '', login: await this.#storedPassword(user, password) }
        if (isListed(passwords, user, password)) return { reply: '', login: { user } }
        throw passwords.has(user)
          ? new AuthenticationError('wrong password', user)
          : new AuthenticationError('unknown user')
      }
    }
    if (mechanism === 'OAUTHBEARER') {
      return async (message) => {
        const { authorizationId, token } = parseOAuthBearer(message)
        const login = await this.token(token)
        if (authorizationId !== login.subject) checkAuthorizationId(authorizationId, login.user)
        return { reply: '', login }
      }
    }
    const nonce = this.#options.random.bytes(NONCE_BYTES).toString('hex')
    return scramExchange(mechanism, nonce, (user) => this.#check(user, mechanism))
  }

  async password(user: string, password: string): Promise<Login> {
    const isJaasUser = this.#options.passwords?.some((each) => isListed(each, user, password)) === true
    return isJaasUser ? { user } : await this.#storedPassword(user, password)
  }

  /** Hashes one password at a time: disk writes need the same thread pool. */
  async #storedPassword(user: string, password: string): Promise<Login> {
    if (this.#waitingCount >= MAX_WAITING_PASSWORDS) throw new LoginUnavailableError('too many logins are waiting')
    const { credentials } = this.#options
    const mechanism = SCRAM_MECHANISMS.find((each) => credentials.scramCredential(user, each)) ?? SCRAM_MECHANISMS[0]
    const check = this.#check(user, mechanism)
    this.#waitingCount++
    const isMatch = this.#lastHash.then(() => matchesPassword(mechanism, check.credential, password))
    this.#lastHash = Promise.allSettled([isMatch]).then(() => this.#waitingCount--)
    return check.conclude(await isMatch)
  }

  async token(token: string): Promise<Login> {
    if (this.#options.tokens === undefined) throw new AuthenticationError('no token issuer is configured')
    const login = await this.#options.tokens.verify(token)
    if (!login.user.startsWith(SERVICE_ACCOUNT_PREFIX)) return login
    // Any pod can request a token for any audience.
    const isRevoked = (): boolean => !this.#options.credentials.hasUser(login.user)
    if (isRevoked()) throw new AuthenticationError('no User has this ServiceAccount', login.user)
    return { ...login, isRevoked }
  }

  #check(user: string, mechanism: ScramMechanism): PasswordCheck {
    const current = (): ScramCredential | undefined => this.#options.credentials.scramCredential(user, mechanism)
    // Computed for known users too, so that both take equally long.
    const decoy = this.#decoy(user, mechanism)
    const credential = current() ?? decoy
    return {
      credential,
      conclude: (isMatch) => {
        if (credential === decoy) throw new AuthenticationError('unknown user')
        if (!isMatch || current()?.storedKey.equals(credential.storedKey) !== true)
          throw new AuthenticationError('wrong password', user)
        return { user, isRevoked: () => current() === undefined }
      },
    }
  }

  #decoy(user: string, mechanism: ScramMechanism): ScramCredential {
    const { algorithm, bytes } = SCRAM_HASHES[mechanism]
    const salt = createHmac(algorithm, this.#options.decoyKey()).update(user).digest().subarray(0, SCRAM_SALT_BYTES)
    return { salt, iterations: MIN_SCRAM_ITERATIONS, storedKey: Buffer.alloc(bytes), serverKey: Buffer.alloc(bytes) }
  }
}

function isListed(passwords: Passwords, user: string, password: string): boolean {
  const digest = (text = ''): Buffer => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(passwords.get(user)), digest(password)) && passwords.has(user)
}
