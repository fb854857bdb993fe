/** The health of a cluster that does not report its own, such as Kafka, from what the protocol shows. */
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { describeConfigsApi } from '../../broker/protocol/messages/32-describe-configs.ts'
import { describeLogDirsApi } from '../../broker/protocol/messages/35-describe-log-dirs.ts'
import { assessHealth, type BrokerFacts, type Health } from '../../broker/web/health/health.ts'
import { isRetriable, type Client } from '../client/client.ts'
import { warn } from '../client/output.ts'
import { TOPIC_RESOURCE } from '../client/topics.ts'

export async function protocolHealth(client: Client): Promise<Health> {
  const { brokers, topics } = await client.metadata(null)
  const all = topics.flatMap(({ name, partitions }) => partitions.map((each) => ({ ...each, topic: name ?? '' })))
  const ids = new Set([...brokers.map(({ nodeId }) => nodeId), ...all.flatMap(({ replicaNodes }) => replicaNodes)])
  const short = all.filter(({ isrNodes, replicaNodes }) => isrNodes.length < replicaNodes.length)
  const minIsrs = await minIsrsOf(client, [...new Set(short.map(({ topic }) => topic))])
  return assessHealth({
    brokers: await Promise.all([...ids].sort((a, b) => a - b).map((id) => brokerFacts(client, id))),
    partitions: all.map(({ topic, leaderId, replicaNodes, isrNodes }) => ({
      topic,
      hasLeader: leaderId >= 0,
      replicaCount: replicaNodes.length,
      isrCount: isrNodes.length,
      minIsr: minIsrs.get(topic),
    })),
  })
}

async function minIsrsOf(client: Client, topics: readonly string[]): Promise<Map<string, number>> {
  const resources = topics.map((resourceName) => ({
    resourceType: TOPIC_RESOURCE,
    resourceName,
    configurationKeys: ['min.insync.replicas'],
  }))
  const { results } = await client.send('any', [describeConfigsApi, 1, 4], { resources })
  if (results.some(({ errorCode }) => errorCode !== ErrorCode.NONE))
    client.incomplete('min.insync.replicas was not checked for every topic: that needs DescribeConfigs')
  return new Map(
    results.flatMap(({ resourceName, configs }) => configs.map(({ value }) => [resourceName, Number(value)])),
  )
}

async function brokerFacts(client: Client, brokerId: number): Promise<BrokerFacts> {
  try {
    const { results } = await client.send(brokerId, [describeLogDirsApi, 1, 4], { topics: [] })
    if (results.length === 0)
      client.incomplete(`the disks of broker ${brokerId} were not checked: that needs Describe on the cluster`)
    const volumes = results.map(({ errorCode, totalBytes, usableBytes }) => ({
      totalBytes,
      freeBytes: usableBytes,
      isOffline: errorCode !== ErrorCode.NONE,
    }))
    return { brokerId, isDown: false, volumes }
  } catch (error) {
    if (!isRetriable(error)) throw error
    warn((error as Error).message)
    return { brokerId, isDown: true }
  }
}
