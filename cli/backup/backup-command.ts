import type { ObjectStore } from '../../broker/storage/remote/object-store.ts'
import { warn } from '../client/output.ts'
import type { Arguments } from '../shared/arguments.ts'
import { BUCKET_OPTIONS, parseBucket, withBucket } from '../shared/bucket-options.ts'
import { EXIT_INCOMPLETE, type Command, type Result } from '../shared/command.ts'
import { UsageError } from '../shared/errors.ts'
import { withKubernetes } from '../shared/kubernetes-session.ts'
import { parseYamlMap } from '../shared/yaml-file.ts'
import { checkTarget, MAX_BACKUP_MIB, readFormer, readText, writeBackup } from './backup-file.ts'
import { withClusterBucket } from './cluster-bucket.ts'
import { collectObjects, type Collection } from './collect-objects.ts'
import { completeBackup } from './complete-backup.ts'
import { encryptTo } from './encryption.ts'
import { fileOperand } from './file-args.ts'
import { uploadBackup } from './upload-backup.ts'

const DEFAULT_KEEP = 7
const MAX_KEEP = 1000

const TO_FILE = {
  '--no-volumes': "do not record the brokers' PersistentVolumes, which takes cluster-wide access",
  '--overwrite': 'replace FILE if it exists, once the new backup has been read back and verified',
}
const TO_BUCKET = {
  '--recipient KEY...': 'an age public key',
  '--keep N': `keep the last N backups, and the last one of N days and of N recoveries (default: ${DEFAULT_KEEP})`,
  '--values FILE': 'Helm values to save too',
  '--cluster-bucket': "reach the bucket with the Cluster's settings and Secrets, in place of the options below",
  ...BUCKET_OPTIONS,
}

export const backupCommand: Command = {
  operands: '[FILE]',
  summary: `Saves the resources and Secrets of every Cluster and of the namespaces that it grants, using the current context of your kubeconfig.
  A backup holds passwords and private keys, but no records, and has at most ${MAX_BACKUP_MIB} MiB.`,
  options: { '-n, --namespace NAME': 'only the Cluster in this namespace' },
  sections: {
    'To FILE, which only its owner can read; - is standard output': TO_FILE,
    "To the bucket of the Cluster's tiered storage, encrypted; needs --namespace and --recipient": TO_BUCKET,
  },
  run: backUp,
}

async function backUp(args: Arguments): Promise<Result> {
  const path = fileOperand(args, TO_FILE, TO_BUCKET)
  const { objects, warnings, isPartial } = await (path === undefined ? toBucket(args) : toFile(path, args))
  const counts = [...Map.groupBy(objects, ({ kind }) => kind)].map(([kind, { length }]) => [kind, length] as const)
  const summary = `Saved ${counts.map((each) => each.join(' ')).join(', ')}\n`
  process.stderr.write([...warnings.map((each) => `Warning: ${each}`), summary].join('\n'))
  if (isPartial) warn('the backup was written, but is partial: see the warnings')
  const exitCode = isPartial ? EXIT_INCOMPLETE : 0
  return path === '-' ? { exitCode } : { json: { saved: Object.fromEntries(counts), isPartial, warnings }, exitCode }
}

async function toFile(path: string, args: Arguments): Promise<Collection> {
  await checkTarget(path, args.has('overwrite'))
  const createdAt = new Date().toISOString()
  const scope = { namespace: args.all('namespace').at(-1), hasVolumes: !args.has('no-volumes') }
  const collection = await withKubernetes('backup', (api) => collectObjects(api, scope))
  const saved = completeBackup(collection, path, await readFormer(path))
  await writeBackup(path, { createdAt, objects: saved.objects })
  return saved
}

async function toBucket(args: Arguments): Promise<Collection> {
  const namespace = args.namespace()
  const values = args.values(TO_BUCKET)
  const { recipient, values: valuesPath } = values
  if (namespace === undefined || recipient === undefined)
    throw args.error('a backup to the bucket needs --namespace and --recipient')
  const encrypt = encryptTo(recipient)
  const keep = args.integer('keep', 1, MAX_KEEP) ?? DEFAULT_KEEP
  if (values['cluster-bucket'] && Object.keys(args.values(BUCKET_OPTIONS)).length > 0)
    throw args.error('--cluster-bucket takes the place of --bucket and its options')
  const settings = values['cluster-bucket'] ? undefined : parseBucket(values)
  const helmValues = valuesPath === undefined ? undefined : await readValues(valuesPath)
  const saved = await withKubernetes('backup', (api) => {
    const upload = (bucket: ObjectStore): ReturnType<typeof uploadBackup> =>
      uploadBackup(api, bucket, { namespace, encrypt, keep, helmValues, nowMs: Date.now() })
    return settings === undefined ? withClusterBucket(api, namespace, upload) : withBucket(settings, upload)
  })
  process.stderr.write(`Wrote ${saved.key}\n`)
  return saved
}

/** A mistake in them must not wait for the restore. */
async function readValues(path: string): Promise<string> {
  const text = await readText(path)
  if (Object.keys(await parseYamlMap(path, text)).length === 0) throw new UsageError(`${path} has no Helm values`)
  return text
}
