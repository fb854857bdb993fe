/** Problems that a broker sees in its own state now. The thresholds are those of the alerts. */
import { mirrorRows } from '../../metrics/mirror-metrics.ts'
import { topicRows } from '../../metrics/tiering-metrics.ts'
import type { ApiSources } from '../web-sources.ts'
import { problem, withoutNames, type Problem, type ProblemCode } from './problems.ts'

const MINUTE_MS = 60_000
const WEEK_MS = 7 * 24 * 60 * MINUTE_MS
const MIRROR_STOP_REASONS = ['Diverged', 'Stale', 'SourceGone', 'SourceAdvanced']

export function localProblems(sources: ApiSources): Problem[] {
  const seesMirrors = sources.access?.sees('Describe', 'Cluster') ?? true
  const ofMirrors = mirrorProblems(sources).map((each) => (seesMirrors ? each : withoutNames(each)))
  return [...brokerProblems(sources), ...bucketProblems(sources), ...ofMirrors]
}

function* brokerProblems(sources: ApiSources): Generator<Problem> {
  const { broker, brokerId, clock, history } = sources
  const { logs, replicas, configs } = broker
  const own = (code: ProblemCode, predicate: string, detail?: string): Problem =>
    problem(code, `Broker ${brokerId} ${predicate}.`, { brokerId, detail })
  const notReadyReason = sources.notReadyReason()
  if (notReadyReason !== undefined) yield own('NotReady', 'is not ready', notReadyReason)
  if (history.failure !== undefined) yield own('ScrapeProblem', 'could not run all checks', history.failure)
  if (logs.isBelowFloor)
    yield own('DiskFull', 'refuses producers: its free disk space is below ottla.disk.free.bytes.min')
  const [damage] = logs.damagedSegments
  if (damage !== undefined) yield own('DamagedSegment', 'has damaged or unreadable records', damage.message)
  const { deadThreadCount, uncleanablePartitionsCount } = logs.cleanerStats
  if (deadThreadCount + uncleanablePartitionsCount > 0) yield own('CompactionFails', 'cannot compact all of its logs')
  if (clock.monotonicMs() - logs.producerLimit.lastEvictionMs < 15 * MINUTE_MS)
    yield own('ProducersEvicted', 'forgot idle producers for lack of memory, so a late retry may be stored twice')
  if (replicas.uncleanElections > 0 && clock.wallMs() - replicas.lastUncleanElectionMs < 15 * MINUTE_MS)
    yield own('UncleanElection', 'won an unclean election, so acknowledged records may be lost')
  if (broker.storeContactAgeMs > 30_000) yield own('ApiContactLost', 'has lost contact with the metadata store')
  for (const [listener, { current }] of sources.certificates?.() ?? []) {
    const expiry = current.leaf.validToDate
    if (expiry.getTime() - clock.wallMs() < WEEK_MS)
      yield own(
        'CertificateExpiring',
        `has a certificate on ${listener} that is valid only until ${expiry.toISOString()}`,
      )
  }
  for (const [topic, detail] of broker.uncreatedTopics) {
    if (broker.metadata.topic(topic) === undefined)
      yield problem('NotReady', `Topic ${topic} of KAFKA_CREATE_TOPICS could not be created.`, { topic, detail })
  }
  const maxTransactionMs = configs.current.get('transaction.max.timeout.ms')
  for (const { isLeader, log, topicName: topic, key } of replicas.partitions()) {
    if (isLeader && log.hasLateTransaction(maxTransactionMs))
      yield problem('HangingTransaction', `A hanging transaction blocks read_committed consumers of ${key}.`, { topic })
  }
}

function* bucketProblems({ broker, brokerId, clock }: ApiSources): Generator<Problem> {
  const { tiering, backup } = broker
  const fails = (reason: string, detail?: string): Problem =>
    problem('TieredStorageFails', `The bucket fails on broker ${brokerId} (${reason}).`, { brokerId, detail })
  if (tiering === undefined) {
    if (broker.logNeedingBucket !== undefined) yield fails('NotConfigured')
    return
  }
  const { reasons, first } = tiering.problems
  for (const reason of reasons) {
    if (reason === 'Fenced') yield problem('BucketFenced', 'Another cluster has taken over the bucket.')
    else yield fails(reason, reason === first?.reason ? first.message : undefined)
  }
  const config = broker.configs.current
  for (const { topic, lagMs } of topicRows(broker, tiering, clock.monotonicMs())) {
    if (lagMs > config.get('ottla.remote.upload.interval.ms') + 10 * MINUTE_MS)
      yield problem('UploadLag', `Uploads of ${topic} are over 10 minutes overdue.`, { topic })
  }
  const ageOf = (atMs: number | undefined): number => (atMs === undefined ? 0 : clock.wallMs() - atMs)
  if (ageOf(backup?.savedAtMs) > config.get('ottla.remote.backup.interval.ms') + 15 * MINUTE_MS)
    yield problem('BucketBackupStale', 'The metadata backup in the bucket is over 15 minutes overdue.')
  if (ageOf(backup?.resourcesSavedAtMs) > (config.get('ottla.resource.backup.max.age.ms') || Infinity))
    yield problem('ResourceBackupStale', 'The bucket has no recent, complete backup of resources and Secrets.')
}

function* mirrorProblems({ broker: { mirroring, replicas }, clock }: ApiSources): Generator<Problem> {
  if (mirroring === undefined) return
  const rows = mirrorRows({ mirrors: mirroring.mirrors, partitions: replicas.partitions(), nowMs: clock.wallMs() })
  for (const { mirror, topic, reason } of rows.problems) {
    const [where, subject] = topic === '' ? ['', {}] : [` on ${topic}`, { topic }]
    yield MIRROR_STOP_REASONS.includes(reason)
      ? problem('MirrorStopped', `Mirror ${mirror} has stopped${where} (${reason}).`, subject)
      : problem('MirrorFails', `Mirror ${mirror} fails${where} (${reason}).`, subject)
  }
  for (const { name, offsets } of mirroring.mirrors) {
    if ((offsets.ageMs ?? 0) > 5 * MINUTE_MS)
      yield problem('MirrorOffsetsStale', `The group offsets of Mirror ${name} are over 5 minutes old.`)
  }
}
