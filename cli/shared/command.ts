/** How a command declares itself. Its parsing, help, completion and reference page all follow from that. */
import { Arguments, type Options } from './arguments.ts'
import { linesText } from './text-table.ts'

/** The command ran to its end, but left out or could not check something, which it has named. */
export const EXIT_INCOMPLETE = 3

export interface Result {
  readonly json?: object | null
  /** By default, the JSON is one line. */
  readonly jsonIndent?: number
  readonly text?: string
  readonly exitCode?: number
}

export interface Action<Input = Arguments> {
  /** Such as `MIRROR [TOPIC...]`. Brackets mark what is optional, dots what may be repeated, and bars a choice of words. */
  readonly operands?: string
  readonly summary: string
  readonly options?: Options
  /** More options, by their heading in the help. */
  readonly sections?: Readonly<Record<string, Options>>
  /** Errors: UsageError, CommandFailure. */
  readonly run: (input: Input) => Promise<Result> | Result
}

/** A command whose first word chooses an action, such as `topic list`. */
export interface ActionGroup {
  readonly actions: Readonly<Record<string, Action>>
  /** Of all its actions. */
  readonly options?: Options
}

/** `notes` end its help. */
export type Command = (Action | ActionGroup) & { readonly notes?: string }

export type CommandTable = Readonly<Record<string, { readonly summary: string; readonly load: () => Promise<Command> }>>

export const GLOBAL_OPTIONS: Options = {
  '-o, --output text|json': 'default: text; with json, progress goes to standard error',
  '--json': 'the same as -o json',
  '-h, --help': "the command's actions and options",
}

/** Takes no inherited property, such as `constructor`, for a word of the user. */
export function lookUp<T>(table: Readonly<Record<string, T>>, word = ''): T | undefined {
  return Object.hasOwn(table, word) ? table[word] : undefined
}

export function optionsOf(command: Command, action: Action): Options {
  const all = [action.options, ...Object.values(action.sections ?? {}), command.options, GLOBAL_OPTIONS]
  return Object.fromEntries(all.flatMap((options) => Object.entries(options ?? {})))
}

/** Errors: UsageError. It quotes no operand, which could be a password. */
export function parseArguments(title: string, command: Command, action: Action, words: readonly string[]): Arguments {
  const args = new Arguments(title, optionsOf(command, action), words)
  const { operands: form = '' } = action
  const wordCount = (text: string): number => text.match(/\S+/g)?.length ?? 0
  const min = wordCount(form.replace(/\[.*/, ''))
  const max = /\w\.\.\./.test(form) ? Infinity : wordCount(form)
  if (args.operands.length > max) throw args.error(`expected only ${form || 'options'}`)
  if (args.operands.length < min || args.operands.includes('')) throw args.error(`expected ${form}`)
  return args
}

/** With JSON, standard output holds only the result. */
export function progressPrinter({ isJson }: Arguments): (line: string) => void {
  return (line) => void (isJson ? process.stderr : process.stdout).write(linesText([line]))
}
