/**
 * Kafka or Ottla in the matrix. One deployment serves both flush policies, which are topic configs, so it warms up once.
 * Records its failures, and is redeployed after a crash or a hang so that the run goes on.
 */
import { deploy, type Deployment } from '../deployment.ts'
import type { BrokerKind } from '../../lib/broker.ts'
import { residentBytesOf } from '../machine.ts'
import type { ContestantName } from '../options.ts'
import type { BenchContext } from '../parts.ts'
import type { Cell } from './cells.ts'
import { warmUp } from './warm-up.ts'
import { type Sample, type SampleOptions, SampleTimeoutError, Workload } from './workload.ts'

const MAX_FAILURES_PER_CELL = 3

export class Entrant {
  readonly kind: BrokerKind
  readonly #context: BenchContext
  readonly #workloads = new Map<ContestantName, Workload>()
  #deployment: Deployment | undefined
  #failures = 0

  constructor(kind: BrokerKind, context: BenchContext) {
    this.kind = kind
    this.#context = context
  }

  get pids(): readonly number[] {
    return this.#deployment?.pids ?? []
  }

  /** Deploys and warms up, if it is not running. */
  async beginCell(cell: Cell): Promise<void> {
    const { clients, options, file } = this.#context
    this.#failures = 0
    if (this.#deployment !== undefined) return
    await this.#attempt(`${cell.id}, warm-up of ${this.kind}`, async () => {
      this.#deployment = await deploy(this.kind === 'kafka' ? 'kafka' : 'ottla-fsync', cell, this.#context)
      file.results.warmUps.push(await warmUp(this.#deployment, clients, options.quick))
    })
  }

  /** Undefined if the sample failed, or if this broker has dropped out of the cell. */
  async sample(cell: Cell, name: ContestantName, options: SampleOptions): Promise<Sample | undefined> {
    if (this.#deployment === undefined || this.#failures >= MAX_FAILURES_PER_CELL) return undefined
    const workload = this.#workloads.get(name) ?? new Workload(cell, this.#deployment, this.#context.clients, name)
    this.#workloads.set(name, workload)
    const sample = await this.#attempt(`${cell.id}, ${name}`, () => workload.sample(options))
    if (sample === undefined || cell.kind === 'sustained') await this.deleteTopics(cell)
    return sample
  }

  async deleteTopics(cell: Cell): Promise<void> {
    for (const [name, workload] of this.#workloads) {
      await this.#attempt(`${cell.id}, topic deletion, ${name}`, () => workload.clear())
    }
    this.#workloads.clear()
  }

  async end(): Promise<void> {
    const deployment = this.#deployment
    this.#deployment = undefined
    this.#workloads.clear()
    await this.#context.file.attempt(`shutdown, ${this.kind}`, async () => await deployment?.end())
  }

  #attempt<T>(what: string, step: () => Promise<T>): Promise<T | undefined> {
    return this.#context.file.attempt(what, async () => {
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
