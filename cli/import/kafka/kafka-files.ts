/** Reads the files that hold what Kafka's API hides. */
import { X509Certificate } from 'node:crypto'
import { splitBundle } from '../../../common/certificates.ts'
import type { Arguments } from '../../shared/arguments.ts'
import { printable, warn } from '../../client/output.ts'
import { readInput, readInputBytes } from '../../client/read-input.ts'
import { decodeText } from '../../shared/decode-text.ts'
import { UsageError } from '../../shared/errors.ts'
import { kafkaConfigs } from '../../shared/java/config-providers.ts'
import { JaasError, parseJaasConfig, parseJaasFile } from '../../shared/java/jaas.ts'
import { plainUsers } from '../../start/security/kafka/sasl-configs.ts'
import { parseMetadataDump, type MetadataDump } from './metadata-dump.ts'

export type PlainUser = readonly [name: string, password: string]

export interface KafkaFiles extends MetadataDump {
  readonly serverConfig: ReadonlyMap<string, string>
  /** By the config or JAAS section that lists them. */
  readonly plainUsers: ReadonlyMap<string, readonly PlainUser[]>
  readonly clientCa: string | undefined
}

const MAX_DUMP_BYTES = 32 * 2 ** 20

/** Errors: UsageError. */
export async function readKafkaFiles(args: Pick<Arguments, 'text'>): Promise<KafkaFiles> {
  const read = async <T>(
    option: string,
    parse: (path: string, bytes: Buffer) => T | Promise<T>,
  ): Promise<T | undefined> => {
    const path = args.text(option)
    return path === undefined ? undefined : await parse(path, await readInputBytes(path))
  }
  const dump = args.text('metadata')
  const serverConfig = (await read('server-config', parseServerConfig)) ?? new Map<string, string>()
  const inline = [...serverConfig]
    .filter(([name]) => /^listener\.name\..+\.plain\.sasl\.jaas\.config$/.test(name))
    .map(
      ([name, value]) =>
        [name, parsed(printable(`${name} of --server-config`), () => plainUsers(parseJaasConfig(value)))] as const,
    )
  return {
    credentials: [],
    quotas: [],
    ...(dump !== undefined && parseMetadataDump(dump, await readInput(dump, MAX_DUMP_BYTES))),
    serverConfig,
    plainUsers: new Map([...inline, ...((await read('jaas', parseJaasUsers)) ?? [])]),
    clientCa: await read('client-ca', parseCertificates),
  }
}

async function parseServerConfig(path: string, bytes: Buffer): Promise<ReadonlyMap<string, string>> {
  const { values: config, problems } = await kafkaConfigs(bytes, path, 'Latin-1', warn)
  for (const [name, problem] of problems) {
    warn(`${path}: ${problem}`)
    // The report names what is missing. A JAAS config can still have other users.
    if (!name.endsWith('.jaas.config') || config.get(name)?.startsWith('${')) config.delete(name)
  }
  if (
    config
      .keys()
      .some((name) => /^(listeners$|listener\.name\.|zookeeper\.connect$|super\.users$|allow\.everyone\.)/.test(name))
  )
    return config
  throw new UsageError(`${path} is not a broker's server.properties: it sets neither listeners nor super.users`)
}

function parseJaasUsers(path: string, bytes: Buffer): KafkaFiles['plainUsers'] {
  const sections = [...parsed(path, () => parseJaasFile(decodeText(bytes)))]
    .filter(([section]) => /(^|\.)KafkaServer$/.test(section))
    .map(([section, modules]) => [section, plainUsers(modules)] as const)
  if (sections.some(([, users]) => users.length > 0)) return new Map(sections)
  throw new UsageError(`${path} has no user_NAME option in a PlainLoginModule of a KafkaServer section`)
}

function parsed<T>(origin: string, parse: () => T): T {
  try {
    return parse()
  } catch (error) {
    if (!(error instanceof JaasError)) throw error
    throw new UsageError(`${origin} is not valid JAAS: ${error.message}`, { cause: error })
  }
}

/** Leaves out a private key in the same file. */
function parseCertificates(path: string, bytes: Buffer): string {
  const certificates = splitBundle(decodeText(bytes))
  if (certificates.length === 0)
    throw new UsageError(`${path} has no PEM certificate; export it with keytool -list -rfc`)
  try {
    return certificates.map((each) => new X509Certificate(each).toString()).join('')
  } catch (cause) {
    throw new UsageError(`${path} has a damaged certificate`, { cause })
  }
}
