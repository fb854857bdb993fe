/** The resources of examples/schema-registry, from which the suite takes the topics, ACLs and the registry's environment. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import type { Topic } from '../../crds/types/topic.ts'
import type { User } from '../../crds/types/user.ts'
import { rootFolder } from '../lib/paths.ts'

/** By name, then by key. */
export type Secrets = Readonly<Record<string, Readonly<Record<string, string>>>>

interface Probe {
  readonly httpGet: { readonly path: string }
}

interface Container {
  readonly image: string
  readonly env: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: { readonly secretKeyRef: { readonly name: string; readonly key: string } }
  }[]
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[]
  readonly readinessProbe: Probe
  readonly livenessProbe: Probe
}

interface Pod {
  readonly containers: readonly [Container]
  readonly volumes: readonly { readonly name: string; readonly secret: { readonly secretName: string } }[]
}

const documents = parseAllDocuments(readFileSync(join(rootFolder, 'examples/schema-registry/kubernetes.yaml'), 'utf8'))
const resources = (kind: string): unknown[] =>
  documents.filter((document) => document.get('kind') === kind).map((document): unknown => document.toJS())

const [deployment] = resources('Deployment') as [{ spec: { template: { spec: Pod } } }]
const pod = deployment.spec.template.spec

export const registryTopics = resources('Topic') as Topic[]
export const [registryUser] = resources('User') as [User]
export const [registryContainer] = pod.containers

/** Does the kubelet's part: writes the mounted Secrets below `root`, and returns the variables, with paths below `root`. */
export function containerEnvironment(secrets: Secrets, root: string): Record<string, string> {
  const { env, volumeMounts } = registryContainer
  for (const { name, mountPath } of volumeMounts) {
    const files = secrets[pod.volumes.find((volume) => volume.name === name)?.secret.secretName ?? '']
    assert.ok(files !== undefined, `the volume ${name} has no Secret`)
    mkdirSync(join(root, mountPath), { recursive: true })
    for (const [key, text] of Object.entries(files)) writeFileSync(join(root, mountPath, key), text)
  }
  const variables: Record<string, string> = {}
  for (const { name, value, valueFrom } of env) {
    const text =
      valueFrom === undefined
        ? value?.replace(/\$\((\w+)\)/g, (reference, other: string) => variables[other] ?? reference)
        : secrets[valueFrom.secretKeyRef.name]?.[valueFrom.secretKeyRef.key]
    assert.ok(text !== undefined, `${name} has no value`)
    variables[name] = volumeMounts.some(({ mountPath }) => text.startsWith(`${mountPath}/`)) ? join(root, text) : text
  }
  return variables
}
