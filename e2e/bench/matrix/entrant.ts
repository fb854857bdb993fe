/** A contestant in the matrix. Records its failures, and is redeployed after a crash or a hang so that the run goes on. */
import { deploy, type Deployment } from '../deployment.ts'
import { residentBytesOf } from '../machine.ts'
import type { ContestantName } from '../options.ts'
import type { BenchContext } from '../parts.ts'
import type { Cell } from './cells.ts'
import { warmUp } from './warm-up.ts'
import { type Sample, type SampleOptions, SampleTimeoutError, Workload } from './workload.ts'

const MAX_FAILURES_PER_CELL = 2

export class Entrant {
  readonly name: ContestantName
  readonly #context: BenchContext
  #deployment: Deployment | undefined
  #workload: Workload | undefined
  #failures = 0

  constructor(name: ContestantName, context: BenchContext) {
    this.name = name
    this.#context = context
  }

  get pids(): readonly number[] {
    return this.#deployment?.pids ?? []
  }

  /** Deploys and warms up first, if it is not running. */
  async beginCell(cell: Cell): Promise<void> {
    const { clients, options, file } = this.#context
    if (this.#deployment === undefined) {
      await this.#attempt(`warm-up for ${cell.id}`, async () => {
        this.#deployment = await deploy(this.name, cell, this.#context)
        file.results.warmUps.push(await warmUp(this.#deployment, clients, options.quick))
      })
    }
    this.#workload = this.#deployment && new Workload(cell, this.#deployment, clients)
    this.#failures = 0
  }

  /** Undefined if the sample failed, or if the contestant has dropped out of this cell. */
  async sample(what: string, options: SampleOptions): Promise<Sample | undefined> {
    if (this.#failures >= MAX_FAILURES_PER_CELL) return undefined
    const sample = await this.#attempt(what, async () => await this.#workload?.sample(options))
    if (sample === undefined) await this.deleteTopic()
    return sample
  }

  async deleteTopic(): Promise<void> {
    await this.#attempt('topic deletion', async () => await this.#workload?.clear())
  }

  async end(): Promise<void> {
    const deployment = this.#deployment
    this.#deployment = this.#workload = undefined
    await this.#context.file.attempt(`shutdown, ${this.name}`, async () => await deployment?.end())
  }

  #attempt<T>(what: string, step: () => Promise<T>): Promise<T | undefined> {
    return this.#context.file.attempt(`${what}, ${this.name}`, async () => {
      try {
        return await step()
      } catch (error) {
        this.#failures++
        const isHung = error instanceof SampleTimeoutError
        if (isHung) await this.#context.clients.stop()
        if (isHung || this.pids.some((pid) => residentBytesOf([pid]) === 0)) await this.end()
        throw error
      }
    })
  }
}
