/**
 * One run on one shape, in a process of its own, so that its peak memory is its own. `main.ts` starts it with a {@link Job}, and
 * gets a {@link Row} for each event.
 */
import { createReadStream, renameSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { createInterface } from 'node:readline'

import { limitHeapGrowth } from '../../../common/heap.ts'
import type { ApiObject } from './api.ts'
import { ModelApi } from './model-api.ts'
import { RealApi } from './real-api.ts'
import { ScaleCluster, type Figures, type Shape } from './scale-cluster.ts'
import { VirtualTime } from './virtual-time.ts'

export type EventName = 'create' | 'start' | 'rest' | 'preview' | 'death' | 'return' | 'shutdown'

export interface Job {
  readonly shape: Shape
  /** `create` alone writes `file`; the others start from it. */
  readonly events: readonly EventName[]
  /** The cluster's resources, one JSON object a line. */
  readonly file: string
  /** Against the API server of api-server.sh, which runs only `rest` and `death`. */
  readonly isReal?: boolean
}

export interface Row extends Figures {
  readonly step: EventName | 'status' | 'rebalance' | 'watches'
  readonly slices: number
  /** Of this process so far, without the objects that the model stores. */
  readonly peakBytes: number
}

type Report = (step: Row['step'], figures: Figures) => void

async function* readObjects(file: string): AsyncIterable<ApiObject> {
  for await (const line of createInterface(createReadStream(file))) yield JSON.parse(line) as ApiObject
}

async function runEvents(cluster: ScaleCluster, events: readonly EventName[], report: Report): Promise<void> {
  report('start', await cluster.start())
  await cluster.untilQuiet()
  if (events.includes('rest')) report('rest', await cluster.rest())
  if (events.includes('preview')) report('preview', await cluster.preview())
  const dies = events.includes('death') || events.includes('return')
  if (dies) {
    report('death', await cluster.death())
    report('status', await cluster.untilQuiet())
  }
  if (events.includes('return') || (dies && events.includes('shutdown'))) {
    report('return', await cluster.return())
    report('rebalance', await cluster.rebalance())
  }
  if (events.includes('shutdown')) {
    await cluster.untilQuiet()
    report('shutdown', await cluster.shutdown())
  }
  if (events.includes('rest')) report('watches', await cluster.watchesAtRest())
}

function reporter(cluster: ScaleCluster, storedBytes: () => number): Report {
  return (step, figures) => {
    const peakBytes = process.resourceUsage().maxRSS * 1024 - storedBytes()
    process.send?.({ ...figures, step, slices: cluster.progress.slices('all'), peakBytes } satisfies Row)
  }
}

async function runModel({ shape, events, file }: Job): Promise<void> {
  using time = new VirtualTime(true)
  const api = new ModelApi(time, shape.brokers)
  const creates = events.includes('create')
  if (!creates) await api.load(readObjects(file))
  const cluster = new ScaleCluster(api, shape)
  const report = reporter(cluster, () => api.storedBytes)
  if (!creates) {
    await time.run(() => runEvents(cluster, events, report))
    return
  }
  report('create', await time.run(() => cluster.create()))
  await time.run(() => cluster.untilQuiet())
  await writeFile(
    `${file}.part`,
    api.dump().flatMap((json) => [json, '\n']),
  )
  renameSync(`${file}.part`, file)
}

async function runReal({ shape, events, file }: Job): Promise<void> {
  using api = new RealApi(process.env)
  await api.load(readObjects(file))
  const cluster = new ScaleCluster(api, shape)
  const report = reporter(cluster, () => 0)
  report('start', await cluster.start())
  await cluster.untilQuiet()
  if (events.includes('rest')) report('rest', await cluster.rest())
  report('death', await cluster.death())
  await cluster.close()
}

limitHeapGrowth()
const job = JSON.parse(process.argv[2] ?? '') as Job
await (job.isReal === true ? runReal(job) : runModel(job))
process.disconnect?.()
