import type { V1StatefulSet } from '@kubernetes/client-node'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { KubernetesObject } from './kubernetes-object.ts'
import {
  brokersServiceName,
  DATA_VOLUME,
  labelsOf,
  ownerOf,
  selectorLabels,
  STORAGE_CLASS_ANNOTATION,
} from './names.ts'
import { podTemplate } from './pod-template.ts'

/**
 * The brokers. `Parallel`, so that a full stop ends without an order; `OnDelete`, since only the operator knows when a broker
 * may go. `brokers` is how many there are to be now, which is more than the Cluster wants while some are being drained.
 */
export function statefulSet(cluster: Cluster, image: string, brokers: number): KubernetesObject<V1StatefulSet> {
  const { name, namespace } = cluster.metadata
  const { size, storageClassName, deletionPolicy = 'Retain' } = cluster.spec.storage
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: {
      name,
      namespace,
      labels: labelsOf(cluster),
      ownerReferences: [ownerOf(cluster)],
      ...(storageClassName !== undefined && { annotations: { [STORAGE_CLASS_ANNOTATION]: storageClassName } }),
    },
    spec: {
      replicas: brokers,
      serviceName: brokersServiceName(cluster),
      podManagementPolicy: 'Parallel',
      updateStrategy: { type: 'OnDelete' },
      // What a smaller cluster leaves behind is removed by the operator, once nothing refers to it any more.
      persistentVolumeClaimRetentionPolicy: { whenDeleted: deletionPolicy, whenScaled: 'Retain' },
      selector: { matchLabels: selectorLabels(cluster) },
      template: podTemplate(cluster, image),
      volumeClaimTemplates: [
        {
          apiVersion: 'v1',
          kind: 'PersistentVolumeClaim',
          metadata: { name: DATA_VOLUME, labels: selectorLabels(cluster) },
          spec: {
            accessModes: ['ReadWriteOnce'],
            resources: { requests: { storage: size } },
            ...(storageClassName !== undefined && { storageClassName }),
          },
        },
      ],
    },
  }
}
