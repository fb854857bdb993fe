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

const THROTTLING_CODE = /^(SlowDown|Throttl|TooManyRequests|RequestLimitExceeded|RequestThrottled)/
/** Those that come with status 400. The others have 401 or 403. */
const CREDENTIAL_CODE = /Token|^Authorization|^InvalidAccessKeyId$|^IDPRejectedClaim/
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
  const { reason, detail } = classify(call, error ?? {})
  return { reason, detail: ADVICE[reason] === undefined ? detail : `${detail}; ${ADVICE[reason]}` }
}

function classify(call: CallName, { name, code, Code, $metadata }: SdkError): Failure {
  if (name === 'CredentialsProviderError' || name === 'TokenProviderError')
    return { reason: 'AccessDenied', detail: "the AWS SDK's credential chain found no credentials" }
  const status = $metadata?.httpStatusCode
  if (status !== undefined && status >= 300) {
    const s3Code = /^[A-Z][a-z][A-Za-z.]{1,62}$/.exec(Code ?? '')?.[0] ?? ''
    return { reason: reasonOf(call, status, s3Code), detail: `the object store returned ${status} ${s3Code}`.trim() }
  }
  const cause = /^\w{1,64}$/.exec(code ?? name ?? '')?.[0] ?? 'an unknown error'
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
