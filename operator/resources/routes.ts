/**
 * The objects that route TLS connections by server name to a listener's Services: one per Service, with the same name. All that differs
 * between their kinds is in {@link ROUTE_KINDS}. Pure.
 */
import type { Cluster, GatewayRef, RouteKind } from '../../crds/types/cluster.ts'
import type { KubernetesObject } from './kubernetes-object.ts'
import { advertisedHostOf, annotationsOf, type RoutedListener } from './listeners.ts'
import { labelsOf, ownerOf } from './names.ts'
import { externalServiceName } from './services.ts'

interface RouteCondition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
  readonly observedGeneration?: number
}

/** What the operator reads of a route. Each kind has only some of the fields. */
export interface RouteState {
  readonly metadata: { readonly namespace: string; readonly generation: number }
  readonly spec: { readonly host?: string; readonly parentRefs?: readonly GatewayRef[] }
  readonly status?: {
    readonly parents?: readonly { readonly parentRef: GatewayRef; readonly conditions?: readonly RouteCondition[] }[]
    readonly ingress?: readonly { readonly host?: string; readonly conditions?: readonly RouteCondition[] }[] | null
    readonly loadBalancer?: { readonly ingress?: readonly unknown[] }
  }
}

/** A condition is the controller's reason for rejecting the route. */
export type RouteVerdict = 'accepted' | 'pending' | RouteCondition

interface RouteDefinition {
  readonly group: string
  /** The preferred one first. The fields that the operator uses are the same in all. */
  readonly versions: readonly string[]
  readonly plural: string
  /** What to do if the API server serves none of the versions. */
  readonly ifMissing: string
  /** The message while no controller reports on a route. */
  readonly ifPending: string
  /** The platform assigns a host to a route that has none. */
  readonly generatesHost?: true
  /** A route may work although it stays pending. */
  readonly isStatusOptional?: true
  readonly annotations?: Readonly<Record<string, string>>
  spec(listener: RoutedListener, service: string, host: string | undefined): object
  verdict(route: RouteState): RouteVerdict
}

export const ROUTE_KINDS: Readonly<Record<RouteKind, RouteDefinition>> = {
  TLSRoute: {
    group: 'gateway.networking.k8s.io',
    versions: ['v1', 'v1alpha3', 'v1alpha2'],
    plural: 'tlsroutes',
    ifMissing: 'Install the Gateway API CRDs, before 1.5 from the experimental channel',
    ifPending:
      'not accepted yet. If that lasts, check that each Gateway in parentRefs exists, and that its controller supports TLSRoute',
    spec: ({ parentRefs, port }, name, host) => ({
      parentRefs,
      hostnames: [host],
      rules: [{ backendRefs: [{ name, port }] }],
    }),
    verdict: gatewayVerdict,
  },
  Ingress: {
    group: 'networking.k8s.io',
    versions: ['v1'],
    plural: 'ingresses',
    ifMissing: 'Enable that API',
    ifPending:
      'no address in the status, which some controllers never set. If clients cannot connect, check ingressClassName',
    isStatusOptional: true,
    // The Ingress API has no field for passthrough.
    annotations: {
      'nginx.ingress.kubernetes.io/ssl-passthrough': 'true',
      'haproxy.org/ssl-passthrough': 'true',
      'haproxy-ingress.github.io/ssl-passthrough': 'true',
      'ingress.kubernetes.io/ssl-passthrough': 'true',
    },
    spec: ({ ingressClassName, port }, name, host) => {
      const backend = { service: { name, port: { number: port } } }
      return {
        ...(ingressClassName !== undefined && { ingressClassName }),
        tls: [{ hosts: [host] }],
        rules: [{ host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
      }
    },
    verdict: ({ status }) => ((status?.loadBalancer?.ingress ?? []).length > 0 ? 'accepted' : 'pending'),
  },
  Route: {
    group: 'route.openshift.io',
    versions: ['v1'],
    plural: 'routes',
    ifMissing: 'Only OpenShift has it: use the type TLSRoute or Ingress',
    ifPending: 'not admitted yet. If that lasts, check that a router selects this namespace',
    generatesHost: true,
    spec: ({ port }, name, host) => ({
      ...(host !== undefined && { host }),
      to: { kind: 'Service', name },
      port: { targetPort: port },
      tls: { termination: 'passthrough' },
    }),
    verdict: routerVerdict,
  },
}

/** The route of a broker, or without `ordinal` the bootstrap route. Undefined if it lacks a host that it needs. */
export function route(
  cluster: Cluster,
  listener: RoutedListener,
  ordinal: number | undefined,
  apiVersion: string,
): KubernetesObject | undefined {
  const definition = ROUTE_KINDS[listener.type]
  const host = advertisedHostOf(listener, ordinal)
  if (host === undefined && definition.generatesHost !== true) return undefined
  const name = externalServiceName(cluster, listener.name, ordinal)
  return {
    apiVersion,
    kind: listener.type,
    metadata: {
      name,
      namespace: cluster.metadata.namespace,
      labels: labelsOf(cluster),
      annotations: { ...definition.annotations, ...annotationsOf(listener, ordinal) },
      ownerReferences: [ownerOf(cluster)],
    },
    spec: definition.spec(listener, name, host),
  }
}

/** Every parent must accept the route's current generation. The status may still list former parents. */
function gatewayVerdict({ metadata, spec, status }: RouteState): RouteVerdict {
  const keyOf = ({ kind = 'Gateway', namespace = metadata.namespace, name }: GatewayRef): string =>
    [kind, namespace, name].join('/')
  // Controllers add the section that they chose, or leave out the port.
  const isSame = (a: GatewayRef, b: GatewayRef): boolean =>
    keyOf(a) === keyOf(b) &&
    (['sectionName', 'port'] as const).every((field) => (a[field] ?? b[field]) === (b[field] ?? a[field]))
  const verdicts = (spec.parentRefs ?? []).map((parent): RouteVerdict => {
    const conditions = (status?.parents ?? [])
      .filter(({ parentRef }) => isSame(parentRef, parent))
      .flatMap((each) => each.conditions ?? [])
      .filter(({ observedGeneration = metadata.generation }) => observedGeneration === metadata.generation)
    const rejection = find(conditions, 'Accepted', 'False') ?? find(conditions, 'ResolvedRefs', 'False')
    return rejection ?? (find(conditions, 'Accepted', 'True') ? 'accepted' : 'pending')
  })
  return verdicts.find((each) => typeof each === 'object') ?? (verdicts.includes('pending') ? 'pending' : 'accepted')
}

/** One router is enough. Routers report no generation, but the host that they saw. */
function routerVerdict({ spec, status }: RouteState): RouteVerdict {
  const conditions = (status?.ingress ?? [])
    .filter(({ host }) => host === spec.host)
    .flatMap((each) => each.conditions ?? [])
  return find(conditions, 'Admitted', 'True') ? 'accepted' : (find(conditions, 'Admitted', 'False') ?? 'pending')
}

function find(conditions: readonly RouteCondition[], type: string, status: string): RouteCondition | undefined {
  return conditions.find((each) => each.type === type && each.status === status)
}
