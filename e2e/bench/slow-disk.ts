/** What a Produce request costs on a disk whose syncs take 2 ms longer, with the journal and without it. */
import { mkdtempSync, statSync } from 'node:fs'
import { join } from 'node:path'

import { createBroker } from '../lib/create-broker.ts'
import { deploymentOf } from './deployment.ts'
import { createBatches } from './generator/batches.ts'
import { send } from './generator/producer.ts'
import { createTopic, withConnection } from './generator/topic.ts'
import { cpuSecondsOf } from './machine.ts'
import type { BenchContext } from './parts.ts'
import type { WireClient } from './wire-client.ts'

const VARIANTS = { journal: {}, 'no journal': { 'ottla.journal.bytes': '0' } }

export async function slowDisk({ options, recorder, folder, tools }: BenchContext): Promise<void> {
  const [records = null] = createBatches({ recordBytes: 100, batchBytes: 1024, codec: 'none' }).pool
  const durationMs = options.quick ? 500 : 2000
  for (const [variant, config] of Object.entries(VARIANTS)) {
    await using cleanup = new AsyncDisposableStack()
    const directory = mkdtempSync(join(folder, 'slow-disk-'))
    const counter = join(directory, 'syncs')
    const broker = await createBroker('ottla', tools, { folder: directory, config })
    const preload = import.meta.resolve('./slow-disk-preload.ts')
    // The preload may start the thread pool before cli/main.ts has sized it.
    await broker.start({
      env: { NODE_OPTIONS: `--import=${preload}`, OTTLA_BENCH_SYNCS: counter, UV_THREADPOOL_SIZE: '16' },
    })
    const deployment = cleanup.adopt(deploymentOf('ottla-fsync', broker), ({ end }) => end())
    for (const partitions of [6, 100, 1000]) {
      const topic = await createTopic(deployment.address, `slow-${partitions}`, partitions, 1)
      const batches = Array.from({ length: partitions }, (_, index) => ({ index, records }))
      const countRequests = async (connection: WireClient): Promise<number> => {
        let count = 0
        for (const endMs = performance.now() + durationMs; performance.now() < endMs; count++)
          await send(connection, topic.name, batches)
        return count
      }
      await withConnection(deployment.address, countRequests)
      await recorder.inTurn(
        'slow-disk',
        `${variant}, ${partitions} partitions`,
        options.rounds,
        [deployment],
        async () => {
          const before = { cpu: cpuSecondsOf([process.pid]), syncs: statSync(counter).size, ms: performance.now() }
          const requests = await withConnection(deployment.address, countRequests)
          return {
            toolCpuSeconds: cpuSecondsOf([process.pid]) - before.cpu,
            metrics: [
              {
                name: 'syncs per request',
                unit: 'syncs',
                better: 'lower',
                value: (statSync(counter).size - before.syncs) / requests,
              },
              {
                name: 'time per request',
                unit: 'ms',
                better: 'lower',
                value: (performance.now() - before.ms) / requests,
              },
            ],
          }
        },
      )
    }
  }
}
