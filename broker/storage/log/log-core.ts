import type { LogCheckpointer } from './log-checkpointer.ts'
import type { LogConfig } from './log-config.ts'
import type { LogDependencies, LogHost, LogParts, MissingRecords } from './log-parts.ts'
import type { LogReadPath } from './log-read-path.ts'
import type { DeletedBatch } from './log-types.ts'
import type { LogWriter } from '../write/log-writer.ts'
import type { RemoteTier } from './remote-tier.ts'
import type { RollPolicy } from './roll-policy.ts'

/**
 * The private state of one `UnifiedLog`, whose header defines the offsets. It is passed only to the modules that implement the
 * log's operations: append, rollback, retention and segment replacement.
 */
export interface LogCore {
  readonly topicPartition: string
  readonly dependencies: LogDependencies & { readonly host: LogHost }
  readonly parts: LogParts
  readonly writer: LogWriter
  readonly reads: LogReadPath
  readonly rolls: RollPolicy
  readonly checkpointer: LogCheckpointer
  /** Queues a checkpoint, unless one is queued already. */
  readonly requestCheckpoint: () => void
  config: LogConfig
  state: 'open' | 'truncating' | 'closed'
  remote: RemoteTier | undefined
  /** Whether the folder has the `TIERED_MARK`. */
  isMarkedTiered: boolean
  logStartOffset: number
  missing: MissingRecords | undefined
  /** Of a tiered log, once its segment is removed. */
  lastDeleted: DeletedBatch | undefined
  nextOffset: number
  highWatermark: number
  cleanerCheckpoint: number | undefined
  sizeBytes: number
  appendedBytes: number
  cutCount: number
  unflushedSinceMs: number
}
