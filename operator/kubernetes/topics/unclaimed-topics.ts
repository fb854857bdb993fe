import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { Random } from '../../../common/random.ts'
import type { Timers } from '../../../common/timers.ts'
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { ApiClient, ApiKind } from '../../../store/kubernetes/api-client.ts'
import { received } from '../../../store/kubernetes/kubernetes-store.ts'
import { watchObjects, type ObjectEvent } from '../../../store/kubernetes/watch-objects.ts'
import { API_VERSION, refOf } from '../../../crds/types/resource.ts'
import { StoreError, type PatchOperation } from '../../../store/resource-store.ts'
import { TOPIC_FINALIZER, type Topic } from '../../../crds/types/topic.ts'
import { withCondition } from '../../controllers/conditions.ts'
import { REPLICA_CONDITIONS } from '../../controllers/topics/topic-status.ts'
import { topicKey } from '../../controllers/topics/topic-view.ts'
import { WorkQueue, workOnEach, type Outcome, type WorkObserver } from '../../controllers/work-queue.ts'
import { clusterNamespaceOf, unclaimedReason, type UnclaimedTopic } from './topic-claims.ts'

const TOPIC: ApiKind<Topic> = { apiVersion: API_VERSION, kind: 'Topic', plural: 'topics' }

/** An API server that is busy would answer none of a thousand in time. */
const TOPICS_AT_ONCE = 20

export interface UnclaimedTopicsOptions {
  readonly api: ApiClient
  /** Undefined: all. */
  readonly namespaces: readonly string[] | undefined
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly observer: WorkObserver
  /** The Cluster that has the topics of a namespace, with the grants that are in force; undefined while it is being deleted. */
  readonly clusterOf: (namespace: string) => Cluster | undefined | 'unknown'
}

/**
 * Looks after the Topics that no cluster has. They are told why; and a deleted one is let go at once, since nobody is left
 * who would clean up after it: data is never deleted for want of a Cluster.
 */
export class UnclaimedTopics {
  readonly #options: UnclaimedTopicsOptions
  readonly #topics = new Map<string, Topic>()
  readonly #queue: WorkQueue
  readonly #watches: { close(): void }[] = []

  constructor(options: UnclaimedTopicsOptions) {
    this.#options = options
    const { timers, random, logger, observer } = options
    this.#queue = new WorkQueue({
      name: 'unclaimed-topics',
      maxBatch: TOPICS_AT_ONCE,
      process: (keys) => workOnEach(keys, logger, (key) => this.#reconcile(key)),
      timers,
      random,
      logger,
      observer,
    })
  }

  /** The outlines of all Topics, as watches have shown them. */
  topics(): Iterable<Topic> {
    return this.#topics.values()
  }

  start(): void {
    const { api, namespaces, logger, random } = this.#options
    for (const namespace of namespaces ?? [undefined]) {
      const selection = namespace === undefined ? {} : { namespace }
      const options = { selection, logger, random, prepare: outline }
      this.#watches.push(watchObjects(api, TOPIC, (event) => this.#onTopics(event), options))
    }
  }

  /** A namespace has another Cluster, or one with other grants. */
  lookAgain(): void {
    for (const [key, topic] of this.#topics) this.#look(key, topic)
  }

  async close(): Promise<void> {
    for (const watch of this.#watches) watch.close()
    await this.#queue.close()
  }

  #onTopics(event: ObjectEvent<Topic>): void {
    for (const topic of event.type === 'sync' ? event.items : [event.object]) {
      const key = topicKey(topic)
      if (event.type === 'delete') this.#topics.delete(key)
      else {
        this.#topics.set(key, topic)
        this.#look(key, topic)
      }
    }
  }

  #look(key: string, topic: Topic): void {
    const reason = this.#reasonFor(topic)
    if (reason !== undefined && !isSettled(topic, reason)) this.#queue.add(key)
  }

  #reasonFor(topic: Topic): UnclaimedTopic | undefined {
    const { namespaces, clusterOf } = this.#options
    const cluster = clusterOf(clusterNamespaceOf(topic))
    return cluster === 'unknown' ? undefined : unclaimedReason(topic, cluster, namespaces)
  }

  async #reconcile(key: string): Promise<Outcome> {
    const topic = this.#topics.get(key)
    const reason = topic && this.#reasonFor(topic)
    if (topic === undefined || reason === undefined || isSettled(topic, reason)) return 'done'
    return await this.#settle(topic, reason)
  }

  async #settle(topic: Topic, reason: UnclaimedTopic): Promise<Outcome> {
    const { api, clock, logger } = this.#options
    const { resourceVersion, generation, finalizers = [] } = topic.metadata
    const test = { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion } as const
    try {
      if (topic.metadata.deletionTimestamp !== undefined) {
        const value = finalizers.filter((finalizer) => finalizer !== TOPIC_FINALIZER)
        await api.patch(TOPIC, refOf(topic), [test, { op: 'add', path: '/metadata/finalizers', value }])
        logger.info({ topic: topicKey(topic) }, 'removed the finalizer of a Topic without a Cluster; its data is kept')
        return 'done'
      }
      const condition = { type: 'Ready', status: 'False', ...reason, observedGeneration: generation } as const
      const conditions = withCondition(topic.status?.conditions, condition, clock)
      const fields = { conditions, observedGeneration: generation }
      const operations: PatchOperation[] =
        topic.status === undefined
          ? [{ op: 'add', path: '/status', value: fields }]
          : Object.entries(fields).map(([name, value]) => ({ op: 'add', path: `/status/${name}`, value }))
      await api.patch(TOPIC, refOf(topic), [test, ...operations], { subresource: 'status' })
      return 'done'
    } catch (error) {
      // It has changed: its watch brings it back.
      if (error instanceof StoreError && (error.reason === 'Invalid' || error.reason === 'NotFound')) return 'done'
      throw error
    }
  }
}

/**
 * A Topic without what only its cluster needs, which holds it in full. Of the status, only the conditions remain that hold
 * without a cluster.
 */
function outline({ metadata: { annotations, labels, ...metadata }, spec, status, ...rest }: Topic): Topic {
  const conditions = status?.conditions?.filter(({ type }) => !REPLICA_CONDITIONS.includes(type)) ?? []
  return received({ ...rest, metadata, spec: { ...spec, config: {} }, ...(status && { status: { conditions } }) })
}

function isSettled({ metadata, status }: Topic, { reason, message }: UnclaimedTopic): boolean {
  if (metadata.deletionTimestamp !== undefined) return metadata.finalizers?.includes(TOPIC_FINALIZER) !== true
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')
  return ready?.reason === reason && ready.message === message && ready.observedGeneration === metadata.generation
}
