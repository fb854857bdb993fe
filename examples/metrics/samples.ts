/** Generated measurements: one sample per host and second, repeating every minute. */
import type { Send } from '../lib/kafka.ts'

export const HOSTS = ['web-1', 'web-2', 'web-3', 'web-4', 'web-5', 'web-6']

export interface Sample {
  readonly host: string
  readonly timeMs: number
  readonly cpuPercent: number
  readonly memoryPercent: number
  readonly requestMs: number
}

/** The key is the host, so a host's samples stay in order in one partition. */
export async function sendSamples(send: Send, timeMs: number): Promise<void> {
  const second = new Date(timeMs).getUTCSeconds()
  const samples = HOSTS.map((host, index): Sample => ({
    host,
    timeMs,
    cpuPercent: host === 'web-2' && second === 12 ? 97 : 20 + 5 * index + (second % 10),
    memoryPercent: host === 'web-5' ? 32 + second : 40 + index,
    requestMs: host === 'web-3' && second === 35 ? 1200 : 30 + 10 * index + (second % 7),
  }))
  await Promise.all(samples.map((sample) => send('metrics.samples', sample.host, sample)))
}
