import type { ObjectRef } from '../../crds/types/resource.ts'
import type { ApiClient } from '../../store/kubernetes/api-client.ts'
import { someOf, warn } from '../client/output.ts'
import type { Arguments, Values } from '../shared/arguments.ts'
import { BUCKET_OPTIONS, chooseClusterId, parseBucket, withBucket } from '../shared/bucket-options.ts'
import { EXIT_INCOMPLETE, progressPrinter, type Command, type Result } from '../shared/command.ts'
import { UsageError } from '../shared/errors.ts'
import { withKubernetes } from '../shared/kubernetes-session.ts'
import { linesText } from '../shared/text-table.ts'
import { readBackup, readText, sourceName, type Backup } from './backup-file.ts'
import { availableBackups, downloadBackup } from './download-backup.ts'
import { drillOf } from './drill.ts'
import { checkIdentityPath, decryptWith } from './encryption.ts'
import { fileOperand } from './file-args.ts'
import { hasMetadata, planRestore, planVolumesOnly } from './restore-plan.ts'
import type { RestoreStep } from './restore-step.ts'
import { restoredValues, withBucketAt, writeValues } from './restored-settings.ts'
import { runSteps } from './run-steps.ts'
import { nameOf } from './saved-object.ts'
import { clusterIdToRestore, onlyCluster, selectCluster } from './select-cluster.ts'

const COMMON = {
  '--drill NAMESPACE': 'create a copy there that only reads the bucket, without Connect, Mirrors or external listeners',
  '--dry-run': 'print the steps, and change nothing in Kubernetes',
  '-n, --namespace NAME': 'only the Cluster in this namespace',
  '--no-volumes': 'reattach no volumes; brokers without a PVC start empty',
  '--overwrite-users': 'also reset Users and their Secrets that differ from the backup',
  '--write-values FILE': "write the backup's Helm values, to install the chart with",
}
const FROM_BUCKET = {
  '-i, --identity KEY_FILE': 'the age private key; required',
  '--list': "only print the backups' names, newest first",
  '--backup NAME': 'default: the newest',
  '--cluster-id ID': 'needed if the bucket has several clusters',
  '--broker-endpoint URL': "the brokers' endpoint; needed if --endpoint is not the saved one",
  ...BUCKET_OPTIONS,
}
const FROM_FILE = {
  '--from-bucket ID':
    "restore topics, records and group offsets of cluster ID from tiered storage; implies --no-volumes; 'saved' stands for the id in FILE",
  '--volumes-only':
    "with NAMESPACE/CLUSTER in place of FILE: only recreate the namespace and the PVCs of a Cluster's released volumes",
}
const OPTIONS = { ...COMMON, ...FROM_BUCKET, ...FROM_FILE }

export const restoreCommand: Command = {
  operands: '[FILE]',
  summary: `Creates what a backup has and the current context of your kubeconfig lacks, and reattaches the brokers' volumes.
  Objects that exist are kept, so the command can be repeated. Run it after installing the CRDs and before installing the chart.`,
  options: COMMON,
  sections: {
    'From the bucket. If no volume is left, the Cluster then restores its topics from there too, and fences the old cluster':
      FROM_BUCKET,
    'From FILE; - is standard input': FROM_FILE,
  },
  run,
}

async function run(args: Arguments): Promise<Result> {
  const path = fileOperand(args, FROM_FILE, FROM_BUCKET)
  const values = args.values(OPTIONS)
  if (args.namespace('drill') !== undefined && args.has('write-values'))
    throw args.error('--drill takes no --write-values: those install the original')
  if (path === undefined) return await (values.list ? listBackups(values) : restoreFromBucket(args))
  if (!values['volumes-only']) return await restore(await readBackup(path), values['from-bucket'], args)
  const cluster = parseClusterRef(path, values)
  return await withKubernetes('restore', async (api) => carryOut(api, await planVolumesOnly(api, cluster), args))
}

function listBackups(values: Values<typeof OPTIONS>): Promise<Result> {
  return withBucket(parseBucket(values), async (bucket) => {
    const clusterId = await chooseClusterId(bucket, values['cluster-id'])
    const backups = (await availableBackups(bucket, clusterId)).map(({ name }) => name)
    return { json: { clusterId, backups }, text: linesText(backups) }
  })
}

async function restoreFromBucket(args: Arguments): Promise<Result> {
  const values = args.values(OPTIONS)
  const { identity, backup: name } = values
  if (identity === undefined) throw args.error("a restore from the bucket needs --identity with the private key's file")
  checkIdentityPath(identity)
  const settings = parseBucket(values)
  const decrypt = decryptWith(sourceName(identity), await readText(identity))
  return await withBucket(settings, async (bucket) => {
    const clusterId = await chooseClusterId(bucket, values['cluster-id'])
    const backup = await downloadBackup(bucket, { clusterId, name, decrypt, print: progressPrinter(args) })
    return await restore(withBucketAt(backup, settings, values['broker-endpoint']), clusterId, args)
  })
}

/** `fromBucket`: as `--from-bucket`. */
async function restore(whole: Backup, fromBucket: string | undefined, args: Arguments): Promise<Result> {
  const values = args.values(OPTIONS)
  const print = progressPrinter(args)
  const { namespace, drill, 'write-values': valuesPath } = values
  const backup = namespace === undefined ? whole : selectCluster(whole, namespace)
  const clusterId = (fromBucket ?? drill) === undefined ? undefined : clusterIdToRestore(backup, fromBucket)
  const hasVolumes = (values['no-volumes'] ?? values['from-bucket'] ?? drill) === undefined
  return await withKubernetes('restore', async (api) => {
    print(`Backup of ${backup.createdAt}`)
    const isIntact = hasVolumes && clusterId !== undefined && (await hasMetadata(api, onlyCluster(backup), clusterId))
    if (isIntact)
      print('The cluster has its metadata, so its records are not restored. If they are lost, pass --no-volumes')
    const isDrill = drill !== undefined && clusterId !== undefined
    const steps = await planRestore(api, isDrill ? await drillOf(api, backup, drill, clusterId) : backup, {
      hasVolumes,
      overwritesUsers: values['overwrite-users'] === true,
      restoreFrom: isIntact ? undefined : clusterId,
    })
    if (valuesPath !== undefined) {
      await writeValues(valuesPath, await restoredValues(backup, clusterId))
      const { 'meta.helm.sh/release-name': release, 'meta.helm.sh/release-namespace': home } =
        onlyCluster(backup).metadata.annotations ?? {}
      print(`Wrote ${valuesPath}${release && home ? `, for the Helm release ${release} in the namespace ${home}` : ''}`)
    }
    return await carryOut(api, steps, args, backup.missing)
  })
}

/** `missing`: what the backup lacks. */
async function carryOut(
  api: ApiClient,
  steps: readonly RestoreStep[],
  args: Arguments,
  missing: readonly string[] = [],
): Promise<Result> {
  await runSteps(api, steps, args.has('dry-run'), progressPrinter(args))
  const listed = steps.map(({ action, object, detail }) => ({ action, object: nameOf(object), detail }))
  // A drill's operator rewrites the Users' Secrets with its own addresses.
  const left = args.has('drill') ? [] : steps.filter(({ isIncomplete }) => isIncomplete)
  const unrestored = [...missing, ...left.map(({ object }) => nameOf(object))]
  const json = { steps: listed, unrestored, applied: !args.has('dry-run') }
  if (unrestored.length === 0) return { json }
  warn(`the restore leaves out ${someOf(unrestored)}: see above. If that is acceptable, go on with the next step`)
  return { json, exitCode: EXIT_INCOMPLETE }
}

function parseClusterRef(text: string, values: Values<typeof OPTIONS>): ObjectRef {
  const [, namespace, name] = /^([a-z0-9][-a-z0-9]*)\/([a-z0-9][-a-z0-9]*)$/.exec(text) ?? []
  const isAlone = Object.keys(values).every((option) => option === 'volumes-only' || option === 'dry-run')
  if (namespace !== undefined && name !== undefined && isAlone) return { namespace, name }
  throw new UsageError('--volumes-only takes NAMESPACE/CLUSTER, such as kafka/ottla, and no option but --dry-run')
}
