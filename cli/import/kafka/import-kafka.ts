/** `ottla import kafka`: reads, converts, reports, and only then writes. */
import { existsSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { counted } from '../../../broker/web/health/problems.ts'
import { StoreError } from '../../../store/resource-store.ts'
import type { ClientAction, Invocation } from '../../client/actions.ts'
import type { Result } from '../../shared/command.ts'
import type { Arguments } from '../../shared/arguments.ts'
import { line, warn } from '../../client/output.ts'
import { CommandFailure } from '../../shared/errors.ts'
import { yamlText } from '../manifests.ts'
import { exitCodeOf, VERDICT_OPTIONS } from '../verdict.ts'
import { applyStandalone, CONFIG_FILE, DATA_DIRECTORY, keptConfigFile } from './apply-standalone.ts'
import { convertKafka, PLANNED_KINDS, type Plan } from './convert.ts'
import { describeKafka } from './describe-kafka.ts'
import { compareConfigFile, userListText, withRevokedUsers } from './earlier-import.ts'
import { readKafkaFiles } from './kafka-files.ts'
import { kubernetesManifests } from './kubernetes-manifests.ts'
import { MAX_STANDALONE_BROKERS } from './listeners.ts'
import { writePrivateFile } from './private-file.ts'
import { Report } from './report.ts'

export const IMPORT_KAFKA: ClientAction = {
  summary: `Reads a running Kafka, and prints a Cluster, Users with their ACLs, quotas, group configs and a Mirror.
  What does not carry over goes to standard error first. It changes nothing on Kafka; see docs/start/migrating.md.`,
  options: {
    '--metadata FILE': 'SCRAM passwords: the output of kafka-dump-log, or of kafka-configs --zookeeper',
    '--server-config FILE': "a broker's server.properties, for its super users and PLAIN users",
    '--jaas FILE': "a broker's JAAS file, for its PLAIN users",
    '--client-ca FILE': 'the CAs of client certificates, as PEM',
    '--secrets-file FILE': 'write the Secrets here, readable only by you; they are never printed',
    '-n, --namespace NAMESPACE': 'of the manifests (default: none)',
    '--standalone DIRECTORY': "print no manifests, but create ottla.yaml and a data directory for 'ottla start' here",
    '--brokers COUNT': 'default: as many as Kafka has running; 1 with --standalone',
    '--overwrite': 'replace the Secrets file, or the Users, quotas and group configs of an earlier import',
    ...VERDICT_OPTIONS,
    '--dry-run': 'only report',
    '--verbose': 'list every name in the report, not just ten for each reason',
  },
  run: importKafka,
}

async function importKafka({ args, client, settings }: Invocation): Promise<Result> {
  checkDestination(args)
  const directory = args.text('standalone')
  const isStandalone = directory !== undefined
  const brokers = args.integer('brokers', 1, isStandalone ? MAX_STANDALONE_BROKERS : 1000)
  const files = await readKafkaFiles(args)
  const kafka = await client.retrying(() => describeKafka(client))
  const report = new Report()
  const target = { isStandalone, brokers: brokers ?? (isStandalone ? 1 : kafka.brokers.length) }
  let plan = await convertKafka({ kafka, files, settings, target, report })
  const secretsFile = args.text('secrets-file')
  const earlier = isStandalone ? keptConfigFile(directory) : secretsFile
  const isReplacing = earlier !== undefined && statSync(earlier, { throwIfNoEntry: false })?.isFile() === true
  if (isReplacing && isStandalone) await compareConfigFile(plan, earlier, report)
  else if (isReplacing) plan = await withRevokedUsers(plan, earlier, report)
  else if (!isStandalone && args.has('overwrite'))
    report.addWiderAccess(
      'without the earlier file, no User is revoked. Delete those that the new manifests lack.',
      '--secrets-file',
    )
  // A dry run checks the manifests too.
  const { manifests = [], secrets = [] } = isStandalone ? {} : kubernetesManifests(plan, args.text('namespace'))
  if (secrets.length > 0 && secretsFile === undefined && !args.has('dry-run'))
    report.addGap(
      'Access',
      'The manifests need Secrets, which only --secrets-file writes.',
      counted(secrets.length, 'Secret'),
    )
  process.stderr.write(report.text(args.has('verbose')))
  const counts = [
    counted(kafka.topics.length, 'topic'),
    ...PLANNED_KINDS.map((kind) => counted(plan.resources.filter((each) => each.kind === kind).length, kind)),
    counted(plan.resources.filter(({ verifier }) => verifier).length, 'password'),
  ]
  warn(`to import: ${counts.join(', ')}`)
  const exitCode = exitCodeOf(report, args, isReplacing)
  if (args.has('dry-run')) return { exitCode }
  if (isStandalone) return { ...(await toStandalone(plan, resolve(directory))), exitCode }
  if (secretsFile !== undefined) await writePrivateFile(secretsFile, yamlText(secrets) + userListText(plan))
  return { json: { apiVersion: 'v1', kind: 'List', items: manifests }, text: yamlText(manifests), exitCode }
}

function checkDestination(args: Arguments): void {
  for (const other of ['secrets-file', 'namespace']) args.atMostOne('standalone', other)
  const [directory, secretsFile] = ['standalone', 'secrets-file'].map((name) => args.text(name))
  args.namespace()
  if (secretsFile === '-') throw args.error('--secrets-file takes a file: Secrets are never printed')
  const paths = directory ? [CONFIG_FILE, DATA_DIRECTORY].map((name) => join(directory, name)) : [secretsFile]
  const existing = paths.find((path) => path !== undefined && existsSync(path))
  if (existing && !args.has('overwrite') && !args.has('dry-run'))
    throw args.error(`${existing} exists; to import again, add --overwrite`)
}

async function toStandalone(plan: Plan, directory: string): Promise<Result> {
  const configFile = join(directory, CONFIG_FILE)
  if (existsSync(configFile)) warn(`${configFile} stays as it is, with its super users, listeners, configs and Mirrors`)
  try {
    const lost = await applyStandalone(plan, directory)
    if (lost.length > 0)
      warn(`WARNING: these users have lost their password, because this import has none for them: ${lost.join(', ')}`)
  } catch (error) {
    if (!(error instanceof StoreError || (error instanceof Error && 'syscall' in error))) throw error
    throw new CommandFailure(
      `the import is incomplete; repeat it with --overwrite before you start: ${error.message}`,
      { cause: error },
    )
  }
  return { json: { configFile }, text: line(`Imported. Start it with: ottla start ${configFile}`) }
}
