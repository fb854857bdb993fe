/** Questions on the terminal, and the preview and confirmation of a destructive change. */
import type { Options } from '../shared/arguments.ts'
import type { Result } from '../shared/command.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import type { Invocation } from './actions.ts'
import { someOf, warn } from './output.ts'

export const CONFIRM_OPTIONS: Options = {
  '--dry-run': 'only show what would change',
  '-y, --yes': 'do not ask for confirmation',
}

interface Change {
  readonly json: object
  readonly preview: string
  /** Undefined if nothing can be lost. */
  readonly question: string | undefined
  readonly apply: () => Promise<void>
}

export async function confirmed({ args }: Invocation, { json, preview, question, apply }: Change): Promise<Result> {
  if (!args.isJson) process.stdout.write(preview)
  if (args.has('dry-run')) return { json: { ...json, applied: false }, text: 'Nothing was changed.\n' }
  if (question !== undefined && !args.has('yes')) {
    if (!process.stdin.isTTY)
      throw new UsageError('nothing was changed: there is no terminal to confirm on, so add --yes')
    if (args.isJson || !process.stdout.isTTY) process.stderr.write(preview)
    if (!/^y(es)?$/i.test((await ask(`${question} [y/N] `)).trim())) throw new CommandFailure('nothing was changed')
  }
  await apply()
  return { json: { ...json, applied: true }, text: 'Done.\n' }
}

/** Stops at the first failure, and names what was changed before it. */
export async function applyInTurn<T>(
  items: readonly T[],
  nameOf: (item: T) => string,
  apply: (item: T) => Promise<void>,
): Promise<void> {
  for (const [index, item] of items.entries()) {
    await apply(item).catch((error: unknown) => {
      if (index > 0) warn(`the change was applied only to ${someOf(items.slice(0, index).map(nameOf))}`)
      throw error
    })
  }
}

/** Ctrl-D gives an empty answer. */
export async function ask(prompt: string, { isSecret = false } = {}): Promise<string> {
  const { createInterface } = await import('node:readline')
  // In terminal mode readline does the echoing, and here it has no output.
  const lines = createInterface({ input: process.stdin, terminal: isSecret })
  process.stderr.write(prompt)
  const answer = await new Promise<string>((resolve) => lines.once('line', resolve).once('close', () => resolve('')))
  lines.close()
  if (isSecret) process.stderr.write('\n')
  return answer
}
