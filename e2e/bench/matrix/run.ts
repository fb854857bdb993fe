/** Runs the matrix cell by cell: an unrecorded rehearsal, then rounds in rotating order. */
import { syncedBandwidth } from '../disk.ts'
import { waitForIdleCores } from '../machine.ts'
import { format, rotated } from '../measure.ts'
import type { BenchContext } from '../parts.ts'
import type { CellResult } from '../results.ts'
import { type Cell, describeSetup } from './cells.ts'
import { Entrant } from './entrant.ts'
import { cpu, memory, p50, p99, throughput } from './statistics.ts'
import { compilerShare, isCompiling } from './warm-up.ts'
import type { Sample, SampleOptions } from './workload.ts'

interface Pace {
  /** Of one sample. */
  readonly seconds: number
  readonly maxRehearsals: number
}

const QUICK: Pace = { seconds: 0.75, maxRehearsals: 0 }
/** The schedule, per recorded sample. It covers rehearsals, write-back and topic changes too. */
const SCHEDULED_MS_PER_SAMPLE = 4000

export async function runMatrix(context: BenchContext): Promise<void> {
  const { options, file, folder } = context
  let slackMs = 0
  // Only deployments of one setup run at a time.
  for (const cells of Map.groupBy(options.cells, describeSetup).values()) {
    await using cleanup = new AsyncDisposableStack()
    const entrants = options.contestants.map((name) => cleanup.adopt(new Entrant(name, context), (each) => each.end()))
    await waitForIdleCores([], options.idleLimitMs)
    for (const [index, cell] of cells.entries()) {
      for (const entrant of entrants) await entrant.beginCell(cell)
      const startMs = performance.now()
      if (options.quick ? index === 0 : index % 2 === 0) {
        await file.attempt('disk bandwidth', async () =>
          file.results.diskBytesPerSecond.push(await syncedBandwidth(folder)),
        )
      }
      await runCell(context, cell, rotated(entrants, index), options.quick ? QUICK : paceFor(slackMs))
      await Promise.all(entrants.map((entrant) => entrant.deleteTopic()))
      const elapsedMs = performance.now() - startMs
      slackMs += SCHEDULED_MS_PER_SAMPLE * options.rounds * entrants.length - elapsedMs
      console.error(`${cell.id} took ${format(elapsedMs / 1000)} s`)
    }
  }
}

/** A run that is behind schedule shortens its samples before it gives up rehearsals. */
function paceFor(slackMs: number): Pace {
  if (slackMs < -60_000) return { seconds: 1, maxRehearsals: 4 }
  return { seconds: slackMs < 0 ? 1.25 : 2, maxRehearsals: 8 }
}

async function runCell(
  { options, file }: BenchContext,
  cell: Cell,
  entrants: readonly Entrant[],
  { seconds, maxRehearsals }: Pace,
): Promise<void> {
  const result: CellResult = { cell, samples: {} }
  file.results.cells.push(result)
  if (cell.kind === 'latency') {
    const saturated = await rehearse(cell, entrants, { seconds }, Math.max(1, maxRehearsals / 2))
    // Everyone is offered the same load: half of what the slowest contestant sustains.
    result.offeredBytesPerSecond = (1e6 * Math.min(...saturated.map(throughput.of))) / 2
  }
  const load = { seconds, bytesPerSecond: result.offeredBytesPerSecond }
  await rehearse(cell, entrants, load, maxRehearsals)
  for (let round = 1; round <= options.rounds; round++) {
    for (const entrant of rotated(entrants, round - 1)) {
      const what = `${cell.id}, round ${round}`
      const idlePids = entrants.filter((other) => other !== entrant).flatMap(({ pids }) => pids)
      const sample = await entrant.sample(what, { ...load, idlePids })
      if (sample === undefined) continue
      result.samples[entrant.name] = [...(result.samples[entrant.name] ?? []), sample]
      file.save()
      const figures = [throughput, cpu, memory, ...(cell.kind === 'latency' ? [p50, p99] : [])]
      const text = figures.map(({ of, unit }) => `${format(of(sample))} ${unit}`).join(', ')
      console.error(`${what}, ${entrant.name}: ${text}, JIT ${format(100 * compilerShare([sample]))} %`)
    }
  }
}

/** Runs the cell unrecorded, and again while the JVM compiles its new code paths. Returns each entrant's last sample. */
async function rehearse(
  cell: Cell,
  entrants: readonly Entrant[],
  load: SampleOptions,
  maxRuns: number,
): Promise<Sample[]> {
  const last = new Map<Entrant, Sample>()
  for (const entrant of entrants) {
    for (let run = 0; run < maxRuns; run++) {
      const sample = await entrant.sample(`${cell.id}, rehearsal`, load)
      if (sample === undefined) continue
      last.set(entrant, sample)
      if (!isCompiling([sample])) break
    }
  }
  return [...last.values()]
}
