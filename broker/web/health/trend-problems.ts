/** Problems that show only over time. The windows, in minutes, are those of the alerts. */
import { STALL_MINUTES, type Stall } from '../../metrics/group-stalls.ts'
import type { HealthHistory, Measure, Series } from './history.ts'
import { problem, type Problem, type ProblemCode, type Subject } from './problems.ts'

const MAX_NAMED_PARTITIONS = 5

type Test = (series: Series, history: HealthHistory) => boolean

const lasts =
  (minutes: number): Test =>
  ({ values }) =>
    values.length > minutes
const standsStill =
  (minutes: number): Test =>
  ({ values }) =>
    values[0] === values[minutes]
const roseWithin =
  (minutes: number): Test =>
  ({ values }) =>
    (minutesSinceRise(values) ?? Infinity) < minutes
const neverFell =
  (minutes: number): Test =>
  ({ values }) =>
    values.slice(0, minutes).every((value, age) => value >= (values[age + 1] ?? Infinity))

const isFarBehind: Test = ({ subject, values: [lag = 0] }, history) => {
  const { 0: now = 0, 10: earlier } = history.values('progress', subject)
  // A group that has stopped is reported as a stall, which names its partitions.
  return earlier !== undefined && now !== earlier && lag > now - earlier
}
const farBehind = ({ group, topic }: Required<Subject>): string =>
  `Group ${group} needs over 10 minutes to catch up in ${topic}.`

const RULES: Partial<Record<Measure, readonly [ProblemCode, Test, (subject: Required<Subject>) => string]>> = {
  brokerEpoch: [
    'BrokerRestarts',
    ({ values }) => new Set(values.slice(0, 31)).size > 3,
    ({ brokerId }) => `Broker ${brokerId} has restarted at least 3 times in 30 minutes.`,
  ],
  consumerLag: ['ConsumerGroupLag', isFarBehind, farBehind],
  shareLag: ['ShareGroupLag', isFarBehind, farBehind],
  deadLetterOffset: [
    'DeadLettersBlocked',
    standsStill(5),
    ({ group, topic }) => `The dead letters of group ${group} from ${topic} cannot be written.`,
  ],
  exhausted: [
    'DeliveryLimitReached',
    roseWithin(15),
    ({ group, topic }) => `Group ${group} gave up on records of ${topic} at the delivery limit.`,
  ],
  mirrorLost: [
    'MirrorLostRecords',
    roseWithin(15),
    ({ topic }) => `The source deleted records of ${topic} before they were copied.`,
  ],
  mirrorBehind: ['MirrorLag', lasts(10), ({ topic }) => `The copy of ${topic} has been behind for over 10 minutes.`],
  staleTopicStatus: [
    'NoOperator',
    neverFell(3),
    () => 'Changes to Topics have waited for 3 minutes: the operator is down or failing.',
  ],
  staleClusterStatus: [
    'ReconciliationFails',
    standsStill(3),
    () => 'A change to the Cluster has waited for 3 minutes: the operator is down or failing.',
  ],
}

export function* trendProblems(history: HealthHistory): Generator<Problem> {
  yield* history.stalls.current.map(stallProblem)
  for (const series of history.all()) {
    const rule = RULES[series.measure]
    if (rule === undefined) continue
    const [code, test, describe] = rule
    if (test(series, history)) yield problem(code, describe(series.subject as Required<Subject>), series.subject)
  }
}

function stallProblem({ group, isShare, topic, reason, partitions }: Stall): Problem {
  const named = partitions.toSorted((a, b) => a - b)
  const others = named.splice(MAX_NAMED_PARTITIONS).length
  const where = `partition${named.length > 1 ? 's' : ''} ${named.join(', ')}${others > 0 ? ` and ${others} more` : ''} of ${topic}`
  const say = (code: ProblemCode, predicate: string): Problem =>
    problem(code, `Group ${group} ${predicate}.`, { group, topic })
  if (reason === 'UnknownStart')
    return say(
      'GroupStartUnknown',
      `has no offset in ${where}: it started at the end, or is stuck before its first commit`,
    )
  if (reason === 'NoCommit' && !isShare)
    return say(
      'GroupNotCommitting',
      `has never committed in ${where}, where records arrived over ${STALL_MINUTES} minutes ago`,
    )
  return say(
    isShare ? 'ShareGroupLag' : 'ConsumerGroupLag',
    `has not advanced in ${where} for ${STALL_MINUTES} minutes, although records wait`,
  )
}

/** A counter starts at zero. Undefined if it has never risen. */
export function minutesSinceRise(values: readonly number[]): number | undefined {
  const age = values.findIndex((value, index) => value > (values[index + 1] ?? 0))
  return age < 0 ? undefined : age
}

/** Takes each broker's minutes since its last produced record. */
export function* trafficProblems(idleMinutes: readonly (number | undefined)[]): Generator<Problem> {
  const minutes = Math.min(...idleMinutes.map((each) => each ?? Infinity))
  if (minutes >= 15 && minutes < 75) yield problem('NoMessages', `Nothing has been produced for ${minutes} minutes.`)
}
