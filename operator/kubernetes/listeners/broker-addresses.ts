import type { Clock } from '../../../common/clock.ts'
import { authority } from '../../../crds/rules/authority.ts'
import type { Broker, Endpoint } from '../../../crds/types/broker.ts'
import { serviceHost, type Cluster } from '../../../crds/types/cluster.ts'
import { apiPath, type ApiClient } from '../../../store/kubernetes/api-client.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { StoreError, type PatchOperation, type ResourceStore } from '../../../store/resource-store.ts'
import { canonicalText } from '../../resources/hash.ts'
import {
  advertisedHostOf,
  advertisedPortOf,
  externalListenersOf,
  isPort,
  isRouted,
  listenersOf,
  serviceOrdinals,
  type PlacedListener,
} from '../../resources/listeners.ts'
import { KAFKA_PORT } from '../../resources/names.ts'
import { externalServiceName } from '../../resources/services.ts'
import { NODE, SERVICE, type Node, type Pod, type Service } from '../api.ts'
import type { ClusterView } from '../cluster-view.ts'
import { mayAdvertise, type BrokerSecrets } from '../security/broker-secrets.ts'
import type { ListenerRoutes } from './listener-routes.ts'

const ZONE_LABEL = 'topology.kubernetes.io/zone'
/** Labels and addresses of nodes hardly ever change; but clouds give a node that they replace the same name. */
const NODE_AGE_MS = 60_000

/**
 * Writes into `Broker.spec` what only Kubernetes knows of a broker: the zone of its node, and where clients outside reach its
 * external listeners. Pods that are not placed, and load balancers that have no address yet, leave it as it was.
 */
export class BrokerAddresses {
  readonly #api: ApiClient
  readonly #store: ResourceStore
  readonly #clock: Clock
  readonly #routes: ListenerRoutes
  readonly #nodes = new Map<string, { readonly node: Node; readonly readAtMs: number }>()

  constructor(api: ApiClient, store: ResourceStore, clock: Clock, routes: ListenerRoutes) {
    this.#api = api
    this.#store = store
    this.#clock = clock
    this.#routes = routes
  }

  /** `isRefused`: the spec is not carried out, and neither changes a listener nor takes it away. Errors: StoreError. */
  async update({ cluster, brokers, pods }: ClusterView, isRefused: boolean, secrets?: BrokerSecrets): Promise<void> {
    for (const [brokerId, broker] of brokers) {
      const nodeName = pods.get(brokerId)?.spec.nodeName
      const node = nodeName === undefined ? undefined : await this.#node(nodeName)
      if (node === undefined) continue
      const rack = node.metadata.labels?.[cluster.spec.rack?.topologyKey ?? ZONE_LABEL]
      const endpoints: Record<string, Endpoint> = isRefused ? { ...broker.spec.endpoints } : {}
      for (const listener of externalListenersOf(cluster)) {
        const known = broker.spec.endpoints?.[listener.name]
        const endpoint =
          isRefused && known !== undefined
            ? onNode(listener, brokerId, known, node)
            : ((await this.#endpoints(cluster, listener, brokerId, [node]))[0] ?? known)
        // Until a new broker has an address it gets no replicas, which clients could not reach.
        const lacksRoute =
          isRouted(listener) && !this.#routes.isUsable(externalServiceName(cluster, listener.name, brokerId))
        const isHeld = lacksRoute || (endpoint && secrets && !mayAdvertise(secrets, broker, listener, endpoint.host))
        const advertised = isHeld ? known : endpoint
        if (advertised !== undefined) endpoints[listener.name] = advertised
      }
      await this.#write(broker, { rack, endpoints: Object.keys(endpoints).length > 0 ? endpoints : undefined })
    }
  }

  /** Where clients find the cluster first, by listener. Errors: StoreError. */
  async bootstrapServers({ cluster, pods }: ClusterView): Promise<{ name: string; bootstrapServers: string }[]> {
    const host = serviceHost(cluster.metadata, cluster.spec.clusterDomain)
    const found =
      cluster.spec.security?.plaintext === 'Disabled'
        ? []
        : [{ name: 'PLAINTEXT', bootstrapServers: `${host}:${KAFKA_PORT}` }]
    const nodes = await this.#nodesOf([...pods.values()])
    for (const listener of listenersOf(cluster)) {
      const endpoints =
        listener.type === 'Internal'
          ? [{ host, port: listener.port }]
          : await this.#endpoints(cluster, listener, undefined, nodes)
      const bootstrapServers = [...new Set(endpoints.map(authority))].join(',')
      if (bootstrapServers !== '') found.push({ name: listener.name, bootstrapServers })
    }
    return found
  }

  /** For each external TLS listener, the hosts that clients are or will be given. Errors: StoreError. */
  async externalHosts({ cluster, brokers, pods }: ClusterView): Promise<Map<string, string[]>> {
    const hosts = new Map<string, string[]>()
    for (const listener of externalListenersOf(cluster).filter(({ tls }) => tls !== undefined)) {
      const endpoints = await this.#endpoints(cluster, listener, undefined, await this.#nodesOf([...pods.values()]))
      // So that a new broker starts with a certificate that names it.
      if (isRouted(listener)) {
        const ordinals = serviceOrdinals(cluster.spec.brokers)
        endpoints.push(...ordinals.flatMap((ordinal) => this.#routeEndpoint(cluster, listener, ordinal) ?? []))
      }
      for (const [brokerId, pod] of pods) {
        endpoints.push(...(await this.#endpoints(cluster, listener, brokerId, await this.#nodesOf([pod]))))
      }
      endpoints.push(...[...brokers.values()].flatMap(({ spec }) => spec.endpoints?.[listener.name] ?? []))
      hosts.set(
        listener.name,
        endpoints.map(({ host }) => host),
      )
    }
    return hosts
  }

  #routeEndpoint(cluster: Cluster, listener: PlacedListener, ordinal: number | undefined): Endpoint | undefined {
    const { listeners, routeKinds } = cluster.status ?? {}
    // While Routes cannot be read, the status still has the bootstrap host that OpenShift assigned.
    const isReported = ordinal === undefined && routeKinds?.includes('Route') === true
    const reported = isReported ? listeners?.find(({ name }) => name === listener.name) : undefined
    const host =
      advertisedHostOf(listener, ordinal) ??
      this.#routes.generatedHost(externalServiceName(cluster, listener.name, ordinal)) ??
      reported?.bootstrapServers.split(':')[0]
    const port = advertisedPortOf(listener, ordinal)
    return host === undefined || port === undefined || !isPort(port) ? undefined : { host, port }
  }

  async #nodesOf(pods: readonly Pod[]): Promise<Node[]> {
    const names = new Set(pods.flatMap(({ spec }) => spec.nodeName ?? []))
    return (await Promise.all([...names].map((each) => this.#node(each)))).filter((node) => node !== undefined)
  }

  async #node(name: string): Promise<Node | undefined> {
    const nowMs = this.#clock.monotonicMs()
    const known = this.#nodes.get(name)
    if (known !== undefined && nowMs - known.readAtMs < NODE_AGE_MS) return known.node
    const path = apiPath(NODE, { name })
    try {
      const node = (await this.#api.request({ method: 'GET', path, objectName: name })) as Node
      this.#nodes.set(name, { node, readAtMs: nowMs })
      return node
    } catch (error) {
      if (error instanceof StoreError && error.reason === 'NotFound') return undefined
      throw error
    }
  }

  /** For bootstrap, through all nodes with a broker, as any of them may be down. */
  async #endpoints(
    cluster: Cluster,
    listener: PlacedListener,
    ordinal: number | undefined,
    nodes: readonly Node[],
  ): Promise<Endpoint[]> {
    if (isRouted(listener))
      return [this.#routeEndpoint(cluster, listener, ordinal)].filter((each) => each !== undefined)
    const name = externalServiceName(cluster, listener.name, ordinal)
    const service = await this.#api.get(SERVICE, { namespace: cluster.metadata.namespace, name })
    if (service === undefined) return []
    // While no pod has a node, as after a stop, certificates and Users keep the address.
    if (ordinal === undefined && nodes.length === 0) return reportedBootstrap(cluster, listener)
    const { clusterDomain } = cluster.spec
    return nodes.flatMap((node) => advertisedEndpoint(listener, ordinal, service, node, clusterDomain) ?? [])
  }

  async #write(broker: Broker, wanted: KnownOfBroker): Promise<void> {
    const operations = (['rack', 'endpoints'] as const).flatMap((field): PatchOperation[] => {
      const [before, after] = [broker.spec[field], wanted[field]]
      const path = `/spec/${field}`
      if (after === undefined) return before === undefined ? [] : [{ op: 'remove', path }]
      return canonicalText(before ?? null) === canonicalText(after) ? [] : [{ op: 'add', path, value: after }]
    })
    if (operations.length === 0) return
    const test = { op: 'test', path: '/metadata/resourceVersion', value: broker.metadata.resourceVersion } as const
    await this.#store.patch('Broker', refOf(broker), [test, ...operations])
  }
}

interface KnownOfBroker {
  readonly rack: string | undefined
  readonly endpoints: Readonly<Record<string, Endpoint>> | undefined
}

/** What clients are told; undefined while the load balancer has no address, and where there is no such port. Pure. */
export function advertisedEndpoint(
  listener: PlacedListener,
  ordinal: number | undefined,
  service: Service,
  node: Node,
  clusterDomain?: string,
): Endpoint | undefined {
  const [port] = service.spec.ports ?? []
  const ingress = service.status?.loadBalancer?.ingress?.[0]
  const isNodePort = listener.type === 'NodePort'
  const ofService =
    listener.type === 'ClusterIP' ? serviceHost(service.metadata, clusterDomain) : (ingress?.hostname ?? ingress?.ip)
  const host =
    advertisedHostOf(listener, ordinal)?.replaceAll('{node}', node.metadata.name) ??
    (isNodePort ? addressOf(node) : ofService)
  const advertised = advertisedPortOf(listener, ordinal) ?? (isNodePort ? port?.nodePort : port?.port)
  if (host === undefined || advertised === undefined || !isPort(advertised)) return undefined
  return { host, port: advertised }
}

/** What clients were told, but for the node, where that is what they reach: a broker may have moved. */
function onNode(listener: PlacedListener, ordinal: number, known: Endpoint, node: Node): Endpoint {
  const isOfNode = listener.type === 'NodePort' && advertisedHostOf(listener, ordinal) === undefined
  return { host: (isOfNode ? addressOf(node) : undefined) ?? known.host, port: known.port }
}

function reportedBootstrap({ status }: Cluster, listener: PlacedListener): Endpoint[] {
  const servers = status?.listeners?.find(({ name }) => name === listener.name)?.bootstrapServers ?? ''
  return servers.split(',').flatMap((server) => {
    const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(server) ?? []
    return host === undefined ? [] : [{ host, port: Number(port) }]
  })
}

function addressOf({ status }: Node): string | undefined {
  const of = (type: string): string | undefined => status?.addresses?.find((address) => address.type === type)?.address
  return of('ExternalIP') ?? of('ExternalDNS') ?? of('InternalIP') ?? of('Hostname')
}
