/** The properties of Kafka's Java client. No message quotes a secret. */
import { createSecureContext } from 'node:tls'
import type { Login } from '../../broker/network/source/sasl-client.ts'
import { SecuritySettingsError } from '../../broker/security/settings-error.ts'
import { SCRAM_MECHANISMS } from '../../store/verifiers/scram-verifier.ts'
import { decodeText } from '../shared/decode-text.ts'
import { UsageError } from '../shared/errors.ts'
import { kafkaConfigs } from '../shared/java/config-providers.ts'
import { JaasError, parseJaasConfig } from '../shared/java/jaas.ts'
import { keyStore, trustStore } from '../shared/java/key-stores.ts'
import { storeSource, type Lookup } from '../shared/java/store-source.ts'
import type { ClientSettings } from './connection.ts'
import { warn } from './output.ts'
import { readInput } from './read-input.ts'

type Security = ClientSettings['security']
type Properties = ReadonlyMap<string, string>

interface ClientProperties {
  readonly servers: string | undefined
  readonly clientId: string | undefined
  readonly security: Security
  /** With each further key of the key store. */
  readonly alternatives: readonly Security[]
}

const USED = /^(ssl|sasl|security|bootstrap|client)\./
const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL']
const FLAG_BY_PROPERTY = {
  'group.id': '--group',
  'isolation.level': '--isolation-level',
  'auto.offset.reset': '--from-beginning',
  'compression.type': '--compression',
}

/** Also opens the stores that the file names. Errors: {@link UsageError}. */
export async function parseClientProperties(bytes: Buffer, path: string): Promise<ClientProperties> {
  // A failed export leaves this, and the default address may be another cluster.
  if (decodeText(bytes) === '') throw new UsageError(`${path}: the client properties are empty`)
  const { values: properties, problems } = await kafkaConfigs(bytes, path, 'UTF-8', warn)
  for (const [name, problem] of problems) if (USED.test(name)) throw new UsageError(`${path}: ${problem}`)
  const garbled = properties.keys().find((name) => /[^!-~]/.test(name) && USED.test(name.replace(/[^!-~]/g, '')))
  if (garbled !== undefined)
    throw new UsageError(`${path}: remove the invisible character beside ${/[a-z.]+/.exec(garbled)?.[0]}`)
  for (const [name, flag] of Object.entries(FLAG_BY_PROPERTY))
    if (properties.has(name)) warn(`${path}: ${name} is ignored; its flag is ${flag}`)
  try {
    const hasSecurity = properties.keys().some((key) => /\b(ssl|sasl|security)[._]/i.test(key))
    const protocol = hasSecurity ? oneOf(properties, 'security.protocol', PROTOCOLS) : 'PLAINTEXT'
    const [tls, ...others] = protocol.endsWith('SSL') ? await tlsOf(properties) : []
    const login = protocol.startsWith('SASL') ? loginOf(properties) : undefined
    return {
      servers: properties.get('bootstrap.servers'),
      clientId: properties.get('client.id'),
      security: { tls: undefined, ...tls, login },
      alternatives: others.map((each) => ({ ...each, login })),
    }
  } catch (error) {
    if (!(error instanceof SecuritySettingsError || error instanceof JaasError)) throw error
    throw new UsageError(`${path}: ${error instanceof JaasError ? 'sasl.jaas.config, ' : ''}${error.message}`, {
      cause: error,
    })
  }
}

function oneOf<const T extends string>(properties: Properties, name: string, allowed: readonly T[]): T {
  const found = allowed.find((each) => each === properties.get(name)?.toUpperCase())
  if (found === undefined) throw new SecuritySettingsError(`set ${name} to one of ${allowed.join(', ')}`)
  return found
}

async function tlsOf(properties: Properties): Promise<Security[]> {
  if (properties.has('ssl.ca.location') || properties.has('ssl.key.location'))
    throw new SecuritySettingsError(
      "these are librdkafka's properties; use ssl.truststore.location and ssl.keystore.location",
    )
  const get: Lookup = (origin) => {
    const value = properties.get(origin)
    return value ? { value, origin } : undefined
  }
  const trusted = storeSource(get, 'truststore', ['ssl.truststore.certificates'])
  const own = storeSource(get, 'keystore', ['ssl.keystore.key', 'ssl.keystore.certificate.chain'])
  const ca = trusted && (await trustStore(trusted)())
  const keyPairs = own && (await keyStore({ ...own, keyPassword: get('ssl.key.password')?.value })())
  const acceptsAnyName = properties.get('ssl.endpoint.identification.algorithm') === ''
  return (keyPairs ?? [{}]).map((keyPair) => {
    const pem = { ca, ...keyPair }
    const secureContext = createSecureContext(pem)
    return { pem, tls: { secureContext, ...(acceptsAnyName && { checkServerIdentity: () => undefined }) } }
  })
}

function loginOf(properties: Properties): Login {
  const mechanism = oneOf(properties, 'sasl.mechanism', ['PLAIN', ...SCRAM_MECHANISMS, 'OAUTHBEARER'])
  if (mechanism === 'OAUTHBEARER') {
    const name = 'sasl.oauthbearer.token.endpoint.url'
    const path = /^file:(?:\/\/)?(\/.+)/.exec(properties.get(name) ?? '')?.[1]
    if (path === undefined) throw new SecuritySettingsError(`set ${name} to file:/PATH, a file that holds the token`)
    return { mechanism, readToken: async () => (await readInput(path)).trim() }
  }
  const [module] = parseJaasConfig(properties.get('sasl.jaas.config') ?? '')
  const [username, password] = [module?.options.get('username'), module?.options.get('password')]
  if (!username || !password) throw new SecuritySettingsError('set sasl.jaas.config, with a username and a password')
  return { mechanism, username, password }
}
