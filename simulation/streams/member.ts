/** A stream thread: it heartbeats, takes its time to close revoked tasks, and commits with current and older epochs. */
import { ErrorCode, errorInfo } from '../../broker/protocol/error-codes.ts'
import { offsetCommitApi } from '../../broker/protocol/messages/08-offset-commit.ts'
import {
  streamsGroupHeartbeatApi,
  StreamsStatus,
  type StreamsGroupHeartbeatResponse,
} from '../../broker/protocol/messages/88-streams-group-heartbeat.ts'
import { randomInt } from '../../common/random.ts'
import type { SimClient } from '../client.ts'
import type { Ledger } from '../invariants.ts'
import { GROUP_ID, HEARTBEAT_MS, REBALANCE_TIMEOUT_MS, TASKS, TOPOLOGY, type Role, type Task } from './application.ts'
import type { Holding, StreamsHistory } from './history.ts'

const HEARTBEAT = { ...streamsGroupHeartbeatApi, apiVersion: 0 }
const OFFSET_COMMIT = { ...offsetCommitApi, apiVersion: 9 }

export class SimStreamsMember {
  readonly client: SimClient
  readonly memberId: string
  readonly processId: string
  holdings: Holding[] = []
  isLeaving = false
  readonly #ledger: Ledger
  readonly #history: StreamsHistory
  /** The latest epoch at which the member did not have the active task. */
  readonly #lackedAt = new Map<Task, number>()
  #assigned: Record<Role, readonly Task[]> = { active: [], standby: [] }
  #epoch = 0
  #hasNews = true

  constructor(client: SimClient, ledger: Ledger, history: StreamsHistory, memberId: string, processId: string) {
    this.client = client
    this.#ledger = ledger
    this.#history = history
    this.memberId = memberId
    this.processId = processId
  }

  async run(): Promise<void> {
    const { client } = this
    let coordinator: number | undefined
    while (!this.isLeaving) {
      coordinator ??= await client.coordinator(GROUP_ID)
      if (coordinator !== undefined && (await this.#heartbeat(coordinator))) await this.#commit(coordinator)
      else coordinator = undefined
      await client.sleep(randomInt(client.random, 1, 2 * HEARTBEAT_MS))
    }
    const body = { groupId: GROUP_ID, memberId: this.memberId, memberEpoch: -1 }
    if (coordinator !== undefined) await client.call(coordinator, HEARTBEAT, body, () => true)
    client.process.kill()
  }

  /** Like Kafka's client, it reports its tasks only after a change or a failure. */
  async #heartbeat(coordinator: number): Promise<boolean> {
    const { memberId, processId } = this
    const body = {
      groupId: GROUP_ID,
      memberId,
      memberEpoch: this.#epoch,
      ...(this.#epoch === 0 && { processId, topology: TOPOLOGY, rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS }),
      ...(this.#hasNews && {
        activeTasks: this.#report('active'),
        standbyTasks: this.#report('standby'),
        warmupTasks: [],
      }),
    }
    const response = await this.client.call(coordinator, HEARTBEAT, body, (answer) => answer)
    this.#hasNews = response?.errorCode !== ErrorCode.NONE
    if (response === undefined) return false
    const { errorCode, errorMessage } = response
    if (errorCode === ErrorCode.NONE) {
      this.#receive(response)
      this.#reconcile()
    } else if (errorCode === ErrorCode.FENCED_MEMBER_EPOCH || errorCode === ErrorCode.UNKNOWN_MEMBER_ID) {
      this.client.trace.add(memberId, `rejoins after ${errorInfo(errorCode).name}`)
      this.#epoch = 0
      this.#assigned = { active: [], standby: [] }
      this.holdings = []
    } else if (!errorInfo(errorCode).retriable) {
      this.#ledger.fail(
        'no fault is fatal to a streams member',
        `${memberId}: ${errorInfo(errorCode).name} ${errorMessage ?? ''}`,
      )
    }
    return errorCode === ErrorCode.NONE
  }

  #receive({ memberEpoch, status, activeTasks, standbyTasks }: StreamsGroupHeartbeatResponse): void {
    const fatal = status?.find(({ statusCode }) => statusCode === StreamsStatus.INCORRECTLY_PARTITIONED_TOPICS)
    if (fatal !== undefined) this.#ledger.fail('no fault is fatal to a streams member', fatal.statusDetail)
    this.#epoch = memberEpoch
    if (activeTasks === null || standbyTasks === null) return
    const tasksIn = (ids: typeof activeTasks): Task[] =>
      TASKS.filter((task) =>
        ids.some((id) => id.subtopologyId === task.subtopologyId && id.partitions.includes(task.partition)),
      )
    this.#assigned = { active: tasksIn(activeTasks), standby: tasksIn(standbyTasks) }
    const names = (role: Role): string => this.#assigned[role].map(({ name }) => name).join()
    this.client.trace.add(
      this.memberId,
      `epoch ${memberEpoch}: active [${names('active')}], standby [${names('standby')}]`,
    )
  }

  #reconcile(): void {
    const { memberId, processId, client } = this
    const kept = this.holdings.filter(({ task, role }) => this.#assigned[role].includes(task))
    if (kept.length < this.holdings.length) {
      if (client.random.next() < 0.7) return
      this.holdings = kept
      this.#hasNews = true
    } else {
      for (const task of TASKS) if (!this.#assigned.active.includes(task)) this.#lackedAt.set(task, this.#epoch)
    }
    for (const role of ['active', 'standby'] as const) {
      for (const task of this.#assigned[role]) {
        if (this.#holding(task, role) !== undefined) continue
        this.holdings.push({
          memberId,
          processId,
          task,
          role,
          sinceEpoch: this.#epoch,
          sinceMs: client.process.monotonicMs(),
        })
        this.#hasNews = true
      }
    }
  }

  /** Checks G10 with a random task, which the member may not have. */
  async #commit(coordinator: number): Promise<void> {
    const { memberId, client } = this
    const task = TASKS[randomInt(client.random, 0, TASKS.length - 1)]
    if (task === undefined) return
    const epoch = client.random.next() < 0.6 ? this.#epoch : Math.max(1, this.#epoch - randomInt(client.random, 1, 3))
    const topics = [{ name: task.topicName, partitions: [{ partitionIndex: task.partition, committedOffset: 0 }] }]
    const body = { groupId: GROUP_ID, memberId, generationIdOrMemberEpoch: epoch, topics }
    const sentMs = client.process.monotonicMs()
    const code = await client.call(
      coordinator,
      OFFSET_COMMIT,
      body,
      (answer) => answer.topics[0]?.partitions[0]?.errorCode,
    )
    const detail = `${memberId} at epoch ${this.#epoch} committed ${task.name} with epoch ${epoch}`
    if (code === ErrorCode.NONE) {
      if (epoch < (this.#lackedAt.get(task) ?? 0))
        this.#ledger.fail("a commit from before a task's assignment is fenced", detail)
      for (const holding of this.holdings) this.#history.prove(holding, sentMs)
    } else if (code === ErrorCode.STALE_MEMBER_EPOCH) {
      this.#history.fencedCommitCount++
      if (epoch >= (this.#holding(task, 'active')?.sinceEpoch ?? Infinity))
        this.#ledger.fail("a task's owner can commit", detail)
    }
  }

  #holding(task: Task, role: Role): Holding | undefined {
    return this.holdings.find((each) => each.task === task && each.role === role)
  }

  #report(role: Role): { subtopologyId: string; partitions: number[] }[] {
    const tasks = TASKS.filter((task) => this.#holding(task, role) !== undefined)
    return [...Map.groupBy(tasks, ({ subtopologyId }) => subtopologyId)].map(([subtopologyId, some]) => ({
      subtopologyId,
      partitions: some.map(({ partition }) => partition),
    }))
  }
}
