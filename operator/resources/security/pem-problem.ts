/** Checks PEM from Secrets before brokers get it. No message quotes the input. */
import { X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { keyPairProblem, splitBundle, type CertifiedKey } from '../../../common/certificates.ts'

/** All files of the brokers share one Secret, of at most 1 MiB. */
const MAX_PEM_LENGTH = 64 * 1024

export function bundleProblem(bundle: string): string | undefined {
  if (bundle.length > MAX_PEM_LENGTH) return 'the certificates exceed 64 KiB'
  const certificates = splitBundle(bundle)
  const isWhole = certificates.length > 0 && certificates.length === bundle.split('BEGIN CERTIFICATE').length - 1
  return isWhole && certificates.every(isCertificate) ? undefined : 'a certificate is missing or not valid PEM'
}

export function serverPairProblem(pair: CertifiedKey, nowMs: number): string | undefined {
  if (pair.key.length > MAX_PEM_LENGTH) return 'the private key exceeds 64 KiB'
  const problem = bundleProblem(pair.cert) ?? keyPairProblem(pair)
  if (problem !== undefined) return problem
  const { validFromDate, validToDate } = new X509Certificate(pair.cert)
  if (nowMs < validFromDate.getTime() || nowMs > validToDate.getTime()) {
    return `the certificate is valid only from ${validFromDate.toISOString()} to ${validToDate.toISOString()}`
  }
  try {
    createSecureContext(pair)
    return undefined
  } catch (error) {
    return `OpenSSL refuses the certificate (${(error as NodeJS.ErrnoException).code ?? 'no error code'})`
  }
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0
  } catch {
    return false
  }
}
