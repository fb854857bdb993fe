/**
 * One edit can give a listener the port of another. A broker serves the former listener
 * there until it restarts, perhaps without a login. So an external Service that requires one selects no such pod meanwhile.
 */
import type { V1Service } from '@kubernetes/client-node'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { startConfigHash } from '../../resources/config-map.ts'
import type { KubernetesObject } from '../../resources/kubernetes-object.ts'
import { externalListenersOf, serviceOrdinals } from '../../resources/listeners.ts'
import { START_CONFIG_ANNOTATION } from '../../resources/names.ts'
import { externalServiceName } from '../../resources/services.ts'
import { SERVICE } from '../api.ts'
import type { ClusterView } from '../cluster-view.ts'

/** No pod has this label. */
const AWAITS_RESTART = 'ottla.dev/awaits-restart'

/** `objects`, with a selector that matches no pod in each such Service. Errors: StoreError. */
export async function guardReusedPorts(
  api: ApiClient,
  view: ClusterView,
  brokerCount: number,
  objects: readonly KubernetesObject[],
): Promise<KubernetesObject[]> {
  const { cluster } = view
  const guarded = new Set<string>()
  for (const listener of externalListenersOf(cluster).filter(({ authentication }) => authentication !== undefined)) {
    const outdated = outdatedBrokersOn(view, listener.port)
    for (const ordinal of serviceOrdinals(brokerCount)) {
      if (!outdated.some((brokerId) => brokerId === (ordinal ?? brokerId))) continue
      const name = externalServiceName(cluster, listener.name, ordinal)
      const live = (await api.get(SERVICE, { namespace: cluster.metadata.namespace, name }))?.spec
      const hadPort = live?.ports?.[0]?.targetPort === listener.port && live.selector?.[AWAITS_RESTART] === undefined
      if (!hadPort) guarded.add(name)
    }
  }
  return objects.map((object) => {
    if (object.kind !== SERVICE.kind || !guarded.has(object.metadata.name)) return object
    const { spec } = object as KubernetesObject<V1Service>
    return { ...object, spec: { ...spec, selector: { ...spec?.selector, [AWAITS_RESTART]: 'true' } } }
  })
}

/** The brokers that listen on the port, and started with other listeners or configs than the spec's. */
function outdatedBrokersOn({ cluster, pods }: ClusterView, port: number): number[] {
  const hash = startConfigHash(cluster)
  return [...pods]
    .filter(([, { metadata }]) => metadata.annotations?.[START_CONFIG_ANNOTATION] !== hash)
    .filter(([, { spec }]) => spec.containers.some(({ ports }) => ports?.some((each) => each.containerPort === port)))
    .map(([brokerId]) => brokerId)
}
