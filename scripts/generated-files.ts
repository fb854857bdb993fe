import { stringify } from 'yaml'
import { RESOURCES } from '../crds/schemas/definitions.ts'
import { customResourceDefinitions, openApi } from '../crds/schemas/manifest.ts'
import { fieldReference } from '../crds/schemas/reference.ts'
import { formatted } from './format.ts'
import { cliReference } from './reference/cli.ts'
import { configReference } from './reference/configs.ts'
import { helmValuesReference } from './reference/helm-values.ts'
import { metricReference } from './reference/metrics.ts'
import { valuesSchema, type JsonSchema } from './values-schema.ts'

const NOTE = '# Generated from crds/schemas by `npm run generate`.\n'

/** What is made from the sources and kept beside them: path to text. */
export async function generatedFiles(): Promise<Map<string, string>> {
  const files = new Map<string, string>()
  for (const manifest of customResourceDefinitions()) {
    const text = NOTE + stringify(manifest, { lineWidth: 0, aliasDuplicateObjects: false })
    const name = manifest.metadata.name.split('.')[0] ?? ''
    // Helm packages only what lies inside the chart, so the chart has a copy.
    for (const folder of ['crds', 'charts/ottla/crds']) files.set(`${folder}/${name}.yaml`, text)
  }
  files.set('docs/reference/resources.md', fieldReference())
  const clusterSpec = openApi(RESOURCES.Cluster.spec) as JsonSchema
  const values = valuesSchema(clusterSpec)
  files.set('charts/ottla/values.schema.json', JSON.stringify(values, undefined, 2))
  files.set('docs/reference/helm-values.md', helmValuesReference(values))
  files.set('docs/reference/configs.md', configReference())
  files.set('docs/reference/metrics.md', metricReference())
  files.set('docs/reference/cli.md', await cliReference())
  for (const [path, text] of files) files.set(path, await formatted(path, text))
  return files
}
