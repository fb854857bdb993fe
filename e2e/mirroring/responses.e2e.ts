/** Malformed and huge responses, from a proxy in front of Kafka. */
import assert from 'node:assert/strict'
import { ApiKey, apiName } from '../../broker/protocol/api-keys.ts'
import { framed, int32 } from '../../broker/testing/raw-client.ts'
import type { MirrorProblemReason } from '../../crds/types/mirror.ts'
import { residentBytesOf } from '../bench/machine.ts'
import { numbered, untilEqual } from './client.ts'
import { type Fault, FaultyProxy } from './faulty-proxy.ts'
import { defer, sourceKafka } from './hooks.ts'
import { Ottla } from './ottla.ts'

/** In every value and in all garbage, so that a status or a log that quotes either is noticed. */
const MARK = 'source-bytes'
const MAX_GROWTH_BYTES = 256 * 1024 * 1024
const READING_APIS =
  'ApiVersions Metadata DescribeConfigs ListOffsets Fetch OffsetForLeaderEpoch ListGroups FindCoordinator OffsetFetch'
/** The length, the correlation id and no tagged fields. */
const HEADER_BYTES = 9
/** 2^28 - 2 elements. */
const HUGE_COUNT = Buffer.of(0xff, 0xff, 0xff, 0x7f)

const replaceBody =
  (...body: Buffer[]): Fault =>
  (response, client) =>
    client.write(framed(response.subarray(4, HEADER_BYTES), ...body))

const endless: Fault = (_, client) => {
  const chunk = Buffer.alloc(1024 * 1024, MARK)
  client.on('drain', () => client.write(chunk))
  client.write(Buffer.concat([int32(2 ** 31 - 1), chunk]))
}

const damageRecords: Fault = (response, client) => {
  const position = response.lastIndexOf(MARK)
  if (position >= 0) response.write('X', position)
  client.write(response)
}

const CASES: readonly (readonly [what: string, apiKey: number, respond: Fault, reason: MirrorProblemReason])[] = [
  ['garbage', ApiKey.Fetch, replaceBody(Buffer.alloc(100, MARK)), 'InvalidResponse'],
  ['2 GiB', ApiKey.Fetch, endless, 'InvalidResponse'],
  ['a negative length', ApiKey.Fetch, (_, client) => client.write(int32(-5)), 'InvalidResponse'],
  ['a damaged batch', ApiKey.Fetch, damageRecords, 'InvalidResponse'],
  ['a huge array', ApiKey.Fetch, replaceBody(Buffer.alloc(10), HUGE_COUNT), 'InvalidResponse'],
  ['half of a frame', ApiKey.Fetch, (response, client) => client.end(response.subarray(0, 10)), 'SourceUnreachable'],
  ['a huge array', ApiKey.Metadata, replaceBody(int32(0), HUGE_COUNT), 'InvalidResponse'],
]

describe('responses', () => {
  it('that are malformed or huge are named, in bounded memory, and cost no record', async () => {
    const kafka = await sourceKafka()
    const source = kafka.client
    const [faulty, healthy] = ['proxied', 'beside-proxied']
    const write = async (): Promise<void> => {
      for (const topic of [faulty, healthy]) await source.send(topic, numbered(MARK, 5))
    }
    for (const topic of [faulty, healthy]) await source.createTopic(topic)
    await write()
    await source.consume(faulty, faulty, 3, { 'auto.offset.reset': 'earliest' })
    const proxy = await FaultyProxy.open(kafka.ports.proxy, kafka.ports.behindProxy)
    defer(() => proxy.close())
    const ottla = await Ottla.start()
    const { client } = ottla
    const throughProxy = { bootstrapServers: [`127.0.0.1:${kafka.ports.proxy}`], tls: false }
    ottla.mirror(
      { name: 'faulty', source: throughProxy, topics: [faulty], groups: [faulty] },
      { name: 'healthy', source: kafka.login(), topics: [healthy] },
    )
    await client.untilCopied(source, faulty)
    await untilEqual('the group', () => client.groupOffsets(faulty), { [`${faulty}-0`]: 3 })
    const resident = [residentBytesOf([ottla.process.pid])]
    const sampler = setInterval(() => resident.push(residentBytesOf([ottla.process.pid])), 100)
    defer(() => clearInterval(sampler))

    for (const [what, apiKey, respond, reason] of CASES) {
      const startMs = performance.now()
      const copied = await client.read(faulty)
      proxy.fault = { apiKey, respond }
      await write()
      await ottla.untilProblem('faulty', reason)
      console.log(
        `      ${apiName(apiKey)} with ${what}: ${reason} after ${Math.round(performance.now() - startMs)} ms`,
      )
      assert.ok(!JSON.stringify(await ottla.mirrors()).includes(MARK), `the status quotes ${what}`)
      assert.deepEqual((await client.read(faulty)).slice(0, copied.length), copied)
      await client.untilCopied(source, healthy)
      proxy.fault = undefined
      await client.untilCopied(source, faulty)
      await ottla.untilHealthy('faulty')
    }
    assert.ok(
      Math.max(...resident) - Math.min(...resident) < MAX_GROWTH_BYTES,
      `grew to ${Math.max(...resident)} bytes`,
    )
    assert.ok(!ottla.log().includes(MARK), 'the log quotes the source')
    const others = [...proxy.apiKeys].map(apiName).filter((name) => !READING_APIS.split(' ').includes(name))
    assert.deepEqual(others, [], 'the mirror did more than read')
  })
})
