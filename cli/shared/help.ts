/** The help texts, from the commands' declarations. */
import type { Options } from './arguments.ts'
import { GLOBAL_OPTIONS, lookUp, type Action, type Command, type CommandTable } from './command.ts'

const FORM_WIDTH = 32
/** A line of a description. With the form before it, it fills 120 columns. */
const DESCRIPTION_LINE = /\S.{0,83}(?= |$)|\S+/g

export const GLOBAL_HELP = `Options of every command:\n${optionList(GLOBAL_OPTIONS)}`

export function programHelp(commands: CommandTable): string {
  const list = Object.entries(commands).map(([name, { summary }]) => `  ${name.padEnd(10)} ${summary}\n`)
  return `Usage: ottla COMMAND [options]
       ottla --version

Commands:
${list.join('')}
${GLOBAL_HELP}
The manual that messages point to is the docs directory of the checkout, or of the npm package (node_modules/ottla).
`
}

/** Of one action if `verb` names one, and otherwise of all. */
export function commandHelp(name: string, command: Command, verb?: string): string {
  const notes = command.notes ? `\n${command.notes}\n` : ''
  if (!('actions' in command)) return `Usage: ${actionHelp(name, command)}${notes}`
  const chosen = lookUp(command.actions, verb)
  const parts = Object.entries(command.actions)
    .filter(([, action]) => action === (chosen ?? action))
    .map(([word, action]) => actionHelp(`${name} ${word}`, action))
  if (command.options) parts.push(`Common options:\n${optionList(command.options)}`)
  return `Usage:\n\n${parts.join('\n')}${notes}`
}

function actionHelp(title: string, { operands, summary, options = {}, sections = {} }: Action): string {
  return [
    `ottla ${title}${operands ? ` ${operands}` : ''}\n${summary.replace(/^ */gm, '  ')}\n${optionList(options)}`,
    ...Object.entries(sections).map(([heading, more]) => `${heading}:\n${optionList(more)}`),
  ].join('\n')
}

export function optionList(options: Options): string {
  return Object.entries(options)
    .flatMap(([form, about]) =>
      (about.match(DESCRIPTION_LINE) ?? ['']).map(
        (text, at) => `  ${(at === 0 ? form : '').padEnd(FORM_WIDTH)}  ${text}\n`,
      ),
    )
    .join('')
}
