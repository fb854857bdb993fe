import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { Agent } from 'node:http'
import { join } from 'node:path'
import type { ConnectionOptions } from 'node:tls'

/** Where an API server is, and how to prove who one is. */
export interface Connection {
  readonly server: string
  /** The namespace that is meant where none is named. */
  readonly namespace: string
  /** The current ones: tokens and certificates rotate while the process runs. */
  credentials(): Promise<Credentials>
  /** Authentication failed, in either direction: the next credentials are read anew. */
  forget(): void
}

export interface Credentials {
  readonly headers?: Readonly<Record<string, string>>
  readonly tls?: Pick<ConnectionOptions, 'ca' | 'cert' | 'key' | 'servername' | 'rejectUnauthorized'>
  readonly proxyAgent?: Agent
}

export type Environment = Readonly<Record<string, string | undefined>>

const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount'
/** The kubelet writes another token long before the old one ends. */
const TOKEN_AGE_MS = 60_000
/** A read that hangs, such as a credential plugin's, is replaced after this long. */
const READ_TIMEOUT_MS = 30_000

/** KUBECONFIG takes precedence over the pod's ServiceAccount, as in kubectl. */
export function usesServiceAccount({ KUBECONFIG = '', KUBERNETES_SERVICE_HOST = '' }: Environment): boolean {
  return KUBECONFIG === '' && KUBERNETES_SERVICE_HOST !== ''
}

/** With the ServiceAccount of the pod, whose files are in `folder`. For brokers: it loads no client library. */
export function podConnection(environment: Environment = process.env, folder = SERVICE_ACCOUNT): Connection {
  const { KUBERNETES_SERVICE_HOST: host = 'kubernetes.default.svc', KUBERNETES_SERVICE_PORT: port = '443' } =
    environment
  const read = async (): Promise<Credentials> => ({
    headers: { authorization: `Bearer ${(await readFile(join(folder, 'token'), 'utf8')).trim()}` },
    tls: { ca: await readFile(join(folder, 'ca.crt')) },
  })
  return {
    server: `https://${host.includes(':') ? `[${host}]` : host}:${port}`,
    namespace: readFileSync(join(folder, 'namespace'), 'utf8').trim(),
    ...cachedCredentials(read, TOKEN_AGE_MS),
  }
}

/** Concurrent requests share one read, whose result is kept for `maxAgeMs` or until it is refused. */
export function cachedCredentials(
  read: () => Promise<Credentials>,
  maxAgeMs: number,
): Pick<Connection, 'credentials' | 'forget'> {
  let last: Promise<Credentials> | undefined
  let expiresMs = 0
  const forget = (): void => {
    last = undefined
  }
  return {
    credentials: () => {
      if (last === undefined || performance.now() > expiresMs) {
        expiresMs = performance.now() + READ_TIMEOUT_MS
        last = read()
        last.then(() => (expiresMs = performance.now() + maxAgeMs), forget)
      }
      return last
    },
    forget,
  }
}
