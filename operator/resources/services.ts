import type { V1Service, V1ServiceSpec } from '@kubernetes/client-node'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { Json, KubernetesObject } from './kubernetes-object.ts'
import {
  annotationsOf,
  externalListenersOf,
  isRouted,
  overrideOf,
  serviceOrdinals,
  type PlacedListener,
} from './listeners.ts'
import {
  BOOTSTRAP_LABEL,
  brokersServiceName,
  labelsOf,
  listenerSlug,
  ownerOf,
  podName,
  selectorLabels,
} from './names.ts'
import { brokerPorts } from './ports.ts'

/** No Service goes by readiness, since an unready broker may lead partitions. Bootstrap Services go by {@link BOOTSTRAP_LABEL}. */
export function services(cluster: Cluster, brokers: number): KubernetesObject<V1Service>[] {
  const ordinals = serviceOrdinals(brokers)
  // By name, so that during a roll a new port is routed only to the pods that have it.
  const ports = brokerPorts(cluster)
    .filter(({ isExternal }) => isExternal !== true)
    .map(({ name, port }) => ({ name, port, targetPort: name, protocol: 'TCP' }))
  return [
    service(cluster, brokersServiceName(cluster), { clusterIP: 'None', ports }),
    // Clients keep the address of a name for half a minute: that of a pod would be a dead one after each restart.
    ...ordinals.map((ordinal) => {
      const spec = { type: 'ClusterIP', ports }
      return service(cluster, serviceName(cluster, ordinal), spec, { selector: selectorOf(cluster, ordinal) })
    }),
    ...externalListenersOf(cluster).flatMap((listener) =>
      ordinals.map((ordinal) => external(cluster, listener, ordinal)),
    ),
  ]
}

/** The Service of an external listener: of one broker, or of all, for clients' first connection. */
export function externalServiceName(cluster: Cluster, listener: string, ordinal: number | undefined): string {
  return `${serviceName(cluster, ordinal)}-${listenerSlug(listener)}`
}

function serviceName(cluster: Cluster, ordinal: number | undefined): string {
  return ordinal === undefined ? cluster.metadata.name : podName(cluster, ordinal)
}

function external(
  cluster: Cluster,
  listener: PlacedListener,
  ordinal: number | undefined,
): KubernetesObject<V1Service> {
  const { name, type, port, externalTrafficPolicy, loadBalancerClass, loadBalancerSourceRanges } = listener
  const nodePort = overrideOf(listener, ordinal)?.nodePort
  const spec = {
    type: isRouted(listener) ? 'ClusterIP' : type,
    ports: [{ name: 'kafka', port, targetPort: port, protocol: 'TCP', ...(nodePort !== undefined && { nodePort }) }],
    ...(externalTrafficPolicy !== undefined && { externalTrafficPolicy }),
    ...(loadBalancerClass !== undefined && { loadBalancerClass }),
    ...(loadBalancerSourceRanges !== undefined && { loadBalancerSourceRanges }),
  }
  return service(cluster, externalServiceName(cluster, name, ordinal), spec, {
    annotations: isRouted(listener) ? {} : annotationsOf(listener, ordinal),
    selector: selectorOf(cluster, ordinal),
  })
}

function selectorOf(cluster: Cluster, ordinal: number | undefined): Readonly<Record<string, string>> {
  if (ordinal === undefined) return { [BOOTSTRAP_LABEL]: 'true' }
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
  const { ipFamilyPolicy } = cluster.spec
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
    spec: {
      ...spec,
      ...(ipFamilyPolicy !== undefined && { ipFamilyPolicy }),
      publishNotReadyAddresses: true,
      selector: { ...selectorLabels(cluster), ...more.selector },
    },
  }
}
