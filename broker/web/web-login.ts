/**
 * Who sends a web request to a secured broker. HTTPS requires Basic or Bearer credentials with every request; there are no
 * sessions. HTTP is ANONYMOUS, ignores credentials, and closes with the plaintext listener.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Request, RequestHandler, Response } from 'express'
import { AuthenticationError, LoginUnavailableError, type Login } from '../security/authentication/login.ts'
import type { Access } from '../security/authorization/access.ts'
import { ANONYMOUS } from '../security/identity.ts'
import { ApiError } from './api/api-error.ts'
import type { WebSecurity } from './web-sources.ts'

/** Well below the authenticator's own queue, so that web requests cannot lock Kafka clients out. */
const MAX_PENDING_LOGINS = 32
const FAILURE_DELAY_MS = 100

const accessByRequest = new WeakMap<Request, Access>()

/** Undefined if the broker has no security. */
export function accessOf(request: Request): Access | undefined {
  return accessByRequest.get(request)
}

/** Must come before every route that it protects. Errors: ApiError. */
export function requireLogin(security: WebSecurity, isStarting: () => boolean): RequestHandler {
  let pendingCount = 0
  return async (request, response, next) => {
    const origin = { remoteAddress: request.socket.remoteAddress ?? '', listener: request.secure ? 'HTTPS' : 'HTTP' }
    let identity = ANONYMOUS
    if (request.secure) {
      if (isStarting()) throw new ApiError(503, 'STARTING', 'The broker is starting.')
      if (pendingCount >= MAX_PENDING_LOGINS) throw unavailable()
      pendingCount++
      const { user } = await logIn(security, request, response, origin).finally(() => pendingCount--)
      identity = { user, isAuthenticated: true, isPeer: false }
    } else if (!security.isPlaintextEnabled) {
      throw new ApiError(403, 'PLAINTEXT_DISABLED', 'This port serves only probes and metrics. Use the HTTPS port.')
    }
    const route = `${request.method} ${request.path.slice(0, 300)}`
    accessByRequest.set(request, security.access.of({ ...identity, ...origin }, route))
    next()
  }
}

async function logIn(
  security: WebSecurity,
  request: Request,
  response: Response,
  origin: { readonly remoteAddress: string; readonly listener: string },
): Promise<Login> {
  const { access } = security
  const authenticator = security.authenticator()
  if (authenticator === undefined) throw unavailable()
  const [, scheme, value = ''] = /^(basic|bearer) +(\S+)$/i.exec(request.headers.authorization ?? '') ?? []
  if (scheme === undefined) throw challenge(response)
  const mechanism = scheme.toLowerCase() === 'basic' ? 'Basic' : 'Bearer'
  try {
    const login = await (mechanism === 'Basic'
      ? authenticator.password(...parseBasic(value))
      : authenticator.token(value))
    access.audit.login({ ...origin, mechanism, user: login.user })
    return login
  } catch (error) {
    if (error instanceof LoginUnavailableError) throw unavailable()
    if (!(error instanceof AuthenticationError)) throw error
    access.audit.login({ ...origin, mechanism, user: error.user, failure: error.message })
    await sleep(FAILURE_DELAY_MS)
    throw challenge(response)
  }
}

function parseBasic(value: string): [user: string, password: string] {
  const text = Buffer.from(value, 'base64').toString()
  const colon = text.indexOf(':')
  if (colon < 0) throw new AuthenticationError('malformed Basic credentials')
  return [text.slice(0, colon), text.slice(colon + 1)]
}

function challenge(response: Response): ApiError {
  response.set('WWW-Authenticate', ['Basic realm="Ottla", charset="UTF-8"', 'Bearer realm="Ottla"'])
  return new ApiError(401, 'UNAUTHENTICATED', 'Log in with a valid user name and password, or a bearer token.')
}

function unavailable(): ApiError {
  return new ApiError(503, 'BUSY', 'Credentials cannot be checked right now. Try again in a moment.')
}
