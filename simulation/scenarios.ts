/** Everything that the simulator can run by name, for the tests, the command line and the mutations alike. */
import assert from 'node:assert/strict'
import { BACKUP_DRILLS, runBackupDrill, simulateBackup } from './backup/backup-run.ts'
import type { PartRun, SimCluster } from './cluster.ts'
import { CORE_DRILLS, runCoreDrill } from './core/drills.ts'
import { CUTS, runCutDrill } from './cut-drill.ts'
import { DAMAGE_DRILLS, runDamageDrill } from './damage/drills.ts'
import { DELETION_DRILLS, runDeletionDrill } from './deletion-drills.ts'
import { GROUP_DRILLS } from './groups/drills.ts'
import { GroupsRun } from './groups/groups-run.ts'
import { MIRRORING_DRILLS } from './mirroring/drills.ts'
import { MirroringRun } from './mirroring/mirroring-run.ts'
import { OUTAGES, runOutageDrill } from './outage-drill.ts'
import type { PartName } from './parts.ts'
import { PRODUCER_DRILL_CONFIGS, PRODUCER_DRILLS, ProducersRun } from './producers/producers-run.ts'
import { BUCKET_DRILLS, runBucketDrill } from './recovery/bucket-drills.ts'
import { simulateCopy } from './recovery/copy-run.ts'
import type { RunOptions, SimulationResult } from './result.ts'
import { SHARE_DRILLS } from './share/drills.ts'
import { ShareRun } from './share/share-run.ts'
import { simulate, type Drill } from './simulation.ts'
import { TIERING_DRILL_CONFIGS } from './tiering/drill-cluster.ts'
import { TIERING_DRILLS } from './tiering/drills.ts'
import { TieringRun } from './tiering/tiering-run.ts'
import { runTopicDrill, TOPIC_DRILLS } from './topics/drills.ts'
import { TRANSACTION_DRILLS } from './transactions/drills.ts'
import { TransactionRun } from './transactions/transaction-run.ts'
import { runWatchDrill, WATCH_DRILLS } from './watch-drills.ts'

type Scenario = (options: RunOptions) => Promise<SimulationResult>
type DrillRunner<Name> = (name: Name, options: RunOptions) => Promise<SimulationResult>

/** Scripted failures. The seed varies only timing and victims. */
export const DRILLS: ReadonlyMap<string, Scenario> = new Map([
  ...family('core', CORE_DRILLS, runCoreDrill),
  ...family('cut', CUTS, underLoad(runCutDrill)),
  ...family('outage', OUTAGES, underLoad(runOutageDrill)),
  ...family('damage', DAMAGE_DRILLS, runDamageDrill),
  ...family('deletion', DELETION_DRILLS, runDeletionDrill),
  ...family('topics', TOPIC_DRILLS, runTopicDrill),
  ...family('watch', WATCH_DRILLS, runWatchDrill),
  ...family('recovery', BUCKET_DRILLS, runBucketDrill),
  ...family('producers', PRODUCER_DRILLS, ofPart('sequences', ProducersRun, PRODUCER_DRILL_CONFIGS)),
  ...family('backup', BACKUP_DRILLS, runBackupDrill),
  ...family('transactions', TRANSACTION_DRILLS, ofPart('transactions', TransactionRun)),
  ...family('groups', GROUP_DRILLS, ofPart('groups', GroupsRun)),
  ...family('share', SHARE_DRILLS, ofPart('shares', ShareRun)),
  ...family('tiering', TIERING_DRILLS, ofPart('tiered', TieringRun, TIERING_DRILL_CONFIGS)),
  ...family('mirroring', MIRRORING_DRILLS, ofPart('mirrored', MirroringRun)),
])

export const SCENARIOS: ReadonlyMap<string, Scenario> = new Map([
  ...DRILLS,
  ['random/oneBroker', random(1)],
  ['random/streams', random(1, 'streams')],
  ['random/sharedTransactions', random(3, 'shares', 'transactions')],
  ['random/copied', simulateCopy],
  ['random/backups', simulateBackup],
])

export function runScenario(name: string, options: RunOptions): Promise<SimulationResult> {
  const scenario = SCENARIOS.get(name)
  if (scenario === undefined) throw new Error(`there is no scenario ${name}`)
  return scenario(options)
}

function family<Name extends string>(
  prefix: string,
  names: readonly Name[],
  run: DrillRunner<NoInfer<Name>>,
): [string, Scenario][] {
  return names.map((name) => [`${prefix}/${name}`, (options) => run(name, options)])
}

/** Drills of one part, with its invariants and no other clients. */
function ofPart<Name>(
  part: PartName,
  type: new (cluster: SimCluster) => PartRun & { runDrill(name: Name): Promise<void> },
  brokerConfigs?: Drill['brokerConfigs'],
): DrillRunner<Name> {
  return (name, options) => {
    const run: Drill['run'] = (cluster) => cluster.part(type)?.runDrill(name) ?? assert.fail(`no part ${part}`)
    return simulate({ ...options, brokers: 3, parts: [part], drill: { run, brokerConfigs } })
  }
}

/** Drills during the plain workload, and with every third seed the transactional one. */
function underLoad<Name>(run: (name: Name, cluster: SimCluster) => Promise<void>): DrillRunner<Name> {
  return (name, options) => {
    const drill: Drill = { run: (cluster) => run(name, cluster), hasWorkload: true }
    return simulate({ ...options, brokers: 3, parts: options.seed % 3 === 0 ? ['transactions'] : [], drill })
  }
}

/** Random faults, with exactly these parts. */
function random(brokers: number, ...parts: PartName[]): Scenario {
  return (options) => simulate({ ...options, brokers, parts })
}
