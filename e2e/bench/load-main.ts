/** usage: node load-main.ts HOST PORT OPTIONS      (see load.ts) a line of input asks for figures, its end for the last ones */
import { createHistogram } from 'node:perf_hooks'
import { createInterface } from 'node:readline'

import { decodeResponse } from '../../broker/protocol/frame.ts'
import { offsetCommitApi } from '../../broker/protocol/messages/08-offset-commit.ts'
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { encodeBatch, type RecordToEncode } from '../../broker/protocol/records/encode-batch.ts'
import { SeededRandom } from '../../common/random.ts'
import { sleep } from '../../common/testing/wait.ts'
import type { CommitLoad, LoadFigures, ProduceLoad } from './load.ts'
import { type Address, frameOf, WireClient } from './wire-client.ts'

interface Unit {
  readonly connection: WireClient
  readonly frame: () => Buffer
  readonly check: (answer: Buffer) => void
  readonly bytes: number
  readonly records: number
}

const PRODUCE_VERSION = 9
const COMMIT_VERSION = 8
const BATCH_BYTES = 64 * 1024
/** Of record batches that have been sent and not answered. */
const MOST_BYTES_IN_FLIGHT = 8 * 1024 * 1024
/** More than are in flight: a batch is not sent again before it was answered. */
const UNKEYED_BATCHES = 200
const MOST_COMMITS_IN_FLIGHT = 4000
const TICK_MS = 2

const histogram = createHistogram()
let requests = 0
let bytes = 0
let records = 0
let inFlight = 0
let sinceMs = performance.now()
let cpuBefore = process.cpuUsage()
let isEnding = false

async function main(): Promise<void> {
  const [host = '', port = '', text = ''] = process.argv.slice(2)
  const options = JSON.parse(text) as ProduceLoad | CommitLoad
  const address = { host, port: Number(port) }
  const units = options.kind === 'produce' ? await batches(address, options) : await commits(address, options)
  const rate = options.kind === 'produce' ? options.bytesPerSecond : options.commitsPerSecond
  const mostInFlight = options.kind === 'produce' ? MOST_BYTES_IN_FLIGHT / BATCH_BYTES : MOST_COMMITS_IN_FLIGHT
  const input = createInterface({ input: process.stdin })
  input.on('line', () => console.log(JSON.stringify(takeFigures())))
  input.on('close', () => (isEnding = true))
  console.log('started')
  takeFigures()
  await send(
    units,
    rate > 0 ? rate / (options.kind === 'produce' ? (units[0]?.bytes ?? 1) : 1) : Infinity,
    mostInFlight,
  )
  while (inFlight > 0) await sleep(TICK_MS)
  console.log(JSON.stringify(takeFigures()))
  for (const connection of new Set(units.map((unit) => unit.connection))) await connection.close()
}

/** Sends one unit after the other, in turn, until the input ends. */
async function send(units: readonly Unit[], unitsPerSecond: number, mostInFlight: number): Promise<void> {
  let next = 0
  let lastMs = performance.now()
  let due = 0
  while (!isEnding) {
    const nowMs = performance.now()
    // What could not be sent for a second is not made up for.
    due = Math.min(due + ((nowMs - lastMs) / 1000) * unitsPerSecond, Math.max(unitsPerSecond, mostInFlight))
    lastMs = nowMs
    for (; due >= 1 && inFlight < mostInFlight; due--) {
      const unit = units[next++ % units.length]
      if (unit !== undefined) sendOne(unit)
    }
    await sleep(TICK_MS)
  }
}

function sendOne(unit: Unit): void {
  const sentMs = performance.now()
  inFlight++
  unit.connection.send(
    unit.frame(),
    (answer) => {
      inFlight--
      unit.check(answer)
      requests++
      bytes += unit.bytes
      records += unit.records
      histogram.record(Math.max(1, Math.round((performance.now() - sentMs) * 1000)))
    },
    fail,
  )
}

function takeFigures(): LoadFigures {
  const nowMs = performance.now()
  const { user, system } = process.cpuUsage(cpuBefore)
  const figures = {
    seconds: (nowMs - sinceMs) / 1000,
    ...{ requests, bytes, records },
    p50Us: histogram.percentile(50),
    p99Us: histogram.percentile(99),
    maxUs: requests === 0 ? 0 : histogram.max,
    cpuSeconds: (user + system) / 1e6,
  }
  histogram.reset()
  requests = bytes = records = 0
  sinceMs = nowMs
  cpuBefore = process.cpuUsage()
  return figures
}

async function batches(address: Address, options: ProduceLoad): Promise<Unit[]> {
  const { topic, partitions, keys, valueBytes } = options
  const random = new SeededRandom(keys + 1)
  const perBatch = Math.max(1, Math.floor(BATCH_BYTES / (valueBytes + (keys > 0 ? 20 : 8))))
  const order = Uint32Array.from({ length: keys > 0 ? keys : perBatch * UNKEYED_BATCHES }, (_, index) => index)
  for (let last = order.length - 1; last > 0; last--) {
    const other = Math.floor(random.next() * (last + 1))
    const kept = order[last] ?? 0
    order[last] = order[other] ?? 0
    order[other] = kept
  }
  const connection = await WireClient.connect(address)
  const values = Array.from({ length: 50 }, () => randomBytes(random, valueBytes))
  const units: Unit[] = []
  const timestamp = Date.now()
  for (let first = 0; first < order.length; first += perBatch) {
    const content = Array.from(order.subarray(first, first + perBatch), (number, index): RecordToEncode => {
      const value = values[(first + index) % values.length] ?? null
      return { timestamp, key: keys > 0 ? `key-${number}` : null, value }
    })
    const batch = encodeBatch({ records: content })
    const partitionData = [{ index: units.length % partitions, records: batch }]
    const frame = frameOf(produceApi.request, PRODUCE_VERSION, {
      ...{ transactionalId: null, acks: -1, timeoutMs: 30_000 },
      topicData: [{ name: topic, partitionData }],
    })
    units.push({ connection, frame: () => frame, check: checkProduced, bytes: batch.length, records: content.length })
  }
  return units
}

function checkProduced(answer: Buffer): void {
  const { responses } = decodeResponse(produceApi.response, PRODUCE_VERSION, answer)
  const errorCode = responses[0]?.partitionResponses[0]?.errorCode
  if (errorCode !== 0) throw new Error(`a record batch was answered with error ${errorCode}`)
}

/** Each group has a connection of its own, as the members of real groups have. */
async function commits(address: Address, options: CommitLoad): Promise<Unit[]> {
  const units: Unit[] = []
  for (let number = 0; number < options.groups; number++) {
    const groupId = `${options.group}-${number}`
    let committedOffset = 0
    const frame = (): Buffer =>
      frameOf(offsetCommitApi.request, COMMIT_VERSION, {
        ...{ groupId, generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null },
        topics: [
          {
            name: options.topic,
            partitions: [
              { partitionIndex: 0, committedOffset: committedOffset++, committedLeaderEpoch: 0, committedMetadata: '' },
            ],
          },
        ],
      })
    const connection = await WireClient.connect(address)
    units.push({ connection, frame, check: checkCommitted, bytes: 0, records: 1 })
  }
  return units
}

function checkCommitted(answer: Buffer): void {
  const { topics } = decodeResponse(offsetCommitApi.response, COMMIT_VERSION, answer)
  const errorCode = topics[0]?.partitions[0]?.errorCode
  if (errorCode !== 0) throw new Error(`a commit was answered with error ${errorCode}`)
}

function randomBytes(random: SeededRandom, length: number): Buffer {
  return Buffer.from(Uint8Array.from({ length }, () => Math.floor(random.next() * 256)))
}

function fail(error: Error): void {
  throw error
}

await main()
