/** The entry point of the Job in kubernetes.yaml. */
import { connectProducer, kafkaFromSecret } from '../lib/kafka.ts'
import { sendEvents } from './events.ts'

const [secret] = process.argv.slice(2)
if (secret === undefined) throw new Error('usage: pod.ts SECRET_DIRECTORY')
console.log(`Sent ${await sendEvents(await connectProducer(kafkaFromSecret(secret)))} events`)
process.exit()
