/** The checks of a topology that need neither the group nor the cluster's topics (G1, G16). */
import { duplicatesOf } from '../../../../common/duplicates.ts'
import { isInternalTopic, MAX_TOPIC_NAME_LENGTH, topicNameProblem } from '../../../../crds/types/topic.ts'
import { ErrorCode, KafkaError } from '../../../protocol/error-codes.ts'
import {
  inputTopics,
  internalTopics,
  listTopics,
  repartitionCounts,
  topologyTopics,
  type Subtopology,
  type Topology,
} from './topology.ts'

export const MAX_SUBTOPOLOGIES = 1000
const MAX_SUBTOPOLOGY_ID_BYTES = 64
/** Topic references, topic configs, copartition groups and their indexes. */
const MAX_ENTRIES = 20_000
/** Of topic names and configs. With the limits above, a topology fits a record of 1 MiB. */
const MAX_TEXT_BYTES = 512 * 1024

/** Throws STREAMS_INVALID_TOPOLOGY, or INVALID_REQUEST for regex sources. A topology that passes can be configured. */
export function validateTopology(topology: Topology): void {
  const { subtopologies } = topology
  checkSize(subtopologies)
  checkTopicNames([...topologyTopics(topology)])
  if (subtopologies.some(({ sourceTopicRegex }) => sourceTopicRegex.length > 0)) {
    throw new KafkaError(
      ErrorCode.INVALID_REQUEST,
      'Source topic patterns are not supported. Name the topics, or set group.protocol=classic.',
    )
  }
  for (const subtopology of subtopologies) checkSubtopology(subtopology)
  const [duplicate] = duplicatesOf(subtopologies.map(({ subtopologyId }) => subtopologyId))
  if (duplicate !== undefined) refuse(`Subtopology ${duplicate} is defined twice.`)

  const counts = repartitionCounts(topology, () => 1)
  const unfed = subtopologies.flatMap((each) => each.repartitionSourceTopics).find(({ name }) => !counts.has(name))
  if (unfed !== undefined) {
    refuse(
      `Repartition topic ${unfed.name} has no partition count: it has no writer, or depends on a cycle without a source topic.`,
    )
  }
}

/** Counts each list before it reads it, so that the work is bounded whatever the request's size. */
function checkSize(subtopologies: readonly Subtopology[]): void {
  if (subtopologies.length > MAX_SUBTOPOLOGIES)
    refuse(`The topology has ${subtopologies.length} subtopologies; the limit is ${MAX_SUBTOPOLOGIES}.`)
  let entryCount = 0
  let textBytes = 0
  const countEntries = (...lists: (readonly unknown[])[]): void => {
    for (const list of lists) entryCount += list.length
    if (entryCount > MAX_ENTRIES)
      refuse(`The topology has more than ${MAX_ENTRIES} topics, topic configs and copartition entries.`)
  }
  const countText = (text: string): void => {
    textBytes += Buffer.byteLength(text)
    if (textBytes > MAX_TEXT_BYTES) refuse(`The topology's topic names and configs exceed ${MAX_TEXT_BYTES} bytes.`)
  }
  for (const subtopology of subtopologies) {
    const { sourceTopics, repartitionSinkTopics, repartitionSourceTopics, stateChangelogTopics, copartitionGroups } =
      subtopology
    if (Buffer.byteLength(subtopology.subtopologyId) > MAX_SUBTOPOLOGY_ID_BYTES)
      refuse(`A subtopology id is longer than ${MAX_SUBTOPOLOGY_ID_BYTES} bytes.`)
    countEntries(sourceTopics, repartitionSinkTopics, repartitionSourceTopics, stateChangelogTopics, copartitionGroups)
    for (const group of copartitionGroups) countEntries(group.sourceTopics, group.repartitionSourceTopics)
    for (const name of [...sourceTopics, ...repartitionSinkTopics]) countText(name)
    for (const { name, topicConfigs } of internalTopics(subtopology)) {
      countText(name)
      countEntries(topicConfigs)
      for (const { key, value } of topicConfigs) countText(key + value)
    }
  }
}

function checkTopicNames(names: readonly string[]): void {
  const reserved = names.filter(isInternalTopic)
  if (reserved.length > 0) refuse(`A topology cannot use the brokers' internal topics: ${listTopics(reserved)}.`)
  const invalid = names.filter((name) => topicNameProblem(name) !== undefined)
  if (invalid.length > 0)
    refuse(
      `Invalid topic names: ${listTopics(invalid.map((name) => `'${name.slice(0, MAX_TOPIC_NAME_LENGTH + 1)}'`))}.`,
    )
}

function checkSubtopology(subtopology: Subtopology): void {
  const { subtopologyId } = subtopology
  if (inputTopics(subtopology).length === 0) refuse(`Subtopology ${subtopologyId} has no source topic.`)
  for (const { name, partitions } of subtopology.stateChangelogTopics) {
    if (partitions !== 0) refuse(`Changelog topic ${name} must not state a partition count, but states ${partitions}.`)
  }
  for (const { name, partitions } of subtopology.repartitionSourceTopics) {
    if (partitions < 0) refuse(`Repartition topic ${name} has a negative partition count.`)
  }
  for (const group of subtopology.copartitionGroups) {
    for (const list of ['sourceTopics', 'sourceTopicRegex', 'repartitionSourceTopics'] as const) {
      const index = group[list].find((each) => subtopology[list][each] === undefined)
      if (index !== undefined)
        refuse(`A copartition group of subtopology ${subtopologyId} refers to ${list}[${index}], which does not exist.`)
    }
  }
}

function refuse(message: string): never {
  throw new KafkaError(ErrorCode.STREAMS_INVALID_TOPOLOGY, message)
}
