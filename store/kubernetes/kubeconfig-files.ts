/**
 * Finds the current context in kubeconfig files. `KubeConfig` parses them, but its own search is not used: it falls back to
 * localhost:8080, refuses a name that two files define and takes the last current context, where kubectl takes the first of each.
 */
import { existsSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { KubeConfig, type Cluster, type User } from '@kubernetes/client-node'
import { parse } from 'yaml'
import { usesServiceAccount, type Environment } from './connection.ts'

/** The kubeconfig is missing or unusable. The message never quotes the file, which holds secrets. */
export class KubeconfigError extends Error {
  override readonly name = 'KubeconfigError'
}

export interface CurrentContext {
  readonly cluster: Cluster
  /** The library does not know kubectl's `tokenFile`. */
  readonly user: User & { readonly tokenFile?: string }
  readonly namespace: string
}

/** From the files of KUBECONFIG, else the pod's ServiceAccount, else `~/.kube/config`. Errors: {@link KubeconfigError}. */
export function findCurrentContext(environment: Environment): CurrentContext {
  const merged = new KubeConfig()
  if (usesServiceAccount(environment)) {
    merged.loadFromCluster()
    return currentContext(merged, 'of the pod')
  }
  const { KUBECONFIG = '', HOME = homedir() } = environment
  const files = KUBECONFIG === '' ? [join(HOME, '.kube', 'config')] : KUBECONFIG.split(delimiter)
  const configs = files.filter((file) => existsSync(file)).map(loadFile)
  if (configs.length === 0) {
    throw new KubeconfigError(`found no kubeconfig at ${files.join(', ')}: set KUBECONFIG, or run in a pod`)
  }
  merged.loadFromOptions({
    clusters: configs.flatMap(({ clusters }) => clusters),
    users: configs.flatMap(({ users }) => users),
    contexts: configs.flatMap(({ contexts }) => contexts),
    currentContext: configs.map((config) => config.currentContext).find(Boolean) ?? '',
  })
  return currentContext(merged, files.join(', '))
}

function currentContext(config: KubeConfig, source: string): CurrentContext {
  const problem = (text: string): KubeconfigError => new KubeconfigError(`the kubeconfig ${source} ${text}`)
  if (config.currentContext === '') throw problem('has no current context: run kubectl config use-context')
  const context = config.getContextObject(config.currentContext)
  if (context === null) throw problem(`has no context '${config.currentContext}'`)
  const cluster = config.getCurrentCluster()
  if (cluster === null) throw problem(`has no cluster '${context.cluster}'`)
  if (!/^https?:\/\//.test(cluster.server) || !URL.canParse(cluster.server)) {
    throw problem(`needs an https:// or http:// URL as the server of cluster '${cluster.name}'`)
  }
  const user = context.user ? config.getCurrentUser() : { name: 'anonymous' }
  if (user === null) throw problem(`has no user '${context.user}'`)
  return { cluster, user, namespace: context.namespace ?? 'default' }
}

function loadFile(file: string): KubeConfig {
  const config = new KubeConfig()
  try {
    const document = parse(readFileSync(file, 'utf8'), { logLevel: 'error' }) as {
      readonly users?: readonly { readonly name?: string; readonly user?: { readonly tokenFile?: string } }[]
    } | null
    if (document === null) return config
    config.loadFromFile(file, { onInvalidEntry: 'filter' })
    config.users = config.users.map((user) => {
      const tokenFile = document.users?.find(({ name }) => name === user.name)?.user?.tokenFile
      return tokenFile ? { ...user, tokenFile: resolve(dirname(file), tokenFile) } : user
    })
    return config
  } catch (error) {
    // The further lines of a YAML error, and so the cause, quote the file.
    const [reason = ''] = (error as Error).message.split(/:?\n/)
    throw new KubeconfigError(`the kubeconfig ${file} can't be read: ${reason}`)
  }
}
