/** One broker's share of the cluster's health. */
import { seesAllTopics } from '../api/cluster-requests.ts'
import type { ApiSources } from '../web-sources.ts'
import { limitProblems, type VolumeFacts } from './health.ts'
import { localProblems } from './local-problems.ts'
import { withoutNames, type Problem } from './problems.ts'
import { minutesSinceRise, trendProblems } from './trend-problems.ts'

export interface BrokerReport {
  readonly brokerId: number
  readonly volume: VolumeFacts
  readonly problems: readonly Problem[]
  readonly storeContactAgeMs: number
  readonly unreachablePeers: readonly number[]
  /** Since the last produced record. */
  readonly idleMinutes: number | undefined
}

export function brokerReport(sources: ApiSources): BrokerReport {
  const { broker, brokerId, history } = sources
  const { totalBytes, freeBytes } = broker.logs.volume
  return {
    brokerId,
    volume: { totalBytes, freeBytes, isOffline: broker.logs.isOffline },
    problems: limitProblems(visibleProblems(sources, [...localProblems(sources), ...trendProblems(history)])),
    storeContactAgeMs: broker.storeContactAgeMs,
    unreachablePeers: broker.replication.reachability().unreachable,
    idleMinutes: minutesSinceRise(history.values('recordsIn')),
  }
}

export function visibleProblems(sources: ApiSources, problems: readonly Problem[]): readonly Problem[] {
  const { access } = sources
  if (access === undefined || problems.length === 0) return problems
  const showsDetails = access.sees('Describe', 'Cluster') && seesAllTopics(sources)
  const isVisible = ({ topic, group }: Problem): boolean =>
    (topic === undefined || access.sees('Describe', 'Topic', topic)) &&
    (group === undefined || access.sees('Describe', 'Group', group))
  return problems.map((each) => {
    if (!isVisible(each)) return withoutNames(each)
    return showsDetails ? each : { ...each, detail: undefined }
  })
}
