/**
 * A stateful consumer: it summarizes each host's complete minutes.
 * It never commits past a sample of an open minute, so the next owner of a partition rebuilds the state by reading.
 */
import type { Consumer } from 'kafkajs'
import type { Send } from '../lib/kafka.ts'
import type { Sample } from './samples.ts'

export const SAMPLES_PER_MINUTE = 60

export interface Rollup {
  readonly host: string
  readonly timeMs: number
  readonly meanCpuPercent: number
  readonly maxMemoryPercent: number
  readonly maxRequestMs: number
}

interface Minute {
  readonly timeMs: number
  readonly firstOffset: number
  /** By time, so a duplicate counts once. */
  readonly samples: Map<number, Sample>
}

function summarize(host: string, minute: Minute): Rollup {
  const samples = [...minute.samples.values()]
  return {
    host,
    timeMs: minute.timeMs,
    meanCpuPercent: samples.reduce((sum, sample) => sum + sample.cpuPercent, 0) / samples.length,
    maxMemoryPercent: Math.max(...samples.map((sample) => sample.memoryPercent)),
    maxRequestMs: Math.max(...samples.map((sample) => sample.requestMs)),
  }
}

export function runRollups(consumer: Consumer, send: Send, onSample?: (sample: Sample) => void): Promise<void> {
  const partitions = new Map<number, Map<string, Minute>>()
  consumer.on(consumer.events.GROUP_JOIN, () => partitions.clear())
  return consumer.run({
    autoCommit: false,
    eachMessage: async ({ topic, partition, message }) => {
      const sample = JSON.parse(String(message.value)) as Sample
      const offset = Number(message.offset)
      const openMinutes = partitions.get(partition) ?? new Map<string, Minute>()
      partitions.set(partition, openMinutes)

      const timeMs = sample.timeMs - (sample.timeMs % 60_000)
      let minute = openMinutes.get(sample.host)
      if (minute?.timeMs !== timeMs) {
        minute = { timeMs, firstOffset: offset, samples: new Map() }
        openMinutes.set(sample.host, minute)
      }
      minute.samples.set(sample.timeMs, sample)

      if (minute.samples.size === SAMPLES_PER_MINUTE) {
        await send('metrics.rollups', `${sample.host}/${timeMs}`, summarize(sample.host, minute))
        openMinutes.delete(sample.host)
        const resumeOffset = Math.min(offset + 1, ...openMinutes.values().map((open) => open.firstOffset))
        await consumer.commitOffsets([{ topic, partition, offset: String(resumeOffset) }])
      }
      onSample?.(sample)
    },
  })
}
