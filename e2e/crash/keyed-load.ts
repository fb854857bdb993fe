/** The programs that write to a compacted topic while the broker is being killed, and the reading of what is left. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

import type { InteropClient, ReadRecord } from '../interop/client.ts'
import type { InstalledClients } from '../interop/install-clients.ts'
import type { BrokerProcess } from '../lib/broker.ts'
import { LongProcess } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'
import type { KeptRecord, KeyedLedger, KeyedProducer } from './keyed-ledger.ts'
import { mayReorder } from './load.ts'
import { Programs } from './programs.ts'

/** Every second there is something to compact, and tombstones go soon. */
export const compactedTopic = {
  topic: 'crash-compacted',
  partitions: 2,
  config: {
    'cleanup.policy': 'compact',
    'segment.bytes': '1048576',
    'segment.ms': '1000',
    'min.cleanable.dirty.ratio': '0.01',
    'min.compaction.lag.ms': '0',
    'delete.retention.ms': '500',
    'file.delete.delay.ms': '100',
  },
} as const

const producers = [
  { name: 'keyed-idempotent', isIdempotent: true, codec: 'lz4', perSecond: 150 },
  { name: 'keyed-plain', isIdempotent: false, codec: 'none', perSecond: 100 },
] as const

/** The key of the record that ends each partition, so that a reader knows when it has read all. */
const endKey = 'end'

/** How soon a reader must get something more. */
const readTimeoutMs = 60_000

/** How soon what was written last must be compacted. */
const compactionTimeoutMs = 60_000

export class KeyedLoad {
  /** `left`: records that the last reading found. */
  readonly counts = { readings: 0, left: 0 }
  readonly #ledger: KeyedLedger
  readonly #admin: InteropClient
  readonly #dataFolder: string
  readonly #programs = new Programs()

  constructor(
    clients: InstalledClients,
    broker: Pick<BrokerProcess, 'bootstrap' | 'dataFolder'>,
    admin: InteropClient,
    ledger: KeyedLedger,
    seed: number,
  ) {
    this.#ledger = ledger
    this.#admin = admin
    this.#dataFolder = broker.dataFolder
    for (const [index, { name, isIdempotent, codec, perSecond }] of producers.entries()) {
      if (mayReorder('librdkafka', isIdempotent, broker.bootstrap)) continue
      const { topic, partitions } = compactedTopic
      const args = [broker.bootstrap, name, isIdempotent, codec, perSecond, seed + index, topic, partitions].map(String)
      const process = new LongProcess(clients.nativeNode, [join(import.meta.dirname, 'keyed-producer.mjs'), ...args], {
        env: { OTTLA_E2E_CLIENTS: clients.npmFolder },
        onLine: (line) => readLine(ledger, { name, isIdempotent }, line),
      })
      this.#programs.running.set(name, process)
    }
  }

  findDead(): string | undefined {
    return this.#programs.findDead()
  }

  /**
   * Waits until what there is now is compacted, since a broker that is killed all the time may never get to it; reads what is left
   * and compares it, while producers go on.
   */
  async check(): Promise<void> {
    await this.#untilCompacted()
    const mark = this.#ledger.mark()
    this.counts.left = 0
    for (let partition = 0; partition < compactedTopic.partitions; partition++) {
      const log = await this.#readAll(partition)
      this.#ledger.check(mark, partition, log)
      this.counts.left += log.length
    }
    this.counts.readings += 1
  }

  /** Lets the producers deliver what they have, and compares for the last time. */
  async finish(timeoutMs: number): Promise<void> {
    await this.#programs.finish(timeoutMs)
    await this.check()
    if (this.counts.left >= this.#ledger.acknowledgedCount) {
      this.#ledger.violations.push(`nothing of ${compactedTopic.topic} was compacted`)
    }
  }

  killAll(): void {
    this.#programs.killAll()
  }

  /** Waits until the broker says that it has compacted all that is there now. */
  async #untilCompacted(): Promise<void> {
    const { topic, partitions } = compactedTopic
    for (let partition = 0; partition < partitions; partition++) {
      const end = await this.#writeEnd(partition)
      await waitFor(
        `${topic}-${partition} to be compacted up to ${end}`,
        compactionTimeoutMs,
        async () => {
          // Segments end with the next record when their time is over.
          await this.#writeEnd(partition)
          return this.#compactedUpTo(partition) > end ? true : undefined
        },
        300,
      )
    }
  }

  #compactedUpTo(partition: number): number {
    const file = join(this.#dataFolder, 'cleaner-offset-checkpoint')
    const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
    const line = lines.find((each) => each.startsWith(`${compactedTopic.topic} ${partition} `))
    return Number(line?.split(' ')[2] ?? -1)
  }

  /** @returns the offset of a new last record */
  async #writeEnd(partition: number): Promise<number> {
    const records = [{ key: Buffer.from(endKey).toString('base64'), value: '', headers: [] }]
    const request = { topic: compactedTopic.topic, partition, codec: 'none', acks: 'all', records } as const
    const [offset] = await this.#admin.write(request)
    if (offset === undefined) throw new Error('a write was acknowledged without an offset')
    return offset
  }

  async #readAll(partition: number): Promise<KeptRecord[]> {
    const { topic } = compactedTopic
    const end = await this.#writeEnd(partition)
    const found: ReadRecord[] = []
    for (let offset = 0; offset <= end; offset = (found.at(-1)?.offset ?? -1) + 1) {
      const more = await waitFor(
        `records of ${topic}-${partition} from ${offset} to ${end}`,
        readTimeoutMs,
        async () => {
          const read = await this.#admin.read({ topic, partition, offset, count: 2000, timeoutMs: 300 })
          return read.length > 0 ? read : undefined
        },
      )
      found.push(...more)
    }
    return found.filter(({ key }) => textOf(key) !== endKey).map(keptRecord)
  }
}

function keptRecord({ offset, key, value, headers }: ReadRecord): KeptRecord {
  const number = headers.find(([name]) => name === 'n')?.[1]
  const text = textOf(key)
  return {
    offset,
    key: text,
    value: value === null ? null : textOf(value),
    producer: text.slice(0, text.lastIndexOf('-')),
    sequence: number === undefined ? -1 : Number(textOf(number)),
  }
}

function textOf(base64: string | null): string {
  return base64 === null ? '' : Buffer.from(base64, 'base64').toString()
}

function readLine(ledger: KeyedLedger, producer: KeyedProducer, line: string): void {
  const [kind, first, second = '', third] = line.split(' ')
  if (kind === 'w') ledger.send(producer, Number(first), second, third === '-')
  else if (kind === 'a') ledger.acknowledge(producer.name, Number(first), Number(second))
  else if (kind === 'e') ledger.fail(producer.name, Number(first), line.slice(line.indexOf(second)))
  else throw new Error(`the producer ${producer.name} said: ${line}`)
}
