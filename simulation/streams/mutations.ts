/** Each breaks one rule of docs/design/streams-groups.md. Random runs on one broker have to find it. */
import type { Mutation } from '../mutation.ts'

export const STREAMS_MUTATIONS: readonly Mutation[] = [
  {
    name: 'G8: an active task is assigned before another process releases it',
    file: 'broker/coordinator/group/streams/streams-group.ts',
    find: 'key === active',
    replace: 'false',
    scenario: 'random/streams',
    invariant: 'an active task has one owner',
    seeds: 30,
  },
  {
    name: 'G8: two threads of a process hold one task',
    file: 'broker/coordinator/group/streams/streams-group.ts',
    find: 'other.processId === processId',
    replace: 'false',
    scenario: 'random/streams',
    invariant: 'a process holds a task in one role',
    seeds: 30,
  },
  {
    name: 'G10: any older epoch can commit',
    file: 'broker/coordinator/group/membership/owning-group.ts',
    find: 'if (epoch === member.memberEpoch) return',
    replace: 'if (epoch <= member.memberEpoch) return',
    scenario: 'random/streams',
    invariant: "a commit from before a task's assignment is fenced",
    seeds: 30,
  },
  {
    name: "G10: a task's owner cannot commit with an older epoch",
    file: 'broker/coordinator/group/streams/streams-group.ts',
    find: 'this.#keysByTopic.get(topicName)',
    replace: 'undefined',
    scenario: 'random/streams',
    invariant: "a task's owner can commit",
    seeds: 30,
  },
  {
    name: 'a streams member that died before a load never expires',
    file: 'broker/coordinator/group/streams/streams-group-manager.ts',
    find: 'this.startSession(groupId, member.memberId)',
    replace: '',
    scenario: 'random/streams',
    invariant: 'a healed streams group settles',
    seeds: 30,
  },
]
