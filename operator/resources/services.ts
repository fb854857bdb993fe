import type { V1Service, V1ServiceSpec } from '@kubernetes/client-node'
import type { Cluster } from '../../crds/cluster.ts'
import type { Json, KubernetesObject } from './kubernetes-object.ts'
import { listenersOf, type PlacedListener } from './listeners.ts'
import {
  brokersServiceName,
  HTTP_PORT,
  KAFKA_PORT,
  labelsOf,
  listenerSlug,
  ownerOf,
  podName,
  selectorLabels,
} from './names.ts'

/** All Services of brokers also show those that aren't ready: what they lead is served by nobody else. */
export function services(cluster: Cluster, brokers: number): KubernetesObject<V1Service>[] {
  const ordinals = Array.from({ length: brokers }, (_, ordinal) => ordinal)
  return [
    service(cluster, brokersServiceName(cluster), { clusterIP: 'None', ports: INTERNAL_PORTS }),
    service(cluster, cluster.metadata.name, { type: 'ClusterIP', ports: INTERNAL_PORTS }),
    // Clients keep the address of a name for half a minute: that of a pod would be a dead one after each restart.
    ...ordinals.map((ordinal) => {
      const spec = { type: 'ClusterIP', ports: INTERNAL_PORTS }
      return service(cluster, podName(cluster, ordinal), spec, { selector: podSelector(cluster, ordinal) })
    }),
    ...listenersOf(cluster).flatMap((listener) => [
      external(cluster, listener, undefined),
      ...ordinals.map((ordinal) => external(cluster, listener, ordinal)),
    ]),
  ]
}

/** The Service of an external listener: of one broker, or of all, for clients' first connection. */
export function externalServiceName(cluster: Cluster, listener: string, ordinal: number | undefined): string {
  const prefix = ordinal === undefined ? cluster.metadata.name : podName(cluster, ordinal)
  return `${prefix}-${listenerSlug(listener)}`
}

const INTERNAL_PORTS = [
  { name: 'kafka', port: KAFKA_PORT, targetPort: 'kafka', protocol: 'TCP' },
  { name: 'http', port: HTTP_PORT, targetPort: 'http', protocol: 'TCP' },
] as const

function external(
  cluster: Cluster,
  { name, type, port, annotations }: PlacedListener,
  ordinal: number | undefined,
): KubernetesObject<V1Service> {
  const selector = ordinal === undefined ? {} : podSelector(cluster, ordinal)
  const ports = [{ name: 'kafka', port, targetPort: port, protocol: 'TCP' }]
  return service(cluster, externalServiceName(cluster, name, ordinal), { type, ports }, { annotations, selector })
}

function podSelector(cluster: Cluster, ordinal: number): Readonly<Record<string, string>> {
  return { 'statefulset.kubernetes.io/pod-name': podName(cluster, ordinal) }
}

function service(
  cluster: Cluster,
  name: string,
  spec: Json<V1ServiceSpec>,
  more: {
    readonly annotations?: Readonly<Record<string, string>> | undefined
    readonly selector?: Readonly<Record<string, string>>
  } = {},
): KubernetesObject<V1Service> {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name,
      namespace: cluster.metadata.namespace,
      labels: labelsOf(cluster),
      ...(more.annotations !== undefined && { annotations: more.annotations }),
      ownerReferences: [ownerOf(cluster)],
    },
    spec: { ...spec, publishNotReadyAddresses: true, selector: { ...selectorLabels(cluster), ...more.selector } },
  }
}
