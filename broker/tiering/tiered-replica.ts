/** Runs the tasks of one tiered replica, as its role requires. */
import { backoffMs } from '../../common/backoff.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { Partition } from '../replication/partition.ts'
import type { LogConfig } from '../storage/log/log-config.ts'
import { RemoteFolder } from '../storage/remote/remote-folder.ts'
import { RemoteLog, type RemoteLogDependencies } from '../storage/remote/remote-log.ts'
import { isObjectStoreError, type ObjectStore } from '../storage/remote/object-store.ts'
import { LeaderTasks } from './leader-tasks.ts'
import type { Problems } from './problems.ts'
import { RoleEndedError, stepIntervalMs, type TieringContext } from './tiering-context.ts'
import { copyBack } from './turn-off.ts'

export interface TieredReplicaDependencies
  extends TieringContext, Pick<RemoteLogDependencies, 'cache' | 'throttle' | 'lease'> {
  readonly bucket: ObjectStore
  readonly problems: Problems
  readonly timers: Timers
}

const FIRST_RETRY_MS = 250
/** While a partition waits for its claim. */
const CLAIM_INTERVAL_MS = 1000
const MAX_POLL_INTERVALS = 64

export class TieredReplica {
  readonly #partition: Partition
  readonly #remote: RemoteLog
  readonly #dependencies: TieredReplicaDependencies
  /** Undefined while the replica is not elected. */
  #leader: LeaderTasks | undefined
  /** Counts changes of role. The steps of an earlier role may still run, but they schedule and report nothing. */
  #role = 0
  #failures = 0
  #timer: TimerHandle | undefined
  /** A follower's reads of the manifest since its log or config last changed. */
  #polls: { readonly nextOffset: number; readonly config: LogConfig; count: number; dueMs: number } | undefined

  constructor(partition: Partition, prefix: string, dependencies: TieredReplicaDependencies) {
    const { bucket, cache, problems } = dependencies
    this.#partition = partition
    this.#dependencies = dependencies
    this.#remote = new RemoteLog(partition.log, new RemoteFolder(bucket, prefix, cache), {
      ...dependencies,
      watch: (work) => problems.watch(`join ${partition.key}`, work),
      onSettled: () => {
        this.#reportReads()
        partition.downloaded()
      },
    })
    partition.log.remote = this.#remote
    this.#beginRole()
  }

  /** The replica has a newer entry. */
  changed(): void {
    const { isLeader, awaitsClaim } = this.#partition
    const isSame = this.#leader === undefined ? !isLeader && !awaitsClaim : this.#leader.writer.isElected
    if (!isSame) this.#beginRole()
  }

  close(): void {
    this.#endRole()
    const { log, key } = this.#partition
    if (log.remote === this.#remote) log.remote = undefined
    this.#dependencies.problems.set(`read ${key}`, undefined)
  }

  #endRole(): void {
    this.#role++
    this.#timer?.cancel()
    this.#failures = 0
    this.#remote.pendingSinceMs = undefined
    for (const task of ['tier', 'join']) this.#dependencies.problems.set(`${task} ${this.#partition.key}`, undefined)
  }

  #beginRole(): void {
    this.#endRole()
    const partition = this.#partition
    const isElected = partition.isLeader || partition.awaitsClaim
    this.#leader = isElected ? new LeaderTasks(partition, this.#remote, this.#dependencies) : undefined
    // A failover has better things to do than to read thousands of manifests at once.
    this.#schedule(partition.awaitsClaim ? 0 : this.#dependencies.random.next() * Math.min(this.#intervalMs, 5000))
  }

  get #intervalMs(): number {
    const intervalMs = stepIntervalMs(this.#dependencies.config())
    return Math.min(intervalMs, this.#leader?.isClaiming === true ? CLAIM_INTERVAL_MS : 2 ** 30)
  }

  #schedule(delayMs: number): void {
    this.#timer = this.#dependencies.timers.schedule(delayMs, () => void this.#run())
  }

  async #run(): Promise<void> {
    const role = this.#role
    let isDue = false
    let failure: unknown
    try {
      isDue = await this.#step()
    } catch (error) {
      failure = error
    }
    if (role !== this.#role) return
    // A first conflict is usual: the former leader's last write came late.
    const isExpected =
      failure instanceof RoleEndedError || (this.#failures === 0 && isObjectStoreError(failure, 'Conflict'))
    if (!isExpected) this.#dependencies.problems.set(`tier ${this.#partition.key}`, failure)
    // It may have caught up without the bucket.
    if (this.#partition.log.isFullyReplicated) this.#dependencies.problems.set(`join ${this.#partition.key}`, undefined)
    this.#reportReads()
    this.#failures = failure === undefined ? 0 : this.#failures + 1
    if (isDue) void this.#run()
    else
      this.#schedule(
        failure === undefined ? this.#intervalMs : backoffMs(this.#failures - 1, FIRST_RETRY_MS, this.#intervalMs),
      )
  }

  async #step(): Promise<boolean> {
    const { log, followedLeader } = this.#partition
    const remote = this.#remote
    const isDue = (await this.#leader?.step()) ?? false
    const isUploading = log.config.tiering === 'uploading'
    // A follower needs the manifest only to drop a segment.
    const awaitsUpload = Math.max(remote.safeEndOffset, log.localLogStartOffset) < log.activeBaseOffset
    if (followedLeader !== undefined && isUploading && awaitsUpload) await this.#pollManifest()
    if (isUploading) await log.deleteOldSegments()
    else if (followedLeader !== undefined && log.config.tiering === 'deleting')
      return await copyBack(this.#partition, remote.folder, this.#dependencies)
    return isDue
  }

  /** Ever less often while the partition is idle: the leader rolls at other offsets, and may upload an interval later. */
  async #pollManifest(): Promise<void> {
    const { nextOffset, config } = this.#partition.log
    const { clock } = this.#dependencies
    if (this.#polls?.nextOffset !== nextOffset || this.#polls.config !== config)
      this.#polls = { nextOffset, config, count: 0, dueMs: 0 }
    const polls = this.#polls
    if (clock.monotonicMs() < polls.dueMs) return
    await this.#remote.loadEndOffset()
    polls.dueMs =
      clock.monotonicMs() + backoffMs(polls.count++, this.#intervalMs, MAX_POLL_INTERVALS * this.#intervalMs)
  }

  #reportReads(): void {
    const { log, key } = this.#partition
    if (log.remote === this.#remote) this.#dependencies.problems.set(`read ${key}`, this.#remote.readFailure)
  }
}
