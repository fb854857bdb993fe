/** The addresses that Mirrors may connect to (M13). An address is matched as it is written, before any DNS lookup. */
import { BlockList, isIP } from 'node:net'
import type { Endpoint } from '../types/broker.ts'

const LABEL = '[a-z0-9_-]'
/** With a `*` further right, `10.0.*.*` would match a name that anyone can register. */
const NAME = `(${LABEL}*\\*${LABEL}*\\.)?(${LABEL}+\\.)*[a-z]${LABEL}*\\.?`
const OCTET = '(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])'
const IPV4 = `${OCTET}(\\.${OCTET}){3}(/(3[0-2]|[12]?[0-9]))?`
const IPV6 = '\\[[0-9a-f:]+\\](/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))?'

/** `HOST:PORT`. HOST is a name whose first label may have one `*`, an IP address or a CIDR range; PORT may be `*`. */
export const MIRROR_HOST_PATTERN = new RegExp(`^(${NAME}|${IPV4}|${IPV6}):([1-9][0-9]{0,4}|\\*)$`)
export const MAX_MIRROR_HOSTS = 100

/** Whether it is safe to connect to and to print. Resolvers read a name that ends in a number, such as `0x7f.1`, as an IP address. */
export function isValidEndpoint({ host, port }: Endpoint): boolean {
  if (!Number.isInteger(port) || port < 1 || port > 65_535 || host.length > 253) return false
  if (isIP(host) !== 0) return !host.includes('%')
  return /^[\w-]+(\.[\w-]+)*\.?$/.test(host) && !/(^|\.)(\d+|0x[\da-f]*)\.?$/i.test(host)
}

/** A malformed pattern matches nothing. */
export function isHostAllowed(patterns: readonly string[], endpoint: Endpoint): boolean {
  if (!isValidEndpoint(endpoint)) return false
  const host = endpoint.host.toLowerCase()
  return patterns.some((pattern) => {
    if (!MIRROR_HOST_PATTERN.test(pattern)) return false
    const colon = pattern.lastIndexOf(':')
    if (!['*', String(endpoint.port)].includes(pattern.slice(colon + 1))) return false
    return (isIP(host) === 0 ? matchesName : matchesAddress)(pattern.slice(0, colon), host)
  })
}

function matchesName(pattern: string, host: string): boolean {
  const [before = '', after] = pattern.split('*')
  if (after === undefined) return host === pattern
  if (host.length < before.length + after.length || !host.startsWith(before) || !host.endsWith(after)) return false
  return !host.slice(before.length, host.length - after.length).includes('.')
}

function matchesAddress(pattern: string, host: string): boolean {
  const [network = '', bits] = pattern.replace(/[[\]]/g, '').split('/')
  if (isIP(network) !== isIP(host)) return false
  const [family, allBits] = isIP(host) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const)
  const range = new BlockList()
  range.addSubnet(network, Number(bits ?? allBits), family)
  return range.check(host, family)
}
