/**
 * Gives the operator commands for topics (`crds/rules/topic-commands.ts`) on behalf of Kafka's admin tools, and waits until they
 * are carried out.
 */
import type { Timers } from '../../common/timers.ts'
import { partitionKey } from '../../crds/types/partition-slice.ts'
import { isReassigned, targetOf } from '../../crds/rules/replica-moves.ts'
import { refOf } from '../../crds/types/resource.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import {
  ELECT_ANNOTATION,
  electCommandOf,
  electText,
  REASSIGN_ANNOTATION,
  reassignCommandOf,
  reassignText,
  type ElectCommand,
  type ReassignCommand,
} from '../../crds/rules/topic-commands.ts'
import type { Topic } from '../../crds/types/topic.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { checkIsOwn, checkIsWritable } from './own-topic.ts'
import { againOnRaces } from './store-races.ts'

export interface TopicCommanderDependencies {
  readonly store: ResourceStore
  readonly metadata: MetadataCache
  readonly timers: Timers
}

export class TopicCommander {
  readonly #dependencies: TopicCommanderDependencies

  constructor(dependencies: TopicCommanderDependencies) {
    this.#dependencies = dependencies
  }

  /**
   * Has partitions of a topic moved; resolves once the moves have begun. Errors: KafkaError (UNKNOWN_TOPIC_OR_PARTITION,
   * TOPIC_AUTHORIZATION_FAILED, REQUEST_TIMED_OUT), StoreError.
   */
  async reassign(topicName: string, command: ReassignCommand, timeoutMs: number): Promise<void> {
    const { metadata, timers } = this.#dependencies
    await this.#annotate(topicName, ({ metadata: { annotations } }) => {
      const merged = new Map([...(reassignCommandOf(annotations) ?? []), ...command])
      return { name: REASSIGN_ANNOTATION, text: reassignText(merged) }
    })
    const hasBegun = (): boolean =>
      [...command].every(([partition, target]) => {
        const entry = metadata.partition(topicName, partition)
        if (entry === undefined) return true
        return target === null ? !isReassigned(entry) : targetOf(entry).join() === target.join()
      })
    await this.#until(hasBegun, timers, timeoutMs)
  }

  /** Has leaders of some partitions elected; resolves once that was tried. Errors: as {@link reassign}. */
  async elect(
    type: ElectCommand['type'],
    topicName: string,
    partitions: readonly number[],
    timeoutMs: number,
  ): Promise<void> {
    const { metadata, timers, store } = this.#dependencies
    const isOfOtherType = (annotations: Topic['metadata']['annotations']): boolean => {
      const before = electCommandOf(annotations)
      return before !== undefined && before.type !== type
    }
    await this.#until(() => !isOfOtherType(metadata.topicResource(topicName)?.metadata.annotations), timers, timeoutMs)
    const commanded = await this.#annotate(topicName, ({ metadata: { annotations } }) => {
      if (isOfOtherType(annotations))
        throw new KafkaError(
          ErrorCode.REQUEST_TIMED_OUT,
          'An election of another type is pending for this topic. Retry later.',
        )
      const before = electCommandOf(annotations)?.partitions ?? []
      const text = electText({ type, partitions: [...new Set([...before, ...partitions])] })
      return { name: ELECT_ANNOTATION, text }
    })
    const isDone = (): boolean => {
      const topic = metadata.topicResource(topicName)
      // An older state than that which holds the command says nothing.
      const isNewer = Number(topic?.metadata.resourceVersion ?? 0) > Number(commanded.metadata.resourceVersion)
      return topic === undefined || (isNewer && topic.metadata.annotations?.[ELECT_ANNOTATION] === undefined)
    }
    await this.#until(isDone, timers, timeoutMs)
    // The watch of slices may be behind that of topics.
    const slices = new Set(partitions.map((partition) => metadata.sliceOf(partitionKey(topicName, partition))))
    for (const name of slices) {
      if (name === undefined) continue
      const slice = await store.get('PartitionSlice', { namespace: store.namespace, name })
      if (slice !== undefined) metadata.learnEntries(slice)
    }
  }

  async #until(condition: () => boolean, timers: Timers, timeoutMs: number): Promise<void> {
    // Clients may say any number.
    const deadline = { timers, timeoutMs: Math.max(0, timeoutMs) }
    const isSo = await this.#dependencies.metadata.waitFor(condition, deadline)
    if (!isSo)
      throw new KafkaError(
        ErrorCode.REQUEST_TIMED_OUT,
        'The operator did not apply the change within the timeout. Check that it is running.',
      )
  }

  /** Puts a command into a topic's annotations, tested against the topic as it was read. */
  async #annotate(topicName: string, command: (topic: Topic) => { name: string; text: string }): Promise<Topic> {
    const { store, metadata } = this.#dependencies
    const read = async (): Promise<Topic | undefined> => {
      const known = metadata.topicResource(topicName)
      return known === undefined ? undefined : await store.get('Topic', refOf(known))
    }
    return await againOnRaces(read, async (topic) => {
      if (topic === undefined) throw new KafkaError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      checkIsOwn(topic, store)
      const { name, text } = command(topic)
      // A reassignment can change `spec.replicas`; an election changes nothing that a manifest declares.
      if (name === REASSIGN_ANNOTATION) checkIsWritable(topic)
      const { annotations, resourceVersion } = topic.metadata
      return await store.patch('Topic', refOf(topic), [
        { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion },
        { op: 'add', path: '/metadata/annotations', value: { ...annotations, [name]: text } },
      ])
    })
  }
}
