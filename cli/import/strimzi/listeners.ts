/** A secured listener is never converted to an open one. */
import { isDeepStrictEqual } from 'node:util'
import type { ClusterSecurity } from '../../../crds/types/cluster-security.ts'
import { ROUTED_TYPES, type ExternalListener } from '../../../crds/types/cluster.ts'
import { KAFKA_PORT } from '../../../operator/resources/names.ts'
import type { SourceField } from '../source-field.ts'
import { copyFields, unlessEmpty } from './resource.ts'
import { convertProtocol, type ListenerProtocol } from './security.ts'

type Listener = ListenerProtocol & Record<string, unknown> & { readonly networkPolicyPeers: unknown[] | undefined }

const EVERY_POD = [{ namespaceSelector: {} }]
/** For a secured listener on the plaintext port. */
const MOVED_PORT = 19_092
const ADVERTISED_HOST_WINS = 'not converted: the route gets the advertised host, which clients send as the server name'
const SERVICE_TYPES = new Map<string, ExternalListener['type']>([
  ['cluster-ip', 'ClusterIP'],
  ['nodeport', 'NodePort'],
  ['loadbalancer', 'LoadBalancer'],
  ['tlsroute', 'TLSRoute'],
  ['ingress', 'Ingress'],
  ['route', 'Route'],
])

/** Returns the fields of the Cluster's spec that follow from `spec.kafka.listeners`. */
export function convertListeners(source: SourceField, authorization: ClusterSecurity | undefined): object {
  const listeners: Listener[] = []
  let internal: SourceField | undefined
  for (const listener of source.items()) {
    const type = listener.at('type').string() ?? ''
    const serviceType = SERVICE_TYPES.get(type)
    const protocol = convertProtocol(listener)
    if (protocol === undefined) {
      listener.gap('not converted: only scram-sha-512 and tls authentication are supported')
    } else if (isRouted(serviceType) && protocol.tls === undefined) {
      listener.gap('not converted: a route must pass TLS through to the brokers, which needs tls: true')
    } else if (serviceType !== undefined)
      listeners.push({ ...commonFields(listener, serviceType, protocol), ...serviceFields(listener, serviceType) })
    else if (type === 'internal' && isSecured(protocol)) listeners.push(commonFields(listener, 'Internal', protocol))
    else if (type === 'internal' && internal === undefined) internal = listener
    else if (type === 'internal')
      listener.gap('not converted: only the first plain internal listener has an equivalent')
    else listener.gap('not converted: unknown type')
  }
  if (internal === undefined && listeners.length === 0)
    throw source.error(['none can be converted, so add another', ...source.report()].join('\n'))
  const plain = listeners.find((each) => !isSecured(each))
  const isClosed = internal === undefined && plain === undefined
  if (internal === undefined && !isClosed)
    source.note(`WARNING: the Cluster has an unauthenticated plaintext listener on port ${KAFKA_PORT}`)
  else if (internal !== undefined && internal.at('port').integer() !== KAFKA_PORT)
    internal.at('port').note(`becomes ${KAFKA_PORT}`)
  internal?.at('name').skip()
  const kafkaPeers = internal ? peersOf(internal) : plain?.networkPolicyPeers
  const httpPeers = commonPeers([kafkaPeers, ...listeners.map((each) => each.networkPolicyPeers)])
  if (httpPeers)
    source.note(
      'the web ports show records, so they admit only the peers of every listener. Add Prometheus to networkPolicy.httpPeers',
    )
  // An Internal listener without peers would get those of the plain one.
  const withPeers = listeners.map((each) =>
    kafkaPeers && each['type'] === 'Internal'
      ? { ...each, networkPolicyPeers: each.networkPolicyPeers ?? EVERY_POD }
      : each,
  )
  return {
    security:
      listeners.some(isSecured) || authorization
        ? { plaintext: isClosed ? 'Disabled' : 'Enabled', ...authorization }
        : undefined,
    listeners: unlessEmpty(withPeers),
    networkPolicy: unlessEmpty({ kafkaPeers, httpPeers }),
  }
}

function isSecured({ tls, authentication }: ListenerProtocol): boolean {
  return tls !== undefined || authentication !== undefined
}

/** Undefined stands for everyone. */
function commonPeers(lists: readonly (unknown[] | undefined)[]): unknown[] | undefined {
  const [first, ...others] = lists.filter((each) => each !== undefined)
  return first?.filter((peer) => others.every((list) => list.some((each) => isDeepStrictEqual(each, peer))))
}

/** Annotations and labels can keep a load balancer or route private. */
function reportExposure(configuration: SourceField): void {
  const reason = "if it keeps an address private, set the listener's annotations"
  const brokers = configuration.at('brokers').items()
  for (const key of ['perBrokerAnnotationsTemplate', 'perBrokerLabelsTemplate'])
    configuration.at(key).widens(`not converted: ${reason}`)
  for (const each of [configuration.at('bootstrap'), ...brokers])
    for (const key of ['labels', 'loadBalancerIP']) each.at(key).widens(`not converted: ${reason}`)
  for (const each of brokers)
    if ((each.at('broker').integer() ?? 0) >= brokers.length)
      each.at('annotations').widens(`Ottla's brokers have other ids: ${reason}`)
}

function commonFields(listener: SourceField, type: string, protocol: ListenerProtocol): Listener {
  let port = listener.at('port').integer()
  if (port === KAFKA_PORT) {
    listener.at('port').note('not converted: this port is reserved for the plaintext listener')
    port = isSecured(protocol) ? MOVED_PORT : undefined
  }
  return { name: listener.at('name').string(), type, port, ...protocol, networkPolicyPeers: peersOf(listener) }
}

function isRouted(type: string | undefined): boolean {
  return ROUTED_TYPES.some((each) => each === type)
}

function serviceFields(listener: SourceField, type: ExternalListener['type']): object {
  const configuration = listener.at('configuration')
  if (type === 'LoadBalancer' || isRouted(type)) reportExposure(configuration)
  const hasNodePorts = type === 'NodePort' || type === 'LoadBalancer'
  const override = (source: SourceField): object =>
    copyFields(source, ...(hasNodePorts ? ['nodePort'] : []), 'annotations')
  const advertisedTemplate = hostTemplate(configuration.at('advertisedHostTemplate'))
  const routeTemplate = isRouted(type) ? hostTemplate(configuration.at('hostTemplate')) : undefined
  const brokers = configuration
    .at('brokers')
    .items()
    .map((each) => {
      const routeHost = isRouted(type) ? each.at('host').string() : undefined
      // Strimzi advertises a route's host only if nothing else is set.
      const advertisedHost =
        each.at('advertisedHost').string() ?? (advertisedTemplate === undefined ? routeHost : undefined)
      if (routeHost !== undefined && routeHost !== advertisedHost) each.at('host').note(ADVERTISED_HOST_WINS)
      return {
        broker: each.at('broker').integer(),
        ...copyFields(each, 'advertisedPort'),
        advertisedHost,
        ...override(each),
      }
    })
  const advertisedHost = advertisedTemplate ?? routeTemplate
  // Without a template, each of Ottla's brokers needs one of these hosts. Strimzi's ids often start after its controllers'.
  const isRenumbered = isRouted(type) && advertisedHost === undefined
  if (brokers.length > 0) {
    const advice = isRenumbered ? 'renumbered in order' : 'check the broker ids'
    configuration.at('brokers').note(`${advice}: Ottla numbers its brokers from 0`)
  }
  const renumbered = brokers
    .toSorted((a, b) => (a.broker ?? 0) - (b.broker ?? 0))
    .map((each, broker) => ({ ...each, broker }))
  if (routeTemplate !== undefined && routeTemplate !== advertisedHost)
    configuration.at('hostTemplate').note(ADVERTISED_HOST_WINS)
  const bootstrapHost = isRouted(type) ? configuration.at('bootstrap', 'host').string() : undefined
  if (isRouted(type)) noteRouteHosts(listener, type, bootstrapHost, advertisedHost)
  return {
    bootstrap: unlessEmpty({ advertisedHost: bootstrapHost, ...override(configuration.at('bootstrap')) }),
    brokers: unlessEmpty(isRenumbered ? renumbered : brokers),
    advertisedHost,
    advertisedPort: portTemplate(configuration.at('advertisedPortTemplate'), type),
    ...(type === 'TLSRoute' && copyFields(configuration, 'parentRefs')),
    ...(type === 'Ingress' && { ingressClassName: configuration.at('class').string() }),
    ...(hasNodePorts && {
      loadBalancerClass: configuration.at('class').string(),
      ...copyFields(configuration, 'externalTrafficPolicy', 'loadBalancerSourceRanges'),
    }),
  }
}

function noteRouteHosts(listener: SourceField, type: string, bootstrapHost?: string, template?: string): void {
  listener.note(
    bootstrapHost === undefined && type === 'Route'
      ? 'OpenShift assigns new hosts, which clients must use: see status.listeners'
      : "WARNING: these hosts conflict with Strimzi's routes. Change them while both clusters run",
  )
  if (template === undefined && type !== 'Route')
    listener.note(
      "the Cluster is refused unless every broker has a host. Check before you apply or scale, or set advertisedHost, such as 'kafka-{ordinal}.example.com'",
    )
}

function hostTemplate(template: SourceField): string | undefined {
  const host = template.string()
  if (host?.includes('{nodePodName}') !== true) return host?.replaceAll('{nodeId}', '{ordinal}')
  template.note('not converted: {nodePodName} has no equivalent')
  return undefined
}

/** Of Strimzi's formulas, a constant has an equivalent, and without routes a constant plus the broker id. */
function portTemplate(template: SourceField, type: string): number | string | undefined {
  const formula = template.string()?.replaceAll(' ', '')
  if (formula === undefined || /^\d+$/.test(formula)) return formula
  const [, before, after] = /^(\d+)\+\{nodeId\}$|^\{nodeId\}\+(\d+)$/.exec(formula) ?? []
  const base = before ?? after
  if (base !== undefined && !isRouted(type)) return Number(base)
  template.note('not converted: set advertisedPort for each of the brokers')
  return undefined
}

/** In Strimzi an empty list admits everyone. */
function peersOf(listener: SourceField): unknown[] | undefined {
  return unlessEmpty(
    listener
      .at('networkPolicyPeers')
      .items()
      .map((peer) => peer.take()),
  )
}
