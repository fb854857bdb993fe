/**
 * A certificate authority in the data directory. `NAME.crt` is its public certificate. Each `.pem` file holds a key and its
 * certificate, so that both are replaced in one step, and only its owner can read it.
 */
import { join } from 'node:path'
import {
  createAuthority,
  isCurrent,
  issueCertificate,
  keyPairProblem,
  splitBundle,
  type CertificateRequest,
  type CertifiedKey,
} from '../../../common/certificates.ts'
import type { Clock } from '../../../common/clock.ts'
import { UsageError } from '../../shared/errors.ts'
import { readIfExists, replace } from './files.ts'

export interface FileAuthority {
  readonly certFile: string
  /** Issues a certificate to `path`, unless the one there can stay. `previous` is the one that it replaced. */
  ensure(path: string, request: Omit<CertificateRequest, 'nowMs'>): Promise<{ cert: string; previous?: string }>
}

/** Never replaces a CA that clients may trust. Errors: {@link UsageError}. */
export async function openAuthority(directory: string, name: string, clock: Clock): Promise<FileAuthority> {
  const [keyFile, certFile] = [join(directory, `${name}.pem`), join(directory, `${name}.crt`)]
  const published = await readIfExists(certFile)
  if (published === undefined && (await readIfExists(keyFile)) === undefined) {
    const { key, cert } = await createAuthority({ commonName: `Ottla ${name}`, nowMs: clock.wallMs() })
    await replace(keyFile, key + cert)
  }
  const authority = await readPair(keyFile)
  if (authority === undefined) {
    throw new UsageError(
      `${keyFile} is missing or damaged; restore it, or delete it and ${certFile} to create a new CA`,
    )
  }
  if (published !== authority.cert) await replace(certFile, authority.cert, 0o644)
  return {
    certFile,
    ensure: async (path, fields) => {
      const request = { ...fields, nowMs: clock.wallMs() }
      const existing = await readPair(path)
      if (existing && isCurrent(existing, authority, request)) return { cert: existing.cert }
      const { key, cert } = await issueCertificate(authority, request)
      await replace(path, key + cert)
      return { cert, ...(existing && { previous: existing.cert }) }
    },
  }
}

async function readPair(path: string): Promise<CertifiedKey | undefined> {
  const key = (await readIfExists(path)) ?? ''
  const pair = { key, cert: splitBundle(key)[0] ?? '' }
  return keyPairProblem(pair) === undefined ? pair : undefined
}
