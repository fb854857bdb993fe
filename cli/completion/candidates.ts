import { spawnSync } from 'node:child_process'
import { parseOptions } from '../shared/arguments.ts'
import { lookUp, optionsOf, type CommandTable } from '../shared/command.ts'

/** What may follow `words`. `outputOf` runs the program, to list topics or groups. */
export async function candidates(
  commands: CommandTable,
  words: readonly string[],
  outputOf: (args: readonly string[]) => string = quietOutputOf,
): Promise<string[]> {
  const [name, verb] = words
  if (name === undefined) return [...Object.keys(commands), '--version', '--help']
  const command = await lookUp(commands, name)?.load()
  if (command === undefined) return []
  if ('actions' in command && verb === undefined) return Object.keys(command.actions)
  const action = 'actions' in command ? lookUp(command.actions, verb) : command
  if (action === undefined) return []
  const valuesOf = (placeholder = ''): string[] => {
    const kind = /^(TOPIC|GROUP)\b/.exec(placeholder)?.[1]?.toLowerCase()
    if (kind === undefined) return /\w+(\|\w+)+/.exec(placeholder)?.[0].split('|') ?? []
    const json = outputOf([kind, 'list', ...connectionIn(words), '--timeout', '5', '--json'])
    // Shells expand what they are offered, and any client can name a group.
    return json.match(/(?<=\{"(?:name|groupId)":")\w[\w.-]*(?=")/g) ?? []
  }
  const options = parseOptions(optionsOf(command, action))
  const last = options.find((each) => [`--${each.name}`, each.short && `-${each.short}`].includes(words.at(-1)))
  if (last?.placeholder !== undefined) return valuesOf(last.placeholder)
  const operands = verb === 'create' ? [] : valuesOf(action.operands)
  return [...operands, ...options.map((each) => `--${each.name}`)]
}

function connectionIn(words: readonly string[]): string[] {
  return words.flatMap((word, at) =>
    /^(-b|--bootstrap-server|--command-config)(=|$)/.test(word)
      ? words.slice(at, at + (word.includes('=') ? 1 : 2))
      : [],
  )
}

/** A message would garble the line that is being typed. */
function quietOutputOf(args: readonly string[]): string {
  const { error, stdout } = spawnSync(process.execPath, [process.argv[1] ?? '', ...args], {
    encoding: 'utf8',
    timeout: 10_000,
    maxBuffer: 2 ** 25,
  })
  return error ? '' : stdout
}
