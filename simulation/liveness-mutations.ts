/** Each isolates or fences the wrong broker, or none (docs/design/replication.md, R36 and R38). */
import type { Mutation } from './mutation.ts'

export const LIVENESS_MUTATIONS: readonly Mutation[] = [
  {
    name: 'an isolated broker keeps its leaderships and stays in the ISRs',
    file: 'operator/controllers/settlement-controller.ts',
    find: 'routeAroundIsolated(key, entry, brokers)',
    replace: 'brokers',
    scenario: 'cut/bothWays',
  },
  {
    name: 'brokers are isolated although no connected majority remains',
    file: 'operator/planner/isolation.ts',
    find: 'if ((links.size - aside.size) * 2 <= brokerCount) return undefined',
    replace: '',
    scenario: 'cut/all',
  },
  {
    name: 'a paused broker is isolated on the first report of its peers',
    file: 'operator/planner/isolation.ts',
    find: 'const ONE_SIDED_SESSIONS = 1',
    replace: 'const ONE_SIDED_SESSIONS = 0',
    scenario: 'cut/overload',
  },
  {
    name: 'an isolated broker is released as soon as its links work',
    file: 'operator/planner/isolation.ts',
    find: 'const MIN_HOLD_SESSIONS = 2',
    replace: 'const MIN_HOLD_SESSIONS = 0',
    scenario: 'cut/intermittent',
  },
  {
    name: 'R38: reports from before an outage count',
    file: 'operator/planner/lease-judge.ts',
    find: ' && renewedAfterMs >= sinceMs',
    replace: '',
    scenario: 'outage/oldReports',
  },
  {
    name: 'R38: a peer that reaches a broker witnesses its death',
    file: 'operator/planner/lease-judge.ts',
    find: 'reports.filter(({ unreachable }) => unreachable.includes(brokerId))',
    replace: 'reports',
    scenario: 'outage/late',
  },
  {
    name: 'R38: a peer that reaches nobody is a witness',
    file: 'operator/planner/lease-judge.ts',
    find: 'accusations.filter(isConnected)',
    replace: 'accusations',
    scenario: 'outage/allCut',
  },
  {
    name: 'R38: a gap between reads restarts the wait for witnesses',
    file: 'operator/planner/lease-judge.ts',
    find: 'before.renewal = renewal',
    replace: 'before.renewal = renewal; if (gapMs > 0) before.expiresMs = nowMs + 6000',
    scenario: 'outage/slow',
  },
  {
    name: 'R38: a verdict is dropped after a slow read',
    file: 'operator/controllers/brokers/liveness-controller.ts',
    find: 'MAX_VERDICT_SESSIONS = 2.5',
    replace: 'MAX_VERDICT_SESSIONS = 0.5',
    scenario: 'outage/verySlow',
  },
  {
    name: 'R38: a node that is not ready for a moment counts',
    file: 'operator/planner/lease-judge.ts',
    find: ' && track.nodeDown.lastMs - track.nodeDown.firstMs >= durationMs',
    replace: '',
    scenario: 'outage/allCut',
  },
  {
    name: 'R38: a broker whose node is down keeps its grace period',
    file: 'operator/planner/lease-judge.ts',
    find: '!isNodeDown && ',
    replace: '',
    scenario: 'outage/noMajority',
  },
]
