import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { CONNECT_RESOURCES } from '../../crds/schemas/connect.ts'
import { topicSchema } from '../../crds/schemas/topic.ts'
import { userSchema } from '../../crds/schemas/user.ts'
import { checkValue } from '../../store/local/check.ts'
import type { JsonObject } from '../../store/local/json-value.ts'
import { rootFolder } from '../lib/paths.ts'

const SCHEMAS = { ...CONNECT_RESOURCES, Topic: topicSchema, User: userSchema }

describe('example manifests', () => {
  for (const name of ['activity', 'metrics']) {
    it(`the custom resources of ${name} match their schemas`, () => {
      const resources = parseAllDocuments(readFileSync(join(rootFolder, 'examples', name, 'kubernetes.yaml'), 'utf8'))
        .filter((document) => document.get('apiVersion') === 'ottla.dev/v1alpha1')
        .map((document) => document.toJS() as { kind: keyof typeof SCHEMAS; spec: JsonObject })
      assert.ok(resources.length > 0)
      for (const { kind, spec } of resources) checkValue(SCHEMAS[kind].spec, spec, undefined, `${kind}.spec`)
    })
  }
})
