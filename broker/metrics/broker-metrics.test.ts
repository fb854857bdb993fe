import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { VERSION } from '../../common/version.ts'
import type { GroupCoordinator } from '../coordinator/group/group-coordinator.ts'
import { createBrokerMetrics } from './broker-metrics.ts'
import type { Broker } from '../broker.ts'
import { MemoryBudget } from '../network/memory-budget.ts'
import type { SocketServer } from '../network/socket-server.ts'

describe('the metrics of a broker', () => {
  it('name its version', async () => {
    const broker = Object.create({ transactions: {}, groups: {} }) as Broker
    const registry = createBrokerMetrics({
      broker,
      server: Object.create(null) as SocketServer,
      memory: new MemoryBudget(1, 1),
    })
    const text = await registry.getSingleMetricAsString('ottla_build_info')
    assert.equal(text.split('\n').at(-1), `ottla_build_info{version="${VERSION}"} 1`)
  })

  it('count unreachable peers, except those that are fenced already', async () => {
    const metadata = { brokers: () => [0, 1, 2, 3].map((brokerId) => ({ brokerId, isFenced: brokerId === 3 })) }
    const replication = { reachability: () => ({ reachable: [1], unreachable: [2, 3] }) }
    const broker = Object.create({ transactions: {}, groups: {}, metadata, replication }) as Broker
    const server = Object.create(null) as SocketServer
    const registry = createBrokerMetrics({ broker, server, memory: new MemoryBudget(1, 1) })
    const text = await registry.getSingleMetricAsString('ottla_broker_unreachable_peers')
    assert.equal(text.split('\n').at(-1), 'ottla_broker_unreachable_peers 1')
  })

  it('keep nothing of it once it is stopped, while others of its process go on', async () => {
    setFlagsFromString('--expose-gc')
    const collectGarbage = runInNewContext('gc') as () => void
    const make = (): WeakRef<MemoryBudget> => {
      const memory = new MemoryBudget(1, 1)
      const broker = Object.create({ transactions: {}, groups: Object.create(null) as GroupCoordinator }) as Broker
      const registry = createBrokerMetrics({ broker, server: Object.create(null) as SocketServer, memory })
      assert.ok(registry.getSingleMetric('nodejs_gc_duration_seconds'))
      return new WeakRef(memory)
    }
    const memory = make()
    await nextTurn()
    collectGarbage()
    assert.equal(memory.deref(), undefined)
  })
})
