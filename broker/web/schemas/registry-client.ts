/**
 * GET requests below the registry's URL, and nowhere else: no redirect and no proxy is followed. No error holds the
 * login, the URL or anything from a response's body, which could repeat the request's headers.
 */
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { asError } from '../../../common/as-error.ts'
import type { Timers } from '../../../common/timers.ts'
import type { SchemaRegistryCredentials, SchemaRegistrySettings } from './registry-settings.ts'

export class RegistryError extends Error {
  /** Other requests would fail too. */
  readonly isOutage: boolean

  constructor(message: string, isOutage = false) {
    super(message)
    this.isOutage = isOutage
  }
}

export class SchemaNotFound extends RegistryError {
  constructor() {
    super('The schema registry does not have this schema or one that it refers to')
  }
}

export interface Registry {
  /** The JSON at the path of these segments. `subject` tells the registry which context has an id. Errors: RegistryError. */
  get(segments: readonly string[], subject?: string): Promise<unknown>
  close(): void
}

export const MAX_RESPONSE_BYTES = 1024 * 1024
const TIMEOUT_MS = 5000

export class RegistryClient implements Registry {
  readonly #settings: SchemaRegistrySettings
  readonly #timers: Timers
  readonly #closing = new AbortController()

  constructor(settings: SchemaRegistrySettings, timers: Timers) {
    this.#settings = settings
    this.#timers = timers
  }

  async get(segments: readonly string[], subject?: string): Promise<unknown> {
    const url = new URL(this.#settings.url)
    url.pathname = `${url.pathname.replace(/\/+$/, '')}/${segments.map(escapeSegment).join('/')}`
    // Records outlive the soft deletion of their subject.
    url.search = 'deleted=true'
    if (subject !== undefined) url.searchParams.set('subject', subject)
    const { login, ca } = await this.#credentials()
    const late = new AbortController()
    const timer = this.#timers.schedule(TIMEOUT_MS, () => late.abort())
    const options = {
      agent: false,
      signal: AbortSignal.any([late.signal, this.#closing.signal]),
      headers: { accept: 'application/vnd.schemaregistry.v1+json, application/json' },
      ...(login !== undefined && { auth: `${login.username}:${login.password}` }),
      ...(ca !== undefined && { ca }),
    }
    let response: IncomingMessage | undefined
    try {
      response = await new Promise<IncomingMessage>((resolve, reject) => {
        const request = url.protocol === 'https:' ? httpsRequest : httpRequest
        request(url, options, resolve).on('error', reject).end()
      })
      checkStatus(response.statusCode ?? 0)
      return await readJson(response)
    } catch (error) {
      if (error instanceof RegistryError) throw error
      const cause = late.signal.aborted ? `no answer in ${TIMEOUT_MS / 1000} s` : (error as NodeJS.ErrnoException).code
      throw new RegistryError(`The schema registry cannot be reached (${cause ?? 'unknown error'})`, true)
    } finally {
      timer.cancel()
      response?.destroy()
    }
  }

  close(): void {
    this.#closing.abort()
  }

  async #credentials(): Promise<SchemaRegistryCredentials> {
    try {
      return (await this.#settings.readCredentials?.()) ?? {}
    } catch (error) {
      throw new RegistryError(asError(error).message.replace(/\.$/, ''), true)
    }
  }
}

/** Dot segments are refused, not escaped: URL parsers and proxies resolve `%2E%2E` and `..%2F` too. */
function escapeSegment(segment: string): string {
  if (segment === '' || !segment.isWellFormed() || /(?:^|[/\\])\.\.?(?:$|[/\\;])/.test(segment))
    throw new RegistryError('The schema refers to a subject whose name is not safe in a URL')
  return encodeURIComponent(segment)
}

function checkStatus(status: number): void {
  if (status === 200) return
  if (status === 404) throw new SchemaNotFound()
  if (status === 401) throw new RegistryError("The schema registry refused the broker's login (HTTP 401)", true)
  const redirect = status >= 300 && status < 400 ? ', and redirects are not followed' : ''
  throw new RegistryError(
    `The schema registry answered HTTP ${status}${redirect}`,
    [429, 502, 503, 504].includes(status),
  )
}

async function readJson(response: AsyncIterable<Buffer>): Promise<unknown> {
  const chunks: Buffer[] = []
  let sizeBytes = 0
  for await (const chunk of response) {
    sizeBytes += chunk.length
    if (sizeBytes > MAX_RESPONSE_BYTES)
      throw new RegistryError(`The schema registry's response is larger than ${MAX_RESPONSE_BYTES} bytes`)
    chunks.push(chunk)
  }
  try {
    return JSON.parse(Buffer.concat(chunks).toString())
  } catch {
    throw new RegistryError("The schema registry's response is not JSON")
  }
}
