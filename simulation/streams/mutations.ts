/** Each breaks one rule of docs/design/streams-groups.md. Random runs on one broker have to find it. */
const GROUP = 'broker/coordinator/group/streams/streams-group.ts'

function mutation(name: string, file: string, find: string, replace: string) {
  return { name, file, find, replace, hasStreams: true, brokers: 1, seeds: 30 }
}

export const STREAMS_MUTATIONS = [
  mutation('G8: an active task is assigned before another process releases it', GROUP, 'key === active', 'false'),
  mutation('G8: two threads of a process hold one task', GROUP, 'other.processId === processId', 'false'),
  mutation(
    'G10: any older epoch can commit',
    'broker/coordinator/group/membership/owning-group.ts',
    'if (epoch === member.memberEpoch) return',
    'if (epoch <= member.memberEpoch) return',
  ),
  mutation(
    "G10: a task's owner cannot commit with an older epoch",
    GROUP,
    'this.#keysByTopic.get(topicName)',
    'undefined',
  ),
  mutation(
    'a streams member that died before a load never expires',
    'broker/coordinator/group/streams/streams-group-manager.ts',
    'this.startSession(groupId, member.memberId)',
    '',
  ),
]
