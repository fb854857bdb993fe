import type { Cluster } from '../../../crds/types/cluster.ts'
import type { Events } from '../events.ts'

export function warnOfUnencryptedSasl(events: Pick<Events, 'tell'>, cluster: Cluster): void {
  const names = (cluster.spec.listeners ?? [])
    .filter(({ tls, authentication, allowSaslWithoutTls }) => allowSaslWithoutTls === true && authentication && !tls)
    .map(({ name }) => name)
  if (names.length === 0) return
  const message = `SASL runs without TLS on ${names.join(', ')}: records, PLAIN passwords and tokens cross the network unencrypted.`
  events.tell(cluster, { type: 'Warning', reason: 'SaslWithoutTls', message })
}
