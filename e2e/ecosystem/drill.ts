/**
 * The faults that every system goes through while its input keeps arriving. Each broker is killed in turn, so every leader
 * and coordinator moves, and the job must process new input before that broker returns. The worker dies with the last ones.
 */
import assert from 'node:assert/strict'
import { sleep } from '../../common/testing/wait.ts'
import type { Worker } from './worker.ts'
import type { World } from './world.ts'

const BATCH_INTERVAL_MS = 300
const BATCH_SIZE = 6

export interface Job {
  readonly worker: Worker
  /** Writes the input with these ids, which count up from 0. */
  readonly write: (ids: readonly number[]) => Promise<unknown>
  /** The lines that this input adds to the output. No two lines of a job are equal. */
  readonly expected: (id: number) => readonly string[]
  /** All output so far, in any order. */
  readonly output: () => Promise<readonly string[]>
  /** The worker is killed once for each, when it resolves. Default: once, at an arbitrary moment. */
  readonly killMoments?: readonly (() => Promise<void>)[]
}

/** Writes batches in the background. */
class Input {
  /** Includes the batch in flight. */
  count = 0
  #isStopped = false
  #failure: Error | undefined
  readonly #done: Promise<void>

  constructor(job: Job) {
    this.#done = this.#run(job).catch((cause: unknown) => {
      this.#failure = new Error(`writing the input failed: ${String(cause)}`, { cause })
    })
  }

  throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure
  }

  stop(): Promise<void> {
    this.#isStopped = true
    return this.#done
  }

  async #run(job: Job): Promise<void> {
    while (!this.#isStopped) {
      await job.write(Array.from({ length: BATCH_SIZE }, () => this.count++))
      await sleep(BATCH_INTERVAL_MS)
    }
  }
}

export async function drill(world: World, job: Job): Promise<void> {
  const { client, cluster } = world
  const input = new Input(job)
  world.defer(() => input.stop())
  world.healthChecks.push(() => input.throwIfFailed())
  const expected = (count: number): string[] => Array.from({ length: count }, (_, id) => job.expected(id)).flat()
  const untilProcessed = (count: number, when: string): Promise<void> =>
    world.until(`the output of ${count} inputs ${when}`, async () => {
      const output = await job.output()
      const allowed = new Set(expected(input.count))
      const surplus = output.filter((line) => !allowed.delete(line))
      assert.deepEqual(surplus, [], `duplicate or wrong output ${when}`)
      return new Set(expected(count)).isSubsetOf(new Set(output))
    })

  await untilProcessed(input.count, 'before any fault')
  const { killMoments = [() => Promise.resolve()] } = job
  for (const [id, broker] of cluster.brokers.entries()) {
    const killMoment = killMoments.at(id - cluster.brokers.length)
    if (killMoment !== undefined) {
      await killMoment()
      await job.worker.kill()
      job.worker.start()
    }
    assert.ok(
      cluster.brokers.every(({ isRunning }) => isRunning),
      'a broker exited',
    )
    await broker.kill()
    await untilProcessed(input.count + BATCH_SIZE, `without ${broker.name}`)
    await broker.start()
    await world.until(`${broker.name} to be in sync`, () => client.isFullyReplicated())
  }

  await input.stop()
  await untilProcessed(input.count, 'at the end')
  await untilTransactionsEnd(world)
  assert.deepEqual((await job.output()).toSorted(), expected(input.count).toSorted())
  for (const [topic, seen] of client.followed) {
    assert.deepEqual(
      (await client.read(topic)).toSorted(),
      seen.toSorted(),
      `a new consumer reads ${topic} differently`,
    )
  }
}

/** Those that are open now. */
export async function untilTransactionsEnd(world: World): Promise<void> {
  const highWatermarks = await world.client.highWatermarks()
  await world.until(
    'open transactions to end',
    async () => (await world.client.unstablePartitions(highWatermarks)).length === 0,
  )
}

/** A kill moment: leaves the worker frozen with a transaction open on `topic`. */
export function freezeInTransaction(world: World, worker: Worker, topic: string): Promise<void> {
  return world.until(`an open transaction on ${topic}`, async () => {
    if (!(await world.client.hasOpenTransaction(topic))) return false
    worker.signal('SIGSTOP')
    // Lets a commit that is already under way finish.
    await sleep(300)
    if (await world.client.hasOpenTransaction(topic)) return true
    worker.signal('SIGCONT')
    return false
  })
}
