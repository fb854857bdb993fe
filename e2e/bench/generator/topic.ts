/** Creates and deletes the generator's topics, and finds their leaders and offsets. */
import { errorInfo } from '../../../broker/protocol/error-codes.ts'
import { listOffsetsApi } from '../../../broker/protocol/messages/02-list-offsets.ts'
import { metadataApi } from '../../../broker/protocol/messages/03-metadata.ts'
import { createTopicsApi } from '../../../broker/protocol/messages/19-create-topics.ts'
import { deleteTopicsApi } from '../../../broker/protocol/messages/20-delete-topics.ts'
import { sleep } from '../../../common/testing/wait.ts'
import { type Address, WireClient } from '../wire-client.ts'

export interface Leader {
  readonly address: Address
  readonly partitions: readonly number[]
}

export interface Topic {
  readonly name: string
  readonly leaders: readonly Leader[]
}

/** By partition index. */
export type Offsets = ReadonlyMap<number, number>

const TIMEOUT_MS = 60_000
const LATEST_TIMESTAMP = -1

class ResponseError extends Error {}

export function checkError(what: string, errorCode: number): void {
  if (errorCode === 0) return
  throw new ResponseError(`${what} failed with ${errorInfo(errorCode).name}`)
}

export async function withConnection<T>(address: Address, use: (connection: WireClient) => Promise<T>): Promise<T> {
  const connection = await WireClient.connect(address)
  try {
    return await use(connection)
  } finally {
    await connection.close()
  }
}

export async function createTopic(
  bootstrap: Address,
  name: string,
  numPartitions: number,
  replicationFactor: number,
  config: Readonly<Record<string, string>> = {},
): Promise<Topic> {
  const all = { 'min.insync.replicas': String(Math.min(2, replicationFactor)), ...config }
  const configs = Object.entries(all).map(([key, value]) => ({ name: key, value }))
  const { topics } = await withConnection(bootstrap, (connection) =>
    connection.call(createTopicsApi, 5, {
      topics: [{ name, numPartitions, replicationFactor, assignments: [], configs }],
      timeoutMs: TIMEOUT_MS,
    }),
  )
  for (const { errorCode } of topics) checkError(`creating ${name}`, errorCode)
  return await openTopic(bootstrap, name)
}

/** Waits until every partition has a full ISR and a leader that serves it. */
export async function openTopic(bootstrap: Address, name: string): Promise<Topic> {
  const deadlineMs = performance.now() + TIMEOUT_MS
  for (let backoffMs = 10; ; backoffMs = Math.min(200, backoffMs * 1.5)) {
    try {
      const topic = await describeTopic(bootstrap, name)
      await endOffsets(topic)
      return topic
    } catch (error) {
      if (!(error instanceof ResponseError) || performance.now() > deadlineMs) throw error
    }
    await sleep(backoffMs)
  }
}

/** Throws unless every partition has a leader and a full ISR. */
export async function describeTopic(bootstrap: Address, name: string): Promise<Topic> {
  const { brokers, topics } = await withConnection(bootstrap, (connection) =>
    connection.call(metadataApi, 9, { topics: [{ name }], allowAutoTopicCreation: false }),
  )
  const partitions = topics.flatMap((topic) => topic.partitions)
  for (const { errorCode } of [...topics, ...partitions]) checkError(`describing ${name}`, errorCode)
  if (partitions.some(({ isrNodes, replicaNodes }) => isrNodes.length < replicaNodes.length)) {
    throw new ResponseError(`${name} is under-replicated`)
  }
  const leaders = brokers.map(({ nodeId, host, port }) => ({
    address: { ...bootstrap, host, port },
    partitions: partitions.filter(({ leaderId }) => leaderId === nodeId).map((each) => each.partitionIndex),
  }))
  return { name, leaders: leaders.filter((leader) => leader.partitions.length > 0) }
}

export async function endOffsets({ name, leaders }: Topic): Promise<Offsets> {
  const offsets = new Map<number, number>()
  for (const { address, partitions } of leaders) {
    const { topics } = await withConnection(address, (connection) =>
      connection.call(listOffsetsApi, 6, {
        replicaId: -1,
        topics: [
          { name, partitions: partitions.map((partitionIndex) => ({ partitionIndex, timestamp: LATEST_TIMESTAMP })) },
        ],
      }),
    )
    for (const { partitionIndex, errorCode, offset } of topics.flatMap((topic) => topic.partitions)) {
      checkError(`listing offsets of ${name}-${partitionIndex}`, errorCode)
      offsets.set(partitionIndex, offset)
    }
  }
  return offsets
}

export async function deleteTopic(bootstrap: Address, name: string): Promise<void> {
  const { responses } = await withConnection(bootstrap, (connection) =>
    connection.call(deleteTopicsApi, 5, { topicNames: [name], timeoutMs: TIMEOUT_MS }),
  )
  for (const { errorCode } of responses) checkError(`deleting ${name}`, errorCode)
}
