/** A member of a streams group, as raw requests, with a process id of its own. Its tasks are numbered. */
import { randomUUID } from 'node:crypto'
import { errorInfo } from '../../broker/protocol/error-codes.ts'
import {
  streamsGroupHeartbeatApi,
  type StreamsGroupHeartbeatResponse,
} from '../../broker/protocol/messages/88-streams-group-heartbeat.ts'
import { sleep } from '../../common/testing/wait.ts'
import { isLoading } from '../crash/coordinator.ts'
import { GroupMember } from '../crash/group-member.ts'

/** All read the subscription's topic. The even ones are stateful. */
export const SUBTOPOLOGIES = 10

type TaskIds = NonNullable<StreamsGroupHeartbeatResponse['activeTasks']>

export function isStateful(task: number): boolean {
  return task % 2 === 0
}

export class StreamsMember extends GroupMember {
  standbys: readonly number[] = []
  protected override memberId: string = randomUUID()
  /** The assignment that the next heartbeat acknowledges. */
  #news: { activeTasks: TaskIds; standbyTasks: TaskIds } | undefined = { activeTasks: [], standbyTasks: [] }

  protected async step(): Promise<void> {
    const { memberId, ledger } = this
    const { topic, heartbeatMs, rebalanceTimeoutMs } = this.subscription
    const { errorCode, errorMessage, memberEpoch, activeTasks, standbyTasks } = await this.connection.call(
      streamsGroupHeartbeatApi,
      0,
      {
        ...{ groupId: ledger.group, memberId, memberEpoch: this.epoch },
        ...(this.epoch === 0 && {
          rebalanceTimeoutMs,
          processId: memberId,
          clientTags: [],
          topology: topologyOf(topic),
        }),
        ...(this.#news && { ...this.#news, warmupTasks: [] }),
      },
    )
    if (this.hasLeft()) return
    if (errorCode === 0) {
      this.epoch = memberEpoch
      this.#news = undefined
      if (activeTasks !== null && standbyTasks !== null && this.#take(activeTasks, standbyTasks)) return
    } else if (!isLoading(errorCode)) {
      throw new Error(`${errorInfo(errorCode).name}: ${errorMessage ?? ''}`)
    }
    await sleep(heartbeatMs)
  }

  protected async sayGoodbye(): Promise<number> {
    const body = { groupId: this.ledger.group, memberId: this.memberId, memberEpoch: -1 }
    return (await this.connection.call(streamsGroupHeartbeatApi, 0, body)).errorCode
  }

  /** Returns whether the assignment is new. */
  #take(activeTasks: TaskIds, standbyTasks: TaskIds): boolean {
    const [owned, standbys] = [numbered(activeTasks), numbered(standbyTasks)]
    if (owned.join() === this.owned.join() && standbys.join() === this.standbys.join()) return false
    this.owned = owned
    this.standbys = standbys
    this.#news = { activeTasks, standbyTasks }
    return true
  }
}

function topologyOf(topic: string) {
  const subtopologies = Array.from({ length: SUBTOPOLOGIES }, (_, index) => ({
    subtopologyId: String(index),
    sourceTopics: [topic],
    stateChangelogTopics: isStateful(index) ? [{ name: `${topic}-${index}-changelog` }] : [],
  }))
  return { subtopologies }
}

function numbered(tasks: TaskIds): number[] {
  return tasks
    .flatMap(({ subtopologyId, partitions }) =>
      partitions.map((partition) => partition * SUBTOPOLOGIES + Number(subtopologyId)),
    )
    .sort((a, b) => a - b)
}
