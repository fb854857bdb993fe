/** GET /api/v1/mirrors: each Mirror's status, as the console and `ottla mirror` show it. */
import {
  blockerMessage,
  type ConfigComparison,
  type Mirror,
  type MirroredTopicStatus,
  type MirrorSpec,
  type OffsetCopyStatus,
  type Promotion,
} from '../../../crds/types/mirror.ts'
import type { Access } from '../../security/authorization/access.ts'
import { authorize } from './authorize.ts'

export interface MirroredTopicView extends MirroredTopicStatus {
  /** What `blockedBy` means. */
  readonly blockedByMessage?: string
  /** The mode in which `spec.promote` lists the topic. */
  readonly promotion?: NonNullable<Promotion['mode']>
  /** If `spec.promote` sets it. */
  readonly quietSeconds?: number
}

export interface MirrorView {
  readonly name: string
  readonly bootstrapServers: readonly string[]
  /** Whether the status reflects the latest spec. */
  readonly isCurrent: boolean
  /** Why the Mirror is not ready. */
  readonly problem?: { readonly reason: string; readonly message: string }
  readonly offsets?: OffsetCopyStatus
  readonly topics: readonly MirroredTopicView[]
  /** The viewer may not describe all of its topics, so `topics` lacks some. */
  readonly hasHiddenTopics?: true
  /** Absent from older brokers, and if it could name a topic that the viewer may not describe. */
  readonly selection?: Pick<MirrorSpec, 'topics' | 'excludeTopics'>
  readonly configs?: readonly ConfigComparison[]
}

/** A topic that is read-only, and whose Mirror does not exist. */
export interface OrphanedCopy {
  readonly topic: string
  readonly mirror: string
}

export interface MirrorsView {
  /** The broker's time, from which the ages of `caughtUpAt` and `copiedAt` are computed. */
  readonly nowMs: number
  readonly mirrors: readonly MirrorView[]
  /** Absent if there are none. */
  readonly orphanedCopies?: readonly OrphanedCopy[]
}

/** `copies`: the topics that are not promoted, each with the name of its Mirror. */
export function mirrorsView(
  mirrors: readonly Mirror[],
  nowMs: number,
  access?: Access,
  copies: readonly OrphanedCopy[] = [],
): MirrorsView {
  authorize(access, 'Describe', 'Cluster')
  const views = mirrors.map((mirror) => mirrorView(mirror, access))
  const orphanedCopies = copies
    .filter(({ mirror }) => !views.some(({ name }) => name === mirror))
    .filter(({ topic }) => access?.sees('Describe', 'Topic', topic) ?? true)
    .sort((a, b) => (a.topic < b.topic ? -1 : 1))
  return {
    nowMs,
    mirrors: views.sort((a, b) => (a.name < b.name ? -1 : 1)),
    ...(orphanedCopies.length > 0 && { orphanedCopies }),
  }
}

function mirrorView({ metadata, spec, status = {} }: Mirror, access: Access | undefined): MirrorView {
  const sees = (type: 'Topic' | 'Group', name: string): boolean => access?.sees('Describe', type, name) ?? true
  const visibleGroups = (names: readonly string[]): string[] => names.filter((name) => sees('Group', name))
  const promotions = new Map(spec.promote?.map((each) => [each.topic, each]))
  const { offsets, conditions, topics = [] } = status
  const visible = topics.filter(({ name }) => sees('Topic', name))
  const configs = status.configs
    ?.map((each) => ({
      ...each,
      topics: each.topics.filter(
        (name) => sees('Topic', name) && (access?.sees('DescribeConfigs', 'Topic', name) ?? true),
      ),
    }))
    .filter((each) => each.topics.length > 0)
  const selection = { topics: spec.topics, excludeTopics: spec.excludeTopics ?? [] }
  const showsSelection =
    visible.length === topics.length &&
    [...selection.topics, ...selection.excludeTopics].every((name) => name.includes('*') || sees('Topic', name))
  const notReady = conditions?.find((each) => each.type === 'Ready' && each.status !== 'True')
  return {
    name: metadata.name,
    bootstrapServers: spec.source.bootstrapServers,
    isCurrent: status.observedGeneration === metadata.generation,
    // The message can name any of the topics.
    ...(notReady && {
      problem: { reason: notReady.reason, message: visible.length === topics.length ? notReady.message : '' },
    }),
    ...(offsets && {
      offsets: {
        ...offsets,
        skippedGroupNames: visibleGroups(offsets.skippedGroupNames),
        ...(offsets.settledGroups && {
          settledGroups: offsets.settledGroups.map((each) => ({ ...each, names: visibleGroups(each.names) })),
        }),
      },
    }),
    topics: visible.map((topic) => {
      const promotion = promotions.get(topic.name)
      const quietSeconds = promotion?.quietSeconds
      return {
        ...topic,
        ...(topic.blockedBy && {
          blockedByMessage: blockerMessage(topic.blockedBy, topic.openTransaction, quietSeconds),
        }),
        ...(promotion && { promotion: promotion.mode ?? 'Planned' }),
        ...(quietSeconds !== undefined && { quietSeconds }),
      }
    }),
    ...(visible.length < topics.length && { hasHiddenTopics: true }),
    ...(showsSelection && { selection }),
    ...(configs && { configs }),
  }
}
