import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { systemClock } from '../common/clock.ts'
import { silentLogger } from '../common/logger.ts'
import { SeededRandom } from '../common/random.ts'
import { MemoryDisk } from '../common/testing/memory-disk.ts'
import { TimingWheel } from '../common/timing-wheel.ts'
import { BrokerConfig } from '../config/resolve.ts'
import { openLocalStore, type LocalStore } from '../store/local/local-store.ts'
import { RawClient } from './testing/raw-client.ts'
import { waitFor } from '../common/testing/wait.ts'
import { startControllers } from '../operator/controllers/controller-manager.ts'
import { mainLoopProbe, type HealthProbe } from './metadata/health-probe.ts'
import { ErrorCode } from './protocol/error-codes.ts'
import { offsetFetchApi } from './protocol/messages/09-offset-fetch.ts'
import { findCoordinatorApi } from './protocol/messages/10-find-coordinator.ts'
import { joinGroupApi } from './protocol/messages/11-join-group.ts'
import { clusterStateRef } from '../crds/types/cluster-state.ts'
import { ObjectStoreError } from './storage/remote/object-store.ts'
import { MemoryObjectStore } from './storage/remote/testing/memory-object-store.ts'
import { BrokerServer, defaultListener } from './broker-server.ts'
import type { BrokerDependencies } from './broker.ts'

const HOST = '127.0.0.1'
const ANSWER_TIMEOUT_MS = 20_000

describe('a broker with its ports', () => {
  let timers: TimingWheel
  let dependencies: Omit<BrokerDependencies, 'peers'> & { readonly store: LocalStore }
  const makeServer = (config: BrokerConfig, probe: HealthProbe = mainLoopProbe): BrokerServer => {
    const options = { brokerId: 0, clusterId: 'c', folder: '/data/broker-0', version: '0', config }
    return new BrokerServer(
      { ...options, host: HOST, advertisedHost: HOST, listeners: [defaultListener(0, HOST)], httpPort: 0 },
      { ...dependencies, probe },
    )
  }
  beforeEach(async () => {
    timers = new TimingWheel(systemClock)
    const disk = new MemoryDisk()
    const common = { disk, clock: systemClock, timers, random: new SeededRandom(1), logger: silentLogger }
    dependencies = { ...common, store: await openLocalStore({ ...common, folder: '/data/metadata' }) }
  })
  afterEach(async () => {
    await dependencies.store.close()
    timers.close()
  })

  it('gives both ports back, also when the broker itself could not be closed in order', async () => {
    const server = makeServer(new BrokerConfig(), {
      ...mainLoopProbe,
      close: () => {
        throw new Error('the probe is stuck')
      },
    })
    await server.listen()
    const url = `http://${HOST}:${server.httpPort}/healthz`
    await (await fetch(url)).text()
    await assert.rejects(server.close(), /the probe is stuck/)
    await assert.rejects(fetch(url), TypeError)
  })

  it('fails its liveness probe once its disk has failed, so that it is restarted', async () => {
    const server = makeServer(new BrokerConfig())
    const controllers = startControllers({ ...dependencies, config: new BrokerConfig() })
    try {
      await server.listen()
      await server.join()
      await server.serve()
      const liveness = async (): Promise<number> =>
        (await fetch(`http://${HOST}:${server.httpPort}/livez`, { method: 'HEAD' })).status
      assert.equal(await liveness(), 200)
      dependencies.disk.space = () => Promise.reject(new Error('EIO'))
      await waitFor('the failure', ANSWER_TIMEOUT_MS, () => server.broker.logs.isOffline || undefined)
      assert.equal(await liveness(), 503)
    } finally {
      await assert.rejects(server.close(), /not closed cleanly/).finally(() => controllers.close())
    }
  })

  it('stops although its last save to the bucket fails, and says so', async () => {
    const objectStore = new MemoryObjectStore()
    const { store } = dependencies
    const spec = { clusterId: 'c', brokers: 1, config: {}, nextProducerId: 0 }
    await store.create({ kind: 'ClusterState', metadata: clusterStateRef(store.namespace), spec })
    dependencies = { ...dependencies, objectStore }
    const server = makeServer(new BrokerConfig())
    const controllers = startControllers({ ...dependencies, config: new BrokerConfig() })
    try {
      await server.listen()
      await server.join()
      await waitFor('the first save', ANSWER_TIMEOUT_MS, () => objectStore.objects.get('c/metadata'))
      objectStore.before = () => {
        throw new ObjectStoreError('AccessDenied', 'refused')
      }
    } finally {
      await assert
        .rejects(server.close({ requiresSave: true }), /last save to the bucket failed/)
        .finally(() => controllers.close())
    }
  })

  it('does not wait for groups when it stops: members that wait for others are told to ask elsewhere', async () => {
    const server = makeServer(new BrokerConfig({ staticBroker: { 'group.initial.rebalance.delay.ms': '60000' } }))
    const controllers = startControllers({ ...dependencies, config: new BrokerConfig() })
    try {
      await server.listen()
      await server.join()
      await server.serve()
      const client = await RawClient.connect(server.port)
      await waitFor('the coordinator', ANSWER_TIMEOUT_MS, async () => {
        const groups = [{ groupId: 'g', topics: [] }]
        await client.call(findCoordinatorApi, 6, { keyType: 0, coordinatorKeys: ['g'] })
        const answer = await client.call(offsetFetchApi, 9, { groups })
        return answer.groups[0]?.errorCode === ErrorCode.NONE || undefined
      })
      const joining = client.call(joinGroupApi, 3, {
        groupId: 'g',
        memberId: '',
        sessionTimeoutMs: 10_000,
        rebalanceTimeoutMs: 60_000,
        protocolType: 'consumer',
        protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
      })
      await waitFor('the member', ANSWER_TIMEOUT_MS, () => server.broker.groups.groupCount > 0 || undefined)
      const closing = server.close()
      assert.equal((await joining).errorCode, ErrorCode.NOT_COORDINATOR)
      client.socket.destroy()
      await closing
    } finally {
      await controllers.close()
    }
  })

  it('enables TCP keep-alive on client connections', async function () {
    if (process.platform !== 'linux') this.skip()
    const server = makeServer(new BrokerConfig())
    await server.listen()
    await server.serve()
    const client = connect(server.port, HOST)
    try {
      // Local port, remote address, state 01 (established), queue sizes, timer 02 (keep-alive).
      const row = new RegExp(`:${server.port.toString(16).padStart(4, '0')} \\S+ 01 \\S+ 02:`, 'i')
      await waitFor(
        'the keep-alive timer',
        ANSWER_TIMEOUT_MS,
        () => row.test(readFileSync('/proc/net/tcp', 'utf8')) || undefined,
      )
    } finally {
      client.destroy()
      await server.close()
    }
  })
})
