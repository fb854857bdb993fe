import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger as logger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { clusterStateRef } from '../../../crds/types/cluster-state.ts'
import { openLocalStore, type LocalStore } from '../../../store/local/local-store.ts'
import type { Environment } from '../kafka-environment.ts'
import { parseStartOptions } from '../testing/parse-start-options.ts'
import { startSecurity } from './standalone-security.ts'

describe('a listener without a login on a secured data directory', () => {
  const time = new ManualTime()
  let directory: string
  let store: LocalStore

  async function start(environment: Environment, ...args: string[]): Promise<void> {
    const options = await parseStartOptions(['--container', '--data-dir', directory, ...args], environment)
    assert.ok(options.security)
    await (await startSecurity(options.security, options, { store, clock: time, timers: time, logger })).close()
  }
  /** Of the listeners A, B and C, those in `closed` require a login. */
  const withLogin = (...closed: string[]): Environment => ({
    KAFKA_LISTENERS: 'A://k:1,B://k:2,C://k:3',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: ['A', 'B', 'C']
      .map((name) => `${name}:${closed.includes(name) ? 'SASL_' : ''}PLAINTEXT`)
      .join(),
    KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-512',
  })

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-security-level-'))
    const dependencies = { disk: new MemoryDisk(), clock: time, random: new SeededRandom(1), logger }
    store = await openLocalStore({ ...dependencies, folder: '/m' })
    const spec = { clusterId: 'AAAAAAAAAAAAAAAAAAAAAA', brokers: 1, config: {}, nextProducerId: 0 }
    await store.create({ kind: 'ClusterState', metadata: clusterStateRef(store.namespace), spec })
  })
  afterEach(async () => {
    await store.close()
    rmSync(directory, { recursive: true })
  })

  it('needs the flag once, unless it was open at the last start', async () => {
    await start(withLogin('A', 'B'))
    await start(withLogin('A', 'B'))
    await assert.rejects(start(withLogin('A')), /listener B would admit.*--allow-security-downgrade/)
    await start(withLogin('A'), '--allow-security-downgrade')
    await start(withLogin('A'))
    await start(withLogin('A', 'B', 'C'))
    await assert.rejects(start(withLogin('A', 'B')), /listener C would admit/)
  })

  it('needs the flag after a YAML file that closed all listeners', async () => {
    const listener = '{ name: A, port: 1, tls: {}, authentication: [MTLS] }'
    writeFileSync(join(directory, 'ottla.yaml'), `security: { plaintext: Disabled }\nlisteners: [${listener}]`)
    await start({}, join(directory, 'ottla.yaml'))
    await assert.rejects(start(withLogin('A', 'B')), /listener C would admit/)
  })

  it('needs the flag on a directory of 0.2.0, which recorded nothing', async () => {
    mkdirSync(join(directory, 'security'))
    const authorizer = { KAFKA_AUTHORIZER_CLASS_NAME: 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
    await assert.rejects(start({ ...withLogin(), ...authorizer }), /listener A would admit/)
    await assert.rejects(start(withLogin('A', 'B')), /listener C would admit/)
    await start(withLogin('A', 'B', 'C'))
  })

  it('is accepted on a directory that recorded its protections, but no listeners', async () => {
    await start(withLogin('A'))
    rmSync(join(directory, 'security/open-listeners'), { force: true })
    await start(withLogin('A'))
  })
})
