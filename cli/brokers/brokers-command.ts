/** `ottla brokers [stop|start ID]`: asks a web port what its brokers do, and stops and starts them. */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { BrokersView, BrokerSummary } from '../../broker/web/api/brokers.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { textTable } from '../shared/text-table.ts'
import { DEFAULT_HTTP, WebClient, webUrl } from '../shared/web-client.ts'

export const BROKERS_USAGE = `Usage: ottla brokers [stop|start ID] [options]

Lists the brokers with their state, leader count and replica count. stop and start act on one broker of an 'ottla start'
process while the others keep running, and return when that is done. Stopping a broker moves its leaderships.

  --http HOST:PORT  web port of any of them, also of a stopped one (default 127.0.0.1:8080)
  --help            this text

For a secured cluster, pass --http https://HOST:PORT and set OTTLA_USER and OTTLA_PASSWORD, or OTTLA_TOKEN.
NODE_EXTRA_CA_CERTS names the file of its CA.
`

const POLL_INTERVAL_MS = 100
/** A stop waits for others to lead for at most half a minute by default; a start loads the logs. */
const CHANGE_TIMEOUT_MS = 10 * 60_000

/** Resolves with the exit code. Errors: {@link UsageError}, {@link CommandFailure}. */
export async function brokersCommand(args: readonly string[]): Promise<number> {
  const options = parse(args)
  if (options === undefined) {
    process.stdout.write(BROKERS_USAGE)
    return 0
  }
  const { url, positionals } = options
  const [change, id, extra] = positionals
  if (change !== undefined && change !== 'stop' && change !== 'start') {
    throw new UsageError(
      `unexpected '${change}': 'ottla brokers' takes stop or start, or neither (see ottla brokers --help)`,
    )
  }
  if (extra !== undefined) throw new UsageError(`unexpected '${extra}' (see ottla brokers --help)`)
  const client = new WebClient(url)
  if (change === undefined) process.stdout.write(brokerTable(await listBrokers(client)))
  else await changeBroker(client, change, id)
  return 0
}

async function changeBroker(client: WebClient, change: 'stop' | 'start', id: string | undefined): Promise<void> {
  if (id === undefined || !/^\d{1,9}$/.test(id)) {
    throw new UsageError(`'ottla brokers ${change}' takes the id of a broker, a whole number (see ottla brokers)`)
  }
  await requestChange(client, Number(id), change)
  const { state, problem } = await settled(client, Number(id))
  const wanted = change === 'stop' ? 'stopped' : 'running'
  if (problem !== null) throw new CommandFailure(`broker ${id} is ${state}, but not cleanly: ${problem}`)
  if (state !== wanted && state !== 'fenced') throw new CommandFailure(`broker ${id} is ${state}: it was changed again`)
  process.stdout.write(`Broker ${id} is ${wanted}.\n`)
}

async function settled(client: WebClient, brokerId: number): Promise<BrokerSummary> {
  const endMs = performance.now() + CHANGE_TIMEOUT_MS
  for (;;) {
    const brokers = await listBrokers(client)
    const broker = brokers.find((each) => each.brokerId === brokerId)
    if (broker === undefined) throw new CommandFailure(`broker ${brokerId} is no longer listed`)
    if (broker.state !== 'starting' && broker.state !== 'stopping') return broker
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

interface Parsed {
  readonly url: string
  readonly positionals: readonly string[]
}

/** Undefined: help was asked for. */
function parse(args: readonly string[]): Parsed | undefined {
  try {
    const { values, positionals } = parseArgs({
      args: [...args],
      options: { http: { type: 'string' }, help: { type: 'boolean' } },
      strict: true,
      allowPositionals: true,
    })
    return values.help === true ? undefined : { url: webUrl(values.http ?? DEFAULT_HTTP), positionals }
  } catch (error) {
    if (!(error instanceof TypeError)) throw error
    const firstSentence = error.message.split(/\. |\n/)[0] ?? error.message
    throw new UsageError(`${firstSentence} (see ottla brokers --help)`, { cause: error })
  }
}

function isBrokersView(body: unknown): body is BrokersView {
  return Array.isArray((body as Partial<BrokersView> | null | undefined)?.brokers)
}
