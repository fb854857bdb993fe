/** What is wrong with a running Cluster, by pod and node: the one source for its conditions, Events and alerts. */
import { problemOf } from '../../crds/rules/broker-health.ts'
import type { Broker } from '../../crds/types/broker.ts'
import { apiPath, type ApiClient } from '../../store/kubernetes/api-client.ts'
import { StoreError } from '../../store/resource-store.ts'
import { BROKER_CONTAINER } from '../resources/names.ts'
import { quantityValue } from '../resources/quantity.ts'
import { isPodReady, NODE, type Node, type Pod, type VolumeClaim } from './api.ts'
import { readClaims } from './volumes/new-claims.ts'
import type { ClusterView } from './cluster-view.ts'
import { excerpt } from './excerpt.ts'

export interface Incident {
  readonly brokerId: number
  readonly pod: string
  /** Empty for a pod that is not scheduled. */
  readonly node: string
  readonly reason: string
  /** Names the pod and the node. */
  readonly message: string
  /** `broker`: it does not serve as it should. `volume`: an expansion failed. `pending`: one has not finished. */
  readonly kind: 'broker' | 'volume' | 'pending'
}

type Finding = Pick<Incident, 'reason' | 'message' | 'kind'>

const SEVERITY: readonly Incident['kind'][] = ['broker', 'volume', 'pending']

/** The most severe first. Errors: StoreError. */
export async function findIncidents(api: ApiClient, view: ClusterView): Promise<Incident[]> {
  const claims = await readClaims(api, view.cluster, Math.max(-1, ...view.pods.keys()) + 1)
  const byPod = await Promise.all([...view.pods].map(([id, pod]) => incidentsOf(api, view, id, pod, claims[id])))
  return byPod.flat().sort((a, b) => SEVERITY.indexOf(a.kind) - SEVERITY.indexOf(b.kind) || a.brokerId - b.brokerId)
}

async function incidentsOf(
  api: ApiClient,
  view: ClusterView,
  brokerId: number,
  pod: Pod,
  claim: VolumeClaim | undefined,
): Promise<Incident[]> {
  const { name } = pod.metadata
  const node = pod.spec.nodeName ?? ''
  const ofBroker = brokerFinding(view.brokers.get(brokerId), pod)
  const isSuspect = ofBroker !== undefined || !isPodReady(pod) || !view.isLive(brokerId)
  // A node that loses the API becomes NotReady too, although it runs.
  const mayBeNode = isSuspect && node !== '' && ofBroker?.reason !== 'ApiUnreachable'
  const ofNode = mayBeNode ? await nodeFinding(api, node) : undefined
  const where = node === '' ? name : `${name} on node ${node}`
  return [ofNode ?? ofBroker, claim && volumeFinding(claim)]
    .filter((finding) => finding !== undefined)
    .map((finding) => ({ ...finding, brokerId, pod: name, node, message: `${where}: ${finding.message}` }))
}

/** Only about the process that runs in the pod now. The pod's own status describes a restart better. */
export function brokerFinding(broker: Broker | undefined, pod: Pod): Finding | undefined {
  const problem = problemOf(broker)
  if (problem === undefined || problem.reason === 'Stopped' || problem.reason === 'ProcessEnded') return undefined
  const { podUid, startedAt = '', incarnation, acknowledged } = broker?.status ?? {}
  const running = pod.status?.containerStatuses?.find(({ name }) => name === BROKER_CONTAINER)?.state?.running
  if (podUid !== pod.metadata.uid || running === undefined || incarnation !== acknowledged?.incarnation)
    return undefined
  if (Date.parse(running.startedAt ?? '') > Date.parse(startedAt)) return undefined
  return { kind: 'broker', reason: problem.reason, message: problem.message }
}

/** True also for a broker that names no node. Errors: StoreError. */
export async function isNodeReady(api: ApiClient, { status }: Broker): Promise<boolean> {
  return status?.node === undefined || (await nodeFinding(api, status.node)) === undefined
}

async function nodeFinding(api: ApiClient, name: string): Promise<Finding | undefined> {
  const finding = { kind: 'broker', reason: 'NodeNotReady' } as const
  try {
    const node = (await api.request({ method: 'GET', path: apiPath(NODE, { name }), objectName: name })) as Node
    const ready = node.status?.conditions?.find(({ type }) => type === 'Ready')
    if (ready === undefined || ready.status === 'True') return undefined
    return { ...finding, message: `The node is not ready (${ready.reason ?? ready.status}).` }
  } catch (error) {
    if (!(error instanceof StoreError) || error.reason !== 'NotFound') throw error
    return { ...finding, message: 'The node no longer exists.' }
  }
}

/** The API server only accepts a larger request. Whether the volume grew shows later, in the PVC's status. */
function volumeFinding({ metadata, spec, status }: VolumeClaim): Finding | undefined {
  const requested = spec.resources?.requests?.['storage'] ?? ''
  const capacity = status?.capacity?.['storage'] ?? ''
  if ((quantityValue(capacity) ?? Infinity) >= (quantityValue(requested) ?? 0)) return undefined
  const expansion = `Expansion of PVC ${metadata.name} from ${capacity} to ${requested}`
  const conditions = status?.conditions?.filter((condition) => condition.status === 'True') ?? []
  const state = status?.allocatedResourceStatuses?.['storage'] ?? ''
  const error = conditions.find(({ type }) => type.endsWith('ResizeError'))
  if (error !== undefined || /(?:Infeasible|Failed)$/.test(state)) {
    const cause = excerpt(error?.message ?? error?.type ?? state)
    return { kind: 'volume', reason: 'VolumeResizeFailed', message: `${expansion} failed: ${cause}` }
  }
  const hint = conditions.some(({ type }) => type === 'FileSystemResizePending')
    ? 'waits for the file system to grow. If that lasts, delete the pod.'
    : "has not finished. If that lasts, see the PVC's Events."
  return { kind: 'pending', reason: 'VolumeResizePending', message: `${expansion} ${hint}` }
}
