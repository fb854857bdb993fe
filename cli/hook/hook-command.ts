/**
 * `ottla hook`: what Helm can't do by itself, run by jobs of the chart. CRDs are brought up to date before an upgrade. Before an
 * uninstall the operator is stopped, and its finalizer is taken from all Topics: nobody would be left to do so.
 */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import {
  ApiException,
  AppsV1Api,
  CoreV1Api,
  PatchStrategy,
  setHeaderOptions,
  type Configuration,
  type V1Pod,
} from '@kubernetes/client-node'
import { parse } from 'yaml'
import { createApiClient, type ApiClient, type ApiInput, type ApiKind } from '../../store/kubernetes/api-client.ts'
import { LibraryTransport } from '../../store/kubernetes/library-transport.ts'
import type { ObjectRef } from '../../crds/types/resource.ts'
import { StoreError } from '../../store/resource-store.ts'
import { loadKubeconfig } from '../shared/api-access.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { releaseTopics } from '../shared/topic-release.ts'

export const HOOK_USAGE = `Usage: ottla hook pre-upgrade DIR
       ottla hook pre-delete NAMESPACE/DEPLOYMENT SELECTOR [NAMESPACE,...]

Run by the Helm chart, in a pod. pre-upgrade applies the CRDs in a directory. pre-delete stops the operator, whose pods match
SELECTOR, and removes its finalizer from all Topics (or those in the listed namespaces), so that they can be deleted without it.
`

const CRD: ApiKind<unknown> = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
}

const FIELD_MANAGER = 'ottla-chart'
const WRITE_TIMEOUT_MS = 30_000
const STOP_TIMEOUT_MS = 120_000
const POLL_INTERVAL_MS = 500

/** Resolves with the exit code. Errors: {@link UsageError}, {@link CommandFailure}. */
export async function hookCommand(args: readonly string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args: [...args],
    options: { help: { type: 'boolean' } },
    allowPositionals: true,
  })
  if (values.help === true) {
    process.stdout.write(HOOK_USAGE)
    return 0
  }
  const connection = await loadKubeconfig(process.env)
  const builtInTransport = new LibraryTransport(connection)
  const client = createApiClient({
    connection,
    builtInTransport,
    fieldManager: FIELD_MANAGER,
    writeTimeoutMs: WRITE_TIMEOUT_MS,
    requestsPerSecond: 500,
  })
  try {
    process.stdout.write(`${await runHook(client, builtInTransport.configuration, positionals)}\n`)
    return 0
  } catch (error) {
    if (error instanceof StoreError) throw new CommandFailure(error.message, { cause: error })
    throw error
  } finally {
    client.close()
  }
}

async function runHook(
  client: ApiClient,
  library: Configuration,
  [event, target = '', selector = '', namespaces]: string[],
): Promise<string> {
  if (event === 'pre-upgrade' && target !== '') return `applied ${await applyCrds(client, target)} CRDs`
  const [namespace = '', name = ''] = target.split('/')
  if (event !== 'pre-delete' || name === '' || selector === '') throw new UsageError(HOOK_USAGE)
  await stopOperator(library, { namespace, name }, selector)
  return `stopped the operator and removed its finalizer from ${await releaseTopics(client, namespaces?.split(','))} topics`
}

/** Applies the CRDs that lie in a folder, a file each; answers how many. Errors: StoreError. */
export async function applyCrds(client: Pick<ApiClient, 'apply'>, folder: string): Promise<number> {
  const files = (await readdir(folder)).filter((name) => name.endsWith('.yaml'))
  for (const file of files) await client.apply(CRD, parse(await readFile(join(folder, file), 'utf8')) as ApiInput)
  return files.length
}

/**
 * Scales the operator's Deployment to nothing and waits until none of its pods runs. Those that have failed, as evicted ones, stay
 * until the Deployment goes. Errors: CommandFailure.
 */
export async function stopOperator(
  library: Configuration,
  { namespace, name }: ObjectRef,
  labelSelector: string,
): Promise<void> {
  const fail = (error: unknown): never => {
    const { message, cause } = error as Error
    const reason = cause instanceof Error ? `${message}: ${cause.message}` : message
    throw new CommandFailure(`${name} can't be stopped: ${reason}`, { cause: error })
  }
  const scale = { namespace, name, fieldManager: FIELD_MANAGER, body: { spec: { replicas: 0 } } }
  try {
    await new AppsV1Api(library).patchNamespacedDeploymentScale(
      scale,
      setHeaderOptions('Content-Type', PatchStrategy.MergePatch),
    )
  } catch (error) {
    if (!(error instanceof ApiException) || error.code !== 404) fail(error)
  }
  const core = new CoreV1Api(library)
  const endMs = performance.now() + STOP_TIMEOUT_MS
  const isOver = ({ status }: V1Pod): boolean => status?.phase === 'Failed' || status?.phase === 'Succeeded'
  while (!(await core.listNamespacedPod({ namespace, labelSelector }).catch(fail)).items.every(isOver)) {
    if (performance.now() > endMs) throw new CommandFailure(`pods of ${name} are still running`)
    await sleep(POLL_INTERVAL_MS)
  }
}
