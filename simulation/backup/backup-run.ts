/** A backed-up topic under faults, then a disaster (docs/design/topic-backups.md). The seed chooses both. */
import assert from 'node:assert/strict'
// Loaded ahead, since a first import takes real time.
import '../../broker/recovery/bucket/read-backup.ts'
import { reachOf } from '../../broker/storage/remote/manifest.ts'
import { randomInt } from '../../common/random.ts'
import { refuse, RESTORE } from '../recovery/bucket-steps.ts'
import { RecoveryDrill } from '../recovery/recovery-drill.ts'
import type { RunOptions, SimulationResult } from '../result.ts'
import { BackedUpTable, TOPIC } from './backed-up-table.ts'

const CONFIG = {
  'ottla.backup.enable': 'true',
  'ottla.backup.refresh.ms': '10000',
  'ottla.remote.upload.interval.ms': '2000',
  'ottla.remote.delete.delay.ms': '500',
  'ottla.remote.backup.interval.ms': '3000',
  'log.cleaner.backoff.ms': '500',
  'log.cleaner.dedupe.buffer.size': '1048576',
}
const COMPACTED = { 'cleanup.policy': 'compact', 'delete.retention.ms': '0', 'min.cleanable.dirty.ratio': '0.1' }

const RESTORED = 'a restored log has all of the backup'

type Step = (table: BackedUpTable) => Promise<void>

const draw = ({ drill }: BackedUpTable, min: number, max: number): number => randomInt(drill.world.random, min, max)
const problemsOf = ({ drill }: BackedUpTable): string[] =>
  drill.brokers.flatMap(({ broker }) => broker?.tiering?.problems.reasons ?? [])

async function crash(table: BackedUpTable, durationMs = draw(table, 0, 16_000)): Promise<void> {
  const node = table.drill.broker(draw(table, 0, 2))
  node.crash(true)
  await table.writeFor(durationMs)
  node.start()
}

async function outage(table: BackedUpTable, durationMs = draw(table, 1000, 8000)): Promise<void> {
  table.bucket.isDown = true
  await table.writeFor(durationMs)
  table.bucket.isDown = false
}

const FAULTS: readonly Step[] = [
  crash,
  outage,
  async function unreliableBucket(table) {
    Object.assign(table.bucket.faults, { throttleRate: 0.03, lostReplyRate: 0.08, slowRate: 0.2, shortReadRate: 0.03 })
    await table.writeFor(draw(table, 3000, 12_000))
    table.bucket.heal(5000)
  },
  async function deleteRecords(table) {
    const { log } = await table.checkReplicas()
    await table.drill.deleteRecords(
      TOPIC,
      Math.min(log.nextOffset, draw(table, log.logStartOffset, log.nextOffset + 10)),
    )
  },
]

async function turnOffAndOn(table: BackedUpTable): Promise<void> {
  table.mayBeCleared = true
  await table.setConfig('ottla.backup.enable', 'false')
  await table.drill.until('the backup is deleted', () => reachOf(table.manifest) === 0 && table.keys.length === 0)
  await table.setConfig('ottla.backup.enable', 'true')
  table.mayBeCleared = false
}

/** With a slow bucket, and crashes of the leader during its download or right after it; by default at random offsets. */
async function restore(table: BackedUpTable, crashOffsets?: readonly number[]): Promise<void> {
  await table.drill.loseKubernetes(0)
  const { endOffset, logStartOffset } = table.manifest
  const drill = (table.drill = await table.drill.installAnother(RESTORE))
  Object.assign(table.bucket.faults, { throttleRate: 0.02, slowRate: 0.1 })
  const drawn = Array.from({ length: draw(table, 0, 2) }, () => Math.min(endOffset, draw(table, 0, 2 * endOffset)))
  for (const offset of crashOffsets ?? drawn) {
    const isFar = ({ log, isLeader, awaitsClaim }: BackedUpTable['replicas'][number]): boolean =>
      isLeader || (awaitsClaim && log.nextOffset >= offset && offset < endOffset)
    const { entry } = await drill.client.until('a download', () => table.replicas.find(isFar), {
      intervalMs: 20,
      patienceMs: 180_000,
    })
    drill.broker(entry.leader).crash(true)
    drill.broker(entry.leader).start()
  }
  const { log } = await drill.until('a leader', () => table.leader)
  assert.ok(log.nextOffset >= endOffset && log.logStartOffset >= logStartOffset, RESTORED)
  table.bucket.heal(0)
  await table.checkReplicas(false)
}

const DISASTERS = {
  restore,

  /** The new cluster also lacks the default, which must not cost the backup. */
  async damagedObject(table) {
    await table.writeFor(5000)
    await table.drill.loseKubernetes(0)
    await table.drill.client.sleep(10_000)
    table.drill.config['ottla.backup.enable'] = 'false'
    const { objects } = table.bucket.contents
    const { name = '' } = table.manifest.objects[draw(table, 0, 2)] ?? {}
    const [key, content] = [...objects].find(([each]) => name !== '' && each.endsWith(name)) ?? []
    const drill = (table.drill = await table.drill.installAnother(RESTORE))
    if (key !== undefined && content !== undefined) {
      const audit = table.bucket.onWrite
      table.bucket.onWrite = () => undefined
      if (draw(table, 0, 1) === 0) objects.delete(key)
      else objects.set(key, Buffer.from(content).fill(0x55, 30, 40))
      await drill.until('the object is named', () =>
        drill.brokers.some(({ broker }) => broker?.tiering?.problem?.message.includes(key)),
      )
      assert.equal(table.leader, undefined)
      objects.set(key, content)
      table.bucket.onWrite = audit
    }
    assert.ok((await table.checkReplicas(false)).log.nextOffset >= table.manifest.endOffset, RESTORED)
  },

  /** The metadata survives, and all volumes but perhaps an outdated one are lost. */
  async uncleanElection(table) {
    const { drill } = table
    await table.setConfig('unclean.leader.election.enable', 'true')
    await drill.fail(2)
    await table.writeFor(5000)
    for (const node of drill.brokers.slice(0, 2)) node.crash(true)
    for (const node of drill.brokers.slice(0, draw(table, 2, 3))) node.loseDisk()
    for (const node of drill.brokers) node.start()
    assert.ok((await table.checkReplicas()).log.nextOffset >= table.manifest.endOffset, RESTORED)
  },

  async olderSnapshots(table) {
    await table.checkReplicas()
    const copy = table.drill.copy()
    await table.writeFor(draw(table, 2000, 15_000))
    await table.drill.loseKubernetes(100)
    await table.drill.client.sleep(5000)
    const { endOffset, objects } = table.manifest
    table.drill = await table.drill.startCopy(copy, false)
    const { log } = await table.checkReplicas()
    if (log.nextOffset >= endOffset) return
    assert.ok(table.isCompacted, 'the newer records were not downloaded')
    while (log.nextOffset < endOffset + 20) await table.writeFor(3000)
    assert.deepEqual(
      [problemsOf(table), table.manifest.objects],
      [['LogMismatch'], objects],
      'another history leaves the backup alone',
    )
    await turnOffAndOn(table)
  },

  async restoreAfterOffAndOn(table) {
    await turnOffAndOn(table)
    await table.writeFor(draw(table, 0, 6000))
    // The saved metadata may still say "off", so the new cluster deletes the backup after its download.
    table.mayBeCleared = true
    await restore(table)
    await table.setConfig('ottla.backup.enable', 'true')
  },

  /** In the middle of the change from a backup to tiering. */
  async restoreWhileTiering(table) {
    await table.checkReplicas()
    const { endOffset } = table.manifest
    table.mayBeCleared = true
    table.bucket.faults.slowRate = 0.2
    await table.setConfig('remote.storage.enable', 'true')
    await table.drill.client.sleep(draw(table, 0, 15_000))
    await restore(table)
    assert.ok((await table.checkReplicas()).log.nextOffset >= endOffset, 'each record is in one of the two manifests')
    await table.setConfig('remote.log.delete.on.disable', 'true')
    await table.setConfig('remote.storage.enable', 'false')
  },
} satisfies Record<string, Step>

const PLANS: readonly (readonly [keyof typeof DISASTERS, isCompacted: boolean])[] = [
  ['restoreWhileTiering', false],
  ['restore', true],
  ['olderSnapshots', true],
  ['damagedObject', true],
  ['restoreAfterOffAndOn', true],
  ['restore', false],
  ['olderSnapshots', false],
  ['uncleanElection', false],
  ['restore', true],
  ['uncleanElection', true],
]

/** Each is one disaster or lasting fault, without random faults before it. */
const DRILLS = {
  restore,
  uncleanElection: (table) => DISASTERS.uncleanElection(table),
  olderSnapshots: (table) => DISASTERS.olderSnapshots(table),
  longOutage: (table) => outage(table, 12_000),
  longCrash: (table) => crash(table, 25_000),

  /** The leader dies when it has the first object of a compacted copy. */
  async interruptedRestore(table) {
    await table.writeFor(5000)
    await table.checkReplicas()
    await table.untilExactCopy()
    const { client } = table.drill
    table.bucket.contents.before = (_, key) => (key.endsWith('.log') ? client.sleep(100) : undefined)
    await restore(table, [table.manifest.objects[0]?.endOffset ?? assert.fail('no object')])
  },

  /** The cleaner has time for several passes between two objects of a copy. */
  async slowUploads(table) {
    table.bucket.contents.before = (call) => (call === 'upload' ? table.drill.client.sleep(1500) : undefined)
    await table.writeFor(30_000)
    table.bucket.contents.before = () => undefined
  },

  /** Tiering is turned on, and cannot upload before the cluster is lost. */
  async stalledTiering(table) {
    refuse(table.drill, (call, key) => call === 'upload' && key.endsWith('.log') && !key.includes('/backup/'))
    await DISASTERS.restoreWhileTiering(table)
    refuse(table.drill)
  },
} satisfies Record<string, Step>

type BackupDrill = keyof typeof DRILLS
export const BACKUP_DRILLS = Object.keys(DRILLS) as BackupDrill[]

export function runBackupDrill(name: BackupDrill, options: RunOptions): Promise<SimulationResult> {
  // A tiered topic cannot be compacted.
  const isCompacted = name !== 'stalledTiering'
  return RecoveryDrill.simulate(
    3,
    (drill) => run(new BackedUpTable(drill, isCompacted), DRILLS[name], 0),
    options,
    CONFIG,
  )
}

async function run(table: BackedUpTable, disaster: Step, faultCount = 3): Promise<void> {
  await table.drill.applyTopic(TOPIC, { partitions: 1, config: table.isCompacted ? COMPACTED : {} })
  await table.drill.until('the first upload', () => table.writeFor(2000).then(() => table.manifest.objectCount > 0))
  await table.writeFor(3000)
  for (let round = 0; round < faultCount; round++) {
    await FAULTS[draw(table, 0, FAULTS.length - 1)]?.(table)
    await table.writeFor(draw(table, 0, 4000))
  }
  await table.drill.untilInSync()
  await disaster(table)
  await table.writeFor(3000)
  await table.checkReplicas()
  await table.untilExactCopy()
  await table.drill.until('no problem is reported', () => problemsOf(table).length === 0)
  table.bucket.onWrite = () => undefined
  await table.drill.deleteTopic(TOPIC)
  await table.drill.until("the deleted topic's objects are erased", () => table.keys.length === 0)
}

export async function simulateBackup({ seed, traceLines = 40 }: RunOptions): Promise<SimulationResult> {
  const [disaster, isCompacted] = PLANS[seed % PLANS.length] ?? assert.fail('the seed is no natural number')
  const script = (drill: RecoveryDrill): Promise<void> =>
    run(new BackedUpTable(drill, isCompacted), DISASTERS[disaster])
  const result = await RecoveryDrill.simulate(3, script, { seed, traceLines }, CONFIG)
  return { ...result, summary: `${disaster}${isCompacted ? ', compacted' : ''}` }
}
