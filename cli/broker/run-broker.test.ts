import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import { freePort } from '../../common/testing/net.ts'
import { systemClock } from '../../common/clock.ts'
import { silentLogger } from '../../common/logger.ts'
import { systemRandom } from '../../common/random.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import type { BrokerStatus } from '../../crds/types/broker.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import type { TopicNamespace } from '../../crds/types/cluster.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import { openLocalStore } from '../../store/local/local-store.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import { metadataApi } from '../../broker/protocol/messages/03-metadata.ts'
import { BrokerServer, defaultListener } from '../../broker/broker-server.ts'
import { PeerClient } from '../../broker/network/peer-client.ts'
import { startControllers, type Controllers } from '../../operator/controllers/controller-manager.ts'
import { MemoryVerifierStore } from '../../store/testing/memory-verifier-store.ts'
import { runBroker } from './run-broker.ts'
import type { Closer } from '../shared/service.ts'

const HOST = '127.0.0.1'

describe('a broker in its pod', () => {
  let folder: string
  let file: string
  let timers: TimingWheel
  let store: ResourceStore
  let closers: Closer[]
  let controllers: Controllers
  let granted: (readonly TopicNamespace[])[]
  let port: number
  let errors: string[]
  const logger = { ...silentLogger, error: (fields: object) => errors.push(inspect(fields)), child: () => logger }

  /** As the kubelet does: a new folder, and one link that is replaced. */
  let version = 0
  const mount = (text: string): void => {
    const name = `..version-${++version}`
    mkdirSync(join(folder, 'config', name), { recursive: true })
    writeFileSync(join(folder, 'config', name, 'broker.yaml'), text)
    symlinkSync(name, join(folder, 'config', '..data_tmp'))
    renameSync(join(folder, 'config', '..data_tmp'), join(folder, 'config', '..data'))
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ottla-pod-'))
    port = await freePort(3)
    mount(`listeners: [{ name: EXTERNAL, port: ${port + 1} }]\nconfig: { num.partitions: 2 }\n`)
    symlinkSync('..data/broker.yaml', join(folder, 'config', 'broker.yaml'))
    file = join(folder, 'config', 'broker.yaml')
    timers = new TimingWheel(systemClock)
    const dependencies = { clock: systemClock, timers, random: systemRandom, logger: silentLogger }
    const local = await openLocalStore({ ...dependencies, disk: new MemoryDisk(), folder: '/metadata' })
    store = local
    controllers = startControllers({ ...dependencies, store, config: new BrokerConfig() })
    granted = []
    errors = []
    closers = [() => timers.close(), () => local.close(), () => controllers.close()]
  })
  afterEach(async () => {
    for (const close of closers.reverse()) await close()
    rmSync(folder, { recursive: true })
  })

  const start = (more: { clusterDomain?: string } = {}): Promise<BrokerServer> => {
    const pod = { name: 'ottla-0', namespace: 'kafka', uid: 'pod-uid' }
    return runBroker(
      {
        ...{ configFile: file, dataDir: join(folder, 'data'), logLevel: 'silent', brokerId: 0, pod },
        ...{ host: HOST, port, httpPort: port + 2, ...more },
      },
      (_pod, topicNamespaces) => {
        granted.push(topicNamespaces)
        return {
          store,
          security: { verifiers: new MemoryVerifierStore() },
          grant: (next) => granted.push(next),
          close: () => undefined,
        }
      },
      logger,
      closers,
    )
  }
  const createClusterState = async (): Promise<void> => {
    const spec = { clusterId: 'Cluster-0', brokers: 1, config: {}, nextProducerId: 0 }
    await store.create({ kind: 'ClusterState', metadata: clusterStateRef(LOCAL_NAMESPACE), spec })
  }
  const probe = async (path: string): Promise<number> => (await fetch(`http://${HOST}:${port + 2}/${path}`)).status
  const until = async (isTrue: () => boolean | Promise<boolean>): Promise<void> => {
    while (!(await isTrue())) await sleep(20)
  }

  it('lives while it waits for the cluster, then registers as what the pod is', async () => {
    const starting = start()
    await until(() =>
      probe('livez').then(
        (status) => status === 200,
        () => false,
      ),
    )
    assert.equal(await probe('readyz'), 503)
    await createClusterState()
    await starting
    assert.deepEqual([await probe('livez'), await probe('readyz')], [200, 200])
    const status = (await store.get('Broker', { namespace: store.namespace, name: 'broker-0' }))?.status
    assert.equal(status?.podUid, 'pod-uid')
    assert.ok(Math.abs(Date.parse(status.startedAt ?? '') - performance.timeOrigin) < 2)
    assert.deepEqual(status.endpoints, {
      PLAINTEXT: { host: 'ottla-0.kafka.svc', port },
      HTTP: { host: 'ottla-0.kafka.svc', port: port + 2 },
    })
  })

  it('advertises a fully qualified name with a cluster domain', async () => {
    await createClusterState()
    await start({ clusterDomain: 'east.example' })
    const [broker] = await store.list('Broker')
    assert.equal(broker?.status?.endpoints?.['PLAINTEXT']?.host, 'ottla-0.kafka.svc.east.example')
  })

  it('exports the errors of single topics by code, and the idle share under its usual name', async () => {
    await createClusterState()
    await start()
    const connection = new PeerClient({ clientId: 'test', maxFrameBytes: 1e6, timers }).connect({ host: HOST, port })
    const api = { ...metadataApi, apiVersion: 9 }
    const request = { topics: [{ name: 'a' }, { name: 'b' }], allowAutoTopicCreation: false }
    await new Promise((resolve) => connection.send(api, request, 5000, resolve))
    connection.close()
    const text = await (await fetch(`http://${HOST}:${port + 2}/metrics`)).text()
    assert.match(text, /^kafka_network_requestmetrics_errors_total\{request="Metadata"\} 0$/m)
    assert.match(
      text,
      /^ottla_network_response_errors_total\{request="Metadata",error="UNKNOWN_TOPIC_OR_PARTITION"\} 2$/m,
    )
    assert.match(text, /^kafka_network_socketserver_networkprocessoravgidle_percent \d/m)
  })

  it('keeps the mark of its last clean stop when it is stopped before an operator answers', async () => {
    await createClusterState()
    const status = async (): Promise<BrokerStatus | undefined> =>
      (await store.get('Broker', { namespace: store.namespace, name: 'broker-0' }))?.status
    const stop = async (): Promise<void> => {
      for (const close of closers.splice(shared).reverse()) await close()
    }
    const shared = closers.length
    await start()
    const { acknowledged } = (await status()) ?? {}
    await stop()
    await controllers.close()
    for (let round = 0; round < 2; round++) {
      const before = (await status())?.incarnation
      void start()
      await until(async () => (await status())?.incarnation !== before)
      assert.equal((await status())?.cleanShutdownEpoch, acknowledged?.brokerEpoch)
      await stop()
    }
  })

  it('takes over what changes in its file, and nothing of a file with a mistake', async () => {
    await createClusterState()
    const { broker } = await start()
    const partitions = (): number => broker.configs.current.get('num.partitions')
    assert.equal(partitions(), 2)
    mount('config: { num.partitions: 3 }\ntopicNamespaces: [{ namespace: a, topicPrefix: a. }]\n')
    await until(() => partitions() === 3)
    mount('config: { num.partitions: 4, no.such.config: 1 }\n')
    await until(() => errors.length > 0)
    assert.match(errors.join(), /no\.such\.config/)
    assert.equal(partitions(), 3)
    mount('config: { num.partitions: 5 }\n')
    await until(() => partitions() === 5)
    assert.deepEqual(granted, [[], [{ namespace: 'a', topicPrefix: 'a.' }], []])
  })

  it('goes to other brokers where they say that they are', async () => {
    await createClusterState()
    await start()
    // Of the same port, as all pods are.
    const elsewhere = { host: '127.0.0.2', advertisedHost: '127.0.0.2', port, httpPort: port + 2 }
    const other = new BrokerServer(
      {
        brokerId: 1,
        clusterId: 'Cluster-0',
        folder: '/broker-1',
        version: '0',
        config: new BrokerConfig(),
        ...elsewhere,
        listeners: [defaultListener(elsewhere.port, elsewhere.advertisedHost)],
      },
      { disk: new MemoryDisk(), clock: systemClock, random: systemRandom, timers, logger: silentLogger, store },
    )
    closers.push(() => other.close())
    await other.listen()
    await other.join()
    await other.serve()
    const metadata = { namespace: store.namespace, name: 't' }
    await store.create({ kind: 'Topic', metadata, spec: { partitions: 2, replicas: 2, config: {} } })
    await until(() =>
      [0, 1].some((index) => {
        const replica = other.broker.replicas.find('t', index)
        return typeof replica !== 'number' && replica.isLeader && replica.followerOffset(0) === 0
      }),
    )
  })

  it('tells clients the addresses of the listener that they came by', async () => {
    await createClusterState()
    await start()
    const endpoints = { EXTERNAL: { host: 'outside.example', port: 30_000 } }
    const ref = { namespace: store.namespace, name: 'broker-0' }
    await store.patch('Broker', ref, [{ op: 'add', path: '/spec/endpoints', value: endpoints }])
    const peers = new PeerClient({ clientId: 'test', maxFrameBytes: 1e6, timers })
    const nodes = (at: number): Promise<string[]> =>
      new Promise((resolve, reject) => {
        const connection = peers.connect({ host: HOST, port: at })
        const api = { ...metadataApi, apiVersion: 9 }
        connection.send(api, { topics: [] }, 5000, (outcome) => {
          connection.close()
          if (outcome.ok) resolve(outcome.response.brokers.map((node) => `${node.host}:${node.port}`))
          else reject(outcome.error)
        })
      })
    await until(async () => (await nodes(port + 1)).length > 0)
    assert.deepEqual(await nodes(port + 1), ['outside.example:30000'])
    assert.deepEqual(await nodes(port), [`ottla-0.kafka.svc:${port}`])
  })
})
