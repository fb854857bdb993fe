/** Each of Kafka's listeners becomes one with the same protocol and logins. One that needs a login never becomes an open one. */
import { principalMappingProblem } from '../../../crds/rules/principal-mapping.ts'
import type { ExternalListener } from '../../../crds/types/cluster.ts'
import { FIRST_EXTERNAL_PORT, KAFKA_PORT } from '../../../operator/resources/names.ts'
import { SCRAM_MECHANISMS } from '../../../store/verifiers/scram-verifier.ts'
import { UsageError } from '../../shared/errors.ts'
import { brokerSetting, superUsersOf, type Conversion } from './conversion.ts'
import { checksPasswords, kafkaListeners, mechanismsOf, plainPasswords, type KafkaListener } from './kafka-listeners.ts'

/** Empty for plaintext. */
type Protocol = Pick<ExternalListener, 'tls' | 'authentication' | 'allowSaslWithoutTls'>
export type Listener = Protocol & { readonly name: string; readonly port: number }

interface Listeners {
  readonly listeners: readonly Listener[]
  readonly hasPlaintext: boolean
  /** Those of Kafka that they stand for. */
  readonly sources: readonly KafkaListener[]
}

type Converted = KafkaListener & { readonly protocol: Protocol }

export const CLIENT_CA_SECRET = 'imported-client-ca'
const MECHANISMS = [...SCRAM_MECHANISMS, 'PLAIN'] as const
/** Each standalone broker takes one port of each listener. */
export const MAX_STANDALONE_BROKERS = 100

/** Errors: UsageError. */
export function convertListeners(conversion: Conversion): Listeners {
  const { target, report } = conversion
  const sources = clientListeners(conversion)
  reportTrust(conversion, sources)
  const listeners = new Map<string, Listener>()
  let hasPlaintext = false
  for (const { name, securityProtocol, protocol } of sources) {
    const key = JSON.stringify(protocol)
    const number = listeners.size + 1
    if (securityProtocol === 'PLAINTEXT') hasPlaintext = true
    else if (!listeners.has(key)) {
      const port = target.isStandalone ? KAFKA_PORT + number * MAX_STANDALONE_BROKERS : FIRST_EXTERNAL_PORT + number - 1
      listeners.set(key, { name: `CLIENTS${number}`, port, ...protocol })
    }
    const reach = target.isStandalone
      ? 'this machine, until you set host'
      : 'inside Kubernetes, until you add an external listener'
    const address = `${name} (${securityProtocol}): port ${listeners.get(key)?.port ?? KAFKA_PORT}`
    report.add('Listeners', `Clients get a new address, reachable only from ${reach}.`, address)
    if (protocol.tls)
      report.add('Listeners', "Clients must trust Ottla's CA, unless you give the listener a certificate.", name)
  }
  if (!hasPlaintext && listeners.size === 0)
    throw new UsageError(
      `nothing was imported: no listener of Kafka is open, or takes certificates, ${MECHANISMS.join(' or ')}. Add one, which a Mirror needs too`,
    )
  return { listeners: [...listeners.values()], hasPlaintext, sources }
}

/** Every client reaches all of Ottla's listeners, so those that Kafka keeps to its brokers or its machine are left out. */
function clientListeners(conversion: Conversion): Converted[] {
  const { kafka, report } = conversion
  const all = kafkaListeners(conversion)
  const isAnonymousAdmin = kafka.acls === undefined || superUsersOf(conversion).has('User:ANONYMOUS')
  return all.flatMap((listener) => {
    const { name, binding, isForBrokers } = listener
    const bypassesLogins = isOpen(listener) && !all.every(isOpen)
    const leaveOut = (reason: string): never[] => {
      report.add('Listeners', `Left out: ${reason}. Add one if clients use it too.`, name)
      return []
    }
    if (isForBrokers && bypassesLogins) return leaveOut("it needs no login, and is for Kafka's replication")
    if (isForBrokers && all.length > 1 && admitsOnlySuperUsers(conversion, listener))
      return leaveOut("it admits only super users, and is for Kafka's replication")
    if (binding === 'loopback' && (bypassesLogins || all.some((each) => each.binding !== 'loopback')))
      return leaveOut("only the broker's own machine reaches it")
    if (bypassesLogins && (isAnonymousAdmin || binding === 'one')) {
      const risk = isAnonymousAdmin ? 'User:ANONYMOUS may do anything' : 'Kafka binds it to one address'
      report.addWiderAccess(
        `it needs no login, and ${risk}. Firewall rules and bind addresses do not carry over.`,
        name,
      )
    } else if (bypassesLogins)
      report.add('Listeners', 'WARNING: it needs no login, as on Kafka. Firewall rules do not carry over.', name)
    const protocol = convertProtocol(listener, conversion)
    return protocol ? { ...listener, protocol } : []
  })
}

function isOpen({ securityProtocol, setting }: KafkaListener): boolean {
  return (
    securityProtocol === 'PLAINTEXT' ||
    (securityProtocol === 'SSL' && setting('ssl.client.auth')?.toLowerCase() === 'none')
  )
}

function admitsOnlySuperUsers(conversion: Conversion, listener: KafkaListener): boolean {
  const users = new Set(
    plainPasswords(conversion, listener)
      .keys()
      .map((name) => `User:${name}`),
  )
  return mechanismsOf(listener).join() === 'PLAIN' && users.size > 0 && users.isSubsetOf(superUsersOf(conversion))
}

function reportTrust(conversion: Conversion, sources: readonly Converted[]): void {
  const { kafka, report } = conversion
  const mutual = sources.filter(({ protocol }) => protocol.tls?.clientCaSecretName)
  const stores = mutual.map(({ name, setting }) => {
    const inline = `listener.name.${name.toLowerCase()}.ssl.truststore.certificates`
    return kafka.brokers[0].config.has(inline)
      ? (brokerSetting(conversion, inline) ?? inline)
      : setting('ssl.truststore.location')
  })
  for (const { name } of mutual) {
    report.add('Listeners', "Certificates are not checked for revocation, even if Kafka's JVM does that.", name)
    if (new Set(stores).size > 1)
      report.addWiderAccess(
        'these listeners have different trust stores, but each will trust all of --client-ca.',
        name,
      )
  }
}

/** Undefined if there is no equivalent. */
function convertProtocol(listener: KafkaListener, conversion: Conversion): Protocol | undefined {
  const { name, securityProtocol } = listener
  const { files, report } = conversion
  const note = (reason: string, subject = name): void => report.addGap('Listeners', reason, subject)
  if (securityProtocol === 'PLAINTEXT') return {}
  if (securityProtocol === 'SSL') return convertTls(listener, files.clientCa !== undefined, note)
  const enabled = mechanismsOf(listener)
  const authentication = MECHANISMS.filter((each) => enabled.includes(each))
  for (const other of new Set(enabled).difference(new Set(MECHANISMS)))
    note(
      'Left out: OAUTHBEARER needs security.oidc, which adds a prefix to principals. Others are not supported.',
      `${other} on ${name}`,
    )
  if (authentication.length === 0) return undefined
  for (const mechanism of authentication.filter((each) => !checksPasswords(conversion, listener, each)))
    note('No passwords: a plugin checks them. Set them again.', `${mechanism} on ${name}`)
  if (securityProtocol === 'SASL_PLAINTEXT') return { authentication, allowSaslWithoutTls: true }
  if (brokerSetting(conversion, `listener.name.${name.toLowerCase()}.ssl.client.auth`)?.toLowerCase() === 'required')
    report.addWiderAccess('this listener needs only the password, and no client certificate beside it.', name)
  return { tls: {}, authentication }
}

function convertTls(
  { setting }: KafkaListener,
  hasClientCa: boolean,
  note: (reason: string) => void,
): Protocol | undefined {
  const clientAuth = setting('ssl.client.auth')?.toLowerCase()
  if (clientAuth === 'none') return { tls: {} }
  if (clientAuth !== 'required') note('A client certificate is required, not optional.')
  if (!hasClientCa) {
    note("Today's client certificates are refused: pass their CA as --client-ca.")
    return { tls: {}, authentication: ['MTLS'] }
  }
  const rules = setting('ssl.principal.mapping.rules') ?? 'DEFAULT'
  const problem = principalMappingProblem(rules)
  if (problem !== undefined) {
    note(`Left out, since ACLs would apply to other principals. ssl.principal.mapping.rules: ${problem}`)
    return undefined
  }
  const mapping = rules !== 'DEFAULT' && { principalMappingRules: rules }
  return { tls: { clientCaSecretName: CLIENT_CA_SECRET, ...mapping }, authentication: ['MTLS'] }
}
