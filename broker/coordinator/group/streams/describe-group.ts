/** A streams group as StreamsGroupDescribe returns it. */
import type { StreamsGroupDescribeResponseInput } from '../../../protocol/messages/89-streams-group-describe.ts'
import { compareText } from '../assignor/partition-assignor.ts'
import type { StreamsGroup } from './streams-group.ts'
import { metadataOf } from './streams-records.ts'
import { configurationOf } from './targets.ts'
import { taskLists, withoutEpochs } from './tasks.ts'

export type DescribedStreamsGroup = NonNullable<StreamsGroupDescribeResponseInput['groups']>[number]

/** Internal topics have their derived partition counts once the group is ready. */
export function describeGroup(group: StreamsGroup): DescribedStreamsGroup {
  const { groupId, groupEpoch, topology } = group
  const configured = group.isReady ? configurationOf(group).subtopologies?.values() : undefined
  const subtopologies = [...(configured ?? topology.subtopologies)].sort((a, b) =>
    compareText(a.subtopologyId, b.subtopologyId),
  )
  return {
    groupId,
    groupState: group.stateName,
    groupEpoch,
    assignmentEpoch: group.targetEpoch,
    topology: { epoch: topology.epoch, subtopologies },
    members: [...group.allMembers].map((member) => ({
      ...metadataOf(member),
      memberId: member.memberId,
      memberEpoch: member.memberEpoch,
      assignment: taskLists(withoutEpochs(member.assigned)),
      targetAssignment: taskLists(group.targetOf(member.memberId)),
    })),
  }
}
