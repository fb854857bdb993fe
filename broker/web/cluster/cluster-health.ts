/** Gathers the facts for `assessHealth`: for GET /api/v1/health, and for DescribeCluster with `includeHealth`. */
import { NO_LEADER } from '../../../crds/types/partition-slice.ts'
import { topicNameOf } from '../../../crds/types/topic.ts'
import type { Client } from '../../security/authorization/access.ts'
import { restrictedSources } from '../api/authorize.ts'
import { visibleProblems, type BrokerReport } from '../health/broker-report.ts'
import { conditionProblems } from '../health/condition-problems.ts'
import { assessHealth, type Health, type PartitionFacts } from '../health/health.ts'
import { problem, type Problem } from '../health/problems.ts'
import { trafficProblems } from '../health/trend-problems.ts'
import type { ApiSources } from '../web-sources.ts'
import { gather, type Coverage } from './fan-out.ts'

const MAX_CONTACT_AGE_MS = 15_000

export async function clusterHealth(sources: ApiSources): Promise<Health> {
  const { shares, missingBrokers } = await gather(sources, 'health', new URLSearchParams())
  const brokers = sources.broker.metadata.brokers().map(({ brokerId, isFenced }) => ({ brokerId, isDown: isFenced }))
  const volumes = new Map(shares.map(({ brokerId, volume }) => [brokerId, [volume]]))
  const health = assessHealth({
    brokers: brokers.map((broker) => ({ ...broker, volumes: volumes.get(broker.brokerId) })),
    partitions: partitionFacts(sources),
    reported: [
      ...shares.flatMap(({ problems }) => problems),
      ...visibleProblems(sources, [...peerProblems(sources, shares, missingBrokers), ...operatorProblems(sources)]),
      ...trafficProblems(shares.map(({ idleMinutes }) => idleMinutes)),
    ],
  })
  // DescribeLogDirs needs the same ACL for the sizes of volumes.
  return sources.access?.sees('Describe', 'Cluster') === false ? { ...health, brokers } : health
}

export async function answerHealth(sources: ApiSources, client: Client): Promise<string> {
  const access = sources.security?.access.of(client, 'DescribeCluster')
  return JSON.stringify(await clusterHealth(restrictedSources(sources, access)))
}

function* partitionFacts({ broker, access }: ApiSources): Generator<PartitionFacts> {
  for (const { name, partitions } of broker.metadata.listedTopics()) {
    const topic = access?.sees('Describe', 'Topic', name) === false ? undefined : name
    for (const entry of partitions.values()) {
      const { leader, replicas, addingReplicas = [], isr, minIsr } = entry
      const replicaCount = replicas.length - addingReplicas.length
      yield { topic, hasLeader: leader !== NO_LEADER, replicaCount, isrCount: isr.length, minIsr }
    }
  }
}

function* peerProblems(
  { broker }: ApiSources,
  reports: readonly BrokerReport[],
  missingBrokers: Coverage['missingBrokers'],
): Generator<Problem> {
  const isUnfenced = (brokerId: number): boolean => broker.metadata.brokersById().get(brokerId)?.isFenced === false
  for (const { brokerId, reason: detail } of missingBrokers) {
    if (isUnfenced(brokerId))
      yield problem('ScrapeProblem', `Broker ${brokerId} did not report its health.`, { brokerId, detail })
  }
  if (reports.some(({ storeContactAgeMs }) => storeContactAgeMs <= MAX_CONTACT_AGE_MS)) return
  for (const brokerId of reports.flatMap(({ unreachablePeers }) => unreachablePeers).filter(isUnfenced)) {
    const message = `Broker ${brokerId} is unreachable, and cannot fail over without the metadata store.`
    yield problem('FailoverBlocked', message, { brokerId })
  }
}

function* operatorProblems({ broker: { metadata }, history, clock }: ApiSources): Generator<Problem> {
  const nowMs = clock.wallMs()
  yield* conditionProblems('Cluster', {}, history.cluster?.status?.conditions, nowMs)
  for (const { brokerId } of metadata.brokers())
    yield* conditionProblems('Broker', { brokerId }, metadata.brokerResource(brokerId)?.status?.conditions, nowMs)
  for (const topic of metadata.topicResources())
    yield* conditionProblems('Topic', { topic: topicNameOf(topic) }, topic.status?.conditions, nowMs)
}
