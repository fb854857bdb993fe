import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { CONNECT_RESOURCES } from '../../crds/schemas/connect.ts'
import { topicSchema } from '../../crds/schemas/topic.ts'
import { userSchema } from '../../crds/schemas/user.ts'
import { parseApiJson } from '../../store/kubernetes/api-json.ts'
import { checkValue } from '../../store/local/check.ts'
import type { JsonObject } from '../../store/local/json-value.ts'
import { rootFolder } from '../lib/paths.ts'

const SCHEMAS = { ...CONNECT_RESOURCES, Topic: topicSchema, User: userSchema }
/** Filled in by the API server. */
const DEFAULTS: Record<string, JsonObject> = { Connector: { tasksMax: 1, state: 'running' }, Topic: { config: {} } }

describe('example manifests', () => {
  for (const name of globSync(['examples/*/kubernetes.yaml', 'examples/connect/*.yaml'], { cwd: rootFolder })) {
    it(`the custom resources of ${name} match their schemas`, () => {
      const resources = parseAllDocuments(readFileSync(join(rootFolder, name), 'utf8'))
        .filter((document) => document.get('apiVersion') === 'ottla.dev/v1alpha1')
        .map((document) => parseApiJson(JSON.stringify(document)) as { kind: keyof typeof SCHEMAS; spec: JsonObject })
      assert.ok(resources.length > 0)
      for (const { kind, spec } of resources) {
        checkValue(SCHEMAS[kind].spec, { ...DEFAULTS[kind], ...spec }, undefined, `${kind}.spec`)
      }
    })
  }
})
