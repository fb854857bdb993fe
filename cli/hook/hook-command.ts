/**
 * `ottla hook`: what Helm can't do by itself, run by jobs of the chart. CRDs are brought up to date before an upgrade. Before an
 * uninstall the operator is stopped, and its finalizer is taken from all Topics: nobody would be left to do so.
 */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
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
import type { ObjectRef } from '../../crds/types/resource.ts'
import { createApiClient, type ApiClient, type ApiInput, type ApiKind } from '../../store/kubernetes/api-client.ts'
import { LibraryTransport } from '../../store/kubernetes/library-transport.ts'
import { StoreError } from '../../store/resource-store.ts'
import { loadKubeconfig } from '../shared/api-access.ts'
import type { Arguments } from '../shared/arguments.ts'
import type { Command, Result } from '../shared/command.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { releaseTopics } from '../shared/topic-release.ts'

export const hookCommand: Command = {
  actions: {
    'pre-upgrade': { operands: 'DIR', summary: 'Applies the CRDs in a directory.', run: preUpgrade },
    'pre-delete': {
      operands: 'NAMESPACE/DEPLOYMENT SELECTOR [NAMESPACE,...]',
      summary: `Stops the operator, whose pods match SELECTOR, and removes its finalizer from all Topics (or those in the listed
      namespaces), so that they can be deleted without it.`,
      run: preDelete,
    },
  },
  notes: 'The Helm chart runs these in a pod.',
}

const CRD: ApiKind<unknown> = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
}

const FIELD_MANAGER = 'ottla-chart'
const WRITE_TIMEOUT_MS = 30_000
const STOP_TIMEOUT_MS = 120_000
const POLL_INTERVAL_MS = 500

async function preUpgrade({ operands: [folder = ''] }: Arguments): Promise<Result> {
  const appliedCrds = await withApi((client) => applyCrds(client, folder))
  return { json: { appliedCrds }, text: `applied ${appliedCrds} CRDs\n` }
}

async function preDelete({ operands: [target = '', selector = '', namespaces], error }: Arguments): Promise<Result> {
  const [namespace = '', name = ''] = target.split('/')
  if (name === '') throw error('expected NAMESPACE/DEPLOYMENT')
  const releasedTopics = await withApi(async (client, library) => {
    await stopOperator(library, { namespace, name }, selector)
    return await releaseTopics(client, namespaces?.split(','))
  })
  return {
    json: { releasedTopics },
    text: `stopped the operator and removed its finalizer from ${releasedTopics} topics\n`,
  }
}

async function withApi<T>(work: (client: ApiClient, library: Configuration) => Promise<T>): Promise<T> {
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
    return await work(client, builtInTransport.configuration)
  } catch (error) {
    if (error instanceof StoreError) throw new CommandFailure(error.message, { cause: error })
    throw error
  } finally {
    client.close()
  }
}

/** Applies the CRDs that lie in a folder, a file each; answers how many. Errors: UsageError, StoreError. */
export async function applyCrds(client: Pick<ApiClient, 'apply'>, folder: string): Promise<number> {
  const files = (await readdir(folder)).filter((name) => name.endsWith('.yaml'))
  if (files.length === 0) throw new UsageError(`${folder} has no .yaml file, so no CRD was applied`)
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
