import type { Mutation } from '../mutation.ts'

const LISTING = { scenario: 'topics/listedPartitions', invariant: 'clients see only states that existed' }
const MOVE = { file: 'operator/planner/reassignment.ts', scenario: 'topics/moveBesideDeadBroker' }

export const TOPIC_MUTATIONS: readonly Mutation[] = [
  {
    name: 'partitions are listed as their entries arrive',
    file: 'broker/metadata/known-topic.ts',
    find: 'count >= wanted',
    replace: 'true',
    ...LISTING,
  },
  {
    name: 'a topic vanishes while it grows',
    file: 'broker/metadata/known-topic.ts',
    find: 'this.#listedCount === 0',
    replace: 'this.#listedCount < this.partitions.size',
    ...LISTING,
  },
  {
    name: 'a topic loses partitions while it is deleted',
    file: 'broker/metadata/known-topic.ts',
    find: 'partitions.size === indexes.length &&',
    replace: 'partitions.size < indexes.length || partitions.size === indexes.length &&',
    ...LISTING,
  },
  {
    name: 'new entries do not record the partition count',
    file: 'operator/controllers/topics/topic-planner.ts',
    find: '...entry, partitionCount,',
    replace: '...entry,',
    ...LISTING,
    seeds: 20,
  },
  {
    name: 'R30: a move waits for a dead replica that stays',
    find: 'addingReplicas.length < removingReplicas.length',
    replace: 'true',
    ...MOVE,
    invariant: 'the move ends',
  },
  {
    name: 'R30: the replication factor is lowered onto a dead replica',
    find: 'addingReplicas.length < removingReplicas.length',
    replace: 'false',
    ...MOVE,
    invariant: 'a move gives up no copy that it has not replaced',
  },
]
