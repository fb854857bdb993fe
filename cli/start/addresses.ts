/**
 * Decides what `ottla start` binds and advertises. `host`, `port` and `advertisedHost` fill in what Kafka's listener configs
 * leave open, and override them from a source of higher precedence: `host` for all listeners, the others for the first.
 */
import { isIPv6 } from 'node:net'
import { hostname } from 'node:os'
import { INTERNAL_LISTENER } from '../../broker/broker-server.ts'
import type { Endpoint } from '../../crds/types/broker.ts'
import { anyAddress } from '../shared/any-address.ts'
import {
  DEFAULT_PORT,
  parseAddress,
  takeListenerConfigs,
  type ListenerConfigs,
  type ListenerList,
} from './listener-configs.ts'
import type { StartListener } from './listeners.ts'
import { MAX_PORT, overrides, type Settings } from './settings.ts'

export const LOOPBACK = '127.0.0.1'
export const DEFAULT_HTTP_PORT = 8080

export interface Addresses {
  /** The bind address of the web port. */
  readonly host: string
  /** The advertised host of the web port. */
  readonly advertisedHost: string
  readonly httpPort: number
  /** With port 0 and no web port given: the default must not keep a second process from starting. */
  readonly allowsOtherHttpPort?: boolean
  /** The first is the inter-broker listener. */
  readonly listeners: readonly StartListener[]
  /** To log at the start. */
  readonly warning?: string
}

interface AddressOptions {
  readonly host: string | undefined
  readonly port: number | undefined
  readonly advertised: Partial<Endpoint>
  readonly isContainer: boolean
}

export function resolveAddresses(settings: Settings, brokers: number, isContainer: boolean): Addresses {
  const maxPort = MAX_PORT - brokers + 1
  const options: AddressOptions = {
    host: hostOption(settings) ?? (isContainer ? anyAddress() : undefined),
    port: settings.integer('port', 0, maxPort),
    advertised: advertisedOption(settings, maxPort) ?? legacyAdvertised(settings, maxPort),
    isContainer,
  }
  const configs = takeListenerConfigs(settings, maxPort)
  const listeners = configs === undefined ? [] : resolveListeners(settings, configs, options)
  if (configs?.bound) checkPorts(settings, configs.bound, listeners, brokers)
  if (brokers > 1 && listeners.some(({ port, advertised }) => port === 0 && advertised.port !== 0)) {
    settings.problems.push('port 0 cannot be combined with an advertised port and several brokers; choose a fixed port')
  }
  const { host = LOOPBACK } = options
  return {
    host,
    advertisedHost: options.advertised.host ?? (isWildcard(host) ? listeners[0]?.advertised.host : undefined) ?? host,
    httpPort: settings.integer('httpPort', 0, maxPort) ?? DEFAULT_HTTP_PORT,
    ...(options.port === 0 && settings.options.httpPort === undefined && { allowsOtherHttpPort: true }),
    ...(configs?.bound?.isDerived ? alsoOnDefaultPort(listeners, brokers) : { listeners }),
  }
}

/**
 * Containers map the advertised port of a lone PLAINTEXT listener either to the default port, as 0.2.0 required, or to itself.
 * So brokers bind both. Where the two ranges overlap, a port goes to the broker that advertises it.
 */
function alsoOnDefaultPort(
  listeners: readonly StartListener[],
  brokers: number,
): Pick<Addresses, 'listeners' | 'warning'> {
  const [only, ...others] = listeners
  if (only?.name !== INTERNAL_LISTENER || others.length > 0 || only.protocol !== undefined) return { listeners }
  const { port } = only
  if (Math.abs(port - DEFAULT_PORT) >= brokers) {
    const advertised = { ...only.advertised, port: only.advertised.port || port }
    return { listeners: [{ ...only, port: DEFAULT_PORT, secondPort: port, advertised }] }
  }
  return {
    listeners: port > DEFAULT_PORT ? [{ ...only, secondPort: DEFAULT_PORT }] : listeners,
    warning: `The brokers listen on their advertised ports, ${port} to ${port + brokers - 1}. If you map those to ${DEFAULT_PORT} and up, add --port ${DEFAULT_PORT}.`,
  }
}

/** Leaves out the second ports that the brokers need for something else. `firstPorts`: those of broker 0. */
export function withoutTakenPorts(
  listeners: readonly StartListener[],
  firstPorts: readonly number[],
  brokers: number,
): StartListener[] {
  return listeners.map(({ secondPort, ...listener }) =>
    secondPort === undefined || firstPorts.some((port) => Math.abs(port - secondPort) < brokers)
      ? listener
      : { ...listener, secondPort },
  )
}

/** Undefined if unset or invalid. */
export function hostOption(settings: Settings): string | undefined {
  const setting = settings.options.host
  if (setting === undefined || settings.text('host') === undefined) return undefined
  const address = parseAddress(setting.value)
  if (address !== undefined && address.port === undefined) return address.host
  settings.refuse(setting, `must be a host name or an IP address without a port, not '${setting.value}'`)
  return undefined
}

function advertisedOption(settings: Settings, maxPort: number): Partial<Endpoint> | undefined {
  const setting = settings.options.advertisedHost
  if (setting === undefined) return undefined
  const address = parseAddress(setting.value)
  if (address?.host && !isWildcard(address.host) && (address.port ?? 0) <= maxPort) return address
  settings.refuse(setting, `must be a HOST or HOST:PORT to connect to, not '${setting.value}'`)
  return {}
}

/** `advertised.host.name` and `advertised.port`, which Kafka 2 used without `advertised.listeners`. Unusable ones are ignored. */
function legacyAdvertised(settings: Settings, maxPort: number): Partial<Endpoint> {
  const [host = '', port] = ['advertised.host.name', 'advertised.port'].map((name) =>
    settings.configs.get(name)?.value.trim(),
  )
  const address = parseAddress(port ? `${isIPv6(host) ? `[${host}]` : host}:${port}` : host)
  if (
    settings.configs.has('advertised.listeners') ||
    !address?.host ||
    isWildcard(address.host) ||
    (address.port ?? 0) > maxPort
  )
    return {}
  for (const name of ['advertised.host.name', 'advertised.port']) settings.takeConfig(name)
  return address
}

function resolveListeners(settings: Settings, configs: ListenerConfigs, options: AddressOptions): StartListener[] {
  const { bound, advertised, interBroker, protocols } = configs
  const declared =
    bound?.endpoints ?? new Map([[INTERNAL_LISTENER, { host: options.host ?? LOOPBACK, port: DEFAULT_PORT }]])
  const listeners = [...declared].map(([name, endpoint], index): StartListener => {
    const host = (overrides(settings.options.host, bound) ? '' : endpoint.host) || options.host
    const port = (index === 0 && overrides(settings.options.port, bound) ? options.port : undefined) ?? endpoint.port
    const listed = advertised?.endpoints.get(name)
    const machine = options.isContainer && bound === undefined ? 'localhost' : hostname()
    const isHostOpen = listed !== undefined || host === undefined || (options.isContainer && isWildcard(host))
    const address = {
      host: listed?.host || (options.advertised.host ?? (isHostOpen ? machine : host)),
      // An advertised port that repeats the listener's follows an override of it.
      port: listed === undefined || (bound !== undefined && listed.port === endpoint.port) ? 0 : listed.port,
      ...(index === 0 && (!listed || overrides(settings.options.advertisedHost, advertised)) && options.advertised),
    }
    const source = (listed && advertised) ?? bound ?? settings.options.host
    if (source && isWildcard(address.host)) {
      settings.refuse(
        source,
        `would advertise ${address.host}, which clients cannot connect to; set --advertised-host or advertised.listeners`,
      )
    }
    const protocol = protocols.get(name) ?? 'PLAINTEXT'
    // Java resolves localhost to IPv4, where Node may choose IPv6.
    return {
      name,
      host: bound && host === 'localhost' ? LOOPBACK : (host ?? anyAddress()),
      port,
      advertised: address,
      ...(protocol !== 'PLAINTEXT' && { protocol }),
    }
  })
  const interBrokerName = interBroker?.value.toUpperCase()
  const missing = (name: string): string => `names ${name}, but listeners has only ${[...declared.keys()].join(', ')}`
  for (const name of advertised?.endpoints.keys() ?? []) {
    if (advertised && !declared.has(name)) settings.refuse(advertised, missing(name))
  }
  if (interBroker && !declared.has(interBrokerName ?? '')) settings.refuse(interBroker, missing(interBroker.value))
  const rank = ({ name }: StartListener): number => (name === (interBrokerName ?? INTERNAL_LISTENER) ? 0 : 1)
  return listeners.sort((a, b) => rank(a) - rank(b))
}

function checkPorts(
  settings: Settings,
  bound: ListenerList,
  listeners: readonly StartListener[],
  brokers: number,
): void {
  const { port: option } = settings.options
  if (option?.precedence === bound.precedence && !listeners.some(({ port }) => port === Number(option.value))) {
    settings.refuse(option, `differs from ${bound.origin}; set only one`)
  }
  for (const [index, a] of listeners.entries()) {
    const clash = listeners
      .slice(index + 1)
      .find((b) => Math.abs(a.port - b.port) < brokers && (a.host === b.host || [a.host, b.host].some(isWildcard)))
    if (a.port === 0 || clash === undefined) continue
    settings.refuse(
      bound,
      `needs ports at least ${brokers} apart for ${a.name} and ${clash.name}: each broker takes one`,
    )
  }
}

export function isWildcard(host: string): boolean {
  return /^(0+(\.0+){0,3}|[0:]*::[0:]*)$/.test(host)
}
