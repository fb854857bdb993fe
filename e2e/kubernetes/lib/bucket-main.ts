/** `bucket-main.ts DIRECTORY HOST`: runs SeaweedFS, prints its endpoint and bucket as JSON, and stops it when the input ends. */
import { once } from 'node:events'
import { SeaweedFs } from '../../../scripts/launchers/seaweedfs.ts'

const [directory, host] = process.argv.slice(2)
if (directory === undefined || host === undefined) throw new Error('usage: bucket-main.ts DIRECTORY HOST')
const server = await SeaweedFs.start(directory, host)
const { credentialsDir, ...settings } = server.settings
console.log(JSON.stringify(settings))
await once(process.stdin.resume(), 'end')
await server.kill()
