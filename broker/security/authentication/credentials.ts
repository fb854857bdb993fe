/** What authentication needs from the cluster's Users, and what it reports. */
import type { ScramCredential, ScramMechanism } from '../../../store/verifiers/scram-verifier.ts'

/** Names are without `User:`. */
export interface Credentials {
  hasUser(user: string): boolean
  scramCredential(user: string, mechanism: ScramMechanism): ScramCredential | undefined
  /** `fingerprint` is formatted like `X509Certificate.fingerprint256`. */
  userOfCertificate(fingerprint: string): string | undefined
  /** Calls `listener` whenever a credential may have been removed. */
  subscribe(listener: () => void): unknown
}

export interface LoginEvent {
  /** Absent if a failed login named no known user: the name could be a mistyped password. */
  readonly user?: string | undefined
  readonly remoteAddress: string
  readonly listener: string
  readonly mechanism: string
  /** Why the login failed; absent if it succeeded. Quotes only what a trusted issuer has signed. */
  readonly failure?: string
}
