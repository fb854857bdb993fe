/** A secured listener is never converted to an open one. */
import { KAFKA_PORT } from '../../../operator/resources/names.ts'
import type { SourceField } from '../source-field.ts'
import { copyFields, unlessEmpty } from './resource.ts'

const SERVICE_TYPES = new Map([
  ['nodeport', 'NodePort'],
  ['loadbalancer', 'LoadBalancer'],
])

/** Returns the fields of the Cluster's spec that follow from `spec.kafka.listeners`. */
export function convertListeners(source: SourceField): object {
  const listeners: object[] = []
  let internal: SourceField | undefined
  for (const listener of source.items()) {
    const type = listener.at('type').string() ?? ''
    const serviceType = SERVICE_TYPES.get(type)
    if (listener.at('tls').boolean() === true || listener.at('authentication').isPresent) {
      listener.skip('not converted: it uses TLS or authentication')
    } else if (serviceType !== undefined) listeners.push(externalListener(listener, serviceType))
    else if (type === 'internal' && internal === undefined) internal = listener
    else listener.skip('not converted: only nodeport, loadbalancer and the first internal listener have an equivalent')
  }
  if (internal === undefined)
    source.note(`WARNING: the Cluster has an unauthenticated plaintext listener on port ${KAFKA_PORT}`)
  else if (internal.at('port').integer() !== KAFKA_PORT) internal.at('port').note(`becomes ${KAFKA_PORT}`)
  internal?.at('name').skip()
  return {
    listeners: unlessEmpty(listeners),
    networkPolicy: unlessEmpty({ kafkaPeers: internal && peersOf(internal) }),
  }
}

function externalListener(listener: SourceField, type: string): object {
  const configuration = listener.at('configuration')
  const port = listener.at('port').integer()
  if (port === KAFKA_PORT) listener.at('port').note('not converted: the internal listener uses this port')
  const brokers = configuration
    .at('brokers')
    .items()
    .map((each) => copyFields(each, 'broker', 'nodePort', 'annotations'))
  if (brokers.length > 0) configuration.at('brokers').note('check the broker ids: Ottla numbers its brokers from 0')
  return {
    name: listener.at('name').string(),
    type,
    port: port === KAFKA_PORT ? undefined : port,
    bootstrap: unlessEmpty(copyFields(configuration.at('bootstrap'), 'nodePort', 'annotations')),
    brokers: unlessEmpty(brokers),
    advertisedHost: advertisedHost(configuration.at('advertisedHostTemplate')),
    loadBalancerClass: configuration.at('class').string(),
    ...copyFields(configuration, 'externalTrafficPolicy', 'loadBalancerSourceRanges'),
    networkPolicyPeers: peersOf(listener),
  }
}

function advertisedHost(template: SourceField): string | undefined {
  const host = template.string()
  if (host?.includes('{nodePodName}') !== true) return host?.replaceAll('{nodeId}', '{ordinal}')
  template.note('not converted: {nodePodName} has no equivalent')
  return undefined
}

/** In Strimzi an empty list admits everyone. */
function peersOf(listener: SourceField): unknown[] | undefined {
  return unlessEmpty(
    listener
      .at('networkPolicyPeers')
      .items()
      .map((peer) => peer.take()),
  )
}
