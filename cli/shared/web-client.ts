/** How commands call the HTTP API of a broker. */
import { CommandFailure, UsageError } from './errors.ts'

export const DEFAULT_HTTP = '127.0.0.1:8080'
const ANSWER_TIMEOUT_MS = 10_000

export class WebClient {
  readonly url: string

  /** `url`: without a slash at its end. */
  constructor(url: string) {
    this.url = url
  }

  async ask(method: 'GET' | 'POST', path: string, body?: object): Promise<{ status: number; body: unknown }> {
    try {
      const response = await fetch(`${this.url}${path}`, {
        method,
        headers: { 'Content-Type': 'application/json', ...credentialsFor(this.url) },
        ...(body && { body: JSON.stringify(body) }),
        signal: AbortSignal.timeout(ANSWER_TIMEOUT_MS),
      })
      return { status: response.status, body: jsonOf(await response.text()) }
    } catch (error) {
      throw new CommandFailure(failureText(this.url, reasonOf(error)), { cause: error })
    }
  }

  refusal(status: number, body: unknown): Error {
    const message = (body as { error?: { message?: unknown } } | undefined)?.error?.message
    if (typeof message !== 'string') {
      return new CommandFailure(
        `${this.url} is not an Ottla web port, or belongs to an older release (status ${status})`,
      )
    }
    const sentence = `${message.charAt(0).toLowerCase()}${message.slice(1).replace(/\.$/, '')}`
    if (status === 401) return new CommandFailure(`${sentence}; set OTTLA_USER and OTTLA_PASSWORD, or OTTLA_TOKEN`)
    return status === 404 ? new UsageError(sentence) : new CommandFailure(sentence)
  }
}

/** `127.0.0.1:8080`, `[::1]:8080` or `http://…` -> a URL without a slash at its end. */
export function webUrl(text: string): string {
  const url = URL.parse(/^https?:\/\//i.test(text) ? text : `http://${text}`)
  if (url === null || url.hostname === '' || url.pathname !== '/' || url.search !== '' || text.includes('@')) {
    // Not quoted: it may hold a password or a token.
    throw new UsageError(
      `--http takes HOST:PORT, such as ${DEFAULT_HTTP}; a login goes in OTTLA_USER and OTTLA_PASSWORD, or OTTLA_TOKEN`,
    )
  }
  return url.origin
}

/** Never over plain HTTP. */
function credentialsFor(url: string): { Authorization?: string } {
  const { OTTLA_USER: user, OTTLA_PASSWORD: password = '', OTTLA_TOKEN: token } = process.env
  if (!url.startsWith('https:')) return {}
  // fetch quotes an invalid header value in its error.
  if (token !== undefined) return { Authorization: `Bearer ${encodeURI(token.trim())}` }
  return user === undefined ? {} : { Authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` }
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text) as unknown
  } catch {
    return undefined
  }
}

/** `reason`: Node's error code, or `TimeoutError`. */
export function failureText(url: string, reason: string): string {
  if (reason === 'TimeoutError')
    return `${url} has not answered in ${ANSWER_TIMEOUT_MS / 1000} s; the request may still take effect`
  if (/^UNABLE_TO_(VERIFY|GET_ISSUER)|SELF_SIGNED/.test(reason))
    return `the certificate of ${url} is not trusted: ${reason}; NODE_EXTRA_CA_CERTS names the file of its CA`
  if (reason === 'UND_ERR_SOCKET' && url.startsWith('http:'))
    return `${url} closed the connection; for an HTTPS port, pass --http ${url.replace('http:', 'https:')}`
  return `nothing answers at ${url}: ${reason}; --http names another web port`
}

function reasonOf(error: unknown): string {
  const { cause, message, name } = error as Error
  if (name === 'TimeoutError') return name
  const { code } = (cause ?? {}) as { code?: string }
  return code ?? message
}
