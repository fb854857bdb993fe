/** Writes LoadReports of made-up loads, as large and as often as a broker does: each interval, and twice after its replicas changed. */
import { crc32 } from 'node:zlib'
import { PeriodicTask } from '../../../common/periodic-task.ts'
import { SeededRandom } from '../../../common/random.ts'
import type { Timers } from '../../../common/timers.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { brokerObjectName } from '../../../crds/types/broker.ts'
import type { LoadReportSpec } from '../../../crds/types/load-report.ts'
import { StoreError, type ResourceStore } from '../../../store/resource-store.ts'
import { drawTopic, reportedLoads } from '../balance/made-up-load.ts'
import type { Progress } from './progress.ts'

const SAMPLES_PER_INTERVAL = 20
const SAMPLE_MS = new BrokerConfig().get('ottla.load.report.interval.ms') / SAMPLES_PER_INTERVAL
const CAPACITY_BYTES = 1e13

/** Resolves after the first report. */
export async function startReports(
  own: Pick<LoadReportSpec, 'brokerId' | 'incarnation'>,
  store: ResourceStore,
  timers: Timers,
  progress: Progress,
): Promise<PeriodicTask> {
  const hosted = progress.hostedBy(own.brokerId)
  const metadata = { namespace: store.namespace, name: brokerObjectName(own.brokerId) }
  const write = async (): Promise<void> => {
    const loads = [...hosted.keys].map(
      (key) => [key, drawTopic(new SeededRandom(crc32(key)), 'Traffic follows size')()] as const,
    )
    const measuredAt = new Date().toISOString()
    const spec = { ...own, measuredAt, capacityBytes: CAPACITY_BYTES, otherBytes: 0, ...reportedLoads(loads) }
    try {
      await store.patch('LoadReport', metadata, [{ op: 'add', path: '/spec', value: spec }])
    } catch (error) {
      if (!(error instanceof StoreError) || error.reason !== 'NotFound') throw error
      await store.create({ kind: 'LoadReport', metadata, spec })
    }
  }
  await write()
  // Brokers start at different times. The golden ratio spreads any number of them evenly.
  const phase = ((own.brokerId * 0.618) % 1) * SAMPLES_PER_INTERVAL
  let [samples, seenChanges, dueReports] = [Math.floor(phase), hosted.changes, 0]
  const sample = async (): Promise<void> => {
    if (hosted.changes !== seenChanges) [seenChanges, dueReports] = [hosted.changes, 2]
    const isIntervalOver = ++samples % SAMPLES_PER_INTERVAL === 0
    if (dueReports-- > 0 || isIntervalOver) await write()
  }
  return new PeriodicTask(timers, () => SAMPLE_MS, sample).start((phase % 1) * SAMPLE_MS)
}
