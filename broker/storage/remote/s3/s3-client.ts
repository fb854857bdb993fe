/** Configures the SDK's client, and replaces it when the credential or CA files change. */
import { X509Certificate } from 'node:crypto'
import { Agent as HttpAgent, type ClientRequest } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls'
import { S3Client } from '@aws-sdk/client-s3'
import { asError } from '../../../../common/as-error.ts'
import { readLimited } from '../../../../common/read-limited.ts'
import { ObjectStoreError, type ObjectStoreErrorReason } from '../object-store.ts'
import { credentialFailure } from './s3-failure.ts'
import type { S3Settings } from './s3-settings.ts'

const REREAD_INTERVAL_MS = 1000
/** For responses other than objects. A page of 1,000 keys of the greatest length fits. */
const MAX_RESPONSE_BYTES = 4 * 1024 * 1024
const CONNECTION_TIMEOUT_MS = 10_000
/** For the credential chain's requests to STS, which the deadlines of calls do not cancel. */
const SOCKET_TIMEOUT_MS = 60_000
/** Idle connections are closed before servers do it, since a request on a closed one fails and is not retried. */
const AGENT_OPTIONS = { keepAlive: true, maxSockets: 256, timeout: 4000 }

interface Files {
  readonly ca: string | undefined
  readonly credentials: { accessKeyId: string; secretAccessKey: string; sessionToken?: string } | undefined
}

export class S3ClientSource {
  readonly #settings: S3Settings
  #latest: { readonly files: string; readonly client: S3Client } | undefined
  #current: Promise<S3Client> | undefined
  #readAtMs = 0

  constructor(settings: S3Settings) {
    this.#settings = settings
  }

  /** Errors: {@link ObjectStoreError}, if a file cannot be used. */
  current(): Promise<S3Client> {
    if (this.#current === undefined || performance.now() - this.#readAtMs >= REREAD_INTERVAL_MS) {
      this.#readAtMs = performance.now()
      this.#current = this.#refresh()
    }
    return this.#current
  }

  async #refresh(): Promise<S3Client> {
    const { caFile, credentialsDir } = this.#settings
    const read: Files = {
      ca: caFile === undefined ? undefined : await readRequired(caFile, 'CertificateRejected'),
      credentials: credentialsDir === undefined ? undefined : await readCredentials(credentialsDir),
    }
    const files = JSON.stringify(read)
    // The previous client finishes its requests; its connections then time out.
    if (this.#latest?.files !== files) this.#latest = { files, client: createClient(this.#settings, read) }
    return this.#latest.client
  }
}

function createClient({ region, endpoint, forcePathStyle, caFile }: S3Settings, { ca, credentials }: Files): S3Client {
  const { AWS_REGION, AWS_DEFAULT_REGION } = process.env
  const ignore = (): void => undefined
  const client = new S3Client({
    region: [region, AWS_REGION, AWS_DEFAULT_REGION].find(Boolean) ?? 'us-east-1',
    ...(endpoint !== undefined && { endpoint }),
    ...(credentials && { credentials }),
    forcePathStyle: forcePathStyle ?? false,
    // A retry of a swap that had succeeded would report a conflict.
    maxAttempts: 1,
    // Many servers refuse or ignore the newer checksums. Uploads carry Content-MD5.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    expectContinueHeader: false,
    // Failures are reported by the caller. The SDK's own lines would quote requests and responses.
    logger: { debug: ignore, info: ignore, warn: ignore, error: ignore },
    requestHandler: {
      connectionTimeout: CONNECTION_TIMEOUT_MS,
      socketTimeout: SOCKET_TIMEOUT_MS,
      httpAgent: new HttpAgent(AGENT_OPTIONS),
      httpsAgent: new HttpsAgent({ ...AGENT_OPTIONS, ...(ca && { secureContext: trusting(ca, caFile) }) }),
    },
  })
  // Resolved first, and then cached, so that a refusal by STS is not taken for the object store's.
  client.middlewareStack.add(
    (next) => async (args) => {
      await client.config.credentials().catch((error: unknown) => Promise.reject(credentialFailure(error)))
      return await next(args)
    },
    { step: 'initialize' },
  )
  client.middlewareStack.add(
    (next) => (args) => {
      const { headers } = args.request as { headers: Record<string, string> }
      // The signature covers the MD5, so hashing the body a second time would only cost CPU.
      if ('content-md5' in headers) headers['x-amz-content-sha256'] = 'UNSIGNED-PAYLOAD'
      return next(args)
    },
    { step: 'build' },
  )
  client.middlewareStack.add(
    (next, { commandName }) =>
      async (args) => {
        const result = await next(args)
        const response = result.response as { statusCode: number; body: Readable }
        if (commandName !== 'GetObjectCommand' || response.statusCode >= 300)
          response.body = Readable.from([await readResponse(response.body)], { objectMode: false })
        return result
      },
    { step: 'deserialize', priority: 'low' },
  )
  return client
}

/** The SDK would collect a response of any size. */
async function readResponse(response: Readable & { req?: ClientRequest }): Promise<Buffer> {
  const chunks: Buffer[] = []
  let sizeBytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length
    if (sizeBytes > MAX_RESPONSE_BYTES)
      throw new ObjectStoreError('Unavailable', `the response is larger than ${MAX_RESPONSE_BYTES} bytes`)
    chunks.push(chunk)
  }
  // The memory of the request's body is about to be reused, so the socket must not go on reading it.
  if (response.req?.writableFinished === false) response.req.destroy()
  return Buffer.concat(chunks)
}

/** The default CAs stay, since the credential chain reaches STS through the same agent. */
function trusting(ca: string, path = ''): SecureContext {
  try {
    return createSecureContext({ ca: [...getCACertificates(), new X509Certificate(ca).toString(), ca] })
  } catch {
    throw new ObjectStoreError('CertificateRejected', `${path} does not hold a PEM certificate`)
  }
}

async function readCredentials(directory: string): Promise<Files['credentials']> {
  const [accessKeyId, secretAccessKey, sessionToken] = await Promise.all([
    readRequired(join(directory, 'AWS_ACCESS_KEY_ID'), 'AccessDenied'),
    readRequired(join(directory, 'AWS_SECRET_ACCESS_KEY'), 'AccessDenied'),
    readOptional(join(directory, 'AWS_SESSION_TOKEN'), 'AccessDenied'),
  ])
  return { accessKeyId, secretAccessKey, ...(sessionToken !== '' && { sessionToken }) }
}

async function readRequired(path: string, reason: ObjectStoreErrorReason): Promise<string> {
  const content = await readOptional(path, reason)
  if (content === '') throw new ObjectStoreError(reason, `${path} is missing or empty`)
  return content
}

/** Empty if the file does not exist. */
async function readOptional(path: string, reason: ObjectStoreErrorReason): Promise<string> {
  try {
    return (await readLimited(path)).toString().trim()
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT') return ''
    throw new ObjectStoreError(reason, `${path} cannot be read: ${code ?? asError(error).message}`)
  }
}
