import { withClient } from '../client/actions.ts'
import { CLIENT_OPTIONS } from '../client/client-settings.ts'
import type { Arguments } from '../shared/arguments.ts'
import type { Command, Result } from '../shared/command.ts'
import { UsageError } from '../shared/errors.ts'
import { IMPORT_KAFKA } from './kafka/import-kafka.ts'
import { yamlText } from './manifests.ts'
import { readManifests } from './read-manifests.ts'
import type { SourceField } from './source-field.ts'
import { convertStrimzi } from './strimzi/convert.ts'
import { exitCodeOf, VERDICT_OPTIONS } from './verdict.ts'

export const importCommand: Command = {
  actions: {
    kafka: {
      ...IMPORT_KAFKA,
      options: { ...IMPORT_KAFKA.options, ...CLIENT_OPTIONS },
      run: (args) => withClient(args, IMPORT_KAFKA.run),
    },
    strimzi: {
      operands: 'FILE...',
      summary: `Converts Strimzi resources to Ottla resources. FILE is YAML or JSON; - is standard input.
      Prints the manifests to standard output, and what was not converted to standard error.
      It contacts no cluster and copies no records.`,
      options: VERDICT_OPTIONS,
      run: importStrimzi,
    },
  },
}

async function importStrimzi(args: Arguments): Promise<Result> {
  const sources: SourceField[][] = []
  for (const file of args.operands) sources.push(await readManifests(file))
  const { manifests, notes, ...verdict } = convertStrimzi(sources.flat())
  process.stderr.write(notes.map((note) => `${note}\n`).join(''))
  if (manifests.length === 0) throw new UsageError('found no Strimzi resource to convert')
  return {
    json: { apiVersion: 'v1', kind: 'List', items: manifests },
    text: yamlText(manifests),
    exitCode: exitCodeOf(verdict, args),
  }
}
