/** Where a Mirror may connect to, and with which credentials (M13). */
import { authority } from '../../../crds/rules/authority.ts'
import { isHostAllowed } from '../../../crds/rules/mirror-hosts.ts'
import type { Endpoint } from '../../../crds/types/broker.ts'
import type { Mirror } from '../../../crds/types/mirror.ts'
import type { SourceCredentials } from '../../../crds/types/mirror-access.ts'
import { SourceError } from '../../peers/source-error.ts'

/**
 * Returns the current credentials for one address, which is well-formed. It is called before each connection, and again while
 * that is in use. Errors: {@link SourceError}.
 */
export type SourceAccess = (mirror: Mirror, endpoint: Endpoint) => Promise<SourceCredentials>

/** `setting` names the list for the user. */
export function requireHost(patterns: readonly string[], endpoint: Endpoint, setting: string): void {
  if (isHostAllowed(patterns, endpoint)) return
  throw new SourceError(
    'HostNotAllowed',
    `${authority(endpoint)} is not in ${setting}, which must cover the bootstrap servers and every address that the source advertises`,
  )
}
