/** `ottla brokers [stop|start ID]`: asks a web port what its brokers do, and stops and starts them. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { BrokersView, BrokerSummary } from '../../broker/web/api/brokers.ts'
import type { Arguments } from '../shared/arguments.ts'
import type { Command, Result } from '../shared/command.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { textTable } from '../shared/text-table.ts'
import { DEFAULT_HTTP, WebClient, webUrl } from '../shared/web-client.ts'

export const brokersCommand: Command = {
  operands: '[stop|start ID]',
  summary: `Lists the brokers with their state, leader count and replica count. stop and start act on one broker of an 'ottla start'
  process while the others keep running, and return when that is done. Stopping a broker moves its leaderships.`,
  options: { '--http HOST:PORT': 'web port of any of them, also of a stopped one (default 127.0.0.1:8080)' },
  notes: `For a secured cluster, pass --http https://HOST:PORT and set OTTLA_USER and OTTLA_PASSWORD, or OTTLA_TOKEN.
NODE_EXTRA_CA_CERTS names the file of its CA.`,
  run,
}

const POLL_INTERVAL_MS = 100
/** A stop waits for others to lead for at most half a minute by default; a start loads the logs. */
const CHANGE_TIMEOUT_MS = 10 * 60_000

async function run(args: Arguments): Promise<Result> {
  const client = new WebClient(webUrl(args.text('http') ?? DEFAULT_HTTP))
  const [change, id] = args.operands
  if (change === 'stop' || change === 'start') return await changeBroker(client, change, id)
  if (change !== undefined) throw args.error("'ottla brokers' takes stop or start, or neither")
  const brokers = await listBrokers(client)
  return { json: { brokers }, text: brokerTable(brokers) }
}

async function changeBroker(client: WebClient, change: 'stop' | 'start', id: string | undefined): Promise<Result> {
  if (id === undefined || !/^\d{1,9}$/.test(id)) {
    throw new UsageError(`'ottla brokers ${change}' takes the id of a broker, a whole number (see ottla brokers)`)
  }
  await requestChange(client, Number(id), change)
  const { state, problem } = await settled(client, Number(id))
  const wanted = change === 'stop' ? 'stopped' : 'running'
  if (problem !== null) throw new CommandFailure(`broker ${id} is ${state}, but not cleanly: ${problem}`)
  if (state !== wanted) throw new CommandFailure(`broker ${id} is ${state}: it was changed again`)
  return { json: { brokerId: Number(id), state }, text: `Broker ${id} is ${wanted}.\n` }
}

async function settled(client: WebClient, brokerId: number): Promise<BrokerSummary> {
  const endMs = performance.now() + CHANGE_TIMEOUT_MS
  for (;;) {
    const brokers = await listBrokers(client)
    const broker = brokers.find((each) => each.brokerId === brokerId)
    if (broker === undefined) throw new CommandFailure(`broker ${brokerId} is no longer listed`)
    if (broker.state === 'running' || broker.state === 'stopped') return broker
    if (performance.now() > endMs)
      throw new CommandFailure(`broker ${brokerId} is still ${broker.state}; gave up waiting`)
    await sleep(POLL_INTERVAL_MS)
  }
}

/** One line a broker, under a line of names. */
export function brokerTable(brokers: readonly BrokerSummary[]): string {
  const text = (value: number | string | null): string => (value === null ? '-' : String(value))
  return textTable([
    ['broker', 'state', 'leaders', 'replicas', 'out-of-sync', 'listens on'],
    ...brokers.map((each) => [
      String(each.brokerId),
      each.state,
      text(each.leaderCount),
      text(each.replicaCount),
      text(each.outOfSyncCount),
      each.endpoints.join(',') || '-',
    ]),
  ])
}

async function listBrokers(client: WebClient): Promise<readonly BrokerSummary[]> {
  const { status, body } = await client.ask('GET', '/api/v1/brokers')
  if (status !== 200 || !isBrokersView(body)) throw client.refusal(status, body)
  return body.brokers
}

async function requestChange(client: WebClient, brokerId: number, change: 'stop' | 'start'): Promise<void> {
  const { status, body } = await client.ask('POST', `/api/v1/brokers/${brokerId}/${change}`)
  if (status === 405) {
    throw new UsageError(
      `the broker at ${client.url} can't be stopped and started: only brokers that share a process can (ottla start --brokers 3)`,
    )
  }
  if (status !== 202) throw client.refusal(status, body)
}

function isBrokersView(body: unknown): body is BrokersView {
  return Array.isArray((body as Partial<BrokersView> | null | undefined)?.brokers)
}
