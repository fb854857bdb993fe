/**
 * `ottla hook`: what Helm can't do by itself, run by jobs of the chart. CRDs are brought up to date before an upgrade. Before an
 * uninstall the operator is stopped, and its finalizer is taken from all Topics: nobody would be left to do so.
 */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { parse } from 'yaml'
import {
  createApiClient,
  apiPath,
  type ApiClient,
  type ApiInput,
  type ApiKind,
} from '../../store/kubernetes/api-client.ts'
import { findConnection } from '../../store/kubernetes/connection.ts'
import type { ObjectRef } from '../../crds/resource.ts'
import { StoreError } from '../../store/resource-store.ts'
import { CommandFailure, UsageError } from '../errors.ts'
import { releaseTopics } from '../topic-release.ts'

export const HOOK_USAGE = `Usage: ottla hook pre-upgrade FOLDER
       ottla hook pre-delete NAMESPACE/DEPLOYMENT SELECTOR [NAMESPACE,...]

Run by the Helm chart, in a pod: brings the CRDs of a folder up to date; or stops the operator, whose pods have the labels
SELECTOR, and lets go of all Topics (of some namespaces), so that they can be deleted without it.
`

const POD: ApiKind<{ readonly status?: { readonly phase?: string } }> = {
  apiVersion: 'v1',
  kind: 'Pod',
  plural: 'pods',
}
const DEPLOYMENT: ApiKind<unknown> = { apiVersion: 'apps/v1', kind: 'Deployment', plural: 'deployments' }
const CRD: ApiKind<unknown> = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
}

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
  const client = createApiClient({
    connection: findConnection(),
    fieldManager: 'ottla-chart',
    writeTimeoutMs: WRITE_TIMEOUT_MS,
    requestsPerSecond: 500,
  })
  try {
    process.stdout.write(`${await runHook(client, positionals)}\n`)
    return 0
  } catch (error) {
    if (error instanceof StoreError) throw new CommandFailure(error.message, { cause: error })
    throw error
  } finally {
    client.close()
  }
}

async function runHook(client: ApiClient, [event, target = '', selector = '', namespaces]: string[]): Promise<string> {
  if (event === 'pre-upgrade' && target !== '') return `applied ${await applyCrds(client, target)} CRDs`
  const [namespace = '', name = ''] = target.split('/')
  if (event !== 'pre-delete' || name === '' || selector === '') throw new UsageError(HOOK_USAGE)
  await stopOperator(client, { namespace, name }, selector)
  return `the operator has stopped and let go of ${await releaseTopics(client, namespaces?.split(','))} topics`
}

/** Applies the CRDs that lie in a folder, a file each; answers how many. Errors: StoreError. */
export async function applyCrds(client: Pick<ApiClient, 'apply'>, folder: string): Promise<number> {
  const files = (await readdir(folder)).filter((name) => name.endsWith('.yaml'))
  for (const file of files) await client.apply(CRD, parse(await readFile(join(folder, file), 'utf8')) as ApiInput)
  return files.length
}

/**
 * Scales the operator's Deployment to nothing and waits until none of its pods runs. Those that have failed, as evicted ones, stay
 * until the Deployment goes. Errors: StoreError, CommandFailure.
 */
export async function stopOperator(
  client: Pick<ApiClient, 'request' | 'list'>,
  deployment: ObjectRef,
  labelSelector: string,
): Promise<void> {
  try {
    await client.request({
      method: 'PATCH',
      path: apiPath(DEPLOYMENT, deployment, 'scale'),
      objectName: deployment.name,
      contentType: 'application/merge-patch+json',
      body: { spec: { replicas: 0 } },
    })
  } catch (error) {
    if (!(error instanceof StoreError) || error.reason !== 'NotFound') throw error
  }
  const endMs = performance.now() + STOP_TIMEOUT_MS
  const { namespace } = deployment
  const isOver = (phase: string | undefined): boolean => phase === 'Failed' || phase === 'Succeeded'
  while (!(await client.list(POD, { namespace, labelSelector })).items.every(({ status }) => isOver(status?.phase))) {
    if (performance.now() > endMs) throw new CommandFailure(`pods of ${deployment.name} are still there`)
    await sleep(POLL_INTERVAL_MS)
  }
}
