/** The reference of the `ottla` program: the help of each command that `ottla --help` lists. */
import { CLIENT_OPTIONS } from '../../cli/client/client-settings.ts'
import { CONFIRM_OPTIONS } from '../../cli/client/confirm.ts'
import { COMMANDS } from '../../cli/program.ts'
import { BUCKET_OPTIONS } from '../../cli/shared/bucket-options.ts'
import { commandHelp, optionList, programHelp } from '../../cli/shared/help.ts'
import { page } from './markdown.ts'

/** The page lists these once. */
const SHARED = Object.entries({
  'Client options': optionList(CLIENT_OPTIONS),
  'Confirmation options': optionList(CONFIRM_OPTIONS),
  'Bucket options': optionList(BUCKET_OPTIONS),
})

function shortened(help: string): string {
  return SHARED.reduce((text, [title, list]) => text.replaceAll(list, `  [${title}]\n`), help)
}

function block(help: string): string {
  return `\`\`\`text\n${help}\`\`\``
}

export async function cliReference(): Promise<string> {
  const sections = await Promise.all(
    Object.entries(COMMANDS).map(
      async ([name, { load }]) => `## ottla ${name}\n\n${block(shortened(commandHelp(name, await load())))}`,
    ),
  )
  return page('Command line', "the commands' --help", [
    '[Install the command](../start/standalone.md#install-the-command), or run `npm run -s ottla -- COMMAND` in a checkout.\n' +
      'Exit code 2 means that you need to change the command or its input, 1 that the same command may work later, and 3 that it left something out.',
    block(programHelp(COMMANDS)),
    ...SHARED.map(([title, list]) => `## ${title}\n\n${block(list)}`),
    ...sections,
  ])
}
