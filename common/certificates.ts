/**
 * Issues X.509 certificates with P-256 keys, all in PEM. Node can parse and verify certificates but not issue them; the library
 * that does is loaded on first use, so processes that issue none do not pay for it.
 */
import { createPrivateKey, KeyObject, webcrypto, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import type * as X509 from '@peculiar/x509'

/** As `node:tls` takes them. */
export interface CertifiedKey {
  readonly cert: string
  readonly key: string
}

export interface AuthorityRequest {
  readonly commonName: string
  readonly nowMs: number
  /** Default: 10 years for a CA, 90 days for a leaf. */
  readonly lifetimeMs?: number
}

export interface CertificateRequest extends AuthorityRequest {
  /** DNS names and IP addresses. */
  readonly hosts?: readonly string[]
  readonly usages: readonly ('serverAuth' | 'clientAuth')[]
}

export const DAY_MS = 86_400_000
const AUTHORITY_LIFETIME_MS = 3650 * DAY_MS
const LEAF_LIFETIME_MS = 90 * DAY_MS
/** Certificates are backdated by this much, for peers whose clocks are behind. */
const CLOCK_SKEW_MS = 3_600_000
const MAX_COMMON_NAME_LENGTH = 64
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }

/** A self-signed CA that can sign leaves only. */
export async function createAuthority(request: AuthorityRequest): Promise<CertifiedKey> {
  const x509 = await loadLibrary()
  return await sign(undefined, { lifetimeMs: AUTHORITY_LIFETIME_MS, ...request }, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
  ])
}

/** A new key and its certificate. */
export async function issueCertificate(authority: CertifiedKey, request: CertificateRequest): Promise<CertifiedKey> {
  const x509 = await loadLibrary()
  const names = (request.hosts ?? []).map(alternativeName)
  return await sign(authority, { lifetimeMs: LEAF_LIFETIME_MS, ...request }, [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension(request.usages.map((usage) => x509.ExtendedKeyUsage[usage])),
    ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
  ])
}

/** Whether a leaf can stay: it is intact, signed by `authority`, names all hosts, and is not due for renewal. */
export function isCurrent(leaf: CertifiedKey, authority: CertifiedKey, request: CertificateRequest): boolean {
  if (keyPairProblem(leaf) !== undefined) return false
  const certificate = new X509Certificate(leaf.cert)
  return (
    isSignedBy(leaf.cert, authority.cert) &&
    request.nowMs >= certificate.validFromDate.getTime() &&
    request.nowMs < renewalTimeMs(leaf.cert) &&
    (request.hosts ?? []).every((host) => coversHost(certificate, host))
  )
}

export function coversHost(certificate: X509Certificate, host: string): boolean {
  return (
    (isIP(host) === 0 ? certificate.checkHost(host, { subject: 'never' }) : certificate.checkIP(host)) !== undefined
  )
}

export function isSignedBy(cert: string, authorityCert: string): boolean {
  return new X509Certificate(cert).verify(new X509Certificate(authorityCert).publicKey)
}

/** After two thirds of the lifetime. */
export function renewalTimeMs(cert: string): number {
  const { validFromDate, validToDate } = new X509Certificate(cert)
  return (validFromDate.getTime() + 2 * validToDate.getTime()) / 3
}

/** SHA-256 of the first certificate, as `fingerprint256` of `node:tls` and OpenSSL print it. */
export function fingerprintOf(cert: string): string {
  return new X509Certificate(cert).fingerprint256
}

/** The certificates of a PEM bundle, unparsed. */
export function splitBundle(bundle: string): string[] {
  return (bundle.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((pem) => `${pem}\n`)
}

/** Why the pair is unusable, without quoting any of it; undefined if it is fine. */
export function keyPairProblem({ cert, key }: CertifiedKey): string | undefined {
  let problem = 'the certificate is missing or not valid PEM'
  try {
    const certificate = new X509Certificate(cert)
    problem = 'the private key is missing, encrypted or not valid PEM'
    const isMatch = certificate.checkPrivateKey(createPrivateKey({ key, passphrase: '' }))
    return isMatch ? undefined : 'the private key does not match the certificate'
  } catch {
    return problem
  }
}

/** The library misreads the dotted tail of an address such as `::ffff:10.0.0.1`; a URL writes it in hexadecimal. */
function alternativeName(host: string): X509.JsonGeneralName {
  if (isIP(host) === 0) return { type: 'dns', value: host }
  return { type: 'ip', value: URL.parse(`http://[${host}]`)?.hostname.slice(1, -1) ?? host }
}

async function sign(
  authority: CertifiedKey | undefined,
  { commonName, nowMs, lifetimeMs }: Required<AuthorityRequest>,
  extensions: readonly X509.Extension[],
): Promise<CertifiedKey> {
  const x509 = await loadLibrary()
  const { publicKey, privateKey } = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
  const subject = new x509.Name([{ CN: [{ utf8String: commonName.slice(0, MAX_COMMON_NAME_LENGTH) }] }])
  const issuer = authority && new x509.X509Certificate(authority.cert)
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: issuer?.subjectName ?? subject,
    notBefore: new Date(nowMs - CLOCK_SKEW_MS),
    notAfter: new Date(nowMs + lifetimeMs),
    publicKey,
    signingKey: authority ? createPrivateKey(authority.key).toCryptoKey(ALGORITHM, false, ['sign']) : privateKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      ...extensions,
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(issuer?.publicKey ?? publicKey),
    ],
  })
  return {
    cert: `${certificate.toString('pem')}\n`,
    key: KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' }),
  }
}

async function loadLibrary(): Promise<typeof X509> {
  await import('reflect-metadata')
  return await import('@peculiar/x509')
}
