import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { BrokerSummary } from '../../broker/web/api/brokers.ts'
import type { BrokerState } from '../../broker/web/broker-control.ts'
import { exitCodeOf, runCommand } from '../program.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { brokerTable } from './brokers-command.ts'

const summary = (brokerId: number, state: BrokerState, more: Partial<BrokerSummary> = {}): BrokerSummary => ({
  brokerId,
  state,
  problem: null,
  rack: null,
  endpoints: [`127.0.0.1:${9092 + brokerId}`],
  webUrl: null,
  leaderCount: 2,
  preferredLeaderCount: 2,
  replicaCount: 6,
  outOfSyncCount: 0,
  underReplicatedCount: 0,
  ...more,
})

describe('ottla brokers', () => {
  let server: Server
  let http: string
  let asked: string[]
  /** What is answered, one after another; the last one for good. */
  let answers: (readonly [status: number, body: unknown])[]
  let output: string
  const write = process.stdout.write.bind(process.stdout)

  beforeEach(async () => {
    asked = []
    server = createServer((request, response) => {
      asked.push(`${request.method ?? ''} ${request.url ?? ''} ${request.headers['content-type'] ?? ''}`)
      const [status, body] = (answers.length > 1 ? answers.shift() : answers[0]) ?? [500, '']
      response.writeHead(status).end(typeof body === 'string' ? body : JSON.stringify(body))
    })
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    http = `127.0.0.1:${(server.address() as AddressInfo).port}`
    output = ''
  })
  afterEach(async () => {
    server.closeAllConnections()
    server.close()
    await once(server, 'close')
  })

  /** Runs a command, with what it writes kept. */
  const run = async (args: readonly string[]): Promise<number> => {
    process.stdout.write = (text) => {
      output += String(text)
      return true
    }
    try {
      return await runCommand(['brokers', ...args])
    } finally {
      process.stdout.write = write
    }
  }
  const fails = (exitCode: number, message: RegExp) => (error: unknown) => {
    assert.ok(error instanceof UsageError || error instanceof CommandFailure, String(error))
    assert.match(error.message, message)
    assert.ok(!error.message.includes('\n'), 'one sentence')
    assert.equal(exitCodeOf(error), exitCode)
    return true
  }
  const listing = (...brokers: BrokerSummary[]): readonly [number, unknown] => [200, { brokers }]

  it('list the brokers', async () => {
    const unknown = { leaderCount: null, replicaCount: null, outOfSyncCount: null, endpoints: [] }
    answers = [listing(summary(0, 'running'), summary(1, 'stopped', unknown))]
    assert.equal(await run(['--http', http]), 0)
    assert.deepEqual(output.split('\n'), [
      'broker  state    leaders  replicas  out-of-sync  listens on',
      '0       running  2        6         0            127.0.0.1:9092',
      '1       stopped  -        -         -            -',
      '',
    ])
    assert.equal(brokerTable([]), 'broker  state  leaders  replicas  out-of-sync  listens on\n')
  })

  it('stop a broker, and wait until it is stopped', async () => {
    answers = [
      [202, {}],
      listing(summary(1, 'stopping')),
      listing(summary(1, 'stopping')),
      listing(summary(1, 'stopped')),
    ]
    assert.equal(await run(['stop', '1', '--http', `http://${http}/`]), 0)
    assert.equal(output, 'Broker 1 is stopped.\n')
    const ask = 'GET /api/v1/brokers application/json'
    assert.deepEqual(asked, ['POST /api/v1/brokers/1/stop application/json', ask, ask, ask])
  })

  it('start one, and say why it did not start', async () => {
    answers = [
      [202, {}],
      listing(summary(1, 'starting')),
      listing(summary(1, 'fenced')),
      listing(summary(1, 'running')),
    ]
    assert.equal(await run(['start', '1', '--http', http]), 0)
    assert.equal(output, 'Broker 1 is running.\n')
    assert.equal(asked.length, 4, 'a fenced broker serves nobody yet')
    answers = [[202, {}], listing(summary(1, 'stopped', { problem: 'port 9093 is in use' }))]
    await assert.rejects(run(['start', '1', '--http', http]), fails(1, /is stopped.*port 9093 is in use/))
    answers = [[202, {}], listing(summary(1, 'stopped'))]
    await assert.rejects(run(['start', '1', '--http', http]), fails(1, /changed again/))
    answers = [[202, {}], listing()]
    await assert.rejects(run(['start', '1', '--http', http]), fails(1, /no longer listed/))
  })

  it('tell what is refused', async () => {
    const error = (message: string) => ({ error: { code: 'X', message } })
    const stop = ['stop', '1', '--http', '']
    for (const [status, body, exitCode, message] of [
      [404, error('There is no broker 1 here: there are 0 to 0.'), 2, /^there is no broker 1 here: there are 0 to 0$/],
      [409, error('Broker 1 is stopped already.'), 1, /^broker 1 is stopped already$/],
      [405, 'Only GET and HEAD are answered here.', 2, /only brokers that share a process can/],
      [404, '<html>', 1, /not an Ottla web port/],
      [200, '{}', 1, /not an Ottla web port/],
    ] as const) {
      answers = [[status, body]]
      await assert.rejects(run(stop.with(3, http)), fails(exitCode, message))
    }
    for (const body of ['', 'null', '[]', '{"brokers":3}']) {
      answers = [[200, body]]
      await assert.rejects(run(['--http', http]), fails(1, /not an Ottla web port/))
    }
    assert.equal(output, '')
  })

  it('tell where nothing answers', async () => {
    const nobody = createServer().listen(0, '127.0.0.1')
    await once(nobody, 'listening')
    const { port } = nobody.address() as AddressInfo
    nobody.close()
    await once(nobody, 'close')
    const args = ['--http', `127.0.0.1:${port}`]
    await assert.rejects(run(args), fails(1, /nothing answers at http:\/\/127\.0\.0\.1:\d+: ECONNREFUSED/))
  })

  it('have a help', async () => {
    assert.equal(await run(['--help']), 0)
    assert.match(output, /^Usage: ottla brokers \[stop\|start ID\]/)
  })

  for (const [name, args, message] of [
    ['another word', ['restart', '1'], /takes stop or start/],
    ['no id', ['stop'], /takes the id of a broker, a whole number/],
    ['a name for an id', ['start', 'one'], /takes the id of a broker/],
    ['too much', ['stop', '1', '2'], /expected only/],
    ['an unknown flag', ['stop', '1', '--force'], /--force.*see ottla brokers --help/],
    ['no address', ['stop', '1', '--http='], /--http is empty/],
    ['an address with a path', ['stop', '1', '--http', 'a:1/x'], /--http takes HOST:PORT/],
    ['a port that is none', ['stop', '1', '--http', 'a:99999'], /--http takes HOST:PORT/],
  ] as const) {
    it(`refuse ${name}`, async () => {
      await assert.rejects(run(args), fails(2, message))
      assert.deepEqual(asked, [])
    })
  }
})
