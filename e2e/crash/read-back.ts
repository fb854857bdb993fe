import type { KafkaTools } from '../kafka/tools.ts'
import type { LongProcess } from '../../common/testing/process.ts'
import { type Ledger, type LoggedRecord, partitionName } from './ledger.ts'
import { allTopics, topicArgs, type CrashTopic } from './load.ts'

/** Starts the tool `log-reader` with these arguments, behind the one that says where the brokers are. */
export type StartReader = (args: readonly string[], onLine: (line: string) => void) => LongProcess

/** Reads all that the topics of the load hold, and compares it with the ledger. */
export async function readBack(tools: KafkaTools, bootstrap: string, ledger: Ledger): Promise<void> {
  const startReader: StartReader = (args, onLine) => tools.start('log-reader', [bootstrap, ...args], onLine)
  const { recordCount, bounds } = await compareLogs(startReader, allTopics, ledger)
  const removed = [...bounds].filter(([, [start]]) => start > 0).map(([name, [start]]) => `${name} below ${start}`)
  console.log(
    `read back: ${recordCount} records; removed by retention: ${removed.length === 0 ? 'nothing' : removed.join(', ')}`,
  )
  if (removed.length === 0) console.log('(too little was written for retention to remove anything)')
}

/** `bounds`: where the logs begin and end, by partition. */
export interface ComparedLogs {
  readonly recordCount: number
  readonly bounds: ReadonlyMap<string, readonly [start: number, end: number]>
  readonly logs: ReadonlyMap<string, ReadonlyMap<number, LoggedRecord>>
}

/** Reads what the topics hold and compares it with the ledger, which notes what is wrong. */
export async function compareLogs(
  startReader: StartReader,
  topics: readonly Pick<CrashTopic, 'topic' | 'partitions'>[],
  ledger: Ledger,
): Promise<ComparedLogs> {
  const bounds = new Map<string, [start: number, end: number]>()
  const logs = new Map<string, Map<number, LoggedRecord>>()
  const reader = startReader(['all', ...topicArgs(topics)], (line) => {
    const [kind, topic = '', partition = '', first, second, producer = '', sequence] = line.split(' ')
    const name = partitionName(topic, partition)
    if (kind === 'l') {
      bounds.set(name, [Number(first), Number(second)])
      logs.set(name, new Map())
    } else {
      logs.get(name)?.set(Number(first), { crc: Number(second), producer, sequence: Number(sequence) })
    }
  })
  const exit = await reader.exit
  if (exit.code !== 0) throw new Error(`reading back ended with ${JSON.stringify(exit)}\n${reader.recentErrors()}`)
  let recordCount = 0
  for (const { topic, partitions } of topics) {
    for (let partition = 0; partition < partitions; partition++) {
      const name = partitionName(topic, partition)
      const [start, end] = bounds.get(name) ?? [0, 0]
      const log = logs.get(name) ?? new Map<number, never>()
      recordCount += log.size
      if (end === 0) ledger.violations.push(`${name} is empty`)
      ledger.check(name, start, end, log)
    }
  }
  return { recordCount, bounds, logs }
}
