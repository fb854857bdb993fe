/** Each erases data without an order, or keeps data in spite of one. */
import type { Mutation } from './mutation.ts'

export const DELETION_MUTATIONS: readonly Mutation[] = [
  {
    name: 'a Topic that is deleted with its CRD is erased',
    file: 'operator/controllers/topics/topic-deletion.ts',
    find: 'await findTeardown?.(namespace)',
    replace: 'undefined',
    scenario: 'deletion/teardown',
    invariant: 'nothing is erased without an order',
  },
  {
    name: 'a broker erases a log because its entry is missing',
    file: 'broker/replication/unassigned-logs.ts',
    find: 'metadata.isDeletionOrdered(log.topicId)',
    replace: 'before === undefined',
    scenario: 'deletion/teardown',
    invariant: 'nothing is erased without an order',
  },
  {
    name: 'a deletion record is removed after the first confirmation',
    file: 'operator/controllers/topics/deletion-records.ts',
    find: 'confirmations.every(',
    replace: 'confirmations.some(',
    scenario: 'deletion/brokerDown',
    invariant: 'every disk is reclaimed',
  },
  {
    name: 'a Topic is released although its deletion was not recorded',
    file: 'operator/controllers/topics/topic-deletion.ts',
    find: 'for (const { plan } of due) plan.outcome = outcomeOf(error)',
    replace: '',
    scenario: 'deletion/refusedRecord',
    invariant: 'every disk is reclaimed',
  },
  {
    name: 'a deletion record from a backup is obeyed',
    file: 'crds/types/deletions.ts',
    find: 'state?.spec.deletions?.stateUid === state?.metadata.uid',
    replace: 'true',
    scenario: 'deletion/restoredRecord',
    invariant: 'nothing is erased without an order',
  },
  {
    name: 'a request to erase some stray data erases all of it',
    file: 'broker/lifecycle/data-reclaimer.ts',
    find: 'groups.filter(({ data }) => ids.has(data.id))',
    replace: 'groups',
    scenario: 'deletion/strayRemoval',
    invariant: 'only a stray id erases data',
  },
  {
    name: 'an internal topic is erased like any other',
    file: 'operator/controllers/topics/topic-deletion.ts',
    find: 'isProtected(plan.topic)',
    replace: 'false',
    scenario: 'deletion/internalTopic',
    invariant: 'nothing is erased without an order',
  },
]
