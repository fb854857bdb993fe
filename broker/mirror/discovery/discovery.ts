/**
 * Creates a Mirror's Topics, and follows the source's partition counts and configs (M9). The serving broker with the lowest id does
 * this. Two may do it at once, since every write tests the Topic that it was decided on.
 */
import { isDeepStrictEqual } from 'node:util'
import { forEachConcurrently } from '../../../common/for-each-concurrently.ts'
import { PeriodicTask } from '../../../common/periodic-task.ts'
import { revisionOf, type DiscoveryReport, type Mirror, type MirrorProblem } from '../../../crds/types/mirror.ts'
import { GROUP_METADATA_TOPIC, MAX_PARTITIONS_PER_TOPIC } from '../../../crds/types/topic.ts'
import { SUCCESS, type AdminOutcome } from '../../admin/admin-outcome.ts'
import { SourceError } from '../../peers/source-error.ts'
import { ErrorCode, KafkaError } from '../../protocol/error-codes.ts'
import type { MirrorContext } from '../mirror-context.ts'
import type { SourceCluster } from '../source-cluster.ts'
import { compareConfigs } from './config-differences.ts'
import { mayBeSameTopic, SourceMetadata, type SourceTopic } from '../source-metadata.ts'
import { ChangeGate } from './change-gate.ts'
import { copyConfig, keepingAll, describeConfigs, type DescribedConfig } from './copy-config.ts'
import { findSourceAdvances } from './source-advance.ts'
import { isSelected } from '../../../crds/rules/mirror-selection.ts'
import { selectTopics } from './topic-selection.ts'

export type DiscoveryContext = Pick<
  MirrorContext,
  'brokerId' | 'metadata' | 'configs' | 'peers' | 'topics' | 'ensureInternalTopic' | 'clock' | 'timers' | 'logger'
>
export type DiscoverySource = Pick<SourceCluster, 'mirror' | 'describe' | 'send'>

type Write = () => Promise<AdminOutcome>

const TICK_MS = 500
const INTERVAL_MS = 10_000
const HURRIED_PASSES = 15
const HURRIED_INTERVAL_MS = 2000
const RETRY_MS = 3000
const PLACEMENT_TIMEOUT_MS = 5000
const CONCURRENT_WRITES = 50
const MAX_CLUSTER_ID_LENGTH = 255
const UNFORESEEN: MirrorProblem = {
  reason: 'InvalidResponse',
  message: "the source's topics could not be processed: see the brokers' logs",
}
const UNCONFIRMED: MirrorProblem = {
  reason: 'InvalidTopic',
  message:
    'the topic has no id, so its new configs or partitions wait until every partition was compared with the source again',
}

export class Discovery {
  readonly #context: DiscoveryContext
  readonly #source: DiscoverySource
  readonly #ticks: PeriodicTask
  readonly #gate: ChangeGate
  #report: DiscoveryReport | undefined
  #attemptedRevision: string | undefined
  #dueAtMs = 0
  #hurriedPasses = 0
  #isClosed = false

  constructor(context: DiscoveryContext, source: DiscoverySource) {
    this.#context = context
    this.#source = source
    this.#gate = new ChangeGate(context)
    this.#ticks = new PeriodicTask(context.timers, TICK_MS, () => this.#tick()).start(0)
  }

  /** Undefined on the other brokers. */
  get report(): DiscoveryReport | undefined {
    return this.#isResponsible() ? this.#report : undefined
  }

  /** After a short quiet time, a late write to the source is more likely. */
  hurry(): void {
    this.#hurriedPasses = HURRIED_PASSES
    this.#dueAtMs = 0
    this.#ticks.start(0)
  }

  close(): void {
    this.#isClosed = true
    this.#ticks.cancel()
  }

  #isResponsible(): boolean {
    const { metadata, brokerId } = this.#context
    const serving = metadata.brokers().find(({ isFenced, isShuttingDown }) => !isFenced && !isShuttingDown)
    return !this.#isClosed && serving?.brokerId === brokerId
  }

  async #tick(): Promise<void> {
    const { clock, logger } = this.#context
    const { mirror } = this.#source
    const revision = revisionOf(mirror)
    if (!this.#isResponsible()) {
      this.#report = undefined
      this.#attemptedRevision = undefined
      return
    }
    if (revision === this.#attemptedRevision && clock.monotonicMs() < this.#dueAtMs) return
    this.#attemptedRevision = revision
    try {
      await this.#ensureOffsetsTopic(mirror)
      this.#report = { revision, ...(await this.#discover(mirror)) }
      this.#dueAtMs = clock.monotonicMs() + (this.#hurriedPasses-- > 0 ? HURRIED_INTERVAL_MS : INTERVAL_MS)
    } catch (error) {
      // Whatever a source sends must not end the broker, and then its successor.
      const problem = error instanceof SourceError ? error.problem : UNFORESEEN
      if (this.#isResponsible() && this.#report?.problem?.message !== problem.message) {
        logger.warn({ mirror: mirror.metadata.name, err: error }, "could not follow the source's topics; retrying")
      }
      this.#report = { problems: {}, ...this.#report, problem }
      this.#dueAtMs = clock.monotonicMs() + RETRY_MS
    }
  }

  /** Until a group comes, nothing else creates it. */
  async #ensureOffsetsTopic({ spec }: Mirror): Promise<void> {
    try {
      if ((spec.groups ?? []).length > 0) await this.#context.ensureInternalTopic(GROUP_METADATA_TOPIC)
    } catch (error) {
      // It was logged, and the next pass tries again.
      if (!(error instanceof KafkaError)) throw error
    }
  }

  /** Errors: SourceError. */
  async #discover(mirror: Mirror): Promise<Pick<DiscoveryReport, 'problems' | 'configs'>> {
    const { metadata } = this.#context
    const described = await this.#describe(mirror)
    const { followed, promoted, problems } = selectTopics(mirror, described, metadata)
    const configs = await describeConfigs(this.#source, [...followed.keys()])
    const writes = new Map<string, Write>()
    for (const [name, topic] of followed) {
      try {
        const write = this.#writeFor(mirror, described.clusterId, name, topic, configs.get(name))
        if (write !== undefined) writes.set(name, write)
      } catch (error) {
        if (!(error instanceof SourceError)) throw error
        problems.set(name, error.problem)
        if (error.reason === 'InvalidTopic') writes.set(name, () => this.#keepAll(name, topic, configs.get(name)))
      }
    }
    for (const name of await this.#gate.held(followed, configs, writes)) {
      if (!problems.has(name)) problems.set(name, UNCONFIRMED)
      writes.set(name, () => this.#keepAll(name, followed.get(name), configs.get(name)))
    }
    // Configs are described by name. The retention of a successor must not delete the records of its predecessor (M6).
    const after = writes.size > 0 ? await this.#source.describe([...writes.keys()]) : described
    await forEachConcurrently([...writes], CONCURRENT_WRITES, async ([name, write]) => {
      const ids = { clusterId: described.clusterId, topicId: followed.get(name)?.topicId ?? '' }
      const isSame = !(after.original(name, ids) instanceof SourceError)
      if (!isSame || !this.#isResponsible() || revisionOf(this.#source.mirror) !== revisionOf(mirror)) {
        problems.set(name, { reason: 'InvalidTopic', message: 'the topic or the Mirror has just changed; retrying' })
        return
      }
      const { errorCode, errorMessage } = await write()
      if (errorCode === ErrorCode.INVALID_CONFIG) await this.#keepAll(name, followed.get(name), configs.get(name))
      if (errorMessage !== null) problems.set(name, { reason: 'InvalidTopic', message: errorMessage })
    })
    const defaults = this.#context.configs.current
    const copies = [...followed].flatMap(([name, { partitions }]) => {
      const resource = metadata.topicResource(name)
      const source = configs.get(name)
      if (resource === undefined || source?.errorCode !== ErrorCode.NONE) return []
      const own = metadata.topicConfig(name)
      // The cache may not have this pass's write yet.
      const config =
        writes.has(name) && !problems.has(name) ? copyConfig(own, source, defaults, mirror.spec.config) : own
      return {
        name,
        source,
        config,
        replicas: { source: partitions[0]?.replicaNodes.length, copy: resource.spec.replicas },
      }
    })
    const advances = await findSourceAdvances(this.#source, metadata, promoted)
    return { problems: Object.fromEntries([...problems, ...advances]), configs: compareConfigs(copies, defaults) }
  }

  async #keepAll(
    name: string,
    topic: SourceTopic | undefined,
    described: DescribedConfig | undefined,
  ): Promise<AdminOutcome> {
    const resource = this.#context.metadata.topicResource(name)
    if (resource?.spec.mirror === undefined || !mayBeSameTopic(resource.spec.mirror, topic)) return SUCCESS
    const { partitions, config } = resource.spec
    const kept = keepingAll(config, described)
    return isDeepStrictEqual(config, kept) ? SUCCESS : await this.#context.topics.updateCopy(resource, partitions, kept)
  }

  /** The list of all topics omits those that the login may not describe, so names without a wildcard are asked for too. */
  async #describe({ spec }: Mirror): Promise<SourceMetadata> {
    const all = await this.#source.describe(null)
    const { clusterId, topics } = all
    if (clusterId.length > MAX_CLUSTER_ID_LENGTH)
      throw new SourceError(
        'InvalidResponse',
        `the source's cluster id has over ${MAX_CLUSTER_ID_LENGTH} characters: check source.bootstrapServers`,
      )
    const missing = spec.topics.filter((name) => !name.includes('*') && !topics.has(name) && isSelected(spec, name))
    if (missing.length === 0) return all
    const named = await this.#source.describe([...new Set(missing)])
    return named.clusterId === clusterId ? new SourceMetadata(clusterId, new Map([...named.topics, ...topics])) : all
  }

  /** Undefined if the copy is up to date. Errors: SourceError. */
  #writeFor(
    mirror: Mirror,
    clusterId: string,
    name: string,
    topic: SourceTopic,
    described: DescribedConfig | undefined,
  ): Write | undefined {
    const { metadata, topics, logger } = this.#context
    const resource = metadata.topicResource(name)
    const placed = [...(metadata.topic(name)?.partitions.values() ?? [])]
    const partitions = topic.partitions.length
    if (partitions > MAX_PARTITIONS_PER_TOPIC) {
      throw new SourceError(
        'InvalidTopic',
        `the source has ${partitions} partitions, and the limit is ${MAX_PARTITIONS_PER_TOPIC}: add the topic to excludeTopics`,
      )
    }
    const config = copyConfig(resource?.spec.config ?? {}, described, this.#context.configs.current, mirror.spec.config)
    if (resource === undefined && placed.length === 0) {
      const origin = { name: mirror.metadata.name, clusterId, topicId: topic.topicId }
      const copy = {
        name,
        partitions,
        replicationFactor: mirror.spec.replicas ?? -1,
        assignments: undefined,
        configs: config,
        mirror: origin,
      }
      return async () => {
        const [outcome = SUCCESS] = await topics.createTopics([copy], {
          timeoutMs: PLACEMENT_TIMEOUT_MS,
          isValidateOnly: false,
        })
        if (outcome.errorCode === ErrorCode.NONE)
          logger.info({ mirror: origin.name, topic: name }, 'created a mirrored topic')
        // Its own status says why it is not placed yet.
        return metadata.topicResource(name) === undefined ? outcome : SUCCESS
      }
    }
    if (resource?.spec.mirror === undefined || !mayBeSameTopic(resource.spec.mirror, topic)) {
      if (placed.length === partitions) return undefined
      throw new SourceError(
        'InvalidTopic',
        `the source has ${partitions} partitions, and the Topic is not the one that the Mirror created: set spec.partitions yourself`,
      )
    }
    if (resource.metadata.deletionTimestamp !== undefined) return undefined
    if (resource.spec.partitions > partitions) {
      throw new SourceError(
        'InvalidTopic',
        `the Topic has more partitions than the source's ${partitions}: add them there, or promote it by force`,
      )
    }
    if (resource.spec.partitions === partitions && isDeepStrictEqual(resource.spec.config, config)) return undefined
    return () => topics.updateCopy(resource, partitions, config)
  }
}
