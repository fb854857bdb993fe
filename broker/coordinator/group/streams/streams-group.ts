/**
 * A streams group (KIP-1071), as its records describe it: a topology, and members that own its tasks. After compaction the
 * records come in any order, so each stands alone.
 */
import type { TargetAssignment } from '../assignor/partition-assignor.ts'
import type { Group, GroupMemberView, TaskIds } from '../group.ts'
import { ownedPartitions, owns } from '../membership/member.ts'
import { targetFrom, type MembershipRecords } from '../membership/membership-records.ts'
import { stateOf, type GroupState } from '../membership/modern-group.ts'
import { OwningGroup } from '../membership/owning-group.ts'
import type { GroupRecord } from '../records/group-record.ts'
import {
  newMember,
  streamsRecords,
  withTasks,
  type EpochBasis,
  type StreamsGroupRecord,
  type StreamsMember,
} from './streams-records.ts'
import { keyed, subtopologyOf, taskKey, taskLists } from './tasks.ts'
import { inputTopics, topologyTopics, type Topology } from './topology.ts'
import type { ConfiguredTopology } from './topology-configuration.ts'

export const NOT_VALIDATED = -1

export interface Configuration extends ConfiguredTopology {
  readonly metadataHash: number
}

export class StreamsGroup extends OwningGroup<StreamsMember> implements Group {
  readonly type = 'streams'
  readonly protocolType = 'streams'
  /** As in Kafka, members wait at epoch 1 for the first target, which has epoch 2 or more. */
  override groupEpoch = 1
  override targetEpoch = 1
  /** When the target was computed or the last member left, in milliseconds since 1970. */
  targetTimestampMs = 0
  basis: EpochBasis = { validatedTopologyEpoch: NOT_VALIDATED, lastAssignmentConfigs: null }
  topology: Topology = { epoch: 0, subtopologies: [] }
  /** An estimate; 0 until the group has a topology. */
  topologyBytes = 0
  topicNames: ReadonlySet<string> = new Set()
  /** In all targets, standbys included. */
  taskCount = 0
  /** Soft: the topology applied to the cluster's topics, unless `isMetadataStale`. */
  configuration: Configuration | undefined
  /** Soft: the member that asked the application to shut down (G12). */
  shutdownMemberId: string | undefined
  /** The topics that each subtopology consumes. */
  #inputs = new Map<string, string[]>()
  #keysByTopic = new Map<string, string>()

  get records(): MembershipRecords<StreamsMember> {
    return streamsRecords(this.basis)
  }

  get isReady(): boolean {
    return this.basis.validatedTopologyEpoch !== NOT_VALIDATED
  }

  get stateName(): GroupState | 'NotReady' {
    return this.isReady || this.memberCount === 0 ? stateOf(this) : 'NotReady'
  }

  /** G8. A member asks only for its share of the tasks, so a heartbeat costs about one look-up per task of the group. */
  isFree({ memberId, processId }: StreamsMember, key: string, partition: number): boolean {
    const [active, standby] = [taskKey('active', subtopologyOf(key)), taskKey('standby', subtopologyOf(key))]
    for (const other of this.allMembers) {
      if (other.memberId === memberId) continue
      const isSameProcess = other.processId === processId
      if ((isSameProcess || key === active) && owns(other, active, partition)) return false
      if (isSameProcess && owns(other, standby, partition)) return false
    }
    return true
  }

  protected keyOf(topicName: string): string | undefined {
    return this.#keysByTopic.get(topicName)
  }

  isSubscribedTo(topicName: string): boolean {
    return this.memberCount > 0 && this.#keysByTopic.has(topicName)
  }

  /** G17. */
  override offsetExpirationBase(): number | 'commit' {
    return this.memberCount === 0 ? this.targetTimestampMs : 'commit'
  }

  /** The partitions that these tasks consume. A subtopology's narrower topics have none for its last tasks. */
  partitionsOf(tasks: readonly TaskIds[]): GroupMemberView['assignment'] {
    return tasks.flatMap((task) =>
      (this.#inputs.get(task.subtopologyId) ?? []).flatMap((topicName) => {
        const count = this.topics.topic(topicName)?.partitionCount ?? 0
        const partitions = task.partitions.filter((partition) => partition < count)
        return partitions.length === 0 ? [] : [{ topicName, partitions }]
      }),
    )
  }

  tombstones(): GroupRecord[] {
    const { groupId } = this
    return this.records.groupTombstones(groupId, [], [{ type: 'StreamsGroupTopology', key: { groupId }, value: null }])
  }

  members(): GroupMemberView[] {
    return [...this.allMembers].map((member) => {
      const { memberId, instanceId: groupInstanceId, clientId, clientHost, processId } = member
      const { activeTasks: active, standbyTasks: standby } = taskLists(ownedPartitions(member))
      const tasks = { processId, active, standby }
      return { memberId, groupInstanceId, clientId, clientHost, assignment: this.partitionsOf(active), tasks }
    })
  }

  replay({ type, key, value }: StreamsGroupRecord): void {
    if (value === null) {
      // The tombstones of a member are written together, and so are those of the group.
      if (type !== 'StreamsGroupMemberMetadata') return
      this.setMember(key.memberId, undefined)
      this.#setTarget(key.memberId, undefined)
      if (this.memberCount === 0) this.shutdownMemberId = undefined
      return
    }
    switch (type) {
      case 'StreamsGroupMetadata': {
        const { epoch, metadataHash, ...basis } = value
        this.groupEpoch = epoch
        this.metadataHash = metadataHash
        this.basis = basis
        return
      }
      case 'StreamsGroupTopology':
        this.#setTopology(value)
        return
      case 'StreamsGroupTargetAssignmentMetadata':
        this.targetEpoch = value.assignmentEpoch
        this.targetTimestampMs = value.assignmentTimestamp
        return
      case 'StreamsGroupTargetAssignmentMember':
        this.#setTarget(key.memberId, targetFrom(keyed(value.activeTasks, value.standbyTasks)))
        return
      case 'StreamsGroupMemberMetadata':
        this.setMember(key.memberId, { ...this.memberOrNew(key.memberId), ...value })
        return
      case 'StreamsGroupCurrentMemberAssignment':
        this.setMember(key.memberId, withTasks(this.memberOrNew(key.memberId), value))
    }
  }

  memberOrNew(memberId: string): StreamsMember {
    return this.member(memberId) ?? newMember(memberId)
  }

  #setTarget(memberId: string, target: TargetAssignment | undefined): void {
    for (const partitions of this.targetOf(memberId).values()) this.taskCount -= partitions.length
    if (target === undefined) this.targets.delete(memberId)
    else this.targets.set(memberId, target)
    for (const partitions of this.targetOf(memberId).values()) this.taskCount += partitions.length
  }

  #setTopology(topology: Topology): void {
    this.topology = topology
    this.topologyBytes = JSON.stringify(topology).length
    this.topicNames = topologyTopics(topology)
    this.#inputs = new Map(topology.subtopologies.map((each) => [each.subtopologyId, [...new Set(inputTopics(each))]]))
    this.#keysByTopic = new Map(
      [...this.#inputs].flatMap(([id, names]) => names.map((name) => [name, taskKey('active', id)])),
    )
  }
}
