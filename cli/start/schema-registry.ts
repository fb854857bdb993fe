/** Chooses the schema registry of `ottla start`. Imported only if one is configured. */
import type { SchemaRegistrySettings } from '../../broker/web/schemas/registry-settings.ts'
import { UsageError } from '../shared/errors.ts'
import { parseSchemaRegistry, parseSchemaRegistryVariable } from '../shared/schema-registry.ts'
import type { Environment } from './kafka-environment.ts'
import type { Settings } from './settings.ts'

/** The flag, the variable and the file are never merged: a file's login belongs to that file's URL. */
export async function resolveSchemaRegistry(
  settings: Settings,
  flag: string | undefined,
  environment: Environment,
): Promise<SchemaRegistrySettings | undefined> {
  const { schemaRegistry: inFile } = settings
  const variable = environment['OTTLA_SCHEMA_REGISTRY']
  const registry = settings.attempt(() => {
    if (flag !== undefined) return parseSchemaRegistry({ url: flag }, '--schema-registry', environment)
    if (variable) return parseSchemaRegistryVariable(variable, environment)
    return inFile && parseSchemaRegistry(inFile.value, inFile.origin, environment)
  })
  await registry?.readCredentials?.().catch((error: unknown) => {
    if (!(error instanceof UsageError)) throw error
    settings.problems.push(error.message)
  })
  return registry
}
