/** What `ottla start` is told: flags, an optional YAML file, and the broker configs from both. Pure but for reading the file. */
import { parseArgs } from 'node:util'
import { validateBrokerConfig } from '../../crds/config/broker-configs.ts'
import { ConfigError } from '../../crds/config/config-def.ts'
import type { LogLevel } from '../../common/logger.ts'
import type { StartListener } from './listeners.ts'
import { UsageError } from '../errors.ts'
import { readYamlFile, scalar, scalarMap } from '../yaml-file.ts'

export interface StartOptions {
  readonly host: string
  /** What clients are told to connect to. */
  readonly advertisedHost: string
  readonly listeners: readonly StartListener[]
  readonly httpPort: number
  readonly dataDir: string
  readonly brokers: number
  readonly logLevel: LogLevel
  /** Broker configs, checked: dotted key to text. */
  readonly config: Readonly<Record<string, string>>
}

export const START_USAGE = `Usage: ottla start [options]

Runs brokers, controllers and their metadata store in one process. Where there are several brokers, 'ottla brokers'
stops and starts each by itself.

  --host ADDRESS       address to listen on (default 127.0.0.1)
  --advertised-host A  name or address that clients are told to connect to (default: that of --host)
  --port N             Kafka port of the first broker; more brokers take the following ports (default 9092)
  --http-port N        web port (health, metrics) of the first broker, likewise (default 8080)
  --data-dir FOLDER    where everything is kept (default ./data)
  --brokers N          how many brokers to run (default 1); with 3 or more, topics get 3 replicas, 2 of them in sync
                       at least for acks=all (default.replication.factor, min.insync.replicas)
  --set KEY=VALUE      a broker config by Kafka's name, such as log.retention.hours=24; may be repeated
  --config FILE        YAML with the same names: host, advertisedHost, port, httpPort, dataDir, brokers, logLevel, and
                       config (a map)
  --log-level LEVEL    debug, info, warn or error (default info); logs go to standard error, a JSON object a line
  --help               this text
`

const FILE_SETTINGS = ['host', 'advertisedHost', 'port', 'httpPort', 'dataDir', 'brokers', 'logLevel'] as const
const LOG_LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error', 'silent']
const MAX_PORT = 65535
const MAX_BROKERS = 100

type Settings = Partial<Record<(typeof FILE_SETTINGS)[number], string>>

/** Errors: {@link UsageError}. Undefined: help was asked for. */
export async function parseStartOptions(args: readonly string[]): Promise<StartOptions | undefined> {
  const values = parseFlags(args)
  if (values.help === true) return undefined
  const file: FileSettings =
    values.config === undefined ? { settings: {}, config: {} } : await readConfigFile(values.config)
  const flags: Settings = definedOnly({
    host: values.host,
    advertisedHost: values['advertised-host'],
    port: values.port,
    httpPort: values['http-port'],
    dataDir: values['data-dir'],
    brokers: values.brokers,
    logLevel: values['log-level'],
  })
  const settings = { ...file.settings, ...flags }
  const config = { ...file.config, ...parseSets(values.set ?? []) }
  checkBrokerConfig(config)
  const brokers = integer('brokers', settings.brokers ?? '1', 1, MAX_BROKERS)
  const host = settings.host ?? '127.0.0.1'
  if (host === '') throw new UsageError('--host must not be empty')
  if (settings.dataDir === '') throw new UsageError('--data-dir must not be empty')
  return {
    host,
    advertisedHost: advertisedHostOf(settings.advertisedHost, host),
    listeners: [
      {
        name: 'PLAINTEXT',
        host,
        port: integer('port', settings.port ?? '9092', 0, MAX_PORT - brokers + 1),
        advertised: { host: advertisedHostOf(settings.advertisedHost, host), port: 0 },
      },
    ],
    httpPort: integer('http-port', settings.httpPort ?? '8080', 0, MAX_PORT - brokers + 1),
    dataDir: settings.dataDir ?? './data',
    brokers,
    logLevel: parseLogLevel(settings.logLevel ?? 'info'),
    config,
  }
}

/** Errors: {@link UsageError}. */
export function checkBrokerConfig(config: Readonly<Record<string, string>>): void {
  try {
    validateBrokerConfig(config)
  } catch (error) {
    if (error instanceof ConfigError) throw new UsageError(error.message, { cause: error })
    throw error
  }
}

/** Errors: {@link UsageError}. */
export function parseLogLevel(text: string): LogLevel {
  const logLevel = LOG_LEVELS.find((level) => level === text)
  if (logLevel !== undefined) return logLevel
  throw new UsageError(`--log-level must be one of ${LOG_LEVELS.join(', ')}, not '${text}'`)
}

/** All addresses of a machine can be listened on, and none of these can be connected to. */
function advertisedHostOf(advertisedHost: string | undefined, host: string): string {
  if (advertisedHost === undefined && isWildcard(host)) {
    throw new UsageError(
      `clients can't connect to ${host}: say with --advertised-host which name or address of this machine they are to use`,
    )
  }
  const advertised = advertisedHost ?? host
  if (/^[\w.:%-]{1,253}$/.test(advertised) && !isWildcard(advertised)) return advertised
  throw new UsageError(`--advertised-host must be a name or an address to connect to, not '${advertised}'`)
}

function isWildcard(host: string): boolean {
  return /^(0+(\.0+){0,3}|[0:]*::[0:]*)$/.test(host)
}

interface Flags {
  readonly host?: string
  readonly 'advertised-host'?: string
  readonly port?: string
  readonly 'http-port'?: string
  readonly 'data-dir'?: string
  readonly brokers?: string
  readonly set?: string[]
  readonly config?: string
  readonly 'log-level'?: string
  readonly help?: boolean
}

function parseFlags(args: readonly string[]): Flags {
  try {
    const { values } = parseArgs({
      args: [...args],
      options: {
        host: { type: 'string' },
        'advertised-host': { type: 'string' },
        port: { type: 'string' },
        'http-port': { type: 'string' },
        'data-dir': { type: 'string' },
        brokers: { type: 'string' },
        set: { type: 'string', multiple: true },
        config: { type: 'string' },
        'log-level': { type: 'string' },
        help: { type: 'boolean' },
      },
      strict: true,
      allowPositionals: false,
    })
    return values
  } catch (error) {
    if (!(error instanceof TypeError)) throw error
    const firstSentence = error.message.split(/\. |\n/)[0] ?? error.message
    throw new UsageError(`${firstSentence} (see ottla start --help)`, { cause: error })
  }
}

function parseSets(sets: readonly string[]): Record<string, string> {
  const config: Record<string, string> = {}
  for (const set of sets) {
    const equals = set.indexOf('=')
    if (equals <= 0) throw new UsageError(`--set takes KEY=VALUE, not '${set}'`)
    config[set.slice(0, equals).trim()] = set.slice(equals + 1)
  }
  return config
}

interface FileSettings {
  readonly settings: Settings
  readonly config: Readonly<Record<string, string>>
}

async function readConfigFile(path: string): Promise<FileSettings> {
  const settings: Settings = {}
  let config: Record<string, string> = {}
  for (const [key, value] of Object.entries(await readYamlFile(path))) {
    const setting = FILE_SETTINGS.find((name) => name === key)
    if (key === 'config') config = scalarMap(path, value)
    else if (setting === undefined) {
      throw new UsageError(
        `the config file ${path} has an unknown key '${key}'; known are ${FILE_SETTINGS.join(', ')} and config`,
      )
    } else settings[setting] = scalar(path, key, value)
  }
  return { settings, config }
}

function definedOnly(values: Readonly<Record<keyof Settings, string | undefined>>): Settings {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined))
}

function integer(flag: string, text: string, min: number, max: number): number {
  const value = /^\d{1,9}$/.test(text) ? Number(text) : NaN
  if (!(value >= min && value <= max))
    throw new UsageError(`--${flag} must be a whole number from ${min} to ${max}, not '${text}'`)
  return value
}
