/** What the start scripts of Apache's, Confluent's and Bitnami's images derive from their own variables and mounted files. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { SecuritySettingsError } from '../../../../broker/security/settings-error.ts'
import type { StartListener } from '../../listeners.ts'
import { Precedence, type Settings } from '../../settings.ts'
import { readText } from '../../../shared/java/read-file.ts'

export interface ImageSecrets {
  /** Passwords by user name. Bitnami's well-known default password is not used. */
  readonly clientUsers: ReadonlyMap<string, string>
  readonly interBrokerUser: readonly [name: string, password: string] | undefined
  readonly jaasFile: string | undefined
}

const SECRETS_DIR = '/etc/kafka/secrets'
const BITNAMI_DEFAULT_USER = 'user'
const BITNAMI_CONFIG_DIRS = ['/bitnami/kafka/config', '/opt/bitnami/kafka/config']

/** Adds Kafka's configs to `settings`. Errors: {@link SecuritySettingsError}. */
export async function applyImageSecrets(
  settings: Settings,
  listeners: readonly StartListener[],
): Promise<ImageSecrets> {
  const directories = [settings.takeConfig('mounted.conf.dir')?.value ?? [], BITNAMI_CONFIG_DIRS].flat()
  const mounted = (name: string): string | undefined =>
    settings.isBitnami ? directories.map((directory) => join(directory, name)).find(existsSync) : undefined
  if (listeners.some(({ protocol }) => protocol?.endsWith('SSL'))) {
    await applySecretsDir(
      settings,
      listeners.some(({ name }) => name.endsWith('SSL')),
    )
    if (settings.isBitnami) await applyBitnamiTls(settings, listeners, mounted)
  }
  if (!listeners.some(({ protocol }) => protocol?.startsWith('SASL')))
    return { clientUsers: new Map(), interBrokerUser: undefined, jaasFile: undefined }
  if (settings.isBitnami) setDefault(settings, 'sasl.enabled.mechanisms', 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512')
  const list = async (name: string): Promise<string[]> => (await takeSecret(settings, name))?.match(/[^,;\s]+/g) ?? []
  const [names, passwords] = [await list('client.users'), await list('client.passwords')]
  if (names.length === 0 && passwords.length > 0) names.push(BITNAMI_DEFAULT_USER)
  if (names.length !== passwords.length)
    throw new SecuritySettingsError('KAFKA_CLIENT_PASSWORDS must have one password for each of KAFKA_CLIENT_USERS')
  const [name, password] = [
    await takeSecret(settings, 'inter.broker.user'),
    await takeSecret(settings, 'inter.broker.password'),
  ]
  return {
    clientUsers: new Map(names.map((each, index) => [each, passwords[index] ?? ''])),
    interBrokerUser: name === undefined || password === undefined ? undefined : [name, password],
    jaasFile: mounted('kafka_jaas.conf'),
  }
}

/** The scripts act, and override Kafka's configs, only if a listener's name ends in SSL. Otherwise these are defaults here. */
async function applySecretsDir(settings: Settings, isOverriding: boolean): Promise<void> {
  for (const [variable, name] of [
    ['ssl.keystore.filename', 'ssl.keystore.location'],
    ['ssl.truststore.filename', 'ssl.truststore.location'],
    ['ssl.key.credentials', 'ssl.key.password'],
    ['ssl.keystore.credentials', 'ssl.keystore.password'],
    ['ssl.truststore.credentials', 'ssl.truststore.password'],
  ] as const) {
    const setting = settings.takeConfig(variable)
    const given = settings.configs.get(name)
    if (setting === undefined || (given && (!isOverriding || given.precedence === Precedence.flag))) continue
    const path = join(SECRETS_DIR, setting.value)
    // The scripts do not look at the trust store without client authentication.
    if (name === 'ssl.truststore.password' && !existsSync(path)) continue
    // The path is not quoted: the variable may hold the password itself.
    if (name.endsWith('password') && !existsSync(path))
      throw new SecuritySettingsError(`${setting.origin} must name a file in ${SECRETS_DIR} that holds the password`)
    const value = name.endsWith('location') ? path : await readText(path)
    settings.configs.set(name, { value, origin: setting.origin, precedence: Precedence.file })
  }
}

async function applyBitnamiTls(
  settings: Settings,
  listeners: readonly StartListener[],
  mounted: (name: string) => string | undefined,
): Promise<void> {
  const type = settings.takeConfig('tls.type')?.value.toLowerCase() ?? 'jks'
  const password = await takeSecret(settings, 'certificate.password')
  setDefault(settings, 'ssl.client.auth', settings.takeConfig('tls.client.auth')?.value ?? 'required')
  for (const name of listeners.map((listener) => listener.name.toLowerCase())) {
    const own = settings.takeConfig(`tls.${name.replaceAll('_', '.')}.client.auth`)
    setDefault(settings, `listener.name.${name}.ssl.client.auth`, own?.value)
  }
  for (const name of ['key', 'keystore', 'truststore']) setDefault(settings, `ssl.${name}.password`, password)
  const trustFile = settings.takeConfig('tls.truststore.file')?.value ?? mounted(`certs/kafka.truststore.${type}`)
  setDefault(settings, 'ssl.truststore.location', trustFile)
  const [storeFile, keyFile] = [mounted(`certs/kafka.keystore.${type}`), mounted('certs/kafka.keystore.key')]
  if (type !== 'pem' || storeFile === undefined || keyFile === undefined)
    setDefault(settings, 'ssl.keystore.location', storeFile)
  else if (!settings.configs.has('ssl.keystore.location')) {
    setDefault(settings, 'ssl.keystore.certificate.chain', await readText(storeFile))
    setDefault(settings, 'ssl.keystore.key', await readText(keyFile))
  }
}

/** `KAFKA_X_FILE` names a file with the value of `KAFKA_X`. */
async function takeSecret(settings: Settings, name: string): Promise<string | undefined> {
  const [setting, file] = [settings.takeConfig(name), settings.takeConfig(`${name}.file`)]
  return file === undefined ? setting?.value : (await readText(file.value)).trim() || undefined
}

function setDefault(settings: Settings, name: string, value: string | undefined): void {
  if (value !== undefined && !settings.configs.get(name)?.value.trim())
    settings.configs.set(name, { value, origin: "Bitnami's defaults", precedence: Precedence.file })
}
