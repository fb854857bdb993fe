/** `ottla mirror verify`. It reads both clusters as a client, so it relies on nothing that did the copying. */
import type { MirroredTopicView, MirrorView } from '../../../broker/web/api/mirrors.ts'
import { systemClock } from '../../../common/clock.ts'
import { forEachConcurrently } from '../../../common/for-each-concurrently.ts'
import type { Arguments } from '../../shared/arguments.ts'
import { clientSettings } from '../../client/client-settings.ts'
import { Client, isRetriable } from '../../client/client.ts'
import { warn } from '../../client/output.ts'
import { EXIT_INCOMPLETE, type Result } from '../../shared/command.ts'
import { CommandFailure, UsageError } from '../../shared/errors.ts'
import { timers } from '../../shared/polling.ts'
import { bytesText, linesText } from '../../shared/text-table.ts'
import { allTopics, chosenTopics } from '../mirror-target.ts'
import { problemText } from '../status-text.ts'
import { ClusterReader } from './cluster-reader.ts'
import { comparePartition } from './compare-partition.ts'
import { awaitCopy, coverageProblem, undiscoveredTopics } from './coverage.ts'
import { isEqual, resultLines, type TopicResult } from './results.ts'

interface Run {
  readonly source: ClusterReader
  readonly copy: ClusterReader
  readonly sample: number | undefined
  /** How long a copy gets to catch up. Once one has failed to, the others get no time. */
  catchUpMs: number
  readonly onProgress: (partitions: number) => void
}

const CONCURRENT_PARTITIONS = 4
const FETCH_BYTES = 1024 * 1024
const SAMPLE_FETCH_BYTES = 64 * 1024
const MIN_BYTES_PER_SECOND = 1024
const PROGRESS_INTERVAL_MS = 5000

/** Without `names`, all topics. Errors: UsageError, CommandFailure. */
export async function verify(
  args: Arguments,
  maxListed: number,
  names: readonly string[],
  readMirror: () => Promise<MirrorView>,
): Promise<Result> {
  args.atLeastOne('source-bootstrap-server')
  const sample = args.integer('sample', 1)
  const bytesPerSecond = args.integer('max-bytes-per-second', MIN_BYTES_PER_SECOND)
  const limits = { bytesPerSecond, fetchBytes: sample === undefined ? FETCH_BYTES : SAMPLE_FETCH_BYTES }
  // The environment has this cluster's login, which the source must not get.
  const sourceClient = new Client(await clientSettings(args, {}, 'source-'))
  const settings = await clientSettings(args, process.env)
  const copyClient = new Client(settings)
  const source = new ClusterReader('the source', sourceClient, limits)
  const copy = new ClusterReader('the copy', copyClient, limits)
  const mirror = await readMirror()
  const topics = names.length === 0 ? allTopics(mirror) : chosenTopics(mirror, names)
  if (topics.length === 0) throw new UsageError('the Mirror has copied no topic (see ottla mirror status)')
  const results: TopicResult[] = []
  const total = topics.reduce((sum, { partitions }) => sum + partitions, 0)
  let done = 0
  let undiscovered: string[] | undefined = []
  const progress = setInterval(() => {
    const percent = Math.min(99, Math.floor((100 * done) / Math.max(1, total)))
    process.stderr.write(
      `${percent}% of ${total} partitions compared, ${bytesText(source.bytesRead)} read from the source\n`,
    )
  }, PROGRESS_INTERVAL_MS)
  try {
    if ((await source.clusterId()) === (await copy.clusterId()))
      throw args.error('--bootstrap-server and --source-bootstrap-server lead to the same cluster')
    const run: Run = {
      source,
      copy,
      sample,
      catchUpMs: settings.timeoutMs,
      onProgress: (partitions) => (done += partitions),
    }
    if (names.length === 0) undiscovered = undiscoveredTopics(mirror, await source.topicNames())
    for (const topic of topics) results.push(await verifyTopic(run, topic))
  } finally {
    clearInterval(progress)
    sourceClient.close()
    copyClient.close()
  }
  for (const name of undiscovered ?? [])
    results.push({ name, partitions: [], error: 'not copied (the Mirror has not found it yet)' })
  if (undiscovered === undefined)
    warn(
      'new topics of the source were not looked for: that needs a newer broker, or Describe on each topic that the Mirror names',
    )
  const json = { isEqual: results.every(isEqual), sample, topics: results }
  const text = linesText(resultLines(results, results.length > maxListed, sample))
  if (!json.isEqual) return { json, text, exitCode: 1 }
  return { json, text, exitCode: undiscovered === undefined ? EXIT_INCOMPLETE : 0 }
}

/** A topic that cannot be read does not keep the others from being compared. */
async function verifyTopic(run: Run, { name, state, problem }: MirroredTopicView): Promise<TopicResult> {
  const partitions: TopicResult['partitions'][number][] = []
  let error: string | undefined
  try {
    if (state === 'NotCopied') throw new CommandFailure(`not copied${problem ? ` (${problemText(problem)})` : ''}`)
    const cleanup = await run.source.cleanup(name)
    const isFollowing = state === 'Following'
    const due = isFollowing ? await run.source.logs(name, cleanup.isCompacted) : []
    // The copy before `sources`, so that it is never seen ahead of a growing source.
    const copies = await run.copy.logs(name, cleanup.isCompacted)
    const lacking = await awaitCopy({ clock: systemClock, timers }, due, copies, run.catchUpMs)
    if (lacking > 0) run.catchUpMs = 0
    const sources = await run.source.logs(name, cleanup.isCompacted)
    const options = {
      ...run,
      ...cleanup,
      clock: systemClock,
      isFollowing,
      isPromoted: state === 'Promoting' || state === 'Promoted',
    }
    await forEachConcurrently([...sources.entries()], CONCURRENT_PARTITIONS, async ([partition, source]) => {
      const copy = copies[partition]
      if (copy === undefined)
        throw new CommandFailure(`the source has ${sources.length} partitions, and the copy ${copies.length}`)
      partitions.push({ partition, ...(await comparePartition({ ...options, source, copy })) })
    })
    error = coverageProblem(partitions, { lacking, isFollowing, isSample: run.sample !== undefined })
  } catch (failure) {
    if (!(failure instanceof CommandFailure)) throw failure
    // If a whole cluster is down, this ends the command, which would otherwise wait for it in every topic.
    if (isRetriable(failure.cause)) await Promise.all([run.source.clusterId(), run.copy.clusterId()])
    error = failure.message
  }
  return { name, partitions: partitions.sort((a, b) => a.partition - b.partition), error }
}
