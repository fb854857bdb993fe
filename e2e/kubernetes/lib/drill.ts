/** Things that go wrong under load, one after the other: each is measured, and in the end each promise is checked. */
import assert from 'node:assert/strict'
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { PartitionSlice } from '../../../crds/types/partition-slice.ts'
import type { Topic } from '../../../crds/types/topic.ts'
import { waitFor } from '../../../common/testing/wait.ts'
import { PodLoad, type LoadOptions, type Span } from './load.ts'
import { POLL_MS } from './objects.ts'
import { CLUSTER_NAME, isTrue, type World } from './world.ts'

export interface Incident {
  readonly name: string
  /** A time-out for the longest pause in acknowledgements, never a speed target. Default: {@link STALL_TIMEOUT_MS}. */
  readonly limitMs?: number
}

interface Measured extends Incident {
  readonly stallMs: number
  readonly delayMs: number
  /** From the end of the trouble until every replica was in sync again. */
  readonly healMs: number
}

const STALL_TIMEOUT_MS = 90_000
const HEAL_TIMEOUT_MS = 180_000
/** The load is there, and nothing happens to it. */
export const LOAD_NODE = 1

export class Drill {
  readonly #world: World
  readonly #load: PodLoad
  readonly #measured: Measured[] = []
  #hasEnded = false
  /** The load writes to it. */
  readonly topic: string

  private constructor(world: World, topic: string, load: PodLoad) {
    this.#world = world
    this.topic = topic
    this.#load = load
  }

  static async begin(world: World, topic: string, options: Partial<LoadOptions> = {}): Promise<Drill> {
    const partitions = 6
    // What an earlier load wrote is none of this one's.
    await world.objects.kubectl(['delete', 'topic.ottla.dev', topic, '--ignore-not-found'])
    await world.objects.apply({
      apiVersion: 'ottla.dev/v1alpha1',
      kind: 'Topic',
      metadata: { name: topic },
      spec: { partitions, replicas: 3, config: { 'min.insync.replicas': '2' } },
    })
    await world.objects.until<Topic>('topic.ottla.dev', topic, isTrue('Ready'))
    const load = await PodLoad.start(world.kubernetes, world.objects, {
      name: `load-${topic}`,
      image: world.clientsImage,
      ...(world.kubernetes.isOwn && { nodeName: `node-${LOAD_NODE}` }),
      bootstrap: world.bootstrap,
      topics: [{ topic, partitions }],
      recordsPerSecond: 100,
      ...options,
    })
    await untilWhole(world)
    return new Drill(world, topic, load)
  }

  /** Prints a Markdown table of all that was measured, checks what was promised, and ends the load; once. */
  async end(): Promise<void> {
    if (this.#hasEnded) return
    this.#hasEnded = true
    console.log(`\n${this.#table()}\n`)
    try {
      await this.#load.finish()
    } finally {
      await this.#load.delete()
    }
  }

  /** Waits until every producer and group has made progress on every partition. */
  untilAllServed(): Promise<void> {
    return this.#load.untilAllServed()
  }

  /** Every time so far in which a partition acknowledged nothing to a producer. */
  async pauses(): Promise<readonly Span[]> {
    return (await this.#load.waits()).pauses
  }

  /** `trouble` ends when what it broke was given back, and brokers that went away have noticed. */
  async incident(incident: Incident, trouble: () => Promise<void>): Promise<void> {
    const beginMs = Date.now()
    await trouble()
    const troubleEndMs = Date.now()
    await untilWhole(this.#world)
    const healedMs = Date.now()
    await this.#load.untilAllServed()
    const endMs = Date.now()
    const { pauses, delays } = await this.#load.waits()
    // What was under way when it began counts, if only just.
    const isOfThis = ({ beginMs: at }: Span): boolean => at > beginMs - 500 && at < endMs
    const longest = (spans: readonly Span[]): number =>
      Math.max(0, ...spans.filter(isOfThis).map(({ durationMs }) => durationMs))
    const stallMs = longest(pauses)
    this.#measured.push({ ...incident, stallMs, delayMs: longest(delays), healMs: healedMs - troubleEndMs })
    const { limitMs = STALL_TIMEOUT_MS } = incident
    assert.ok(stallMs <= limitMs, `nothing was acknowledged for ${stallMs} ms, ${limitMs} at most`)
  }

  #table(): string {
    const seconds = (ms: number): string => (ms / 1000).toFixed(1)
    const rows = this.#measured.map(({ name, stallMs, delayMs, healMs }) =>
      [name, seconds(stallMs), seconds(delayMs), seconds(healMs)].join(' | '),
    )
    return [
      '| under load | writing stalls, s | longest from producer to consumer, s | in sync again after, s |',
      '| --- | --: | --: | --: |',
      ...rows.map((row) => `| ${row} |`),
    ].join('\n')
  }
}

/** Waits until all brokers are ready, and every replica of every partition is in sync. */
export async function untilWhole({ objects }: World, timeoutMs = HEAL_TIMEOUT_MS): Promise<void> {
  await objects.until<Cluster>('cluster.ottla.dev', CLUSTER_NAME, isTrue('Ready'), timeoutMs)
  let lagging: readonly string[] = []
  const probe = async (): Promise<true | undefined> => {
    const slices = await objects.list<PartitionSlice>('partitionslices.ottla.dev')
    lagging = slices.flatMap(({ spec }) =>
      Object.entries(spec.entries)
        .filter(([, { isr, replicas, leader }]) => isr.length < replicas.length || leader < 0)
        .map(([key, entry]) => `${key}: ${JSON.stringify(entry)}`),
    )
    return lagging.length === 0 ? true : undefined
  }
  await waitFor('all replicas to be in sync', timeoutMs, probe, POLL_MS).catch((error: unknown) => {
    throw new Error(`replicas are not in sync:\n${lagging.slice(0, 10).join('\n')}`, { cause: error })
  })
}
