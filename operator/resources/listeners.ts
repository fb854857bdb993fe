import {
  ROUTED_TYPES,
  type Cluster,
  type ExternalListener,
  type RouteKind,
  type ServiceOverride,
} from '../../crds/types/cluster.ts'
import { FIRST_EXTERNAL_PORT } from './names.ts'

export interface PlacedListener extends ExternalListener {
  /** In the pod. */
  readonly port: number
}

export interface RoutedListener extends PlacedListener {
  readonly type: RouteKind
}

const DEFAULT_ROUTE_PORT = 443

export function isRouted<T extends ExternalListener>(listener: T): listener is T & { readonly type: RouteKind } {
  return ROUTED_TYPES.some((type) => type === listener.type)
}

/** One for each of a listener's Services. Here and below, an undefined ordinal stands for the bootstrap Service. */
export function serviceOrdinals(brokerCount: number): (number | undefined)[] {
  return [undefined, ...Array.from({ length: brokerCount }, (_, ordinal) => ordinal)]
}

export function overrideOf(listener: ExternalListener, ordinal: number | undefined): ServiceOverride | undefined {
  return ordinal === undefined ? listener.bootstrap : listener.brokers?.find(({ broker }) => broker === ordinal)
}

export function annotationsOf(listener: ExternalListener, ordinal: number | undefined): Record<string, string> {
  return { ...listener.annotations, ...overrideOf(listener, ordinal)?.annotations }
}

/** The host that the spec gives, with `{node}` not yet expanded. */
export function advertisedHostOf(listener: ExternalListener, ordinal: number | undefined): string | undefined {
  const own = overrideOf(listener, ordinal)?.advertisedHost
  return own ?? (ordinal === undefined ? undefined : listener.advertisedHost?.replaceAll('{ordinal}', String(ordinal)))
}

/** The port that clients are to be told, be it one or not; undefined: that of the Service. */
export function advertisedPortOf(listener: ExternalListener, ordinal: number | undefined): number | undefined {
  const { advertisedPort } = listener
  const own = overrideOf(listener, ordinal)?.advertisedPort
  if (own !== undefined) return own
  const expand = (port: number | string): number => Number(String(port).replaceAll('{ordinal}', String(ordinal ?? 0)))
  if (isRouted(listener)) return expand(advertisedPort ?? DEFAULT_ROUTE_PORT)
  if (advertisedPort === undefined || ordinal === undefined) return undefined
  return typeof advertisedPort === 'number' ? advertisedPort + ordinal : expand(advertisedPort)
}

export function isPort(value: number): boolean {
  return Number.isInteger(value) && value >= 1 && value <= 65_535
}

/** Those that have Services of their own. */
export function externalListenersOf(cluster: Cluster): PlacedListener[] {
  return listenersOf(cluster).filter(({ type }) => type !== 'Internal')
}

/** The listeners of the spec with their ports in the pod. */
export function listenersOf({ spec }: Cluster): PlacedListener[] {
  return (spec.listeners ?? []).map((listener, index) => ({
    ...listener,
    port: listener.port ?? FIRST_EXTERNAL_PORT + index,
  }))
}
