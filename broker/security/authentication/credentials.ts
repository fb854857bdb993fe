/** What authentication needs from the cluster's Users, and what it reports. */

export type ScramMechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512'

/** RFC 5802, section 3. */
export interface ScramCredential {
  readonly salt: Buffer
  readonly iterations: number
  readonly storedKey: Buffer
  readonly serverKey: Buffer
}

/** Names are without `User:`. */
export interface Credentials {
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
  /** Why the login failed; absent if it succeeded. Never quotes the client. */
  readonly failure?: string
}
