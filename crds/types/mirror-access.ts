/** How credentials and allowed hosts reach the brokers that copy a Mirror (M13). */

/** Certificates and the key are PEM. */
export interface SourceCredentials {
  /** Absent: the public CAs are trusted. */
  readonly ca?: string | undefined
  readonly username?: string | undefined
  readonly password?: string | undefined
  readonly cert?: string | undefined
  readonly key?: string | undefined
}
