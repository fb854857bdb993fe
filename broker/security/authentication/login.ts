/** The outcomes of a login, whatever its mechanism. */

export interface Login {
  /** The principal's name, without `User:`. */
  readonly user: string
  /** See `Identity.alias`. */
  readonly alias?: string
  /** The name in a token, without its issuer's prefix. It grants nothing. */
  readonly subject?: string
  /** When the credential expires, by the wall clock. */
  readonly expiresAtMs?: number
  /** Whether the credential has been deleted since. */
  readonly isRevoked?: () => boolean
}

/** The server's side of one SASL exchange. The step that completes it has a `login`. */
export type SaslExchange = (message: string) => SaslStep | Promise<SaslStep>

export interface SaslStep {
  readonly reply: string
  readonly login?: Login
}

/** The credentials are wrong. The message is for the log only, and quotes only what a trusted issuer has signed. */
export class AuthenticationError extends Error {
  override readonly name = 'AuthenticationError'
  /** Set only if that user exists, or is the subject of a trusted certificate. */
  readonly user: string | undefined

  constructor(message: string, user?: string) {
    super(message)
    this.user = user
  }
}

/** The credentials cannot be checked now. Clients treat authentication errors as fatal, so they must not get one for this. */
export class LoginUnavailableError extends Error {
  override readonly name = 'LoginUnavailableError'
}
