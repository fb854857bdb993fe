/** A stateless consumer: it writes an alert for each value above its limit. */
import type { Consumer } from 'kafkajs'
import type { Send } from '../lib/kafka.ts'
import type { Sample } from './samples.ts'

const LIMITS = [
  ['cpuPercent', 90],
  ['memoryPercent', 90],
  ['requestMs', 1000],
] as const

export interface Alert {
  readonly host: string
  readonly timeMs: number
  readonly metric: string
  readonly value: number
}

export function runAlerts(consumer: Consumer, send: Send, onSample?: (sample: Sample) => void): Promise<void> {
  return consumer.run({
    // The offset is committed only after this returns. A crash can repeat an alert, under the same key, but not lose it.
    eachMessage: async ({ message }) => {
      const sample = JSON.parse(String(message.value)) as Sample
      const { host, timeMs } = sample
      for (const [metric, limit] of LIMITS) {
        if (sample[metric] <= limit) continue
        const alert: Alert = { host, timeMs, metric, value: sample[metric] }
        await send('metrics.alerts', `${host}/${timeMs}/${metric}`, alert)
      }
      onSample?.(sample)
    },
  })
}
