/** The chart's manifests, for some values. */
import assert from 'node:assert/strict'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import { helmProgram } from './tools.ts'

export const CHART = join(rootFolder, 'charts/ottla')
/** A helm that Go has built takes another for granted. */
const KUBERNETES = '1.34.0'

export interface Rule {
  readonly apiGroups: readonly string[]
  readonly resources: readonly string[]
  readonly verbs: readonly string[]
}

/** What the tests read of a manifest. */
export interface Manifest {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: {
    readonly name: string
    readonly namespace?: string
    readonly annotations?: Readonly<Record<string, string>>
  }
  readonly rules?: readonly Rule[]
  readonly roleRef?: { readonly name: string }
  readonly spec?: { readonly template?: { readonly spec: PodSpec } }
  readonly data?: Readonly<Record<string, string>>
}

export interface PodSpec {
  readonly securityContext: object
  readonly containers: readonly {
    readonly securityContext: object
    readonly resources: object
    readonly imagePullPolicy?: string
    readonly env?: readonly { readonly name: string; readonly value?: string }[]
  }[]
}

/** `values`: `path=JSON` each. The namespace of a release is called like it, and `-system`. */
export function templateArgs(values: readonly string[], release = 'ottla', chart = CHART): string[] {
  return [
    ...['template', release, chart, '--namespace', `${release}-system`, '--kube-version', KUBERNETES],
    ...values.flatMap((value) => ['--set-json', value]),
  ]
}

export function manifests(...values: readonly string[]): Promise<readonly Manifest[]> {
  return manifestsOf('ottla', values)
}

export function manifestsOf(release: string, values: readonly string[]): Promise<readonly Manifest[]> {
  return manifestsFor(templateArgs(values, release))
}

/** `helm template` does not print NOTES.txt, so a copy of the chart includes it in a manifest. */
export async function notes(...values: readonly string[]): Promise<string> {
  const chart = makeRunFolder('notes')
  try {
    cpSync(CHART, chart, { recursive: true })
    const file = 'templates/shown.yaml'
    writeFileSync(join(chart, file), 'data: { text: {{ include "ottla/templates/NOTES.txt" . | toJson }} }')
    const [shown] = await manifestsFor([...templateArgs(values, 'ottla', chart), '--show-only', file])
    return shown?.data?.['text'] ?? assert.fail('no notes')
  } finally {
    rmSync(chart, { recursive: true })
  }
}

/** `helm template` cannot look up the live Cluster, so a copy of the chart has it built in. */
export async function helm4Upgrade(live: object, ...values: readonly string[]): Promise<readonly Manifest[]> {
  const chart = makeRunFolder('upgrade')
  try {
    cpSync(CHART, chart, { recursive: true })
    const file = join(chart, 'templates/_brokers.tpl')
    const template = readFileSync(file, 'utf8')
      .replace(/lookup .* -}}/, `fromJson ${JSON.stringify(JSON.stringify(live))} -}}`)
      .replace('.Capabilities.HelmVersion.Version', '"v4.0.0"')
    writeFileSync(file, template)
    return await manifestsFor([...templateArgs(values, 'ottla', chart), '--is-upgrade'])
  } finally {
    rmSync(chart, { recursive: true })
  }
}

export async function manifestsFor(args: readonly string[], helmVersion?: 3 | 4): Promise<readonly Manifest[]> {
  const { stdout } = await runProgramOk(helmProgram(helmVersion), args)
  return parseAllDocuments(stdout).flatMap((document) => {
    assert.deepEqual(document.errors, [])
    const manifest = document.toJS() as Manifest | null
    return manifest === null ? [] : [manifest]
  })
}
