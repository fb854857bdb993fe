import type { V1NetworkPolicy, V1PodDisruptionBudget } from '@kubernetes/client-node'
import type { Cluster } from '../../crds/cluster.ts'
import type { KubernetesObject } from './kubernetes-object.ts'
import { listenersOf } from './listeners.ts'
import { HTTP_PORT, KAFKA_PORT, labelsOf, ownerOf, selectorLabels } from './names.ts'

/**
 * One broker at a time may be evicted, and none while another isn't ready: `kubectl drain` waits for that. Who isn't ready may always
 * be, as several that can't get ready would keep each other from being mended.
 */
export function disruptionBudget(cluster: Cluster): KubernetesObject<V1PodDisruptionBudget> {
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: metadataOf(cluster),
    spec: {
      maxUnavailable: 1,
      unhealthyPodEvictionPolicy: 'AlwaysAllow',
      selector: { matchLabels: selectorLabels(cluster) },
    },
  }
}

/** Lets everybody reach the brokers' ports, and nothing else of them. */
export function networkPolicy(cluster: Cluster): KubernetesObject<V1NetworkPolicy> {
  const ports = [KAFKA_PORT, HTTP_PORT, ...listenersOf(cluster).map(({ port }) => port)]
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: metadataOf(cluster),
    spec: {
      podSelector: { matchLabels: selectorLabels(cluster) },
      policyTypes: ['Ingress'],
      ingress: [{ ports: ports.map((port) => ({ port, protocol: 'TCP' })) }],
    },
  }
}

function metadataOf(cluster: Cluster): KubernetesObject['metadata'] {
  const { name, namespace } = cluster.metadata
  return { name, namespace, labels: labelsOf(cluster), ownerReferences: [ownerOf(cluster)] }
}
