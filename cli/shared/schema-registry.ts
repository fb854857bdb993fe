/**
 * The settings of the console's schema registry. Imported only if there are such settings. They are not broker configs, so no
 * Kafka client can read or redirect them. No message quotes the URL or the content of a file.
 */
import { join } from 'node:path'
import { splitBundle } from '../../common/certificates.ts'
import { FileTooLargeError, readLimited } from '../../common/read-limited.ts'
import { object, optional } from '../../crds/schemas/schema.ts'
import type { SchemaRegistryCredentials, SchemaRegistrySettings } from '../../broker/web/schemas/registry-settings.ts'
import type { Environment } from '../../store/kubernetes/connection.ts'
import { UsageError } from './errors.ts'
import { checked, httpUrl, nonEmpty } from './security-options.ts'

const VARIABLE = 'OTTLA_SCHEMA_REGISTRY'
const MAX_CA_BYTES = 1024 * 1024
const MAX_LOGIN_BYTES = 4096

type Login = SchemaRegistryCredentials['login']

interface SchemaRegistryOptions {
  readonly url: string
  readonly caFile?: string
  /** Holds the files `username` and `password`. */
  readonly credentialsDir?: string
}

const schema = object<SchemaRegistryOptions>(
  '',
  { url: httpUrl, caFile: optional(nonEmpty), credentialsDir: optional(nonEmpty) },
  {
    rules: [
      {
        message: 'caFile needs an https:// url',
        holds: ({ url, caFile }) => caFile === undefined || url.startsWith('https:'),
      },
    ],
  },
)

/** Reads no file: a broker in a pod serves without its Secrets. `at`: for the messages. Errors: {@link UsageError}. */
export function parseSchemaRegistry(value: unknown, at: string, environment: Environment): SchemaRegistrySettings {
  const { url, caFile, credentialsDir } = checked(schema, value, at)
  const fixedLogin = credentialsDir === undefined ? loginFromEnvironment(environment) : undefined
  return {
    url,
    readCredentials: async () => ({
      login: credentialsDir === undefined ? fixedLogin : await readLogin(credentialsDir),
      ca: caFile === undefined ? undefined : await readCa(caFile),
    }),
  }
}

/** Errors: {@link UsageError}. */
export function parseSchemaRegistryVariable(json: string, environment: Environment): SchemaRegistrySettings {
  let value: unknown
  try {
    value = JSON.parse(json)
  } catch {
    throw new UsageError(`${VARIABLE} must be JSON, such as {"url":"https://registry.example.com"}`)
  }
  return parseSchemaRegistry(value, VARIABLE, environment)
}

function loginFromEnvironment(environment: Environment): Login {
  const username = environment[`${VARIABLE}_USERNAME`]
  const password = environment[`${VARIABLE}_PASSWORD`]
  if (username && password) return basicLogin(username, password)
  if (!username && !password) return undefined
  throw new UsageError(`set both ${VARIABLE}_USERNAME and ${VARIABLE}_PASSWORD, or neither`)
}

async function readLogin(directory: string): Promise<Login> {
  const readLine = async (name: string): Promise<string> =>
    (await readRequired(name, join(directory, name), MAX_LOGIN_BYTES)).replace(/\r?\n$/, '')
  return basicLogin(await readLine('username'), await readLine('password'))
}

/** HTTP Basic authentication ends the username at the first colon. */
function basicLogin(username: string, password: string): Login {
  if (username.includes(':')) throw new UsageError("the schema registry's username must not contain a colon")
  return { username, password }
}

async function readCa(path: string): Promise<string> {
  const ca = await readRequired('CA', path, MAX_CA_BYTES)
  if (splitBundle(ca).length === 0) throw unusable('CA', path, 'holds no PEM certificate')
  return ca
}

async function readRequired(what: string, path: string, maxBytes: number): Promise<string> {
  const bytes = await readLimited(path, maxBytes).catch((error: unknown) => {
    if (error instanceof FileTooLargeError) throw unusable(what, path, `cannot be read: ${error.message}`)
    const { code = 'no error code' } = error as NodeJS.ErrnoException
    const problem = code === 'ENOENT' ? 'does not exist (on Kubernetes, check the Secret)' : `cannot be read (${code})`
    throw unusable(what, path, problem)
  })
  const text = bytes.toString()
  if (text.trim() === '') throw unusable(what, path, 'is empty')
  return text
}

function unusable(what: string, path: string, problem: string): UsageError {
  return new UsageError(`the schema registry's ${what} file ${path} ${problem}`)
}
