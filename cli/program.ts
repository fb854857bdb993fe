/** The commands of the `ottla` program, each loaded when it is asked for, and how what ends one becomes an exit code. */
import { fstatSync, writeFileSync } from 'node:fs'
import { isNoSpace } from '../common/disk.ts'
import { VERSION } from '../common/version.ts'
import { line } from './client/output.ts'
import { parseOptions, type Arguments, type Options } from './shared/arguments.ts'
import { lookUp, optionsOf, parseArguments, type Action, type CommandTable } from './shared/command.ts'
import { CommandFailure, UsageError } from './shared/errors.ts'

export const COMMANDS: CommandTable = {
  start: {
    summary: 'run brokers, controllers and their metadata store in one process',
    load: async () => (await import('./start/start.ts')).startCommand,
  },
  topic: {
    summary: 'list, describe, create, alter and delete topics; produce and consume records',
    load: async () => (await import('./topic/topic-command.ts')).topicCommand,
  },
  group: {
    summary: 'list and describe groups with their lag; reset their offsets, or delete them',
    load: async () => (await import('./group/group-command.ts')).groupCommand,
  },
  acl: {
    summary: 'list, add and delete ACLs',
    load: async () => (await import('./acl/acl-command.ts')).aclCommand,
  },
  user: {
    summary: 'list, add and delete users with a password',
    load: async () => (await import('./user/user-command.ts')).userCommand,
  },
  cluster: {
    summary: 'show the brokers, and what is wrong with the cluster',
    load: async () => (await import('./cluster/cluster-command.ts')).clusterCommand,
  },
  brokers: {
    summary: 'list the brokers with their leaders and replicas; stop or start one to try a failover',
    load: async () => (await import('./brokers/brokers-command.ts')).brokersCommand,
  },
  rebalance: {
    summary: "preview, run or cancel the moves that even out the brokers' disk use and traffic",
    load: async () => (await import('./rebalance/rebalance-command.ts')).rebalanceCommand,
  },
  health: {
    summary: 'exit with 0 if a broker is ready; for container health checks',
    load: async () => (await import('./health/health-command.ts')).healthCommand,
  },
  broker: {
    summary: 'run one broker of a cluster on Kubernetes, in its pod',
    load: async () => (await import('./broker/broker-command.ts')).brokerCommand,
  },
  operator: {
    summary: "run the operator, which reconciles Ottla's resources on Kubernetes",
    load: async () => (await import('./operator/operator-command.ts')).operatorCommand,
  },
  backup: {
    summary: 'save the resources and Secrets of Clusters on Kubernetes to a file or a bucket',
    load: async () => (await import('./backup/backup-command.ts')).backupCommand,
  },
  restore: {
    summary: "restore them from there, and reattach the brokers' volumes",
    load: async () => (await import('./backup/restore-command.ts')).restoreCommand,
  },
  bucket: {
    summary: 'upload everything to tiered storage now, or check what a restore from it would give back',
    load: async () => (await import('./bucket/bucket-command.ts')).bucketCommand,
  },
  mirror: {
    summary: 'show the progress of Mirrors, verify and promote their topics, and wait for their groups',
    load: async () => (await import('./mirror/mirror-command.ts')).mirrorCommand,
  },
  import: {
    summary: "convert a running Kafka's settings and users, or Strimzi's resources, to Ottla's",
    load: async () => (await import('./import/import-command.ts')).importCommand,
  },
  hook: {
    summary: 'what the Helm chart runs before an upgrade, and before it is uninstalled',
    load: async () => (await import('./hook/hook-command.ts')).hookCommand,
  },
  completion: {
    summary: 'print the completion script for bash, zsh or fish',
    load: async () => (await import('./completion/completion-command.ts')).completionCommand,
  },
}

/** Wrong usage, and anything else that the user has to change before another try makes sense. */
const EXIT_USAGE = 2
/** Nothing is wrong with the command: the same one may work later, for example once the disk has room. */
const EXIT_FAILURE = 1

const HELP_FLAGS = ['--help', '-h']

const VERSION_ACTION: Action = {
  summary: 'Prints the version.',
  run: () => Promise.resolve({ json: { version: VERSION }, text: `${VERSION}\n` }),
}

/** Resolves with the exit code. Errors: UsageError, CommandFailure. */
export async function runCommand([name, ...words]: readonly string[]): Promise<number> {
  if (name === undefined || name === 'help' || HELP_FLAGS.includes(name)) {
    const help = (await import('./shared/help.ts')).programHelp(COMMANDS)
    if (name === undefined) throw new UsageError(help)
    return print(help)
  }
  // The words that a completion script passes are another command's.
  if (name === 'completion' && words[0] === '--after') {
    const { candidates } = await import('./completion/candidates.ts')
    return print(`${(await candidates(COMMANDS, words.slice(1))).join('\n')}\n`)
  }
  const command = name === '--version' ? VERSION_ACTION : await lookUp(COMMANDS, name)?.load()
  if (command === undefined) throw new UsageError(`unknown command '${name}' (see ottla --help)`)
  const [verb, ...rest] = words
  const action = 'actions' in command ? lookUp(command.actions, verb) : command
  if (asksForHelp(words, action ? optionsOf(command, action) : {})) {
    const { commandHelp, GLOBAL_HELP } = await import('./shared/help.ts')
    return print(`${commandHelp(name, command, verb)}\n${GLOBAL_HELP}`)
  }
  if (!('actions' in command)) return await runAction(command, parseArguments(name, command, command, words))
  if (action === undefined)
    throw new UsageError(
      `expected an action first: ${Object.keys(command.actions).join(', ')} (see ottla ${name} --help)`,
    )
  return await runAction(action, parseArguments(`${name} ${verb}`, command, action, rest))
}

/** `-h VALUE` is meant as a host or a header, and `--key -h` as a value. Neither may succeed without doing the work. */
function asksForHelp(words: readonly string[], options: Options): boolean {
  const takesValue = (word?: string): boolean =>
    parseOptions(options).some(
      ({ name, short, placeholder }) =>
        placeholder !== undefined && (word === `--${name}` || (short !== undefined && word === `-${short}`)),
    )
  const own = words.includes('--') ? words.slice(0, words.indexOf('--')) : words
  return own.some(
    (word, at) =>
      (word === '--help' || (word === '-h' && (own[at + 1]?.startsWith('-') ?? true))) && !takesValue(own[at - 1]),
  )
}

async function runAction(action: Action, args: Arguments): Promise<number> {
  const { json, jsonIndent, text = '', exitCode = 0 } = await action.run(args)
  if (!args.isJson) print(text)
  else if (json !== undefined) print(JSON.stringify(json, null, jsonIndent).split('\n').map(line).join(''))
  return exitCode
}

function print(text: string): 0 {
  if (text !== '') process.stdout.write(text)
  return 0
}

/** Ends the process when a write to standard output fails. */
export function checkOutput(): void {
  // Node ignores a short write to a file, which is how a full disk cuts off the last one.
  if (fstatSync(1).isFile()) {
    process.stdout._write = (bytes: Buffer, _encoding, done) => {
      try {
        writeFileSync(1, bytes)
      } catch (error) {
        done(error as Error)
        return
      }
      done()
    }
  }
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // A reader such as `head` may leave early; if it failed, its own exit code says so.
    if (error.code === 'EPIPE') return
    process.stderr.write(`ottla: cannot write the output: ${error.message}\n`)
    process.exit(EXIT_FAILURE)
  })
}

/** Runs the command that `args` name; resolves with the exit code. */
export async function runProgram(args: readonly string[]): Promise<number> {
  try {
    return await runCommand(args)
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof CommandFailure)) throw error
    process.stderr.write(`ottla: ${error.message}\n`)
    return exitCodeOf(error)
  }
}

export function exitCodeOf(error: UsageError | CommandFailure): number {
  return error instanceof CommandFailure || isNoSpace(error) ? EXIT_FAILURE : EXIT_USAGE
}
