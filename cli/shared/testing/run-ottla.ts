/** Runs the program in the test's process, one command at a time. Command lines are split at spaces. */
import assert from 'node:assert/strict'
import { PassThrough, Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { mock } from 'node:test'
import { runProgram } from '../../program.ts'

interface Outcome {
  readonly exitCode: number
  readonly bytes: Buffer
  readonly stdout: string
  readonly stderr: string
}

type Input = string | Buffer

export class Ottla {
  readonly #flags: readonly string[]

  /** `flags` are added to every command. */
  constructor(...flags: string[]) {
    this.#flags = flags
  }

  async run(line: string, input: Input = ''): Promise<Outcome> {
    const streams = { stdin: Readable.from([Buffer.from(input)]), stdout: new PassThrough(), stderr: new PassThrough() }
    const written = Promise.all([buffer(streams.stdout), text(streams.stderr)])
    const mocks = (['stdin', 'stdout', 'stderr'] as const).map((name) =>
      mock.getter(process, name, () => streams[name]),
    )
    const exitCode = await runProgram([...line.split(' '), ...this.#flags]).finally(() => {
      for (const each of mocks) each.mock.restore()
      streams.stdout.end()
      streams.stderr.end()
    })
    const [bytes, stderr] = await written
    return { exitCode, bytes, stdout: bytes.toString(), stderr }
  }

  /** Resolves with its standard output. */
  async exits(expected: number, line: string, message: RegExp, input?: Input): Promise<string> {
    const { exitCode, stdout, stderr } = await this.run(line, input)
    assert.match(stderr, message)
    assert.equal(exitCode, expected, `${line}: ${stderr}`)
    return stdout
  }

  /** It must succeed, without a warning. */
  text(line: string, input?: Input): Promise<string> {
    return this.exits(0, line, /^$/, input)
  }

  async json(line: string): Promise<unknown> {
    return JSON.parse(await this.text(`${line} --json`))
  }
}
