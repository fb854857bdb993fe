/**
 * Begins promotions, and writes the status of Mirrors (docs/design/mirroring.md, M11).
 *
 *  1. If the watches show that a topic is due, decide again on consistent reads, and set its entries to `sealing`.
 *     Once one is, the others follow, also after a crash and without the Mirror. The leaders do the rest.
 *  2. Remove `spec.mirror` from the Topic, so that a copy of its manifest never follows the source again.
 *  3. Write each status that has changed.
 */
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import { isMirroringFinalized } from '../../../crds/rules/features.ts'
import { isFenced, type Broker } from '../../../crds/types/broker.ts'
import type { ClusterState } from '../../../crds/types/cluster-state.ts'
import type { Mirror } from '../../../crds/types/mirror.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { GROUP_METADATA_TOPIC, topicNameOf, type Topic } from '../../../crds/types/topic.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { mirrorStatus } from '../../planner/mirroring/mirror-status.ts'
import { begunSeal, sealing, type Seal } from '../../planner/mirroring/partition-states.ts'
import { dueSeal, member, type CopiedTopic, type MirrorFacts } from '../../planner/mirroring/topic-progress.ts'
import { canonicalText } from '../../resources/hash.ts'
import { outcomeOf, SliceEdits } from '../slice-edits.ts'
import type { SliceCache } from '../slice-cache.ts'
import type { LocatedEntry, SliceView } from '../slice-view.ts'
import { ownersOf } from '../topics/topic-entries.ts'
import type { Outcome } from '../work-queue.ts'

export interface MirrorControllerOptions {
  readonly store: ResourceStore
  readonly slices: SliceCache
  readonly clock: Clock
  readonly logger: Logger
}

export interface MirrorView {
  readonly mirrors: readonly Mirror[]
  readonly brokers: readonly Broker[]
  readonly topics: readonly Topic[]
  readonly slices: SliceView
}

interface Copy extends CopiedTopic {
  readonly mirrorName: string
  readonly located: readonly LocatedEntry[]
  readonly resource: Topic | undefined
}

/** `watched` may be out of date. Errors: StoreError. */
export async function reconcileMirrors(
  options: MirrorControllerOptions,
  watched: MirrorView,
  state: ClusterState | undefined,
): Promise<Outcome> {
  const { store, clock } = options
  const copies = copiesOf(watched, store.namespace)
  const writes: Promise<Outcome>[] = []
  if (copies.some((copy) => sealOf(copy, watched) !== undefined)) writes.push(seal(options))
  for (const { resource, entries } of copies) {
    if (resource?.spec.mirror === undefined || resource.status?.topicId !== entries[0]?.topicId) continue
    if (begunSeal(entries) !== undefined) writes.push(attempt(releaseTopic(store, resource)))
  }
  const now = `${new Date(clock.wallMs()).toISOString().slice(0, 19)}Z`
  for (const mirror of watched.mirrors) {
    const own = copies.filter(({ mirrorName }) => mirrorName === mirror.metadata.name)
    const status = mirrorStatus(own, { ...factsOf(mirror, watched), isFinalized: isMirroringFinalized(state) }, now)
    if (canonicalText(status) === canonicalText(mirror.status ?? {})) continue
    const test = { op: 'test', path: '/metadata/resourceVersion', value: mirror.metadata.resourceVersion } as const
    const add = { op: 'add', path: '/status', value: status } as const
    writes.push(attempt(store.patch('Mirror', refOf(mirror), [test, add], { subresource: 'status' })))
  }
  const outcomes = await Promise.all(writes)
  return outcomes.includes('retry') ? 'retry' : (outcomes.find((outcome) => outcome !== 'done') ?? 'done')
}

async function seal({ store, slices, logger }: MirrorControllerOptions): Promise<Outcome> {
  try {
    const mirrors = await store.list('Mirror')
    // Before the Topics, so that these have every partition that the reported discovery added.
    const brokers = await store.list('Broker')
    const topics = await store.list('Topic')
    const view = { mirrors, brokers, topics, slices: await slices.read() }
    const edits = new SliceEdits()
    for (const copy of copiesOf(view, store.namespace)) {
      const due = sealOf(copy, view)
      if (due === undefined) continue
      logger.info({ mirror: copy.mirrorName, topic: copy.name, offsetGap: due.offsetGap }, 'promoting a topic')
      for (const { key, slice, entry: from } of copy.located) {
        if (from.mirror?.state !== 'following') continue
        const to = { ...from, mirror: sealing(from.mirror, due) }
        edits.change(slice, { key, from, to, reason: 'the copy is promoted' })
      }
    }
    const outcomes = await slices.edit(edits, { decidedOn: view.slices })
    return [...outcomes.values()].find((outcome) => outcome !== 'applied') ?? 'done'
  } catch (error) {
    return outcomeOf(error)
  }
}

function sealOf(copy: Copy, view: MirrorView): Seal | undefined {
  if (!copy.entries.some(({ mirror }) => mirror?.state === 'following')) return undefined
  const mirror = view.mirrors.find(({ metadata }) => metadata.name === copy.mirrorName)
  return begunSeal(copy.entries) ?? (mirror && dueSeal(copy, factsOf(mirror, view)))
}

function releaseTopic(store: ResourceStore, topic: Topic): Promise<Topic> {
  return store.patch('Topic', refOf(topic), [
    { op: 'test', path: '/metadata/uid', value: topic.metadata.uid },
    { op: 'remove', path: '/spec/mirror' },
  ])
}

/** A failed test means that a watch is late, so trying again at once would fail too. */
async function attempt(write: Promise<unknown>): Promise<Outcome> {
  try {
    await write
    return 'done'
  } catch (error) {
    return outcomeOf(error) === 'retry' ? 'retry' : 'waiting'
  }
}

/** The topics that are or were copies, and those that are about to be placed. */
function copiesOf({ topics, slices }: MirrorView, namespace: string): Copy[] {
  const owners = ownersOf(topics, slices)
  const names = new Set([...slices.topicNames(), ...topics.filter(({ spec }) => spec.mirror).map(topicNameOf)])
  return [...names].flatMap((name) => {
    const resource = owners.get(name)
    const located = slices.topic(name)
    const declared = resource?.metadata.namespace === namespace ? resource.spec.mirror : undefined
    const origin = located.length === 0 ? declared : located.find(({ entry }) => entry.mirror)?.entry.mirror
    if (origin === undefined) return []
    return {
      name,
      mirrorName: origin.name,
      located,
      entries: located.map(({ entry }) => entry),
      resource,
      wantedPartitions: resource?.spec.partitions ?? 0,
    }
  })
}

function factsOf(mirror: Mirror, { brokers, slices }: MirrorView): MirrorFacts {
  const reports = brokers.flatMap((broker) => {
    const report = member(broker.status?.mirrors, mirror.metadata.name)
    return report === undefined || isFenced(broker) ? [] : [[broker.spec.brokerId, report] as const]
  })
  return { mirror, reports: new Map(reports), offsetPartitionCount: slices.topic(GROUP_METADATA_TOPIC).length }
}
