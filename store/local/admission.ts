import { StoreError, type Kind, type NewResource } from '../resource-store.ts'
import { checkRules, checkValue } from './check.ts'
import { RESOURCES } from '../../crds/schemas/definitions.ts'
import { list, map, object, optional, text } from '../../crds/schemas/schema.ts'
import { isJsonObject, type JsonObject } from './json-value.ts'

/**
 * What a Kubernetes API server checks, checked for the local store: the names, and by the schemas the shape of an object and
 * which changes of it are allowed. Pure. Errors: Invalid.
 */
const OBJECT_NAME = /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/

const metadataSchema = object<Pick<NewResource<Kind>['metadata'], 'labels' | 'annotations' | 'finalizers'>>('', {
  labels: optional(map('', text(undefined, { maxSize: 63 }))),
  annotations: optional(map('', text())),
  finalizers: optional(list('', text(), { maxSize: 16 })),
})

export function hasStatusSubresource(kind: Kind): boolean {
  return RESOURCES[kind].status !== undefined
}

/** Checks the name of an object that is to be created. */
export function checkObjectName(resource: NewResource<Kind>): void {
  const { name, namespace } = resource.metadata
  check(OBJECT_NAME.test(name) && name.length <= 253, `metadata.name '${name}' is not a valid object name`)
  check(
    OBJECT_NAME.test(namespace) && namespace.length <= 63,
    `metadata.namespace '${namespace}' is not a valid namespace`,
  )
}

/** Checks a whole object against its kind's schema, and a change of it against its kind's transition rules. */
export function checkResource(kind: Kind, resource: JsonObject, before: JsonObject | undefined): void {
  const { metadata, spec, status } = resource
  check(isJsonObject(metadata), 'metadata must be an object')
  const { labels, annotations, finalizers } = metadata
  checkValue(metadataSchema, { labels, annotations, finalizers }, undefined, 'metadata')
  const schema = RESOURCES[kind]
  check(spec !== undefined, 'spec is missing')
  checkValue(schema.spec, spec, before?.['spec'], 'spec')
  if (status !== undefined && schema.status !== undefined) {
    checkValue(schema.status, status, before?.['status'], 'status')
  }
  checkRules(schema, resource, before, kind)
}

function check(holds: boolean, problem: string): asserts holds {
  if (!holds) throw new StoreError('Invalid', problem)
}
