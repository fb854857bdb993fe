/** `ottla topic list`, `describe`, `create`, `alter` and `delete`. A change is never retried, as its first try may have applied. */
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { createTopicsApi } from '../../broker/protocol/messages/19-create-topics.ts'
import { deleteTopicsApi } from '../../broker/protocol/messages/20-delete-topics.ts'
import { describeConfigsApi } from '../../broker/protocol/messages/32-describe-configs.ts'
import { createPartitionsApi } from '../../broker/protocol/messages/37-create-partitions.ts'
import { incrementalAlterConfigsApi } from '../../broker/protocol/messages/44-incremental-alter-configs.ts'
import { counted } from '../../broker/web/health/problems.ts'
import type { Invocation } from '../client/actions.ts'
import { checked, type Client } from '../client/client.ts'
import { applyInTurn, confirmed } from '../client/confirm.ts'
import { line, someOf, sortedBy, table, warn } from '../client/output.ts'
import {
  findTopic,
  offsetRanges,
  partitionsOf,
  reportUnknownEnds,
  TOPIC_RESOURCE,
  type Topic,
} from '../client/topics.ts'
import { MAX_INT32 } from '../shared/arguments.ts'
import type { Result } from '../shared/command.ts'

const SET_ON_TOPIC = 1
const [SET, DELETE] = [0, 1]

function summaryOf({ name, topicId, isInternal, partitions }: Topic) {
  return {
    name,
    topicId,
    isInternal,
    partitionCount: partitions.length,
    replicationFactor: partitions[0]?.replicaNodes.length ?? 0,
  }
}

export async function listTopics({ args, client }: Invocation): Promise<Result> {
  const listed = (await client.metadata(null)).topics
  const failed = listed.filter(({ errorCode }) => errorCode !== ErrorCode.NONE).map(({ name }) => name ?? '')
  if (failed.length > 0) client.incomplete(`the partitions of ${someOf(failed)} are unknown`)
  const all = listed.map((topic) => summaryOf({ ...topic, name: topic.name ?? '' }))
  const topics = sortedBy(all, ({ name }) => name).filter(({ isInternal }) => !isInternal || args.has('internal'))
  const rows = topics.map((each) => [each.name, each.partitionCount, each.replicationFactor])
  return { json: { topics }, text: table('TOPIC PARTITIONS REPLICAS', rows) }
}

export async function describeTopic({ args, client, name }: Invocation): Promise<Result> {
  const topic = await findTopic(client, name)
  const found = await offsetRanges(client, partitionsOf(topic), { skipsOffline: true })
  const ranges = new Map(found.map((each) => [each.partition, each]))
  const partitions = topic.partitions.map(({ leaderId, replicaNodes, isrNodes }, partition) => ({
    partition,
    leader: leaderId < 0 ? null : leaderId,
    replicas: replicaNodes,
    isr: isrNodes,
    startOffset: ranges.get(partition)?.start ?? null,
    endOffset: ranges.get(partition)?.end ?? null,
  }))
  const configs = await configsOf(client, name, args.has('all-configs'))
  if (configs === null) client.incomplete(`configs are not shown: that needs DescribeConfigs on topic ${name}`)
  reportUnknownEnds(
    client,
    partitions.map((each) => ({ ...each, topic: name })),
  )
  const rows = partitions.map((each) => [
    each.partition,
    each.leader,
    each.replicas,
    each.isr,
    each.startOffset,
    each.endOffset,
  ])
  return {
    json: { ...summaryOf(topic), partitions, configs: configs && Object.fromEntries(configs) },
    text:
      table('PARTITION LEADER REPLICAS ISR START END', rows) +
      (configs?.size ? `\n${table('CONFIG VALUE', [...configs])}` : ''),
  }
}

/** Null if the user may not read them. */
async function configsOf(
  client: Client,
  name: string,
  includesInherited: boolean,
): Promise<Map<string, string | null> | null> {
  const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: name, configurationKeys: null }]
  const [result] = (await client.send('any', [describeConfigsApi, 1, 4], { resources })).results
  if (result?.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) return null
  const configs = checked(result, `topic ${name}`).configs.filter(
    (each) => includesInherited || each.configSource === SET_ON_TOPIC,
  )
  return new Map(sortedBy(configs, (each) => each.name).map((each) => [each.name, each.value]))
}

export async function createTopic({ args, client, name }: Invocation): Promise<Result> {
  const topic = {
    name,
    numPartitions: args.integer('partitions', 1, MAX_INT32) ?? -1,
    replicationFactor: args.integer('replication-factor', 1, 32_767) ?? -1,
    configs: args.pairs('config'),
  }
  const body = { topics: [topic], timeoutMs: client.brokerTimeoutMs }
  const [result] = (await client.send('controller', [createTopicsApi, 5, 7], body)).topics
  if (result?.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS && args.has('if-not-exists'))
    return { json: { name, applied: false }, text: line(`Topic ${name} already exists.`) }
  const { numPartitions } = checked(result, `topic ${name}`)
  // The next command must find it. The right to create a topic does not include the right to describe it.
  await client.retrying(async () => {
    const [found] = (await client.metadata([name])).topics
    if (found?.errorCode !== ErrorCode.TOPIC_AUTHORIZATION_FAILED) checked(found, `the new topic ${name}`)
  })
  const size = numPartitions > 0 ? ` with ${counted(numPartitions, 'partition')}` : ''
  return { json: { name, applied: true }, text: line(`Created topic ${name}${size}.`) }
}

export async function alterTopic(invocation: Invocation): Promise<Result> {
  const { args, client, name } = invocation
  args.atLeastOne('partitions', 'config', 'delete-config')
  const configs = [
    ...args.pairs('config').map((pair) => ({ ...pair, configOperation: SET })),
    ...args.all('delete-config').map((config) => ({ name: config, value: null, configOperation: DELETE })),
  ]
  const wantedCount = args.integer('partitions', 1, MAX_INT32)
  const oldCount = (await findTopic(client, name)).partitions.length
  const count = wantedCount ?? oldCount
  const current = configs.length > 0 ? await configsOf(client, name, true) : undefined
  if (current === null) warn(`the current values are not shown: that needs DescribeConfigs on topic ${name}`)
  const unknown = args.all('delete-config').find((config) => current?.has(config) === false)
  if (unknown !== undefined) throw args.error(`the topic has no config ${unknown}`)
  const alter = async (validateOnly: boolean): Promise<void> => {
    if (configs.length > 0) {
      const body = { resources: [{ resourceType: TOPIC_RESOURCE, resourceName: name, configs }], validateOnly }
      checked((await client.send('any', [incrementalAlterConfigsApi, 0, 1], body)).responses[0], `topic ${name}`)
    }
    if (count === oldCount) return
    const body = { topics: [{ name, count, assignments: null }], timeoutMs: client.brokerTimeoutMs, validateOnly }
    checked((await client.send('controller', [createPartitionsApi, 0, 3], body)).results[0], `topic ${name}`)
  }
  await alter(true)
  const changes = configs.map((each) => ({ name: each.name, from: current?.get(each.name) ?? null, to: each.value }))
  const rows = changes.map((each) => [each.name, each.from, each.to ?? '(default)'])
  return await confirmed(invocation, {
    json: { name, partitionCount: { from: oldCount, to: count }, configs: changes },
    preview: table('SETTING FROM TO', wantedCount === undefined ? rows : [['partitions', oldCount, count], ...rows]),
    question: 'Alter the topic?',
    apply: () => alter(false),
  })
}

export async function deleteTopics(invocation: Invocation): Promise<Result> {
  const { args, client } = invocation
  const topics: (ReturnType<typeof summaryOf> & { offsetCount: number | null })[] = []
  for (const { name, errorCode } of (await client.metadata([...new Set(args.operands)])).topics) {
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && args.has('if-exists')) continue
    const topic = await findTopic(client, name ?? '')
    if (topic.isInternal)
      throw args.error('internal topics hold the state of groups and transactions, and cannot be deleted')
    const ranges = await offsetRanges(client, partitionsOf(topic), { skipsOffline: true })
    const offsetCount = ranges.reduce((sum, { start, end }) => sum + end - start, 0)
    topics.push({ ...summaryOf(topic), offsetCount: ranges.length < topic.partitions.length ? null : offsetCount })
  }
  if (topics.length === 0) return { json: { topics, applied: false }, text: 'No such topic exists.\n' }
  const rows = topics.map((each) => [
    each.name,
    each.partitionCount,
    each.offsetCount === null ? 'unknown' : `up to ${each.offsetCount}`,
  ])
  return await confirmed(invocation, {
    json: { topics },
    preview: table('TOPIC PARTITIONS RECORDS', rows),
    question: `Delete ${counted(topics.length, 'topic')}, with all records?`,
    // By id: a topic that was created again since the preview stays.
    apply: () =>
      applyInTurn(
        topics,
        ({ name }) => name,
        async ({ name, topicId }) => {
          const body = { topics: [{ topicId }], timeoutMs: client.brokerTimeoutMs }
          checked((await client.send('controller', [deleteTopicsApi, 6, 6], body)).responses[0], `topic ${name}`)
        },
      ),
  })
}
