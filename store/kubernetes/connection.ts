import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import type { SecureContextOptions } from 'node:tls'
import { promisify } from 'node:util'
import { parse } from 'yaml'

/** Where an API server is, and how to prove who one is. */
export interface Connection {
  readonly server: string
  /** The namespace that is meant where none is named. */
  readonly namespace: string
  readonly tls: TlsOptions
  /** Those that hold now; tokens change while the process runs. */
  credentials(): Promise<Credentials>
  /** The server refused the credentials: the next ones are read anew. */
  forget(): void
}

export type TlsOptions = SecureContextOptions & {
  readonly servername?: string
  readonly rejectUnauthorized?: boolean
}

export interface Credentials {
  readonly token?: string
  readonly tls?: TlsOptions
}

type Environment = Readonly<Record<string, string | undefined>>

const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount'
/** The kubelet writes another token long before the old one ends. */
const TOKEN_AGE_MS = 60_000
const EXEC_TIMEOUT_MS = 30_000

/** As kubectl finds it: by KUBECONFIG, else as the pod that this process runs in, else by `~/.kube/config`. */
export function findConnection(environment: Environment = process.env): Connection {
  const { KUBECONFIG, KUBERNETES_SERVICE_HOST } = environment
  if (KUBECONFIG !== undefined && KUBECONFIG !== '') return kubeconfigConnection(KUBECONFIG)
  if (KUBERNETES_SERVICE_HOST !== undefined) return podConnection(environment)
  return kubeconfigConnection(join(homedir(), '.kube', 'config'))
}

/** With the ServiceAccount of the pod; its files are in `folder`. */
export function podConnection(environment: Environment = process.env, folder = SERVICE_ACCOUNT): Connection {
  const { KUBERNETES_SERVICE_HOST: host = 'kubernetes.default.svc', KUBERNETES_SERVICE_PORT: port = '443' } =
    environment
  const token = async (): Promise<Credentials> => ({ token: (await readFile(join(folder, 'token'), 'utf8')).trim() })
  return {
    server: `https://${host.includes(':') ? `[${host}]` : host}:${port}`,
    namespace: readFileSync(join(folder, 'namespace'), 'utf8').trim(),
    tls: { ca: readFileSync(join(folder, 'ca.crt')) },
    ...remembered(token),
  }
}

interface Kubeconfig {
  readonly 'current-context'?: string
  readonly contexts?: readonly { name: string; context: { cluster: string; user: string; namespace?: string } }[]
  readonly clusters?: readonly { name: string; cluster: Readonly<Record<string, string | boolean | undefined>> }[]
  readonly users?: readonly { name: string; user: KubeconfigUser }[]
}

interface KubeconfigUser {
  readonly token?: string
  readonly tokenFile?: string
  readonly 'client-certificate'?: string
  readonly 'client-certificate-data'?: string
  readonly 'client-key'?: string
  readonly 'client-key-data'?: string
  readonly exec?: ExecPlugin
}

/** A program that prints credentials, as clouds have them. */
interface ExecPlugin {
  readonly apiVersion: string
  readonly command: string
  readonly args?: readonly string[]
  readonly env?: readonly { readonly name: string; readonly value: string }[]
}

/** The current context of a kubeconfig file. Throws when it names none, or what isn't there. */
export function kubeconfigConnection(file: string): Connection {
  const config = parse(readFileSync(file, 'utf8')) as Kubeconfig
  const name = config['current-context']
  const context = config.contexts?.find((each) => each.name === name)?.context
  const cluster = config.clusters?.find((each) => each.name === context?.cluster)?.cluster
  const user = config.users?.find((each) => each.name === context?.user)?.user
  const server = cluster?.['server']
  if (context === undefined || cluster === undefined || user === undefined || typeof server !== 'string') {
    throw new Error(`${file}: the current context '${name ?? ''}' names no cluster and user of the file`)
  }
  /** What the file holds itself, or names relative to itself. */
  const material = (data: unknown, path: unknown): Buffer | undefined => {
    if (typeof data === 'string') return Buffer.from(data, 'base64')
    return typeof path === 'string' ? readFileSync(resolve(dirname(file), path)) : undefined
  }
  const ca = material(cluster['certificate-authority-data'], cluster['certificate-authority'])
  const cert = material(user['client-certificate-data'], user['client-certificate'])
  const key = material(user['client-key-data'], user['client-key'])
  const servername = cluster['tls-server-name']
  return {
    server,
    namespace: context.namespace ?? 'default',
    tls: {
      ...(ca !== undefined && { ca }),
      ...(cert !== undefined && { cert }),
      ...(key !== undefined && { key }),
      ...(typeof servername === 'string' && { servername }),
      ...(cluster['insecure-skip-tls-verify'] === true && { rejectUnauthorized: false }),
    },
    ...remembered(() => userCredentials(user, dirname(file))),
  }
}

async function userCredentials(user: KubeconfigUser, folder: string): Promise<Credentials> {
  if (user.exec !== undefined) return await execCredentials(user.exec)
  if (user.tokenFile !== undefined) {
    return { token: (await readFile(resolve(folder, user.tokenFile), 'utf8')).trim() }
  }
  return user.token === undefined ? {} : { token: user.token }
}

async function execCredentials({ apiVersion, command, args = [], env = [] }: ExecPlugin): Promise<Credentials> {
  const info = { apiVersion, kind: 'ExecCredential', spec: { interactive: false } }
  const own = Object.fromEntries(env.map(({ name, value }) => [name, value]))
  const environment = { ...process.env, ...own, KUBERNETES_EXEC_INFO: JSON.stringify(info) }
  const { stdout } = await promisify(execFile)(command, args, { env: environment, timeout: EXEC_TIMEOUT_MS })
  const { status } = JSON.parse(stdout) as {
    status: { token?: string; clientCertificateData?: string; clientKeyData?: string }
  }
  const { token, clientCertificateData: cert, clientKeyData: key } = status
  return {
    ...(token !== undefined && { token }),
    ...(cert !== undefined && key !== undefined && { tls: { cert, key } }),
  }
}

/** Reads credentials at most once a minute, and anew after a refusal. */
function remembered(read: () => Promise<Credentials>): Pick<Connection, 'credentials' | 'forget'> {
  let last: Promise<Credentials> | undefined
  let readAtMs = 0
  const forget = (): void => {
    last = undefined
  }
  return {
    credentials: async () => {
      if (last === undefined || performance.now() - readAtMs > TOKEN_AGE_MS) {
        readAtMs = performance.now()
        last = read()
      }
      try {
        return await last
      } catch (error) {
        forget()
        throw error
      }
    },
    forget,
  }
}
