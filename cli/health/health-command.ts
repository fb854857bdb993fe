/** `ottla health`: checks `/readyz`, which needs no login. It runs every few seconds, so it imports nothing of the broker. */
import { get, type IncomingMessage } from 'node:http'
import { asError } from '../../common/as-error.ts'
import type { Arguments } from '../shared/arguments.ts'
import type { Command, Result } from '../shared/command.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'

const DEFAULT_HTTP = '127.0.0.1:8080'
const TIMEOUT_MS = 5000
const MAX_REASON_LENGTH = 200

export const healthCommand: Command = {
  summary:
    'Exits with 0 if the broker is ready for clients. Otherwise prints the reason and exits with 1. Needs no credentials.',
  options: { '--http HOST:PORT': `the broker's web port (default ${DEFAULT_HTTP})` },
  run: checkReady,
}

async function checkReady(args: Arguments): Promise<Result> {
  const http = args.text('http') ?? DEFAULT_HTTP
  const url = URL.parse('/readyz', http.includes('://') ? http : `http://${http}`)
  if (url?.protocol !== 'http:') throw new UsageError('--http takes the HOST:PORT of the HTTP port')
  const { status, reason } = await probe(url).catch((error: unknown) => {
    const { message, code = message } = asError(error) as NodeJS.ErrnoException
    const problem = code === 'ABORT_ERR' ? `no response in ${TIMEOUT_MS} ms` : code
    throw new CommandFailure(`cannot reach ${url.host} (${problem}); --http names another web port`, { cause: error })
  })
  if (status !== 200) throw new CommandFailure(`the broker at ${url.host} is not ready: ${reason}`)
  // Many web servers answer any path with their home page.
  if (reason !== 'ok') throw new CommandFailure(`${url.host} is not an Ottla web port; --http names another`)
  return { json: { isReady: true }, text: 'ready\n' }
}

async function probe(url: URL): Promise<{ status: number; reason: string }> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, { agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) }, resolve).on('error', reject)
  })
  const { statusCode: status = 0 } = response
  let body = ''
  for await (const chunk of response.setEncoding('utf8')) {
    body += String(chunk)
    if (body.length > MAX_REASON_LENGTH) break
  }
  return { status, reason: body.slice(0, MAX_REASON_LENGTH).trim().split('\n')[0] || `HTTP status ${status}` }
}
