/**
 * Decodes in a child process, one job at a time. A worker thread would not do: when its heap is full, V8 can abort the
 * whole process. The child has a small heap, no environment, no output, and cannot turn strings into code.
 *
 * A schema or record that exceeds the time or memory limit ends only the child. It is remembered, and not tried again
 * for a while. The child starts with the first job and ends when idle.
 */
import { fork, type ChildProcess } from 'node:child_process'
import { hash } from 'node:crypto'
import pLimit from 'p-limit'
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import { siblingModule } from '../../../common/sibling-module.ts'
import type { TimerHandle, Timers } from '../../../common/timers.ts'
import { within } from '../../../common/within.ts'
import type { Job, Outcome, Wanted } from './decode-jobs.ts'
import { ExpiringCache } from './expiring-cache.ts'
import type { StoredSchema } from './schema-store.ts'
import type { Failure } from './schema.ts'

export interface DecoderChild {
  /** Without a job, waits for the start. Undefined if the child has ended. */
  request(job?: Job): Promise<Outcome[] | undefined>
  isAlive(): boolean
  kill(): void
}

export interface DecoderDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly heapBytes: number
  readonly startChild?: () => DecoderChild
}

const START_MS = 20_000
const JOB_MS = 2000
/** Beyond a request's deadline. Otherwise a slow machine would meet the same record anew in every request. */
const POISON_SEARCH_MS = 10_000
const IDLE_MS = 30_000
/** Of schema text in one child. It is replaced then, so that they do not fill its heap. */
const MAX_LOADED_LENGTH = 512 * 1024
const POISON_MS = 10 * 60_000
const MAX_POISONS = 1000

export const OUT_OF_TIME: Failure = { error: 'The time for decoding in this request ran out' }
const NOT_STARTED: Failure = { error: 'The decoder process did not start' }
const POISON_SCHEMA: Failure = { error: 'Parsing the schema takes too much time or memory' }
const POISON_RECORD: Failure = { error: 'Decoding takes too much time or memory' }

export class DecoderProcess {
  readonly #dependencies: DecoderDependencies
  readonly #oneAtATime = pLimit(1)
  /** Keys of schemas, and of payloads with their schemas. */
  readonly #poisons: ExpiringCache<true>
  /** The length of each schema that the child has. */
  readonly #loaded = new Map<string, number>()
  #child: DecoderChild | undefined
  #idleTimer: TimerHandle | undefined
  #isClosed = false

  constructor(dependencies: DecoderDependencies) {
    this.#dependencies = dependencies
    this.#poisons = new ExpiringCache(dependencies.clock, MAX_POISONS)
  }

  /** One outcome for each payload. After `deadlineMs`, only the search for a poison record goes on. */
  decode(schema: StoredSchema, payloads: readonly Buffer[], wanted: Wanted, deadlineMs: number): Promise<Outcome[]> {
    return this.#oneAtATime(async () => {
      this.#idleTimer?.cancel()
      try {
        return await this.#decode(schema, payloads, wanted, deadlineMs)
      } finally {
        if (this.#child !== undefined) this.#idleTimer = this.#dependencies.timers.schedule(IDLE_MS, () => this.#stop())
      }
    })
  }

  close(): void {
    this.#isClosed = true
    this.#idleTimer?.cancel()
    this.#stop()
  }

  async #decode(
    schema: StoredSchema,
    payloads: readonly Buffer[],
    wanted: Wanted,
    deadlineMs: number,
  ): Promise<Outcome[]> {
    const keyOf = (payload: Buffer): string => `${schema.key} ${hash('sha256', payload)}`
    // Payloads are hashed only for a schema that has had a poison record.
    const suspectKey = `${schema.key} records`
    const isPoison = (payload: Buffer): boolean => this.#poisons.has(suspectKey) && this.#poisons.has(keyOf(payload))
    const poisons = new Set(payloads.filter(isPoison))
    const clean = payloads.filter((payload) => !poisons.has(payload))
    const outcomes: Outcome[] = []
    let isSearchingForPoison = false
    let failure: Failure | undefined
    while (outcomes.length < clean.length) {
      const endMs = deadlineMs + (isSearchingForPoison ? POISON_SEARCH_MS : 0)
      failure = this.#dependencies.clock.monotonicMs() < endMs ? await this.#load(schema) : OUT_OF_TIME
      if (failure !== undefined) break
      const next: Buffer[] = clean.slice(outcomes.length, isSearchingForPoison ? outcomes.length + 1 : undefined)
      const answered = await this.#request(JOB_MS, { schemaKey: schema.key, payloads: next, wanted })
      if (answered !== undefined) outcomes.push(...answered)
      else if (next.length > 1) isSearchingForPoison = true
      else {
        for (const key of [suspectKey, ...next.map(keyOf)]) this.#poisons.set(key, true, POISON_MS)
        outcomes.push(POISON_RECORD)
      }
    }
    let index = 0
    return payloads.map((payload) =>
      poisons.has(payload) ? POISON_RECORD : (outcomes[index++] ?? failure ?? OUT_OF_TIME),
    )
  }

  async #load({ key, length, schema }: StoredSchema): Promise<Failure | undefined> {
    // Not the fault of the next job.
    if (this.#child?.isAlive() === false) this.#stop()
    if (this.#loaded.has(key)) return undefined
    if (this.#poisons.has(key)) return POISON_SCHEMA
    if (this.#loaded.values().reduce((sum, each) => sum + each, length) > MAX_LOADED_LENGTH) this.#stop()
    if (this.#isClosed) return NOT_STARTED
    if (this.#child === undefined) {
      this.#child = this.#dependencies.startChild?.() ?? forkChild(this.#dependencies)
      if ((await this.#request(START_MS)) === undefined) return NOT_STARTED
    }
    if (
      (await this.#request(JOB_MS, { schemaKey: key, schema, payloads: [], wanted: { maxBytes: 0 } })) === undefined
    ) {
      this.#poisons.set(key, true, POISON_MS)
      return POISON_SCHEMA
    }
    this.#loaded.set(key, length)
    return undefined
  }

  async #request(timeoutMs: number, job?: Job): Promise<Outcome[] | undefined> {
    const { timers, logger } = this.#dependencies
    const outcomes = this.#child && (await within(timers, timeoutMs, this.#child.request(job)))
    if (outcomes !== undefined || this.#isClosed) return outcomes
    logger.warn({ wasStarting: job === undefined }, "the console's decoder process ended or did not answer in time")
    this.#stop()
    return undefined
  }

  #stop(): void {
    this.#child?.kill()
    this.#child = undefined
    this.#loaded.clear()
  }
}

function forkChild({ heapBytes, logger }: DecoderDependencies): DecoderChild {
  const child: ChildProcess = fork(siblingModule('decoder-main', import.meta.url), {
    execArgv: [
      `--max-old-space-size=${Math.floor(heapBytes / 2 ** 20)}`,
      '--max-semi-space-size=2',
      '--disallow-code-generation-from-strings',
    ],
    env: {},
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    serialization: 'advanced',
  })
  let answer: ((outcomes: Outcome[] | undefined) => void) | undefined
  const end = (): void => answer?.(undefined)
  child.on('message', (outcomes) => answer?.(outcomes as Outcome[]))
  child.on('exit', end)
  child.on('error', (error) => {
    logger.warn({ err: error }, "the console's decoder process failed")
    end()
  })
  return {
    request: (job) =>
      new Promise((resolve) => {
        answer = resolve
        if (job !== undefined) child.send(job)
      }),
    isAlive: () => child.connected,
    kill: () => child.kill('SIGKILL'),
  }
}
