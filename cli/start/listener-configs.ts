/** Parses Kafka's `listeners` and the configs that go with it. */
import { isIPv6 } from 'node:net'
import { WEB_ENDPOINT } from '../../broker/web/web-endpoint.ts'
import type { Endpoint } from '../../crds/types/broker.ts'
import { listItems, Precedence, type Setting, type Settings } from './settings.ts'

const MAX_LISTENERS = 16
const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const
export type SecurityProtocol = (typeof PROTOCOLS)[number]
export const DEFAULT_PORT = 9092

export interface ListenerList extends Setting {
  /** By upper-case name, without controller listeners. A host may be empty. */
  readonly endpoints: ReadonlyMap<string, Endpoint>
  /** From `advertised.listeners`, because `listeners` is not set. */
  readonly isDerived?: boolean
}

export interface ListenerConfigs {
  readonly bound: ListenerList | undefined
  readonly advertised: ListenerList | undefined
  readonly interBroker: Setting | undefined
  /** By listener name; has every bound listener unless `settings` has a problem. */
  readonly protocols: ReadonlyMap<string, SecurityProtocol>
}

/** Undefined if a list is malformed; `settings` then has the problems. */
export function takeListenerConfigs(settings: Settings, maxPort: number): ListenerConfigs | undefined {
  // Not taken: it is among the ignored configs of the warning.
  const controllers = listItems(settings.configs.get('controller.listener.names')).map((name) => name.toUpperCase())
  if (settings.isBitnami && !settings.configs.has('controller.listener.names')) controllers.push('CONTROLLER')
  const problemCount = settings.problems.length
  const [listed, advertised] = ['listeners', 'advertised.listeners'].map((key) => {
    const setting = settings.takeConfig(key)
    if (setting === undefined) return undefined
    const endpoints = parseEndpoints(settings, setting, maxPort)
    for (const name of controllers) endpoints.delete(name)
    return { ...setting, endpoints }
  })
  const bound = listed ?? derivedListeners(settings, advertised)
  if (bound?.endpoints.size === 0 && settings.problems.length === problemCount) {
    settings.refuse(
      bound,
      'has no listener for clients; add one, or remove this node: Ottla needs no separate controller',
    )
  }
  const isValid = settings.problems.length === problemCount
  const protocols = takeProtocols(settings, bound)
  const interBroker = settings.takeConfig('inter.broker.listener.name')
  return isValid ? { bound, advertised, interBroker, protocols } : undefined
}

/** Apache's and Confluent's images listen on the advertised names and ports, on all addresses. Bitnami's keeps the default port. */
function derivedListeners(settings: Settings, advertised: ListenerList | undefined): ListenerList | undefined {
  if (advertised?.precedence !== Precedence.environment || advertised.endpoints.size === 0) return undefined
  const only = advertised.endpoints.size === 1 ? advertised.endpoints.get('PLAINTEXT') : undefined
  if (only && (only.port === DEFAULT_PORT || settings.isBitnami || settings.options.port)) return undefined
  const endpoints = new Map([...advertised.endpoints].map(([name, { port }]) => [name, { host: '', port }]))
  return { ...advertised, endpoints, isDerived: true }
}

/** `host`, `host:port`, `:port`, `::1` or `[::1]:port`; undefined for anything else. */
export function parseAddress(text: string): { host: string; port?: number } | undefined {
  if (isIPv6(text)) return { host: text }
  const match = /^(?:\[(.+)\]|([\w.%-]{0,253}))(?::(\d{1,5}))?$/.exec(text)
  const [, ipv6, name = '', port] = match ?? []
  if (match === null || (ipv6 !== undefined && !isIPv6(ipv6))) return undefined
  return { host: ipv6 ?? name, ...(port !== undefined && { port: Number(port) }) }
}

function parseEndpoints(settings: Settings, setting: Setting, maxPort: number): Map<string, Endpoint> {
  const endpoints = new Map<string, Endpoint>()
  for (const item of listItems(setting)) {
    const [, label = '', address = ''] = /^([A-Za-z0-9][\w.-]{0,62}):\/\/(.*)$/.exec(item) ?? []
    const name = label.toUpperCase()
    const { host = '', port = Infinity } = parseAddress(address) ?? {}
    if (port > maxPort) settings.refuse(setting, `takes NAME://HOST:PORT with a port up to ${maxPort}, not '${item}'`)
    else if (endpoints.has(name)) settings.refuse(setting, `has the name ${name} twice`)
    else if (name === WEB_ENDPOINT)
      settings.refuse(setting, `has the name ${name}, which is reserved for the web port; rename that listener`)
    else endpoints.set(name, { host, port })
  }
  if (endpoints.size > MAX_LISTENERS) settings.refuse(setting, `has more than ${MAX_LISTENERS} listeners`)
  return endpoints
}

function takeProtocols(settings: Settings, bound: ListenerList | undefined): Map<string, SecurityProtocol> {
  const setting = settings.takeConfig('listener.security.protocol.map')
  const protocols = new Map<string, SecurityProtocol>(PROTOCOLS.map((name) => [name, name]))
  for (const item of listItems(setting)) {
    const [name = '', text] = item
      .toUpperCase()
      .split(':')
      .map((part) => part.trim())
    const protocol = PROTOCOLS.find((each) => each === text)
    if (protocol !== undefined) protocols.set(name, protocol)
    else if (setting) settings.refuse(setting, `takes NAME:PROTOCOL with one of ${PROTOCOLS.join(', ')}, not '${item}'`)
  }
  for (const name of bound?.endpoints.keys() ?? []) {
    if (bound && !protocols.has(name))
      settings.refuse(bound, `has ${name} without a protocol; add ${name}:PLAINTEXT to listener.security.protocol.map`)
  }
  return protocols
}
