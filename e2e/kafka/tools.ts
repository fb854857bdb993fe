/** Runs Apache Kafka's own command line tools, and the suites' Java programs, by name. */
import { existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'

import { e2eFolder } from '../lib/paths.ts'
import {
  describeFailure,
  LongProcess,
  runProgram,
  runProgramOk,
  type ProgramOptions,
  type ProgramResult,
} from '../../common/testing/process.ts'
import { requireProgram } from '../../scripts/launchers/requirements.ts'
import { compileJavaPrograms, installKafka } from './install.ts'

/** Short names as in Kafka's `bin` folder, and the suites' own programs. */
const toolClasses = {
  'kafka-broker-api-versions': 'org.apache.kafka.tools.BrokerApiVersionsCommand',
  'kafka-client-metrics': 'org.apache.kafka.tools.ClientMetricsCommand',
  'kafka-acls': 'org.apache.kafka.tools.AclCommand',
  'kafka-configs': 'kafka.admin.ConfigCommand',
  'kafka-console-consumer': 'org.apache.kafka.tools.consumer.ConsoleConsumer',
  'kafka-console-producer': 'org.apache.kafka.tools.ConsoleProducer',
  'kafka-console-share-consumer': 'org.apache.kafka.tools.consumer.ConsoleShareConsumer',
  'kafka-consumer-groups': 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand',
  'kafka-delete-records': 'org.apache.kafka.tools.DeleteRecordsCommand',
  'kafka-dump-log': 'org.apache.kafka.tools.DumpLogSegments',
  'kafka-e2e-latency': 'org.apache.kafka.tools.EndToEndLatency',
  'kafka-features': 'org.apache.kafka.tools.FeatureCommand',
  'kafka-get-offsets': 'org.apache.kafka.tools.GetOffsetShell',
  'kafka-groups': 'org.apache.kafka.tools.GroupsCommand',
  'kafka-leader-election': 'org.apache.kafka.tools.LeaderElectionCommand',
  'kafka-log-dirs': 'org.apache.kafka.tools.LogDirsCommand',
  'kafka-metadata-quorum': 'org.apache.kafka.tools.MetadataQuorumCommand',
  'kafka-producer-perf-test': 'org.apache.kafka.tools.ProducerPerformance',
  'kafka-reassign-partitions': 'org.apache.kafka.tools.reassign.ReassignPartitionsCommand',
  'kafka-replica-verification': 'org.apache.kafka.tools.ReplicaVerificationTool',
  'kafka-share-groups': 'org.apache.kafka.tools.consumer.group.ShareGroupCommand',
  'kafka-storage': 'kafka.tools.StorageTool',
  'kafka-streams-groups': 'org.apache.kafka.tools.streams.StreamsGroupCommand',
  'kafka-topics': 'org.apache.kafka.tools.TopicCommand',
  'kafka-transactions': 'org.apache.kafka.tools.TransactionsCommand',
  'kafka-verifiable-consumer': 'org.apache.kafka.tools.VerifiableConsumer',
  'kafka-verifiable-producer': 'org.apache.kafka.tools.VerifiableProducer',
  'bench-client': 'BenchClient',
  'client-worker': 'ClientWorker',
  'crash-producer': 'CrashProducer',
  'group-reader': 'GroupReader',
  'keyed-load': 'KeyedLoad',
  'load-classes': 'LoadClasses',
  'log-reader': 'LogReader',
  'partition-consumer': 'PartitionConsumer',
  'share-workers': 'ShareWorkers',
  'transaction-loop': 'TransactionLoop',
  'transfer-load': 'TransferLoad',
} as const

export type ToolName = keyof typeof toolClasses

/** The flags that Kafka's own start scripts give to the virtual machine. */
export const serverJvmFlags = [
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-XX:MaxInlineLevel=15',
  '-Djava.awt.headless=true',
]

/** Tools live for seconds: a small heap and no optimising compiler threads to fight with the broker over cores. */
const toolJvmFlags = ['-Xmx512M', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']

/** Where the tools lie. */
export interface ToolFolders {
  readonly jars: string
  /** Of the suites' own programs. */
  readonly classes: string
  readonly log4jConfig: string
  /** Made by {@link archiveClasses}. */
  readonly classArchive?: string
}

/** Arguments for `java` that run a tool. */
export function javaArgs(
  { jars, classes, log4jConfig, classArchive }: ToolFolders,
  tool: ToolName,
  args: readonly string[],
  jvmFlags: readonly string[] = [],
): string[] {
  return [
    ...(jvmFlags.length > 0 ? jvmFlags : toolJvmFlags),
    '-Xshare:auto',
    ...(classArchive === undefined ? [] : [`-XX:SharedArchiveFile=${classArchive}`]),
    `-Dlog4j2.configurationFile=${log4jConfig}`,
    `-Dkafka.tools.loglevel=${process.env['OTTLA_E2E_TOOLS_LOGLEVEL'] ?? 'error'}`,
    '-cp',
    `${join(jars, '*')}:${classes}`,
    toolClasses[tool],
    ...args,
  ]
}

/** What runs the Java of a root file system: of this machine, or of an image that is being made. */
export interface JavaCommand {
  /** With its own arguments. */
  readonly words: readonly [program: string, ...args: string[]]
  /** Where its files lie on this machine. */
  readonly rootFolder: string
}

/**
 * Archives what all tools load, so that they start in two thirds of the time: `archive`, a path as Java sees it. A virtual machine
 * that another one follows does without.
 */
export async function archiveClasses(folders: ToolFolders, archive: string, java: JavaCommand): Promise<void> {
  const [program, ...words] = java.words
  const list = `${archive}.list`
  const listing = [...toolJvmFlags, `-XX:DumpLoadedClassList=${list}`]
  await runProgramOk(program, [...words, ...javaArgs(folders, 'load-classes', Object.values(toolClasses), listing)])
  const dumping = ['-Xshare:dump', `-XX:SharedClassListFile=${list}`, `-XX:SharedArchiveFile=${archive}`]
  await runProgramOk(program, [...words, ...toolJvmFlags, ...dumping, '-cp', join(folders.jars, '*')])
  rmSync(join(java.rootFolder, list))
}

/** Makes this machine's archive once; resolves with it. */
async function classArchive(folders: ToolFolders): Promise<string> {
  const archive = `${folders.classes}.jsa`
  if (existsSync(archive)) return archive
  const part = `${archive}.part-${process.pid}`
  await archiveClasses(folders, part, { words: ['java'], rootFolder: '/' })
  renameSync(part, archive)
  return archive
}

export class KafkaTools {
  readonly folders: ToolFolders

  private constructor(folders: ToolFolders) {
    this.folders = folders
  }

  /** The folder with the jars. */
  get libFolder(): string {
    return this.folders.jars
  }

  /** Fetches and compiles what is missing first. */
  static async open(): Promise<KafkaTools> {
    requireProgram('java', "Java 17 or newer runs Kafka's tools", ['-version'])
    const kafkaFolder = await installKafka()
    const classes = await compileJavaPrograms(kafkaFolder)
    const log4jConfig = join(e2eFolder, 'kafka', 'log4j2-tools.properties')
    const folders = { jars: join(kafkaFolder, 'lib'), classes, log4jConfig }
    return new KafkaTools({ ...folders, classArchive: await classArchive(folders) })
  }

  /** Arguments for `java` that run a tool. */
  javaArgs(tool: ToolName, args: readonly string[], jvmFlags: readonly string[] = []): string[] {
    return javaArgs(this.folders, tool, args, jvmFlags)
  }

  /** Runs a tool to its end, whatever its status. */
  run(tool: ToolName, args: readonly string[], options: ProgramOptions = {}): Promise<ProgramResult> {
    return runProgram('java', this.javaArgs(tool, args), options)
  }

  /** As {@link run}; a status other than 0 throws. */
  async runOk(tool: ToolName, args: readonly string[], options: ProgramOptions = {}): Promise<ProgramResult> {
    const result = await this.run(tool, args, options)
    if (result.status !== 0) throw new Error(describeFailure(tool, args, result))
    return result
  }

  /** Starts a tool that lives on. */
  start(tool: ToolName, args: readonly string[], onLine: (line: string) => void): LongProcess {
    return new LongProcess('java', this.javaArgs(tool, args), { onLine })
  }
}
