/** What is wrong with ClusterIP and routed listeners that their schema lets through. Pure. */
import { isIP } from 'node:net'
import type { Cluster, ExternalListener } from '../../crds/types/cluster.ts'
import { canonicalText } from './hash.ts'
import { advertisedHostOf, advertisedPortOf, isRouted, listenersOf, serviceOrdinals } from './listeners.ts'
import { ROUTE_KINDS } from './routes.ts'

const DNS_NAME = /^(?=.{1,253}$)[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)+$/

interface RouteProblem {
  readonly reason: 'InvalidListener' | 'ListenerConflict'
  readonly message: string
}

export function routeProblem(cluster: Cluster): RouteProblem | undefined {
  const owners = new Map<string, string>()
  for (const listener of listenersOf(cluster)) {
    const { name, type, parentRefs, ingressClassName } = listener
    const problem = (reason: RouteProblem['reason'], text: string): RouteProblem => ({
      reason,
      message: `spec.listeners: ${name}: ${text}`,
    })
    const unused = unusedFields(listener)
    if (unused.length > 0) return problem('InvalidListener', `the type ${type} does not use ${unused.join(', ')}`)
    if (!isRouted(listener)) continue
    if (listener.tls === undefined) {
      return problem('InvalidListener', `the type ${type} requires tls, because it routes by TLS server name`)
    }
    if (type === 'TLSRoute' && parentRefs === undefined) {
      return problem('InvalidListener', 'the type TLSRoute requires parentRefs, which name its Gateway')
    }
    for (const ordinal of serviceOrdinals(cluster.spec.brokers)) {
      const host = advertisedHostOf(listener, ordinal)
      if (host === undefined && ROUTE_KINDS[listener.type].generatesHost === true) continue
      const who = ordinal === undefined ? 'the bootstrap route' : `broker ${ordinal}`
      const advice = `Set ${ordinal === undefined ? 'bootstrap.advertisedHost' : 'advertisedHost, with {ordinal}'}`
      if (host === undefined) return problem('InvalidListener', `${who} has no host. ${advice}`)
      // Clients send no server name for an IP address, and Java none for a name without a dot.
      if (!DNS_NAME.test(host) || isIP(host) !== 0) {
        return problem('InvalidListener', `the host ${host} of ${who} must be a lower-case DNS name with a dot`)
      }
      // A host may serve two listeners only through different ports of different parents.
      for (const place of [advertisedPortOf(listener, ordinal), [type, parentRefs, ingressClassName]]) {
        const key = canonicalText([host, place])
        const owner = owners.get(key)
        if (owner !== undefined) {
          const text = `${who} has the same host as ${owner}: ${host}. Each route needs its own. ${advice}`
          return problem('ListenerConflict', text)
        }
        owners.set(key, `${who} of listener ${name}`)
      }
    }
  }
  return undefined
}

function unusedFields(listener: ExternalListener): string[] {
  const { type, parentRefs, ingressClassName, bootstrap, brokers = [] } = listener
  const { externalTrafficPolicy, loadBalancerClass, loadBalancerSourceRanges } = listener
  const nodePort = [bootstrap, ...brokers].find((each) => each?.nodePort !== undefined)
  const fields = {
    ...(type !== 'TLSRoute' && { parentRefs }),
    ...(type !== 'Ingress' && { ingressClassName }),
    ...(type !== 'NodePort' &&
      type !== 'LoadBalancer' && { externalTrafficPolicy, loadBalancerClass, loadBalancerSourceRanges, nodePort }),
  }
  return Object.entries<unknown>(fields).flatMap(([field, value]) => (value === undefined ? [] : [field]))
}
