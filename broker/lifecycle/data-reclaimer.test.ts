import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { DataReclaimer, type DataReclaimerOptions } from './data-reclaimer.ts'
import type { StatusReporter } from './status-reporter.ts'

/** Scans a volume with one log that has no partition entry. */
async function countStrays(metadata: object): Promise<number> {
  const log = { topicPartition: 't-0', topicName: 't', topicId: 'id', sizeBytes: 10 }
  const reclaimer = new DataReclaimer({
    metadata: {
      brokerResource: () => undefined,
      entry: () => undefined,
      topicResource: () => undefined,
      orderedDeletions: () => [],
      isDeletionOrdered: () => false,
      ...metadata,
    },
    logs: { logs: () => [log], whenChangesDone: () => Promise.resolve() },
    disk: { list: () => Promise.resolve([]) },
    timers: new ManualTime(),
    logger: { ...silentLogger, warn: (fields: object) => assert.fail(JSON.stringify(fields)) },
  } as unknown as DataReclaimerOptions)
  reclaimer.start({} as unknown as StatusReporter)
  await reclaimer.close()
  return reclaimer.totals.strayPartitions
}

const terminating = (topicId: string) => () => ({ metadata: { deletionTimestamp: 'now' }, status: { topicId } })

describe('a log without a partition entry', () => {
  it('is stray data', async () => assert.equal(await countStrays({}), 1))

  it('is not while its Topic is being deleted', async () =>
    assert.equal(await countStrays({ topicResource: terminating('id') }), 0))

  it('is while another Topic of its name is being deleted', async () =>
    assert.equal(await countStrays({ topicResource: terminating('other') }), 1))

  it('is not if its erasure was ordered during the scan', async () =>
    assert.equal(await countStrays({ isDeletionOrdered: () => true }), 0))
})
