/** The mechanisms and JAAS users of one SASL_PLAINTEXT or SASL_SSL listener. */
import { accessSync } from 'node:fs'
import type { SaslMechanism } from '../../../../broker/security/authentication/authenticator.ts'
import type { Passwords } from '../../../../broker/security/kafka-settings.ts'
import { SecuritySettingsError } from '../../../../broker/security/settings-error.ts'
import { decodeText } from '../../../shared/decode-text.ts'
import type { Environment } from '../../kafka-environment.ts'
import { listItems } from '../../settings.ts'
import type { ImageSecrets } from './image-secrets.ts'
import { JaasError, parseJaasConfig, parseJaasFile, type LoginModule } from '../../../shared/java/jaas.ts'
import { readBytes } from '../../../shared/java/read-file.ts'
import type { SecurityConfigs } from './security-configs.ts'

export interface SaslConfigs {
  readonly mechanisms: readonly SaslMechanism[]
  /** For PLAIN. */
  readonly passwords: Passwords
  /** Those that Kafka's images or `kafka-storage format` would have created. */
  readonly scramUsers: Passwords
}

export interface SaslContext {
  readonly configs: SecurityConfigs
  readonly image: ImageSecrets
  readonly environment: Environment
  readonly isInterBroker: boolean
}

const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const
const PLAIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule'
export const DEFAULT_HANDLER =
  /^org\.apache\.kafka\.common\.security\.\w+\.internals\.(Plain|Scram)ServerCallbackHandler$/
const JVM_VARIABLES = ['KAFKA_OPTS', 'EXTRA_ARGS', 'JAVA_TOOL_OPTIONS']
const JAAS_PROPERTY = /-Djava\.security\.auth\.login\.config==?["']?(?:file:(?:\/\/)?)?([^\s"']+)/g

/** Errors: {@link SecuritySettingsError}. */
export async function resolveSasl(listener: string, context: SaslContext): Promise<SaslConfigs> {
  const { configs, image, isInterBroker } = context
  const mechanisms = enabledMechanisms(configs, listener)
  const interBrokerUser = isInterBroker && image.interBrokerUser ? [image.interBrokerUser] : []
  const passwords = new Map<string, string>()
  if (mechanisms.includes('PLAIN')) {
    const modules = await loginModules(listener, 'PLAIN', context)
    if (!modules) warnOfDefaultUser(context)
    const users = modules ? plainUsers(modules) : [...image.clientUsers, ...interBrokerUser]
    for (const [name, password] of users) if (!passwords.has(name)) passwords.set(name, password)
    if (passwords.size === 0 && mechanisms.length === 1) {
      throw new SecuritySettingsError(
        `listener ${listener} has no users: add user_NAME="PASSWORD" to the PlainLoginModule in listener.name.${listener.toLowerCase()}.plain.sasl.jaas.config or in the JAAS file of KAFKA_OPTS`,
      )
    }
  }
  const scram: readonly string[] = mechanisms.filter((each) => each !== 'PLAIN')
  if (scram.length > 0) warnOfDefaultUser(context)
  const scramUsers = new Map(scram.length > 0 ? image.clientUsers : [])
  const own = isInterBroker ? configs.get('sasl.mechanism.inter.broker.protocol')?.value.toUpperCase() : undefined
  if (own !== undefined && scram.includes(own)) {
    // Kafka works only if its own user exists, and that user is how others are added.
    const modules = await loginModules(listener, own, context)
    const { options } = modules?.find(({ className }) => className.endsWith('.ScramLoginModule')) ?? {}
    const [name, password] = options ? [options.get('username'), options.get('password')] : (interBrokerUser[0] ?? [])
    if (name && password) scramUsers.set(name, password)
  }
  return { mechanisms, passwords, scramUsers }
}

/** Call it where Bitnami's image would admit its default user. */
function warnOfDefaultUser({ configs: { settings }, image }: SaslContext): void {
  const name = "Bitnami's default user"
  if (!settings.isBitnami || image.clientUsers.size > 0 || settings.ignored.some((each) => each.name === name)) return
  settings.ignored.push({ name, reason: 'its password is public; to create it, set KAFKA_CLIENT_PASSWORDS' })
}

/** Leaving a mechanism out admits nobody more, so it is an error only if none is left. */
function enabledMechanisms(configs: SecurityConfigs, listener: string): SaslMechanism[] {
  const setting = configs.get('sasl.enabled.mechanisms', listener)
  const names = listItems(setting).map((name) => name.toUpperCase())
  const mechanisms = MECHANISMS.filter((each) => names.includes(each))
  const reason = `Kafka's configs can enable only ${MECHANISMS.join(', ')}; for OAUTHBEARER see docs/security/authentication.md`
  if (mechanisms.length === 0)
    throw new SecuritySettingsError(
      `${setting?.origin ?? 'sasl.enabled.mechanisms'} leaves listener ${listener} no mechanism: ${reason}`,
    )
  for (const name of names.filter((each) => !mechanisms.some((known) => known === each)))
    configs.settings.ignored.push({ name: `${name} on ${listener}`, reason })
  for (const mechanism of mechanisms) {
    const handler = configs.ofListener(`${mechanism}.sasl.server.callback.handler.class`, listener)
    if (handler && !DEFAULT_HANDLER.test(handler.value))
      throw new SecuritySettingsError(`${handler.origin} is not supported: Java plugins cannot be loaded`)
  }
  return mechanisms
}

/** From the listener's config, or else from its section of the JAAS file, or else from `KafkaServer` there. */
async function loginModules(
  listener: string,
  mechanism: string,
  context: SaslContext,
): Promise<readonly LoginModule[] | undefined> {
  const inline = context.configs.ofListener(`${mechanism}.sasl.jaas.config`, listener)
  if (inline) return parsed(inline.origin, () => parseJaasConfig(inline.value))
  const path = namedJaasFile(context) ?? context.image.jaasFile
  if (path === undefined) return undefined
  const text = decodeText(await readBytes(path))
  const sections = parsed(path, () => parseJaasFile(text))
  const modules = sections.get(`${listener.toLowerCase()}.KafkaServer`) ?? sections.get('KafkaServer')
  // Java would expand it; taken literally, it would be a password that anyone can guess.
  if (modules?.some(({ options }) => [...options.values()].some((value) => /\$\{.+\}/.test(value))))
    throw new SecuritySettingsError(`${path} has a \${...} placeholder, which is not expanded; write the value instead`)
  return modules
}

/** Bitnami's script turns its users into listener configs, and Kafka then starts without the file. */
function namedJaasFile({ configs, image, environment }: SaslContext): string | undefined {
  const variable = JVM_VARIABLES.find((name) => environment[name]?.match(JAAS_PROPERTY)) ?? ''
  const path = [...(environment[variable] ?? '').matchAll(JAAS_PROPERTY)].at(-1)?.[1]
  if (path === undefined) return undefined
  const { ignored } = configs.settings
  if ((image.clientUsers.size > 0 || image.interBrokerUser) && isMissing(path)) {
    const name = `the JAAS file of ${variable}`
    if (!ignored.some((each) => each.name === name))
      ignored.push({ name, reason: `${path} does not exist, so the image's users apply` })
    return undefined
  }
  const index = ignored.findIndex(({ name }) => name === variable)
  if (index >= 0) ignored[index] = { name: `${variable} except its JAAS file`, reason: 'there is no JVM' }
  return path
}

/** Reading the file reports any other error. */
function isMissing(path: string): boolean {
  try {
    accessSync(path)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
  }
}

/** Kafka refuses an empty password. */
export function plainUsers(modules: readonly LoginModule[]): [string, string][] {
  return modules
    .filter(({ className }) => className === PLAIN_MODULE)
    .flatMap(({ options }) => [...options])
    .filter(([name, password]) => name.startsWith('user_') && password !== '')
    .map(([name, password]) => [name.slice('user_'.length), password])
}

function parsed<T>(origin: string, parse: () => T): T {
  try {
    return parse()
  } catch (error) {
    if (!(error instanceof JaasError)) throw error
    throw new SecuritySettingsError(`${origin} is not valid JAAS: ${error.message}`, { cause: error })
  }
}
