/** Runs an action of a command that speaks the Kafka protocol, such as `topic list`: its connection and its errors. */
import { SourceError } from '../../broker/peers/source-error.ts'
import { ErrorCode, errorInfo, KafkaError } from '../../broker/protocol/error-codes.ts'
import type { Arguments, Options } from '../shared/arguments.ts'
import { EXIT_INCOMPLETE, type Action, type Command, type Result } from '../shared/command.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { Client, isRetriable } from './client.ts'
import { CLIENT_OPTIONS, clientSettings } from './client-settings.ts'
import type { ClientSettings } from './connection.ts'
import { printable } from './output.ts'

export interface Invocation {
  readonly args: Arguments
  /** The first operand, if the action has any. */
  readonly name: string
  readonly client: Client
  readonly settings: ClientSettings
}

export type ClientAction = Action<Invocation>

const MAY_PASS: readonly number[] = [
  ErrorCode.UNKNOWN_SERVER_ERROR,
  ErrorCode.NON_EMPTY_GROUP,
  ErrorCode.UNKNOWN_MEMBER_ID,
]

/** `options`: of all its actions. */
export function clientCommand(declared: Readonly<Record<string, ClientAction>>, options?: Options): Command {
  const actions: Record<string, Action> = {}
  for (const [verb, action] of Object.entries(declared))
    actions[verb] = { ...action, run: (args) => withClient(args, action.run) }
  return { actions, options: { ...options, ...CLIENT_OPTIONS }, notes: 'See also docs/use/commands.md.' }
}

/** The action must declare {@link CLIENT_OPTIONS}. */
export async function withClient(args: Arguments, run: ClientAction['run']): Promise<Result> {
  const settings = await clientSettings(args, process.env)
  const client = new Client(settings)
  try {
    const result = await run({ args, name: args.operands[0] ?? '', client, settings })
    return client.isIncomplete && !result.exitCode ? { ...result, exitCode: EXIT_INCOMPLETE } : result
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof SourceError)) throw error
    const mayPass = isRetriable(error) || (error instanceof KafkaError && MAY_PASS.includes(error.code))
    const isDenied = error instanceof KafkaError && errorInfo(error.code).name.endsWith('AUTHORIZATION_FAILED')
    const { tls, login } = settings.security
    const advice = isDenied && !tls && !login ? '; the command did not log in: see --command-config' : ''
    throw new (mayPass ? CommandFailure : UsageError)(printable(error.message) + advice, { cause: error })
  } finally {
    client.close()
  }
}
