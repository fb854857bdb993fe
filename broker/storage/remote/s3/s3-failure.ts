/** Gives each failure of the SDK a reason. Servers quote access keys and signatures in their messages, so only codes are kept. */
import { ObjectStoreError, type ObjectStoreErrorReason } from '../object-store.ts'
import type { CallName } from './worker-messages.ts'

interface Failure {
  readonly reason: ObjectStoreErrorReason
  readonly detail: string
}

interface SdkError {
  readonly name?: string
  /** Of Node's errors. */
  readonly code?: string
  /** Of S3's error responses. */
  readonly Code?: string
  readonly $metadata?: { readonly httpStatusCode?: number }
}

/** Words, with a few acronyms or numbers between them. A server may put a key there, which has no such form. */
const ERROR_CODE = /^(?=.{2,64}$)(?=.*[a-z]{3})(?:[A-Z]{1,4}\.?)?(?:[A-Z][a-z]+\.?|[A-Z]{1,5}\d{0,3}(?=[A-Z][a-z]|$))+$/
const THROTTLING_CODE = /^(KMS\.)?(SlowDown|Throttl|TooManyRequests|RequestLimitExceeded|RequestThrottled)/
/** Those that come with status 400. The others have 401 or 403. */
const CREDENTIAL_CODE = /Token|^Authorization|^InvalidAccessKeyId$|^KMS\./
/** OpenSSL's verification errors, and Node's check of the host name. */
const CERTIFICATE_CODE = /CERT|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$|^HOSTNAME_MISMATCH$|^PATH_LENGTH_EXCEEDED$/

const ADVICE: Partial<Record<ObjectStoreErrorReason, string>> = {
  BucketNotFound: "check the bucket's name, region and endpoint",
  AccessDenied: 'check the credentials, their permissions and the region',
  CertificateRejected: 'check the CA and the host name of the endpoint',
  NoConditionalWrites: 'tiered storage needs If-Match and If-None-Match on PUT',
}

export function describeFailure(call: CallName, error: unknown): Failure {
  if (error instanceof ObjectStoreError) return { reason: error.reason, detail: error.message }
  const { reason, detail, advice } = classify(call, error ?? {})
  return { reason, detail: detail + advise(advice ?? ADVICE[reason]) }
}

/** For a failure of the SDK's credential chain. The object store has not been asked. */
export function credentialFailure(error: unknown): ObjectStoreError {
  const { name, code, Code, $metadata } = (error ?? {}) as SdkError
  if (name === 'CredentialsProviderError' || name === 'TokenProviderError')
    return new ObjectStoreError(
      'AccessDenied',
      `the AWS SDK's credential chain found no credentials${advise(ADVICE.AccessDenied)}`,
    )
  const provider = 'the credential provider, such as STS,'
  const status = $metadata?.httpStatusCode
  if (status === undefined || status < 300)
    return new ObjectStoreError('Unavailable', `the request to ${provider} failed with ${causeOf(code ?? name)}`)
  const quoted = codeOf(Code ?? name)
  const detail = `${provider} returned ${status} ${quoted}`.trim()
  if (status === 429 || THROTTLING_CODE.test(quoted)) return new ObjectStoreError('Throttled', detail)
  if (status >= 500) return new ObjectStoreError('Unavailable', detail)
  return new ObjectStoreError('AccessDenied', `${detail}; check the role and its trust policy`)
}

const advise = (advice: string | undefined): string => (advice === undefined ? '' : `; ${advice}`)
const codeOf = (code = ''): string => (ERROR_CODE.test(code) ? code : '')
const causeOf = (cause = ''): string => /^\w{1,64}$/.exec(cause)?.[0] ?? 'an unknown error'

function adviceOn(status: number, code: string, reason: ObjectStoreErrorReason): string | undefined {
  if (reason === 'AccessDenied' && code.startsWith('KMS.')) return "check the bucket's KMS key"
  const isRefusal =
    reason === 'Unavailable' && status >= 400 && status < 500 && status !== 408 && code !== 'RequestTimeout'
  return isRefusal ? "it refused the request: see the store's documentation and log" : undefined
}

function classify(
  call: CallName,
  { name, code, Code, $metadata }: SdkError,
): Failure & { readonly advice?: string | undefined } {
  const status = $metadata?.httpStatusCode
  if (status !== undefined && status >= 300) {
    const s3Code = codeOf(Code)
    const reason = reasonOf(call, status, s3Code)
    return {
      reason,
      detail: `the object store returned ${status} ${s3Code}`.trim(),
      advice: adviceOn(status, s3Code, reason),
    }
  }
  const cause = causeOf(code ?? name)
  if (code === 'ERR_INVALID_CHAR')
    return { reason: 'AccessDenied', detail: 'the credentials have an invalid character' }
  if (CERTIFICATE_CODE.test(cause))
    return { reason: 'CertificateRejected', detail: `the object store's certificate was rejected with ${cause}` }
  return { reason: 'Unavailable', detail: `the request to the object store failed with ${cause}` }
}

function reasonOf(call: CallName, status: number, code: string): ObjectStoreErrorReason {
  if (status === 429 || THROTTLING_CODE.test(code)) return 'Throttled'
  if (status === 401 || status === 403 || (status === 400 && CREDENTIAL_CODE.test(code))) return 'AccessDenied'
  if (call === 'swap') {
    if (status === 409 || status === 412 || code === 'NoSuchKey') return 'Conflict'
    if (status === 501 || code === 'NotImplemented') return 'NoConditionalWrites'
  }
  if (code === 'NoSuchKey' && ['read', 'get', 'delete'].includes(call)) return 'ObjectMissing'
  if (status === 416) return 'ObjectDamaged'
  // A 404 without a code comes from a proxy or another server, and says nothing about the object.
  if (status === 404) return code === 'NoSuchBucket' || code === '' ? 'BucketNotFound' : 'Unavailable'
  return status === 301 || status === 307 || code === 'InvalidBucketName' ? 'BucketNotFound' : 'Unavailable'
}
