/**
 * Every client reads every shape of log, from the start, from inside each gap, and at the end. The same shapes on Kafka show
 * that the expectations are right, and that what a client gets wrong is its own doing.
 */
import assert from 'node:assert/strict'
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { MirrorsView } from '../../broker/web/api/mirrors.ts'
import { freePort } from '../../common/testing/net.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import { sleep, waitFor } from '../../common/testing/wait.ts'
import { brokerConfig } from '../differential/broker-config.ts'
import { Session } from '../differential/session.ts'
import { KafkaBroker } from '../kafka/kafka-broker.ts'
import type { BrokerKind, BrokerProcess } from '../lib/broker.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { makeRunFolder, rootFolder } from '../lib/paths.ts'
import type { InteropClient, ReadRecord, ReadRequest } from './client.ts'
import { goClientNames, startGoClient } from './go-clients.ts'
import { EARLIEST, EARLIEST_LOCAL, LATEST, type Ledger, SHAPES, type ShapeName, writeShape } from './log-shapes.ts'
import { startClients, world } from './world.ts'

const ALL = Object.keys(SHAPES) as ShapeName[]
const CLOSED = ALL.filter((shape) => shape !== 'open')
const TIERABLE: ShapeName[] = ['aborted', 'trimmed', 'emptied']

/** What becomes of a log after it is written, and the shapes that allow it. */
const HISTORIES = {
  kafka: ALL,
  local: ALL,
  tiered: TIERABLE,
  /** This and `promoted` get one more record. */
  restored: TIERABLE,
  mirrored: ALL,
  /** Only these copies are compacted again. */
  forced: ALL,
  'forced-and-written': ALL,
  'forced-and-tiered': [...TIERABLE, 'open'],
  promoted: CLOSED,
} satisfies Record<string, ShapeName[]>
type History = keyof typeof HISTORIES

const OFFLOADED = { 'remote.storage.enable': 'true', 'local.retention.ms': '1' }
const CONFIG = { 'log.cleaner.backoff.ms': '200' }
const OTTLA_CONFIG = {
  ...CONFIG,
  'ottla.remote.upload.interval.ms': '0',
  'remote.log.manager.task.interval.ms': '200',
  'log.retention.check.interval.ms': '200',
}
/** Longer than the wait of any client's fetch. */
const LINGER_MS = 500

/** Their `read` sends raw fetches, so it would not show how their consumers move through gaps. */
const GROUP_READERS = ['kafkajs', '@platformatic/kafka']

async function read(client: InteropClient, request: ReadRequest): Promise<string[]> {
  const records = GROUP_READERS.includes(client.traits.name)
    ? (await client.call<{ records: ReadRecord[] }>('consume', { lingerMs: 0, ...request })).records
    : await client.read(request)
  return records.map(({ offset, value }) => `${offset}: ${Buffer.from(value ?? '', 'base64').toString()}`)
}

type Read = Required<Pick<ReadRequest, 'offset' | 'isolation'>>

/** Returns the first misreading, if there is one. */
async function misreading(client: InteropClient, log: Ledger, reads: readonly Read[]): Promise<object | undefined> {
  const { name } = client.traits
  for (const { offset, isolation } of reads) {
    // It would deliver aborted records, on Kafka too.
    if (name === 'kafka-go' && isolation === 'read_committed') continue
    const expected = log
      .visible(isolation)
      .filter((record) => record.offset >= offset)
      .map((record) => `${record.offset}: ${record.value}`)
    const count = expected.length
    const request = { topic: log.topic, partition: 0, offset, isolation, count, timeoutMs: 20_000 }
    const found = await read(client, { ...request, lingerMs: count === 0 ? LINGER_MS : 0 }).catch(String)
    if (!isDeepStrictEqual(found, expected)) return { name, isolation, offset, found: found.slice(0, 500), expected }
  }
  return undefined
}

/** Readers that have waited after the last record must get the next one. */
async function assertNextRecordArrives(readers: readonly InteropClient[], log: Ledger): Promise<void> {
  const offset = (log.records.at(-1)?.offset ?? (await log.offset(EARLIEST)) - 1) + 1
  const request = { topic: log.topic, partition: 0, offset, count: 1, timeoutMs: 20_000 }
  const reading = readers.map(async (client) => {
    return [client.traits.name, await read(client, { ...request, isolation: 'read_uncommitted' }).catch(String)]
  })
  await sleep(2 * LINGER_MS)
  await log.write('n')
  const expected = log.records.slice(-1).map((record) => `${record.offset}: ${record.value}`)
  assert.deepEqual(
    await Promise.all(reading),
    readers.map(({ traits }) => [traits.name, expected]),
  )
}

async function readsOf(log: Ledger): Promise<Read[]> {
  const reads: Read[] = []
  for (const isolation of ['read_uncommitted', 'read_committed'] as const) {
    if (isolation === 'read_uncommitted' || log.hasTransactions)
      reads.push(...(await log.positions(isolation)).map((offset) => ({ offset, isolation })))
  }
  return reads
}

async function offload(log: Ledger): Promise<void> {
  await log.alter(OFFLOADED)
  await log.until('the offload', async () => (await log.offset(EARLIEST_LOCAL)) === (await log.offset(LATEST)))
}

describe('shapes of logs', function () {
  this.timeout(600_000)
  const cleanup = new AsyncDisposableStack()
  const logs = new Map<string, Ledger>()
  const clients = new Map<BrokerKind, InteropClient[]>()
  let folder: string
  let kafka: BrokerProcess
  let ottla: OttlaBroker
  let promotion: Promise<unknown>

  const logsOf = (...histories: History[]): Ledger[] =>
    histories.flatMap((history) => HISTORIES[history].flatMap((shape) => logs.get(`${history}.${shape}`) ?? []))
  const connect = ({ port }: BrokerProcess): Session => cleanup.adopt(new Session(port), (session) => session.close())

  async function write(broker: BrokerProcess, ...histories: History[]): Promise<void> {
    for (const history of histories) {
      await Promise.all(
        HISTORIES[history].map(async (shape) => {
          const topic = `${history}.${shape}`
          logs.set(topic, await writeShape(connect(broker), topic, shape))
        }),
      )
    }
  }

  async function startOttla(name: string, ...args: string[]): Promise<OttlaBroker> {
    const port = await freePort(2)
    const config = { ...brokerConfig('ottla'), ...OTTLA_CONFIG }
    const broker = new OttlaBroker({ folder: join(folder, name), config }, port, port + 1)
    await broker.start({ args: ['--tiered-storage-dir', join(folder, 'bucket'), ...args] })
    return broker
  }

  /** Leaves the logs that are to be restored in the bucket. Returns the id of their cluster. */
  async function loseCluster(): Promise<string> {
    const lost = await startOttla('lost')
    try {
      await write(lost, 'restored')
      await Promise.all(logsOf('restored').map(offload))
    } finally {
      await lost.stop()
    }
    return readdirSync(join(folder, 'bucket')).find((name) => !name.startsWith('.')) ?? ''
  }

  async function promote(copies: readonly Ledger[], ...flags: string[]): Promise<void> {
    await waitFor(
      'the status of the copies',
      60_000,
      async () => {
        const { mirrors } = (await (await fetch(`${ottla.webUrl}/api/v1/mirrors`)).json()) as MirrorsView
        const listed = mirrors.flatMap(({ topics }) => topics).filter(({ state }) => state !== 'NotCopied')
        return copies.every(({ topic }) => listed.some(({ name }) => name === topic)) || undefined
      },
      200,
    )
    const command = [join(rootFolder, 'cli/main.ts'), 'mirror', 'promote', 'kafka', ...copies.map(({ topic }) => topic)]
    const target = ['--config', join(folder, 'ottla.yaml'), '--http', new URL(ottla.webUrl).host]
    await runProgramOk(process.execPath, [...command, ...target, ...flags], { timeoutMs: 240_000 })
    for (const record of copies.flatMap(({ records }) => records)) if (record.state === 'open') record.state = 'aborted'
  }

  async function startReaders(broker: BrokerProcess): Promise<void> {
    const { kind, bootstrap } = broker
    // kafkajs gives up on a coordinator that is still loading.
    const session = connect(broker)
    await session.require('FindCoordinator', 3, { key: 'readers', keyType: 0 })
    await session.require('ListGroups', 4, {})
    const { javaClients, installed, scratchFolder } = world()
    const started = Object.values(startClients(javaClients, installed, bootstrap, scratchFolder))
    cleanup.defer(async () => {
      await Promise.all(started.map((client) => client.close()))
    })
    for (const name of goClientNames) started.push(await startGoClient(name, bootstrap))
    clients.set(kind, started)
  }

  before(async () => {
    folder = cleanup.adopt(makeRunFolder('log-shapes'), (path) => rmSync(path, { recursive: true }))
    const config = { ...brokerConfig('kafka'), ...CONFIG }
    kafka = new KafkaBroker(world().tools, { folder: join(folder, 'kafka'), config }, await freePort(2))
    await kafka.start({ jvmFlags: ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'] })
    cleanup.defer(() => kafka.kill())
    const forced: History[] = ['forced', 'forced-and-written', 'forced-and-tiered']
    const copied: History[] = ['mirrored', 'promoted', ...forced]
    const [clusterId] = await Promise.all([loseCluster(), write(kafka, 'kafka', ...copied)])

    const source = { bootstrapServers: [kafka.bootstrap], tls: false }
    // Compaction here would remove the empty batches that stand for the source's gaps.
    const mirrors = [
      {
        name: 'kafka',
        source,
        config: { 'min.compaction.lag.ms': '3600000' },
        topics: logsOf(...copied).map(({ topic }) => topic),
      },
    ]
    writeFileSync(join(folder, 'ottla.yaml'), JSON.stringify({ mirrors }))
    ottla = await startOttla('ottla', '--restore-from', clusterId, '--config', join(folder, 'ottla.yaml'))
    cleanup.defer(() => ottla.kill())
    await write(ottla, 'local', 'tiered')
    await Promise.all(logsOf('tiered').map(offload))
    for (const log of logsOf(...copied)) {
      const endOffset = await log.offset(LATEST)
      log.session = connect(ottla)
      await log.until('the copy', async () => (await log.offset(LATEST)) === endOffset)
    }
    for (const log of logsOf('restored')) log.session = connect(ottla)
    await promote(logsOf(...forced), '--force')
    for (const log of logsOf('forced')) await log.alter({ 'min.compaction.lag.ms': '0' })
    for (const log of logsOf('restored', 'forced-and-written')) await log.write('z')
    // A planned promotion first waits half a minute for producers, so it runs beside the other tests.
    promotion = promote(logsOf('promoted')).then(() => Promise.all(logsOf('promoted').map((log) => log.write('z'))))
    const ended = Promise.allSettled([promotion])
    cleanup.defer(async () => {
      await ended
    })
    await Promise.all([startReaders(kafka), startReaders(ottla), ...logsOf('forced-and-tiered').map(offload)])
  })

  after(() => cleanup.disposeAsync())

  for (const [history, shapes] of Object.entries(HISTORIES)) {
    for (const shape of shapes) {
      it(`${history}: ${shape}`, async () => {
        if (history === 'promoted') await promotion
        const log = logs.get(`${history}.${shape}`)
        const readers = clients.get(history === 'kafka' ? 'kafka' : 'ottla')
        assert.ok(log !== undefined && readers !== undefined)
        const reads = await readsOf(log)
        const found = await Promise.all(readers.map((client) => misreading(client, log, reads)))
        assert.deepEqual(found.filter(Boolean), [])
        if (history === 'mirrored') log.session = connect(kafka)
        await assertNextRecordArrives(readers, log)
      })
    }
  }
})
