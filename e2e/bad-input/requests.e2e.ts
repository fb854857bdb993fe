/** Whole requests that ask for too much, or for nonsense. */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { fetchApi } from '../../broker/protocol/messages/01-fetch.ts'
import { listOffsetsApi } from '../../broker/protocol/messages/02-list-offsets.ts'
import { metadataApi } from '../../broker/protocol/messages/03-metadata.ts'
import { findCoordinatorApi } from '../../broker/protocol/messages/10-find-coordinator.ts'
import { apiVersionsApi } from '../../broker/protocol/messages/18-api-versions.ts'
import { describeConfigsApi } from '../../broker/protocol/messages/32-describe-configs.ts'
import { describeTopicPartitionsApi } from '../../broker/protocol/messages/75-describe-topic-partitions.ts'
import type { Input } from '../../broker/protocol/schema.ts'
import { frameOf, framed, header, int16, int32 } from '../../broker/testing/raw-client.ts'
import { TOPIC, world } from './world.ts'

function fetchOf(
  partitions: Partial<FetchPartition>[],
  options: Input<typeof fetchApi.request> = {},
): Input<typeof fetchApi.request> {
  return {
    maxBytes: 1_000_000,
    sessionEpoch: -1,
    topics: [
      {
        topic: TOPIC,
        partitions: partitions.map((partition) => ({ partition: 0, partitionMaxBytes: 1_000_000, ...partition })),
      },
    ],
    ...options,
  }
}

interface FetchPartition {
  readonly partition: number
  readonly fetchOffset: number
  readonly partitionMaxBytes: number
  readonly currentLeaderEpoch: number
}

describe('requests', () => {
  it('answers fetches of all sizes, offsets and waits', async () => {
    const client = await world().connect()
    const errorOf = async (
      partition: Partial<FetchPartition>,
      options: Input<typeof fetchApi.request> = {},
    ): Promise<number> => {
      const { errorCode, responses } = await client.call(fetchApi, 12, fetchOf([partition], options))
      assert.equal(errorCode, 0)
      return responses[0]?.partitions[0]?.errorCode ?? -2
    }
    const huge = 0x7fffffff
    assert.equal(await errorOf({ partitionMaxBytes: huge }, { maxBytes: huge }), 0)
    assert.equal(await errorOf({ partitionMaxBytes: huge }, { maxBytes: huge, minBytes: huge, maxWaitMs: 50 }), 0)
    assert.equal(await errorOf({ partitionMaxBytes: -1 }, { maxBytes: -1, maxWaitMs: -1, minBytes: -1 }), 0)
    assert.equal(await errorOf({ partitionMaxBytes: -0x80000000 }, { maxBytes: -0x80000000, maxWaitMs: huge }), 0)
    assert.equal(await errorOf({ fetchOffset: -1 }), ErrorCode.OFFSET_OUT_OF_RANGE)
    assert.equal(await errorOf({ fetchOffset: -(2 ** 63) }), ErrorCode.OFFSET_OUT_OF_RANGE)
    assert.equal(await errorOf({ fetchOffset: 2 ** 63 }), ErrorCode.OFFSET_OUT_OF_RANGE)
    assert.equal(await errorOf({ partition: -1 }), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    assert.equal(await errorOf({ partition: huge }), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    assert.equal(await errorOf({ currentLeaderEpoch: huge }), ErrorCode.UNKNOWN_LEADER_EPOCH)
    await world().expectProblems()
  })

  it('waits for ever for no client that is gone', async () => {
    const client = await world().connect()
    await client.send(frameOf(fetchApi.request, 12, fetchOf([{}], { maxWaitMs: 0x7fffffff, minBytes: 1_000_000 })))
    client.socket.end()
    assert.ok(await client.nextFrame(), 'the end of the client ends the wait')
    await client.ended()
    await world().expectProblems()
  })

  it('reads a partition once that a fetch names many times', async () => {
    const client = await world().connect()
    const { responses } = await client.call(fetchApi, 12, fetchOf(Array.from({ length: 10_000 }, () => ({}))))
    assert.deepEqual(
      responses.map(({ partitions }) => partitions.length),
      [1],
    )
    await world().expectProblems()
  })

  it('opens no session for strangers that name partitions without end', async () => {
    const client = await world().connect()
    for (let i = 0; i < 5; i++) {
      const partitions = Array.from({ length: 90_000 }, (_, partition) => ({ partition: partition + 1 }))
      const { sessionId, responses } = await client.call(fetchApi, 12, fetchOf(partitions, { sessionEpoch: 0 }))
      assert.equal(responses[0]?.partitions.length, 90_000)
      assert.equal(sessionId === 0, i >= 2, 'two such sessions are all that is remembered')
    }
    await world().expectProblems()
  })

  it('refuses duplicate partitions in ListOffsets', async () => {
    const client = await world().connect()
    const partitions = [0, 0].map((partitionIndex) => ({ partitionIndex, timestamp: -1 }))
    const { topics } = await client.call(listOffsetsApi, 7, {
      replicaId: -1,
      topics: [{ name: TOPIC, partitions }],
    })
    assert.deepEqual(
      topics[0]?.partitions.map(({ errorCode }) => errorCode),
      [ErrorCode.INVALID_REQUEST],
    )
    await world().expectProblems()
  })

  it('answers a topic once that Metadata and DescribeTopicPartitions name many times', async () => {
    const client = await world().connect()
    const topics = Array.from({ length: 90_000 }, () => ({ name: TOPIC }))
    const metadata = await client.call(metadataApi, 9, { topics })
    assert.equal(metadata.topics.length, 1)
    const described = await client.call(describeTopicPartitionsApi, 0, {
      topics,
    })
    assert.equal(described.topics.length, 1)
    await world().expectProblems()
  })

  it('describes a resource once that DescribeConfigs names many times', async () => {
    const client = await world().connect()
    const configurationKeys = Array.from({ length: 10 }, () => 'retention.ms')
    const resources = Array.from({ length: 5000 }, () => ({
      resourceType: 2,
      resourceName: TOPIC,
      configurationKeys,
    }))
    const { results } = await client.call(describeConfigsApi, 4, {
      resources,
      includeDocumentation: true,
      includeSynonyms: true,
    })
    assert.deepEqual(
      results.map(({ configs }) => configs.length),
      [1],
    )
    await world().expectProblems()
  })

  it('answers 10,000 unknown topics in one Metadata request', async () => {
    const client = await world().connect()
    const topics = Array.from({ length: 10_000 }, (_, i) => ({ name: `unknown-${i}` }))
    const answer = await client.call(metadataApi, 12, { topics, allowAutoTopicCreation: false })
    assert.equal(answer.topics.length, 10_000)
    assert.ok(answer.topics.every(({ errorCode }) => errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION))
    await world().expectProblems()
  })

  it('answers 90,000 keys of coordinators', async () => {
    const client = await world().connect()
    const coordinatorKeys = Array.from({ length: 90_000 }, () => '')
    const { coordinators } = await client.call(findCoordinatorApi, 4, {
      coordinatorKeys,
    })
    assert.equal(coordinators.length, 90_000)
    await world().expectProblems()
  })

  it('refuses 100 MB of tiny array elements', async () => {
    const client = await world().connect()
    // Three bytes an element: an empty name, no partitions, no tagged fields.
    const elements = Buffer.alloc(90_000_000, Buffer.from([1, 1, 0]))
    const count = Buffer.from([0x81, 0x87, 0xa7, 0x0e])
    const bytes = framed(
      int16(0),
      int16(9),
      int32(1),
      int16(-1),
      Buffer.from([0, 0]),
      int16(-1),
      int32(1000),
      count,
      elements,
    )
    await client.send(bytes)
    await client.ended()
    await world().expectProblems(/elements in one message|an array of/)
  })

  it('survives names that are no UTF-8 and grow when they are said again', async () => {
    const name = Buffer.alloc(20_000, 0xff)
    const legacyProduce = framed(
      header(0, 0),
      int16(1),
      int32(1),
      int32(1),
      int16(name.length),
      name,
      int32(1),
      int32(0),
      int32(0),
    )
    const metadata = framed(header(3, 1), int32(1), int16(name.length), name)
    for (const bytes of [legacyProduce, metadata]) {
      const client = await world().connect()
      await client.send(bytes)
      await client.ended()
    }
    await world().expectProblems(/could not encode the response:/, /could not encode the response to Metadata/)
  })

  it('keeps the order of thousands of pipelined requests of all kinds', async () => {
    const client = await world().connect()
    const frames: Buffer[] = []
    const count = 6000
    for (let id = 1; id <= count; id++) {
      if (id % 3 === 0) frames.push(frameOf(fetchApi.request, 12, fetchOf([{}], { maxBytes: 100 }), id))
      else if (id % 3 === 1) frames.push(frameOf(metadataApi.request, 9, { topics: [{ name: TOPIC }] }, id))
      else
        frames.push(frameOf(produceApi.request, 9, { acks: 1, topicData: [{ name: 'no', partitionData: [{}] }] }, id))
    }
    const sent = client.send(Buffer.concat(frames))
    for (let id = 1; id <= count; id++) {
      const frame = await client.nextFrame()
      assert.equal(frame?.readInt32BE(0), id)
    }
    await sent
    await world().expectProblems()
  })

  it('takes ApiVersions from clients with names that are none', async () => {
    const client = await world().connect()
    const names = ['', '-', 'a b', '\u0000', 'x'.repeat(30_000)]
    for (const clientSoftwareName of names) {
      const { errorCode } = await client.call(apiVersionsApi, 3, {
        clientSoftwareName,
        clientSoftwareVersion: '1',
      })
      assert.equal(errorCode, clientSoftwareName.startsWith('x') ? 0 : ErrorCode.INVALID_REQUEST)
    }
    await world().expectProblems()
  })
})
