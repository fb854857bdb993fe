import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runProgramOk, type LongProcessOptions } from '../../../common/testing/process.ts'

const ROOT = join(import.meta.dirname, '../../..')
const IN_CHECKOUT = 'npm run -s ottla --'

/** Runs the README's first commands against an empty broker: word for word, or with an installed `program` in place of npm. */
export async function assertReadmeCommands(
  address: string,
  { cwd = ROOT, env }: LongProcessOptions,
  program?: readonly string[],
): Promise<void> {
  const blocks = readFileSync(join(ROOT, 'README.md'), 'utf8').split(/^```\w*$/m)
  const block = blocks.find((each) => each.includes(`\n${IN_CHECKOUT} `)) ?? assert.fail('the README has no commands')
  const script = program ? block.replaceAll(IN_CHECKOUT, '"$@"') : block
  const { stdout } = await runProgramOk('bash', ['-eo', 'pipefail', '-c', script, 'bash', ...(program ?? [])], {
    cwd,
    env: { ...env, OTTLA_BOOTSTRAP_SERVER: address, OTTLA_COMMAND_CONFIG: '' },
  })
  assert.equal(stdout, 'Created topic orders with 3 partitions.\nProduced 1 record to orders.\nhello\n')
}
