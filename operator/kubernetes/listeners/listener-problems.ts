/** Why clients cannot use a listener whose brokers run. Ready ignores this, since the other listeners still work. */
import { X509Certificate } from 'node:crypto'
import { coversHost } from '../../../common/certificates.ts'
import { serviceHost, type ExternalListener } from '../../../crds/types/cluster.ts'
import type { Condition } from '../../../crds/types/resource.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import type { ClusterProblem } from '../../resources/cluster-problem.ts'
import { advertisedHostOf, isRouted } from '../../resources/listeners.ts'
import { podName } from '../../resources/names.ts'
import { listenerStem, type Files } from '../../resources/security/names.ts'
import { bundleProblem } from '../../resources/security/pem-problem.ts'
import { externalServiceName } from '../../resources/services.ts'
import { SERVICE } from '../api.ts'
import type { ClusterView } from '../cluster-view.ts'

const MAX_NAMES = 5
export const ROUTE_UNCONFIRMED = 'RouteUnconfirmed'

/** `files`: of the broker Secret. Errors: StoreError. */
export async function findListenerProblems(
  api: ApiClient,
  view: ClusterView,
  brokerCount: number,
  files: Files = {},
): Promise<ClusterProblem[]> {
  const ordinals = Array.from({ length: brokerCount }, (_, ordinal) => ordinal)
  const problems: (ClusterProblem | undefined)[] = []
  for (const listener of view.cluster.spec.listeners ?? []) {
    problems.push(await loadBalancerProblem(api, view, listener, ordinals))
    problems.push(certificateProblem(view, listener, ordinals, files))
  }
  return problems.filter((problem) => problem !== undefined)
}

export function listenersReady(
  problems: readonly ClusterProblem[],
  doubts: readonly string[] = [],
): Pick<Condition, 'status' | 'reason' | 'message'> {
  const [first] = problems
  if (first === undefined && doubts.length > 0)
    return { status: 'Unknown', reason: ROUTE_UNCONFIRMED, message: doubts.join('; ') }
  return first === undefined
    ? { status: 'True', reason: 'ListenersReady', message: 'no listener has a known problem' }
    : { status: 'False', reason: first.reason, message: problems.map(({ message }) => message).join('; ') }
}

async function loadBalancerProblem(
  api: ApiClient,
  { cluster }: ClusterView,
  { name, type }: ExternalListener,
  ordinals: readonly number[],
): Promise<ClusterProblem | undefined> {
  if (type !== 'LoadBalancer') return undefined
  const { namespace } = cluster.metadata
  const names = [undefined, ...ordinals].map((ordinal) => externalServiceName(cluster, name, ordinal))
  const services = await Promise.all(names.map((each) => api.get(SERVICE, { namespace, name: each })))
  const pending = names.filter((_, index) => (services[index]?.status?.loadBalancer?.ingress ?? []).length === 0)
  if (pending.length === 0) return undefined
  const message = `listener ${name}: no load balancer address yet for the Services ${listed(pending)}. If that lasts, see their Events`
  return { reason: 'LoadBalancerPending', message }
}

/** Only of a user's certificate: the operator's own are reissued for every host. */
function certificateProblem(
  view: ClusterView,
  listener: ExternalListener,
  ordinals: readonly number[],
  files: Files,
): ClusterProblem | undefined {
  const { name, tls } = listener
  const pem = files[`${listenerStem(name)}.crt`] ?? ''
  if (tls?.secretName === undefined || bundleProblem(pem) !== undefined) return undefined
  const certificate = new X509Certificate(pem)
  const missing = [...new Set(hostsOf(view, listener, ordinals))].filter((host) => !coversHost(certificate, host))
  if (missing.length === 0) return undefined
  const message = `listener ${name}: the certificate in Secret ${tls.secretName} does not name ${listed(missing)}. Clients that verify host names cannot connect`
  return { reason: 'CertificateLacksHosts', message }
}

/** Leaves out an external bootstrap address that the spec does not give, which clients may know under any name. */
function hostsOf({ cluster, brokers }: ClusterView, listener: ExternalListener, ordinals: readonly number[]): string[] {
  if (listener.type !== 'Internal') {
    const hostOf = (ordinal: number): string | undefined =>
      (isRouted(listener) ? advertisedHostOf(listener, ordinal) : undefined) ??
      brokers.get(ordinal)?.spec.endpoints?.[listener.name]?.host
    return [advertisedHostOf(listener, undefined), ...ordinals.map(hostOf)].filter((host) => host !== undefined)
  }
  const { name, namespace } = cluster.metadata
  const services = [name, ...ordinals.map((ordinal) => podName(cluster, ordinal))]
  return services.map((service) => serviceHost({ name: service, namespace }, cluster.spec.clusterDomain))
}

export function listed(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : ''
  return `${names.slice(0, MAX_NAMES).join(', ')}${more}`
}
