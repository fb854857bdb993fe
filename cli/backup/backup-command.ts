import { checkTarget, MAX_BACKUP_MIB, readFormer, writeBackup } from './backup-file.ts'
import { collectObjects } from './collect-objects.ts'
import { completeBackup } from './complete-backup.ts'
import { withKubernetes } from '../shared/kubernetes-session.ts'
import { parseFileArgs } from './file-args.ts'

const USAGE = `Usage: ottla backup FILE [options]

Saves the resources and Secrets of every Cluster and of the namespaces that it grants, using the current context of your kubeconfig.
FILE holds passwords and private keys, but no records. Only its owner can read it, and it has at most ${MAX_BACKUP_MIB} MiB.
- is standard output.

  --namespace NAME  only the Cluster in this namespace
  --no-volumes      do not record the brokers' PersistentVolumes, which takes cluster-wide access
  --overwrite       replace FILE if it exists, once the new backup has been read back and verified
  --help            this text
`

/** Resolves with the exit code. Errors: UsageError, CommandFailure. */
export async function backupCommand(args: readonly string[]): Promise<number> {
  if (args.includes('--help')) {
    process.stdout.write(USAGE)
    return 0
  }
  const { path, values } = parseFileArgs('backup', args, {
    namespace: { type: 'string', short: 'n' },
    'no-volumes': { type: 'boolean' },
    overwrite: { type: 'boolean' },
  })
  await checkTarget(path, values.overwrite === true)
  const createdAt = new Date().toISOString()
  const scope = { namespace: values.namespace, hasVolumes: values['no-volumes'] !== true }
  const collection = await withKubernetes('backup', (api) => collectObjects(api, scope))
  const { objects, warnings } = completeBackup(collection, path, await readFormer(path))
  await writeBackup(path, { createdAt, objects })
  const counts = [...Map.groupBy(objects, ({ kind }) => kind)].map(([kind, { length }]) => `${kind} ${length}`)
  process.stderr.write([...warnings.map((each) => `Warning: ${each}`), `Saved ${counts.join(', ')}\n`].join('\n'))
  return 0
}
