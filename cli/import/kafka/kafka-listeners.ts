/** Kafka's listeners, without those of its controllers: who can reach each, and which passwords it checks. */
import { isLoopback } from '../../../broker/web/security.ts'
import { isWildcard } from '../../start/addresses.ts'
import { DEFAULT_HANDLER } from '../../start/security/kafka/sasl-configs.ts'
import { brokerSetting, itemsOf, type Conversion } from './conversion.ts'

export interface KafkaListener {
  readonly name: string
  readonly securityProtocol: string
  /** Whether the brokers replicate over it, and this command came through another. */
  readonly isForBrokers: boolean
  /** The network interfaces that it listens on. */
  readonly binding: 'any' | 'one' | 'loopback'
  readonly setting: (name: string) => string | undefined
}

export function kafkaListeners(conversion: Conversion): KafkaListener[] {
  const get = (name: string): string | undefined => brokerSetting(conversion, name)
  const items = (name: string): string[] => itemsOf(get(name)?.toUpperCase())
  const protocols = new Map(
    items('listener.security.protocol.map')
      .map((each) => itemsOf(each, ':'))
      .map(([name, protocol]) => [name, protocol]),
  )
  const controllers = ['controller.listener.names', 'control.plane.listener.name'].flatMap(items)
  const interBroker = (get('inter.broker.listener.name') ?? get('security.inter.broker.protocol'))?.toUpperCase()
  const bound = items('listeners').map(parseAddress)
  const advertised = get('advertised.listeners') ? items('advertised.listeners').map(parseAddress) : bound
  if (advertised.length === 0) return [ownListener(conversion)]
  return advertised
    .filter(({ name }) => !controllers.includes(name))
    .map(({ name, port }) => ({
      name,
      securityProtocol: protocols.get(name) ?? name,
      isForBrokers: name === interBroker && port !== conversion.kafka.brokers[0].port,
      binding: bindingOf(bound.find((each) => each.name === name)?.host ?? get('host.name')),
      setting: (key) => get(`listener.name.${name.toLowerCase()}.${key}`) ?? get(key),
    }))
}

export function mechanismsOf({ securityProtocol, setting }: KafkaListener): string[] {
  return securityProtocol.startsWith('SASL_') ? itemsOf(setting('sasl.enabled.mechanisms')?.toUpperCase()) : []
}

/** Whether Kafka itself, and no plugin, checks the passwords of this mechanism. */
export function checksPasswords(conversion: Conversion, listener: KafkaListener, mechanism: string): boolean {
  const name = `listener.name.${listener.name}.${mechanism}.sasl.server.callback.handler.class`.toLowerCase()
  const handler = brokerSetting(conversion, name)
  const isPlugin = handler ? !DEFAULT_HANDLER.test(handler) : conversion.kafka.brokers[0].config.get(name) === null
  return mechanismsOf(listener).includes(mechanism) && !isPlugin
}

/** A listener reads its PLAIN users from its own config, or else its section of the JAAS file, or else `KafkaServer`. */
export function plainOrigin(conversion: Conversion, listener: KafkaListener): string | undefined {
  if (!checksPasswords(conversion, listener, 'PLAIN')) return undefined
  const { kafka, files } = conversion
  const name = listener.name.toLowerCase()
  const [config, section] = [`listener.name.${name}.plain.sasl.jaas.config`, `${name}.KafkaServer`]
  if (files.serverConfig.get(config) ?? kafka.brokers[0].config.has(config)) return config
  return files.plainUsers.has(section) ? section : 'KafkaServer'
}

/** By user. Of two entries for one user, Kafka reads the first. */
export function plainPasswords(conversion: Conversion, listener: KafkaListener): Map<string, string> {
  return new Map(conversion.files.plainUsers.get(plainOrigin(conversion, listener) ?? '')?.toReversed())
}

function parseAddress(address: string): { name: string; host: string; port: number } {
  const [, name = '', host = '', port] = /^(.*):\/\/\[?(.*?)\]?:(-?\d+)$/.exec(address) ?? []
  return { name, host: host.toLowerCase(), port: Number(port) }
}

function bindingOf(host = ''): KafkaListener['binding'] {
  if (host === '' || isWildcard(host)) return 'any'
  return isLoopback(host.replace(/^[0:]+:0*1$/, '::1')) ? 'loopback' : 'one'
}

/** For a Kafka that does not show its listeners. */
function ownListener({ settings }: Conversion): KafkaListener {
  const { tls, login, pem } = settings.security
  const values = new Map([
    ['sasl.enabled.mechanisms', login?.mechanism],
    ['ssl.client.auth', pem?.cert ? 'required' : 'none'],
  ])
  const securityProtocol = (login ? 'SASL_' : '') + (tls ? 'SSL' : 'PLAINTEXT')
  return {
    name: 'the listener of --bootstrap-server',
    securityProtocol,
    isForBrokers: false,
    binding: 'any',
    setting: (key) => values.get(key),
  }
}
