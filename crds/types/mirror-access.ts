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

/** A Secret needs this label before a Mirror may refer to it. */
export const MIRROR_SECRET_LABEL = 'ottla.dev/mirror-secret'
/** On that Secret: the addresses that it may be used for, like `mirrorHosts` and separated by commas. */
export const MIRROR_HOSTS_ANNOTATION = 'ottla.dev/mirror-hosts'

/** Mounted in the pods of a Cluster that has `mirrorHosts`. Either file may be missing. */
export const MIRROR_DIR = '/etc/ottla-mirrors'
/** The Cluster's `mirrorHosts`. */
export const MIRROR_HOSTS_FILE = 'hosts.json'
/** A list of {@link MirrorSecret}. */
export const MIRROR_SECRETS_FILE = 'secrets.json'

/** The operator's copy of a Secret that a Mirror names, or why there is none. */
export type MirrorSecret = { readonly name: string } & (
  | { readonly hosts: readonly string[]; readonly credentials: SourceCredentials }
  | { readonly problem: string }
)
