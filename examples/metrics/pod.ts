/** The entry point in kubernetes.yaml. */
import { setTimeout as sleep } from 'node:timers/promises'
import { connectProducer, kafkaFromSecret, subscribe } from '../lib/kafka.ts'
import { runAlerts } from './alerts.ts'
import { runRollups } from './rollups.ts'
import { sendSamples } from './samples.ts'

const [role = '', secret] = process.argv.slice(2)
if (!['hosts', 'alerts', 'rollups'].includes(role) || secret === undefined) {
  throw new Error('usage: pod.ts hosts|alerts|rollups SECRET_DIRECTORY')
}
const kafka = kafkaFromSecret(secret)
const send = await connectProducer(kafka)
if (role === 'hosts') {
  process.once('SIGTERM', () => process.exit())
  for (let timeMs = new Date().setUTCSeconds(0, 0); ; timeMs += 1000) {
    await sleep(Math.max(0, timeMs - Date.now()))
    await sendSamples(send, timeMs)
  }
}
const consumer = await subscribe(kafka, `metrics.${role}`, 'metrics.samples')
// Leaving the group hands the partitions over at once.
process.once('SIGTERM', () => void consumer.disconnect().then(() => process.exit()))
await (role === 'alerts' ? runAlerts : runRollups)(consumer, send)
