/** The program `ottla`, pointed at one cluster. Command lines are split at spaces. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { LongProcess, runProgram, type ProgramResult } from '../../common/testing/process.ts'
import { rootFolder } from '../lib/paths.ts'
import { defer } from '../mirroring/hooks.ts'

const MAIN = join(rootFolder, 'cli/main.ts')

export class Cli {
  readonly #env: Record<string, string>

  constructor(bootstrap: string, configFile = '') {
    this.#env = { OTTLA_BOOTSTRAP_SERVER: bootstrap, OTTLA_COMMAND_CONFIG: configFile }
  }

  run(line: string, input = ''): Promise<ProgramResult> {
    return runProgram(process.execPath, [MAIN, ...line.split(' ')], { env: this.#env, input })
  }

  async text(line: string, input?: string): Promise<string> {
    const { status, stdout, stderr } = await this.run(line, input)
    assert.equal(status, 0, `${line}: ${stderr}`)
    return stdout
  }

  async json(line: string): Promise<unknown> {
    return JSON.parse(await this.text(`${line} -o json`))
  }

  /** Resolves with its standard output. */
  async fails(line: string, exitCode: number, message: RegExp, input?: string): Promise<string> {
    const { status, stdout, stderr } = await this.run(line, input)
    assert.match(stderr, message)
    assert.doesNotMatch(stderr, /\n +at /)
    assert.equal(status, exitCode, stderr)
    return stdout
  }

  /** Collects its output in `lines`, and ends with the test. */
  start(line: string, lines: string[] = []): LongProcess {
    const child = new LongProcess(process.execPath, [MAIN, ...line.split(' ')], {
      env: this.#env,
      onLine: (each) => lines.push(each),
    })
    defer(async () => {
      await child.stop(1000)
    })
    return child
  }

  async bash(script: string): Promise<string> {
    const program = `set -eo pipefail; ottla() { '${process.execPath}' '${MAIN}' "$@"; }\n${script}`
    const { status, stdout, stderr } = await runProgram('bash', ['-c', program], { env: this.#env, cwd: rootFolder })
    assert.equal(status, 0, stderr)
    return stdout
  }

  /** Runs on a pseudo-terminal, and returns what that shows. */
  async typed(line: string, input: string): Promise<string> {
    const args = ['-qec', `'${process.execPath}' '${MAIN}' ${line}`, '/dev/null']
    return (await runProgram('script', args, { env: this.#env, input })).stdout
  }
}

export function numbers(count: number): string[] {
  return Array.from({ length: count }, (_, index) => String(index))
}
