/** usage: node reads-main.ts SOURCE-JSON. Reads the source again and again, away from the process that measures latency. */
import { readOnce, type Source } from './reads.ts'

const source = JSON.parse(process.argv[2] ?? '') as Source
process.stdin.on('end', () => process.exit(0)).resume()
console.log('started')
for (;;) await readOnce(source)
