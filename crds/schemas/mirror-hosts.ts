import { MAX_MIRROR_HOSTS, MIRROR_HOST_PATTERN } from '../rules/mirror-hosts.ts'
import { list, text } from './schema.ts'

export const mirrorHosts = list(
  'The addresses that Mirrors may connect to, including those that a source advertises, as `HOST:PORT`. HOST is a lower-case name with at most one `*` in its first label, an IP address or a CIDR range; PORT may be `*`. Default: none. Adding the first or removing the last triggers a rolling restart.',
  text(undefined, { pattern: MIRROR_HOST_PATTERN, maxSize: 260 }),
  { maxSize: MAX_MIRROR_HOSTS },
)
