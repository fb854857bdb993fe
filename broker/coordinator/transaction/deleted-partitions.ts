/** Decides from a consistent read whether a partition is gone, so that it needs no marker (T2). The cache may just be behind. */
import type { Logger } from '../../../common/logger.ts'
import { sleep, type Timers } from '../../../common/timers.ts'
import { partitionKey } from '../../../crds/types/partition-slice.ts'
import { topicsByName, TRANSACTION_STATE_TOPIC } from '../../../crds/types/topic.ts'
import { StoreError, type ResourceStore } from '../../../store/resource-store.ts'

export interface DeletedPartitionsOptions {
  readonly store: ResourceStore
  readonly timers: Timers
  readonly logger: Logger
}

type IsDeleted = (topicName: string, partition: number) => boolean

/** Questions within this time share one read, which starts after all of them. */
const READ_DELAY_MS = 500

export class DeletedPartitions {
  readonly #options: DeletedPartitionsOptions
  #nextRead: Promise<IsDeleted> | undefined

  constructor(options: DeletedPartitionsOptions) {
    this.#options = options
  }

  /** False while the store can't tell. */
  async has(topicName: string, partition: number): Promise<boolean> {
    this.#nextRead ??= this.#read()
    return (await this.#nextRead)(topicName, partition)
  }

  async #read(): Promise<IsDeleted> {
    const { store, timers, logger } = this.#options
    await sleep(timers, READ_DELAY_MS)
    this.#nextRead = undefined
    try {
      const topics = topicsByName(await store.list('Topic'))
      const keys = new Set((await store.list('PartitionSlice')).flatMap(({ spec }) => Object.keys(spec.entries)))
      // Without the transaction log's own resources, the metadata is being lost. A recovery brings the partition back.
      const isIntact = topics.has(TRANSACTION_STATE_TOPIC) && keys.has(partitionKey(TRANSACTION_STATE_TOPIC, 0))
      return (name, partition) =>
        isIntact && !keys.has(partitionKey(name, partition)) && partition >= (topics.get(name)?.spec.partitions ?? 0)
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      logger.warn({ err: error }, "could not check whether a transaction's partition was deleted; retrying")
      return () => false
    }
  }
}
