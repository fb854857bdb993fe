/** In a pod, the allowed hosts and the credentials of Mirrors are files that the operator keeps (M13). */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { requireHost } from '../../broker/network/source/source-access.ts'
import { SourceError } from '../../broker/peers/source-error.ts'
import type { Endpoint } from '../../crds/types/broker.ts'
import type { Mirror } from '../../crds/types/mirror.ts'
import {
  MIRROR_HOSTS_ANNOTATION,
  MIRROR_HOSTS_FILE,
  MIRROR_SECRETS_FILE,
  type MirrorSecret,
  type SourceCredentials,
} from '../../crds/types/mirror-access.ts'

/** A `SourceAccess`. */
export async function mountedCredentials(
  directory: string,
  { spec }: Mirror,
  endpoint: Endpoint,
): Promise<SourceCredentials> {
  requireHost(await readList<string>(join(directory, MIRROR_HOSTS_FILE)), endpoint, "the Cluster's spec.mirrorHosts")
  const { secretName } = spec.source
  if (secretName === undefined) return {}
  const secrets = await readList<MirrorSecret>(join(directory, MIRROR_SECRETS_FILE))
  const secret = secrets.find(({ name }) => name === secretName)
  if (secret === undefined) {
    const message = `Secret ${secretName} has not reached the broker; if this lasts, see the Cluster's events`
    throw new SourceError('CredentialsMissing', message)
  }
  if ('problem' in secret) throw new SourceError('CredentialsMissing', `Secret ${secretName} ${secret.problem}`)
  requireHost(secret.hosts, endpoint, `the annotation ${MIRROR_HOSTS_ANNOTATION} of Secret ${secretName}`)
  return secret.credentials
}

async function readList<T>(path: string): Promise<readonly T[]> {
  try {
    return JSON.parse(await readFile(path, 'utf8')) as T[]
  } catch (error) {
    const { code = 'not JSON' } = error as NodeJS.ErrnoException
    if (code === 'ENOENT') return []
    // Without a cause: the parser's message quotes the file.
    throw new SourceError('CredentialsMissing', `cannot read ${path} (${code})`)
  }
}
