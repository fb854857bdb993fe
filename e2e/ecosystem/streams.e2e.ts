import { drill, freezeInTransaction, untilTransactionsEnd } from './drill.ts'
import { compiledProgram } from './java.ts'
import type { Worker } from './worker.ts'
import { World } from './world.ts'

const CUSTOMERS = 5
const MINUTE_MS = 60_000

function untilNext(world: World, worker: Worker, line: string): Promise<void> {
  worker.printed.clear()
  return world.until(`'${line}'`, () => worker.printed.has(line))
}

describe('Kafka Streams', () => {
  for (const protocol of ['classic', 'streams'])
    it(`joins and counts in windows exactly once, with group.protocol=${protocol}`, async () => {
      const program = await compiledProgram('StreamsJob', 'streams')
      await World.run('streams', async (world) => {
        const { client, cluster } = world
        for (const topic of ['orders', 'payments', 'paid', 'counts']) await client.createTopic(topic)
        const worker = world.startWorker(() => [...program, cluster.bootstrap, protocol, 'state'])
        const peer = world.startWorker(() => [...program, cluster.bootstrap, protocol, 'peer-state'])
        // In event time there is one order a second, starting on the minute two hours ago.
        const startMs = (Math.floor(Date.now() / MINUTE_MS) - 120) * MINUTE_MS
        const customer = (id: number): string => `customer-${id % CUSTOMERS}`
        await drill(world, {
          worker,
          write: (ids) =>
            client.write(
              ids.flatMap((id) => [
                { topic: 'orders', key: `order-${id}`, value: customer(id), timestamp: startMs + id * 1000 },
                // Pays an order of an earlier batch, so the join depends on restored state.
                { topic: 'payments', key: `order-${id - 20}`, value: `payment-${id}`, timestamp: startMs + id * 1000 },
              ]),
            ),
          expected: (id) => [
            `${customer(id)} ${startMs + Math.floor(id / 60) * MINUTE_MS} ${Math.floor((id % 60) / CUSTOMERS) + 1}`,
            ...(id < 20 ? [] : [`order-${id - 20} ${customer(id - 20)} payment-${id}`]),
          ],
          output: async () => [...(await client.follow('paid')), ...(await client.follow('counts'))],
          killMoments: [
            () => untilNext(world, peer, 'standby UPDATED'),
            // The peer dies for good, so the transaction that is open afterwards is the worker's.
            async () => {
              await untilNext(world, worker, 'standby UPDATED')
              await peer.kill()
              // A streams group revokes a standby before it assigns the active task.
              await untilNext(world, worker, protocol === 'classic' ? 'standby PROMOTED' : 'standby MIGRATED')
              await untilTransactionsEnd(world)
              await freezeInTransaction(world, worker, 'paid')
            },
          ],
        })
      })
    })
})
