/**
 * The SASL state of one connection: SaslHandshake 0-1, SaslAuthenticate 0-2 and reauthentication (KIP-368).
 *
 * It takes one frame at a time. Other requests are allowed only while `isActive`: after a login, before its expiry, and not during
 * an exchange. Reauthentication keeps the principal and the mechanism. A failure is final, and looks the same whatever its cause.
 */
import type { Clock } from '../../../common/clock.ts'
import type { Timers } from '../../../common/timers.ts'
import { TokenBucket } from '../../../common/token-bucket.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import { decodeRequest, decodeRequestHeader, encodeResponse } from '../../protocol/frame.ts'
import { saslHandshakeApi } from '../../protocol/messages/17-sasl-handshake.ts'
import { saslAuthenticateApi } from '../../protocol/messages/36-sasl-authenticate.ts'
import { ProtocolError } from '../../protocol/wire/errors.ts'
import type { Authenticator, SaslMechanism } from './authenticator.ts'
import type { LoginEvent } from './credentials.ts'
import { AuthenticationError, LoginUnavailableError, type Login, type SaslExchange } from './login.ts'
import { decodeSaslMessage } from './sasl-messages.ts'

export const MAX_LOGIN_BYTES = 64 * 1024
const FAILURE_DELAY_MS = 100
const HANDSHAKES_PER_SECOND = 2
const HANDSHAKE_BURST = 10
/** Some clients put the lifetime in a 32-bit timer. */
const MAX_LIFETIME_MS = 0x7fffffff

export interface SaslSessionOptions {
  readonly mechanisms: readonly SaslMechanism[]
  readonly authenticator: Pick<Authenticator, 'exchange'>
  /** `connections.max.reauth.ms`; 0 for no limit. */
  readonly maxLifetimeMs: number
  readonly report: (event: Pick<LoginEvent, 'user' | 'mechanism' | 'failure'>) => void
  readonly clock: Clock
  readonly timers: Timers
}

type State =
  | { readonly name: 'new' | 'active' | 'failed' }
  | { readonly name: 'exchanging'; readonly exchange: SaslExchange; readonly isBare: boolean }

export class SaslSession {
  readonly #options: SaslSessionOptions
  readonly #handshakes = new TokenBucket()
  #state: State = { name: 'new' }
  #mechanism: SaslMechanism | undefined
  #login: Login | undefined
  /** Monotonic. */
  #expiresMs = Infinity

  constructor(options: SaslSessionOptions) {
    this.#options = options
  }

  /** Once `failed`, the caller sends the last response and closes the connection. */
  get state(): State['name'] {
    return this.#state.name
  }

  get login(): Login | undefined {
    return this.#login
  }

  get isActive(): boolean {
    return this.#state.name === 'active' && this.#options.clock.monotonicMs() < this.#expiresMs
  }

  /** Resolves with the response, which is empty if there is none. Does not keep `frame`. */
  async handle(frame: Buffer): Promise<Buffer[]> {
    const state = this.#state
    if (state.name === 'failed') return []
    if (frame.length > MAX_LOGIN_BYTES) return this.#fail('the SASL message is too large')
    try {
      if (state.name !== 'exchanging') {
        if (apiKeyOf(frame) === ApiKey.SaslHandshake) return await this.#handshake(frame)
      } else if (state.isBare) return bareFrame(await this.#step(state.exchange, frame))
      else if (apiKeyOf(frame) === ApiKey.SaslAuthenticate) return await this.#authenticate(state.exchange, frame)
      return await this.#fail('unexpected request before authentication', illegalStateResponse(frame))
    } catch (error) {
      if (error instanceof ProtocolError) return this.#fail('malformed SASL request')
      if (error instanceof AuthenticationError) return this.#fail(error.message, [], error.user)
      if (error instanceof LoginUnavailableError) return this.#fail(error.message)
      throw error
    }
  }

  async #handshake(frame: Buffer): Promise<Buffer[]> {
    const { mechanisms, authenticator, clock } = this.#options
    const header = decodeRequestHeader(frame)
    const request = decodeRequest(saslHandshakeApi.request, frame, header)
    const response = (errorCode: ErrorCode): Buffer[] =>
      encodeResponse(saslHandshakeApi.response, header.apiVersion, header.correlationId, { errorCode, mechanisms })
    const mechanism = mechanisms.find((each) => each === request.mechanism)
    if (mechanism === undefined)
      return this.#fail('unsupported mechanism', response(ErrorCode.UNSUPPORTED_SASL_MECHANISM))
    const isBare = header.apiVersion === 0
    if (this.#login !== undefined && (isBare || mechanism !== this.#mechanism)) {
      return this.#fail(
        'reauthentication needs SaslHandshake version 1 and the same mechanism',
        response(ErrorCode.ILLEGAL_SASL_STATE),
      )
    }
    if (this.#handshakes.left(HANDSHAKES_PER_SECOND, HANDSHAKE_BURST, clock.monotonicMs()) < 1) {
      return this.#fail('too many reauthentications')
    }
    this.#handshakes.take(1)
    this.#mechanism = mechanism
    this.#state = { name: 'exchanging', exchange: authenticator.exchange(mechanism), isBare }
    return response(ErrorCode.NONE)
  }

  async #authenticate(exchange: SaslExchange, frame: Buffer): Promise<Buffer[]> {
    const header = decodeRequestHeader(frame)
    const { apiVersion, correlationId } = header
    try {
      const authBytes = await this.#step(exchange, decodeRequest(saslAuthenticateApi.request, frame, header).authBytes)
      const leftMs = Math.max(1, Math.floor(this.#expiresMs - this.#options.clock.monotonicMs()))
      const sessionLifetimeMs = this.state === 'active' && leftMs < Infinity ? Math.min(leftMs, MAX_LIFETIME_MS) : 0
      return encodeResponse(saslAuthenticateApi.response, apiVersion, correlationId, {
        errorMessage: null,
        authBytes,
        sessionLifetimeMs,
      })
    } catch (error) {
      if (!(error instanceof AuthenticationError)) throw error
      const response = encodeResponse(saslAuthenticateApi.response, apiVersion, correlationId, {
        errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED,
        errorMessage: `Authentication failed: invalid credentials for SASL mechanism ${this.#mechanism ?? ''}`,
      })
      return this.#fail(error.message, response, error.user)
    }
  }

  async #step(exchange: SaslExchange, message: Buffer): Promise<Buffer> {
    const { reply, login } = await exchange(decodeSaslMessage(message))
    if (login !== undefined) this.#activate(login)
    return Buffer.from(reply)
  }

  #activate(login: Login): void {
    const { maxLifetimeMs, clock, report } = this.#options
    const { user, expiresAtMs = Infinity } = login
    if (user !== (this.#login ?? login).user)
      throw new AuthenticationError('reauthentication changed the principal', user)
    this.#login = login
    this.#expiresMs = clock.monotonicMs() + Math.min(maxLifetimeMs || Infinity, expiresAtMs - clock.wallMs())
    this.#state = { name: 'active' }
    report({ user, mechanism: this.#mechanism ?? 'SASL' })
  }

  #fail(failure: string, response: Buffer[] = [], user = this.#login?.user): Promise<Buffer[]> {
    this.#state = { name: 'failed' }
    this.#options.report({ user, mechanism: this.#mechanism ?? 'SASL', failure })
    return new Promise((resolve) => this.#options.timers.schedule(FAILURE_DELAY_MS, () => resolve(response)))
  }
}

export function apiKeyOf(frame: Buffer): number | undefined {
  return frame.length < 2 ? undefined : frame.readInt16BE(0)
}

/** Other requests get no response, since that would take decoding their bodies. */
function illegalStateResponse(frame: Buffer): Buffer[] {
  const { apiKey, apiVersion, correlationId, bodyOffset } = decodeRequestHeader(frame)
  const body = { errorCode: ErrorCode.ILLEGAL_SASL_STATE }
  if (bodyOffset === undefined) return []
  if (apiKey === ApiKey.SaslHandshake) return encodeResponse(saslHandshakeApi.response, apiVersion, correlationId, body)
  return apiKey === ApiKey.SaslAuthenticate
    ? encodeResponse(saslAuthenticateApi.response, apiVersion, correlationId, body)
    : []
}

function bareFrame(message: Buffer): Buffer[] {
  const size = Buffer.alloc(4)
  size.writeInt32BE(message.length)
  return [size, message]
}
