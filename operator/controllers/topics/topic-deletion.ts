/** The two steps of the topic controller that turn a terminating Topic into an order to erase data. */
import type { Logger } from '../../../common/logger.ts'
import { ALLOW_DELETION_ANNOTATION, isProtected, MAX_DELETION_RECORDS } from '../../../crds/types/deletions.ts'
import { TOPIC_FINALIZER, type Topic } from '../../../crds/types/topic.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { recordDeletions } from './deletion-records.ts'
import { outcomeOf } from '../slice-edits.ts'
import type { SliceView } from '../slice-view.ts'
import { ownEntries } from './topic-entries.ts'
import type { TopicPlan, TopicPlannerOptions } from './topic-planner.ts'

/**
 * Says, from consistent reads, what is being deleted around the Topics of a namespace, such as their CRD; undefined if nothing is.
 * Kubernetes then deletes Topics that nobody asked it to delete. Errors: StoreError.
 */
export type TeardownCheck = (topicNamespace: string) => Promise<string | undefined>

export interface TopicDeletionOptions {
  readonly store: ResourceStore
  readonly logger: Logger
  /** Absent for a store without cascading deletions. */
  readonly findTeardown?: TeardownCheck | undefined
  readonly warn: TopicPlannerOptions['warn']
}

/** Sets `erasesData` on the plans of Topics that were deleted on purpose. Other terminating Topics are released with their data kept. */
export async function decideErasures(
  plans: readonly TopicPlan[],
  { findTeardown, warn }: TopicDeletionOptions,
): Promise<void> {
  const candidates = plans.filter((plan) => plan.isDeletion && plan.topicId !== undefined && asksForErasure(plan.topic))
  for (const [namespace, group] of Map.groupBy(candidates, ({ topic }) => topic.metadata.namespace)) {
    try {
      const teardown = await findTeardown?.(namespace)
      for (const plan of group) {
        const cause =
          teardown ??
          (isProtected(plan.topic) ? `it is an internal topic without ${ALLOW_DELETION_ANNOTATION}=true` : undefined)
        if (cause === undefined) plan.erasesData = true
        else
          warn(plan, { reason: 'DataRetained', message: `the records of ${plan.topicName} are kept because ${cause}` })
      }
    } catch (error) {
      for (const plan of group) {
        plan.outcome = outcomeOf(error)
        warn(plan, {
          reason: 'DeletionPending',
          message: `cannot check whether the Topic CRD, the namespace or the Cluster is being deleted: ${String(error)}`,
        })
      }
    }
  }
}

function asksForErasure({ metadata, spec }: Topic): boolean {
  return spec.deletionPolicy !== 'Retain' && metadata.finalizers?.includes(TOPIC_FINALIZER) === true
}

/** Records the deletions whose entries are gone, in one write. An erasing plan stays `done` only if its Topic may be released. */
export async function orderErasures(
  plans: readonly TopicPlan[],
  view: SliceView,
  { store, logger, warn }: TopicDeletionOptions,
): Promise<void> {
  const due: { topicId: string; plan: TopicPlan }[] = []
  for (const plan of plans) {
    const { erasesData, outcome, topicId, topicName } = plan
    if (erasesData !== true || outcome !== 'done' || topicId === undefined) continue
    if (ownEntries(view.topic(topicName), topicId).length > 0) plan.outcome = 'again'
    else due.push({ topicId, plan })
  }
  if (due.length === 0) return
  try {
    const deferred = await recordDeletions(
      store,
      new Map(due.map(({ topicId, plan }) => [topicId, plan.topicName])),
      logger,
      due.filter(({ plan }) => plan.topic.status?.tiered === true).map(({ topicId }) => topicId),
    )
    for (const { plan } of due.filter(({ topicId }) => deferred.has(topicId))) {
      plan.outcome = 'waiting'
      warn(plan, {
        reason: 'DeletionPending',
        message: `${MAX_DELETION_RECORDS} earlier deletions are not confirmed by every broker: start or remove the brokers that are down`,
      })
    }
  } catch (error) {
    for (const { plan } of due) plan.outcome = outcomeOf(error)
  }
}
