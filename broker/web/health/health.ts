/**
 * The one verdict behind the console's health line and `ottla cluster status`. Pure. A broker supplies all the facts; against
 * Kafka, the command supplies those that the protocol reveals.
 */
import { counted, problem, SEVERITIES, type Problem } from './problems.ts'

export interface HealthFacts {
  readonly brokers: readonly BrokerFacts[]
  readonly partitions: Iterable<PartitionFacts>
  /** What only brokers and the operator can see. */
  readonly reported?: readonly Problem[]
}

/** An absent fact is not checked. */
export interface BrokerFacts {
  readonly brokerId: number
  readonly isDown: boolean
  readonly volumes?: readonly VolumeFacts[] | undefined
}

export interface VolumeFacts {
  /** Zero or less if unknown. */
  readonly totalBytes: number
  readonly freeBytes: number
  readonly isOffline: boolean
}

export interface PartitionFacts {
  /** Undefined if the viewer may not describe it. */
  readonly topic: string | undefined
  readonly hasLeader: boolean
  /** Without those that a reassignment adds. */
  readonly replicaCount: number
  readonly isrCount: number
  readonly minIsr?: number | undefined
}

export interface Health {
  /** The highest severity. Problems of severity `info` leave a cluster healthy. */
  readonly status: 'healthy' | 'warning' | 'critical'
  /** The most severe first, and at most {@link MAX_PROBLEMS_PER_CODE} of a kind. */
  readonly problems: readonly Problem[]
  readonly brokers: readonly BrokerFacts[]
}

const MAX_PROBLEMS_PER_CODE = 20
const MIN_FREE_SHARE = 0.15
const MAX_NAMED_TOPICS = 3

export function assessHealth({ brokers, partitions, reported = [] }: HealthFacts): Health {
  const found = [...brokerProblems(brokers), ...partitionProblems([...partitions]), ...reported]
  const problems = limitProblems(found).sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity))
  const worst = problems[0]?.severity ?? 'info'
  return { status: worst === 'info' ? 'healthy' : worst, problems, brokers }
}

/** Also drops repeats, since several brokers can report the same problem. */
export function limitProblems(problems: readonly Problem[]): Problem[] {
  const distinct = new Map(problems.map((each) => [each.message, each])).values()
  return [...Map.groupBy(distinct, ({ code }) => code).values()].flatMap((all) => all.slice(0, MAX_PROBLEMS_PER_CODE))
}

function* brokerProblems(brokers: readonly BrokerFacts[]): Generator<Problem> {
  if (brokers.every(({ isDown }) => isDown)) yield problem('NoBrokers', 'No broker is running.')
  for (const { brokerId, isDown, volumes = [] } of brokers) {
    if (isDown) yield problem('BrokerDown', `Broker ${brokerId} is down.`, { brokerId })
    const disk = `The disk of broker ${brokerId}`
    for (const { totalBytes, freeBytes, isOffline } of volumes) {
      const share = freeBytes / totalBytes
      if (isOffline) yield problem('OfflineLogDirectory', `${disk} has failed.`, { brokerId })
      else if (totalBytes > 0 && share < MIN_FREE_SHARE)
        yield problem('RunningOutOfSpace', `${disk} has ${Math.floor(share * 100)}% free.`, { brokerId })
    }
  }
}

function* partitionProblems(partitions: readonly PartitionFacts[]): Generator<Problem> {
  const offline = partitions.filter(({ hasLeader }) => !hasLeader)
  const short = partitions.filter(({ hasLeader, isrCount, replicaCount }) => hasLeader && isrCount < replicaCount)
  const refusing = short.filter(({ isrCount, minIsr = 0 }) => isrCount < minIsr)
  for (const [code, affected, state] of [
    ['OfflinePartitions', offline, 'without a leader'],
    ['UnderMinIsr', refusing, 'below min.insync.replicas, refusing producers with acks=all'],
    ['UnderReplicated', short, 'under-replicated'],
  ] as const) {
    if (affected.length === 0) continue
    const topics = [...new Set(affected.flatMap(({ topic }) => topic ?? []))].sort()
    const others = topics.splice(MAX_NAMED_TOPICS).length
    const names = topics.length > 0 ? [topics.join(', ')] : []
    if (others > 0) names.push(counted(others, 'other topic'))
    if (affected.some(({ topic }) => topic === undefined)) names.push('topics that you may not describe')
    const verb = affected.length === 1 ? 'is' : 'are'
    yield problem(code, `${counted(affected.length, 'partition')} ${verb} ${state} (${names.join(' and ')}).`)
  }
}
