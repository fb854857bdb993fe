/**
 * Topics as Kafka's admin clients manage them, turned into changes of Topic resources: what a client asks for is checked
 * as Kafka checks it, written to the store, and answered once the brokers have it (or the time is over).
 *
 * The operator places partitions; nothing here touches a PartitionSlice. Outcomes are values, one a topic.
 */
import type { Logger } from '../../common/logger.ts'
import type { Timers } from '../../common/timers.ts'
import type { LiveConfig } from '../../config/live-config.ts'
import { enablesTiering } from '../../config/tiering-configs.ts'
import { isTieringFinalized } from '../../crds/rules/features.ts'
import { runningConfig } from '../../crds/rules/running-config.ts'
import { isReadOnly, type MirroredFrom } from '../../crds/types/mirror.ts'
import { partitionKey } from '../../crds/types/partition-slice.ts'
import { refOf } from '../../crds/types/resource.ts'
import type { PatchOperation, ResourceStore } from '../../store/resource-store.ts'
import { setConfig, testSpec } from '../../store/topic-patches.ts'
import {
  isInternalTopic,
  MAX_PARTITIONS_PER_TOPIC,
  topicNameOf,
  topicNameProblem,
  topicObjectName,
  type Topic,
  type TopicSpec,
} from '../../crds/types/topic.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'
import {
  failureOutcome,
  outcomeOf,
  SUCCESS,
  untilStored,
  VISIBLE_TIMEOUT_MS,
  type AdminOutcome,
} from './admin-outcome.ts'
import { createTopicResource } from './create-topic-resource.ts'
import { duplicatesOf } from '../../common/duplicates.ts'
import { checkIsDeletable, checkIsOwn, checkIsWritable, isGrantedAway } from './own-topic.ts'
import { replicasProblem } from './replica-assignment.ts'
import { againOnRaces } from './store-races.ts'
import { TopicLimits } from './topic-limits.ts'

/** -1 for `partitions` and `replicationFactor`: the broker's default. */
export interface TopicToCreate {
  readonly name: string
  readonly partitions: number
  readonly replicationFactor: number
  /** Broker ids by partition index, as a client sent them; then `partitions` and `replicationFactor` have to be -1. */
  readonly assignments: readonly (readonly [partition: number, brokerIds: readonly number[]])[] | undefined
  readonly configs: Readonly<Record<string, string>>
  /** Configs that the client sent without a value, which is an error. */
  readonly nullConfigs?: readonly string[]
  readonly isAutoCreation?: boolean
  readonly mirror?: MirroredFrom
}

export interface CreationOutcome extends AdminOutcome {
  readonly topicId: string | undefined
  readonly partitions: number
  readonly replicationFactor: number
}

export interface AdminOptions {
  readonly timeoutMs: number
  readonly isValidateOnly: boolean
  /** Counts partitions that are made or deleted to the client's quota; throws `KafkaError` when that is used up. */
  readonly charge?: (partitionCount: number) => void
}

export interface TopicAdminDependencies {
  readonly store: ResourceStore
  readonly metadata: MetadataCache
  readonly replicas: ReplicaManager
  readonly configs: LiveConfig
  readonly timers: Timers
  readonly logger: Logger
}

/** New partitions, of all topics of one request together, as Kafka limits them. */
const MAX_NEW_PARTITIONS_PER_REQUEST = 10_000

export class TopicAdmin {
  readonly #dependencies: TopicAdminDependencies
  readonly #limits: TopicLimits

  constructor(dependencies: TopicAdminDependencies) {
    this.#dependencies = dependencies
    this.#limits = new TopicLimits(dependencies)
  }

  /** One outcome per topic, in order. */
  async createTopics(topics: readonly TopicToCreate[], options: AdminOptions): Promise<CreationOutcome[]> {
    const duplicates = duplicatesOf(topics.map(({ name }) => name))
    const defaultPartitions = this.#dependencies.configs.current.get('num.partitions')
    checkNewPartitions(
      topics.map(
        ({ partitions, assignments }) =>
          assignments?.length ?? (partitions === -1 ? defaultPartitions : Math.max(1, partitions)),
      ),
    )
    return Promise.all(
      topics.map(async (topic): Promise<CreationOutcome> => {
        try {
          if (duplicates.has(topic.name)) throw new KafkaError(ErrorCode.INVALID_REQUEST, 'Duplicate topic name.')
          return await this.#create(topic, options)
        } catch (error) {
          return { ...failureOutcome(error), topicId: undefined, partitions: -1, replicationFactor: -1 }
        }
      }),
    )
  }

  /** Deletes a topic and waits until no broker serves it, at most `timeoutMs`. */
  async deleteTopic(name: string, timeoutMs: number, charge?: AdminOptions['charge']): Promise<AdminOutcome> {
    return outcomeOf(async () => {
      const { store, metadata, timers } = this.#dependencies
      const topic = await untilStored(timeoutMs, this.#readTopic(name))
      checkIsDeletable(topic)
      const topicId = metadata.topic(name)?.topicId
      charge?.(topic.spec.partitions)
      await untilStored(timeoutMs, store.delete('Topic', refOf(topic), { uid: topic.metadata.uid }))
      const isGone = await metadata.waitFor(
        () =>
          metadata.topicResource(name)?.metadata.uid !== topic.metadata.uid &&
          (topicId === undefined || metadata.topicNameById(topicId) === undefined),
        { timers, timeoutMs },
      )
      if (!isGone)
        throw new KafkaError(
          ErrorCode.REQUEST_TIMED_OUT,
          'The deletion did not finish within the timeout, and continues.',
        )
    })
  }

  /** Grows a topic to `count` partitions. `assignments`: the broker ids of each new partition. */
  async createPartitions(
    name: string,
    count: number,
    assignments: readonly (readonly number[])[] | undefined,
    { timeoutMs, isValidateOnly, charge }: AdminOptions,
  ): Promise<AdminOutcome> {
    return outcomeOf(async () => {
      const { metadata, timers } = this.#dependencies
      let isCharged = isValidateOnly
      const decide = (topic: Topic): PatchOperation[] => {
        if ([...(metadata.topic(name)?.partitions.values() ?? [])].some(isReadOnly)) {
          const message = `Topic '${name}' is mirrored. Add partitions on the source, or promote it first.`
          throw new KafkaError(ErrorCode.POLICY_VIOLATION, message)
        }
        const isAssigned = assignments !== undefined && count > topic.spec.partitions
        const placement = isAssigned ? [this.#assignmentGrowth(topic.spec, count, assignments)] : []
        checkNewPartitions([count - topic.spec.partitions])
        const operations = [...growth(topic.spec, count), ...placement]
        this.#limits.check(name, count)
        // Once, however often the change is tried.
        if (!isCharged) charge?.(count - topic.spec.partitions)
        isCharged = true
        return operations
      }
      await untilStored(timeoutMs, this.#change(name, isValidateOnly, decide, count))
      if (isValidateOnly) return
      const isThere = await metadata.waitFor(() => (metadata.listedTopic(name)?.partitions.size ?? 0) >= count, {
        timers,
        timeoutMs,
      })
      if (!isThere)
        throw new KafkaError(
          ErrorCode.REQUEST_TIMED_OUT,
          'The operator did not assign replicas within the timeout. See the conditions of the Topic.',
        )
      await this.#whenServedHere(name, count, timeoutMs)
    })
  }

  /** Replaces a topic's own configs by what `next` makes of them. */
  async alterConfigs(
    name: string,
    next: (current: Readonly<Record<string, string>>) => Readonly<Record<string, string>>,
    isValidateOnly: boolean,
  ): Promise<AdminOutcome> {
    return outcomeOf(async () => {
      const { metadata, timers } = this.#dependencies
      checkIsLegalName(name)
      const changed = await this.#change(name, isValidateOnly, (topic) => {
        const config = next(topic.spec.config)
        this.#checkConfig(name, config, topic)
        return [...testSpec(topic), ...setConfig(topic, config)]
      })
      if (changed === undefined) return
      // So that a client that describes the topic next, on this broker, sees what it changed.
      await metadata.waitFor(
        () => {
          const known = metadata.topicResource(name)
          if (known?.metadata.uid !== changed.metadata.uid) return true
          const isAccepted = enablesTiering(known.status?.lastValidConfig) === enablesTiering(known.spec.config)
          return isAccepted && known.metadata.generation >= changed.metadata.generation
        },
        { timers, timeoutMs: VISIBLE_TIMEOUT_MS },
      )
    })
  }

  /** Makes a Mirror's Topic follow its source. Fails if `topic` has changed, as by its promotion. It grows even if `config` is invalid. */
  async updateCopy(topic: Topic, partitions: number, config: TopicSpec['config']): Promise<AdminOutcome> {
    return outcomeOf(async () => {
      const { store } = this.#dependencies
      const name = topicNameOf(topic)
      checkIsOwn(topic, store)
      checkIsWritable(topic)
      const grow = (): Promise<Topic> =>
        store.patch('Topic', refOf(topic), [...testSpec(topic), ...growth(topic.spec, partitions)])
      const grown = partitions > topic.spec.partitions ? await this.#limits.reserve(name, partitions, grow) : topic
      this.#checkConfig(name, config, grown)
      await store.patch('Topic', refOf(grown), [...testSpec(grown), ...setConfig(grown, config)])
    })
  }

  async #create(topic: TopicToCreate, { timeoutMs, isValidateOnly, charge }: AdminOptions): Promise<CreationOutcome> {
    const { store, metadata, timers } = this.#dependencies
    this.#checkName(topic.name)
    const { nullConfigs = [] } = topic
    if (nullConfigs.length > 0)
      throw new KafkaError(ErrorCode.INVALID_CONFIG, `These configs need a value: ${nullConfigs.join(', ')}`)
    const spec = { ...this.#specOf(topic), ...(topic.mirror && { mirror: topic.mirror }) }
    const outcome = { partitions: spec.partitions, replicationFactor: spec.replicas }
    this.#limits.check(topic.name, spec.partitions)
    if (isValidateOnly) return { ...SUCCESS, ...outcome, topicId: undefined }
    charge?.(spec.partitions)
    const creating = this.#limits.reserve(topic.name, spec.partitions, () =>
      createTopicResource(store, topic.name, spec, topic.isAutoCreation ?? false),
    )
    const created = await untilStored(timeoutMs, creating)
    const isThere = await metadata.waitFor(
      () => {
        const image = metadata.listedTopic(topic.name)
        if (image === undefined || image.partitions.size < spec.partitions) return false
        return metadata.topicResource(topic.name)?.status?.topicId === image.topicId
      },
      { timers, timeoutMs },
    )
    const topicId = metadata.topic(topic.name)?.topicId
    if (!isThere || topicId === undefined) {
      const conditions = metadata.topicResource(topic.name)?.status?.conditions
      const reason = conditions?.find(({ type, status }) => type === 'Ready' && status === 'False')?.message
      this.#dependencies.logger.warn(
        { topic: topic.name, uid: created.metadata.uid, reason },
        'the operator did not assign replicas to a topic within the timeout',
      )
      throw new KafkaError(
        ErrorCode.REQUEST_TIMED_OUT,
        reason ??
          'The topic was created, but got no replicas within the timeout. See the conditions of its Topic resource.',
      )
    }
    await this.#whenServedHere(topic.name, spec.partitions, timeoutMs)
    return { ...SUCCESS, ...outcome, topicId }
  }

  /** So that a client that comes back to this broker at once finds its partitions open. */
  async #whenServedHere(topicName: string, partitionCount: number, timeoutMs: number): Promise<void> {
    const { replicas, timers } = this.#dependencies
    const keys = Array.from({ length: partitionCount }, (_, i) => partitionKey(topicName, i))
    if (await replicas.whenSettled(keys, { timers, timeoutMs })) return
    throw new KafkaError(
      ErrorCode.REQUEST_TIMED_OUT,
      'The replicas are assigned, but their logs did not open within the timeout.',
    )
  }

  #checkName(name: string): void {
    const { metadata } = this.#dependencies
    checkIsLegalName(name)
    if (metadata.topic(name) !== undefined || metadata.topicResource(name) !== undefined) {
      throw new KafkaError(ErrorCode.TOPIC_ALREADY_EXISTS, `Topic '${name}' already exists.`)
    }
    if (name === '__cluster_metadata')
      throw new KafkaError(ErrorCode.INVALID_REQUEST, `Kafka reserves the name ${name}.`)
    const isStrict = this.#dependencies.configs.current.get('ottla.topic.grants.strict')
    if (isStrict && isGrantedAway(this.#dependencies.store, name)) {
      throw new KafkaError(
        ErrorCode.TOPIC_AUTHORIZATION_FAILED,
        `The prefix of '${name}' is granted to another namespace in the Cluster's topicNamespaces. Create a Topic resource there.`,
      )
    }
    // Metric names can't tell these apart, so Kafka refuses them.
    const colliding = metadata.topicNameColliding(name)
    if (colliding !== undefined) {
      throw new KafkaError(
        ErrorCode.INVALID_TOPIC_EXCEPTION,
        `Topic '${name}' collides with existing topic: ${colliding}`,
      )
    }
  }

  #specOf(topic: TopicToCreate): TopicSpec {
    const config = this.#dependencies.configs.current
    const named = { ...(topicObjectName(topic.name) !== topic.name && { topicName: topic.name }) }
    if (topic.assignments !== undefined) {
      if (topic.partitions !== -1 || topic.replicationFactor !== -1) {
        throw new KafkaError(
          ErrorCode.INVALID_REQUEST,
          'A manual partition assignment was specified, but numPartitions or replicationFactor was not set to -1.',
        )
      }
      const assignments = this.#checkedAssignments(topic.assignments)
      this.#checkConfig(topic.name, topic.configs)
      return {
        ...named,
        partitions: assignments.length,
        replicas: assignments[0]?.length ?? 1,
        config: topic.configs,
        assignments,
      }
    }
    const partitions = topic.partitions === -1 ? config.get('num.partitions') : topic.partitions
    const replicas = topic.replicationFactor === -1 ? config.get('default.replication.factor') : topic.replicationFactor
    if (partitions <= 0) {
      throw new KafkaError(
        ErrorCode.INVALID_PARTITIONS,
        'Number of partitions was set to an invalid non-positive value.',
      )
    }
    if (partitions > MAX_PARTITIONS_PER_TOPIC) {
      throw new KafkaError(ErrorCode.INVALID_PARTITIONS, `A topic has at most ${MAX_PARTITIONS_PER_TOPIC} partitions.`)
    }
    this.#checkReplicationFactor(replicas)
    this.#checkConfig(topic.name, topic.configs)
    return { ...named, partitions, replicas, config: topic.configs }
  }

  #checkConfig(name: string, config: TopicSpec['config'], existing?: Topic): void {
    const { configs, metadata } = this.#dependencies
    configs.current.validateTopic(config)
    configs.current.validateTiering(config, {
      before: existing && runningConfig(existing),
      isInternal: isInternalTopic(name),
      isAvailable: isTieringFinalized(metadata.cluster),
    })
  }

  #checkReplicationFactor(replicas: number): void {
    if (replicas <= 0) {
      throw new KafkaError(
        ErrorCode.INVALID_REPLICATION_FACTOR,
        'Replication factor must be larger than 0, or -1 to use the default value.',
      )
    }
    const registered = this.#dependencies.metadata.brokers().length
    if (replicas > registered) {
      throw new KafkaError(
        ErrorCode.INVALID_REPLICATION_FACTOR,
        `Unable to replicate the partition ${replicas} time(s): The target replication factor of ${replicas} cannot be reached because only ${registered} broker(s) are registered.`,
      )
    }
  }

  #checkedAssignments(assignments: NonNullable<TopicToCreate['assignments']>): readonly (readonly number[])[] {
    const sorted = [...assignments].sort(([a], [b]) => a - b)
    const repeated = sorted.find(([index], i) => index === sorted[i - 1]?.[0])
    if (repeated !== undefined) {
      throw new KafkaError(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        `Found multiple manual partition assignments for partition ${repeated[0]}`,
      )
    }
    if (sorted.some(([index], i) => index !== i)) {
      throw new KafkaError(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        'partitions should be a consecutive 0-based integer sequence',
      )
    }
    const ordered = sorted.map(([, replicas]) => replicas)
    for (const [index, replicas] of ordered.entries()) this.#checkReplicas(index, replicas, ordered[0]?.length ?? 1)
    return ordered
  }

  #checkReplicas(partition: number, replicas: readonly number[], expectedCount: number): void {
    const brokers = this.#dependencies.metadata.brokers()
    const known = new Set(brokers.map(({ brokerId }) => brokerId))
    const problem = replicasProblem(replicas, known, expectedCount)
    if (problem !== undefined) throw new KafkaError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, problem)
    // Nobody could lead it: it would be there only once one of them is back, long after the client was told of a time-out.
    const canLead = brokers.some(({ brokerId, isFenced, isShuttingDown }) => {
      return replicas.includes(brokerId) && !isFenced && !isShuttingDown
    })
    if (canLead) return
    throw new KafkaError(
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      `All brokers specified in the manual partition assignment for partition ${partition} are fenced or in controlled shutdown.`,
    )
  }

  #assignmentGrowth(spec: TopicSpec, count: number, assignments: readonly (readonly number[])[]): PatchOperation {
    if (assignments.length !== count - spec.partitions) {
      throw new KafkaError(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        `Attempted to add ${count - spec.partitions} additional partition(s), but only ${assignments.length} assignment(s) were specified.`,
      )
    }
    for (const [i, replicas] of assignments.entries()) this.#checkReplicas(spec.partitions + i, replicas, spec.replicas)
    // Older partitions have their places, or are given some by the operator; only their number counts here.
    const existing = Array.from({ length: spec.partitions }, (_, i) => spec.assignments?.[i] ?? [])
    return { op: 'add', path: '/spec/assignments', value: [...existing, ...assignments] }
  }

  /** Patches a topic's spec with what `decide` makes of it, again if it changed meanwhile; undefined when nothing was written. */
  async #change(
    name: string,
    isValidateOnly: boolean,
    decide: (topic: Topic) => PatchOperation[],
    growsToPartitions = 0,
  ): Promise<Topic | undefined> {
    const read = (): Promise<Topic> => this.#readTopic(name)
    return againOnRaces(read, async (topic) => {
      const operations = decide(topic)
      const write = (): Promise<Topic> => this.#dependencies.store.patch('Topic', refOf(topic), operations)
      return isValidateOnly ? undefined : this.#limits.reserve(name, growsToPartitions, write)
    })
  }

  /** To change it. */
  async #readTopic(name: string): Promise<Topic> {
    const { store, metadata } = this.#dependencies
    const known = metadata.topicResource(name)
    const ref = known === undefined ? { namespace: store.namespace, name: topicObjectName(name) } : refOf(known)
    const topic = await store.get('Topic', ref)
    if (topic === undefined || topicNameOf(topic) !== name) {
      const message =
        metadata.topic(name) === undefined
          ? 'This server does not host this topic-partition.'
          : `The Topic of ${name} is gone, and its records were kept: create it again, with kubectl, to change or delete them.`
      throw new KafkaError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message)
    }
    checkIsOwn(topic, store)
    checkIsWritable(topic)
    return topic
  }
}

function checkIsLegalName(name: string): void {
  const problem = topicNameProblem(name)
  if (problem !== undefined)
    throw new KafkaError(ErrorCode.INVALID_TOPIC_EXCEPTION, `Topic name is invalid: ${problem}`)
}

/** Each number may be large, and there may be many. Throws for the whole request, as Kafka does. */
function checkNewPartitions(counts: readonly number[]): void {
  const total = counts.reduce((sum, count) => sum + count, 0)
  if (total <= MAX_NEW_PARTITIONS_PER_REQUEST) return
  throw new KafkaError(ErrorCode.POLICY_VIOLATION, 'Excessively large number of partitions per request.')
}

function growth(spec: TopicSpec, count: number): PatchOperation[] {
  if (count === spec.partitions) {
    throw new KafkaError(ErrorCode.INVALID_PARTITIONS, `Topic already has ${spec.partitions} partition(s).`)
  }
  if (count < spec.partitions) {
    throw new KafkaError(
      ErrorCode.INVALID_PARTITIONS,
      `The topic currently has ${spec.partitions} partition(s); ${count} would not be an increase.`,
    )
  }
  if (count > MAX_PARTITIONS_PER_TOPIC) {
    throw new KafkaError(ErrorCode.INVALID_PARTITIONS, `A topic has at most ${MAX_PARTITIONS_PER_TOPIC} partitions.`)
  }
  return [
    { op: 'test', path: '/spec/partitions', value: spec.partitions },
    { op: 'replace', path: '/spec/partitions', value: count },
  ]
}
