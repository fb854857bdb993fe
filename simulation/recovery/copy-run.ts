/**
 * A tiered cluster is copied at a random time. In each of the next phases the original runs, or the copy, or both, each with its own
 * faults and load. If the original never runs again, that is a rollback (docs/design/tiered-storage.md, B8 and B9).
 */
import assert from 'node:assert/strict'
import { ownerKey } from '../../broker/recovery/bucket/backup-objects.ts'
import { readBatches } from '../../broker/storage/log/read-batches.ts'
import { decodeDocument } from '../../broker/storage/remote/document.ts'
import { RANGE_BYTES, type Manifest } from '../../broker/storage/remote/manifest.ts'
import { randomInt, type Random } from '../../common/random.ts'
import { CLUSTER_ID } from '../broker-node.ts'
import { FaultPlan } from '../faults.ts'
import { InvariantViolation } from '../invariants.ts'
import type { SimProcess } from '../sim-process.ts'
import type { RunOptions, SimulationResult } from '../result.ts'
import type { BucketRequest, SimBucket } from '../tiering/bucket.ts'
import { dropAborted } from '../transactions/consumer.ts'
import { CONFIG } from './bucket-drills.ts'
import { fill, ORDERS } from './copy-drills.ts'
import { RecoveryDrill } from './recovery-drill.ts'

interface Side {
  readonly name: string
  readonly drill: RecoveryDrill
  readonly acknowledged: Set<string>
  /** Its retention is short, and not unlimited. */
  mayExpire: boolean
  /** It has deleted records, or turned tiering off. */
  hasDeleted?: boolean
  tiering?: 'off' | 'on again'
  /** When the other side took the bucket from it, unless the user has handed it back. */
  replacedAtMs?: number | undefined
}

const ONE_DELETES = 'only one cluster deletes from a prefix'
const NOTHING_LOST = 'no acknowledged record is dropped or replaced before its retention'
/** For the reply to a replaced cluster's last read of `owner`. */
const LAST_REPLY_MS = 3000
const PHASES = 3

const valuesOf = (batches: Buffer): ReadonlyMap<number, string> => dropAborted(batches, [], 0).values

export async function simulateCopy({ seed, traceLines = 200 }: RunOptions): Promise<SimulationResult> {
  let run: CopyRun | undefined
  const config = { ...CONFIG, 'ottla.remote.delete.delay.ms': '500' }
  const result = await RecoveryDrill.simulate(
    3,
    (drill) => (run = new CopyRun(drill)).run(),
    { seed, traceLines },
    config,
  )
  return run === undefined ? result : { ...result, violation: run.violation ?? result.violation, summary: run.summary }
}

class CopyRun {
  violation: InvariantViolation | undefined
  readonly trace: RecoveryDrill['world']['trace']
  readonly #original: Side
  readonly #sides: Side[]
  readonly #random: Random
  readonly #bucket: SimBucket
  readonly #sideOf = new WeakMap<SimProcess, Side>()
  /** By offset: what the manifest has listed since it was last emptied, also if that has expired. */
  readonly #uploaded = new Map<number, string>()
  /** The values that may be missing from the volumes: they were uploaded, or a side that had them deleted them. */
  readonly #released = new Set<string>()
  readonly #story: string[] = []
  /** At most one side shortens its retention, so that the other must keep everything. */
  readonly #expiringName: string | undefined
  #manifest: Manifest | undefined
  #owner: Side
  #count = 0
  /** How many values the original had sent when it was copied. */
  #sharedCount = 0
  #highestLogStart = 0

  constructor(drill: RecoveryDrill) {
    this.#owner = this.#original = { name: 'original', drill, acknowledged: new Set(), mayExpire: false }
    this.#sides = [this.#original]
    this.trace = drill.world.trace
    this.#random = drill.world.random
    this.#expiringName = ['original', 'original', 'copy', undefined][randomInt(this.#random, 0, 3)]
    this.#bucket = drill.world.bucket ?? assert.fail('no bucket')
    this.#bucket.requestListeners.add((request) => this.#sent(request))
    this.#bucket.onWrite = (request) => this.#written(request)
  }

  get summary(): string {
    const counts = this.#sides.map(({ name, acknowledged }) => `${acknowledged.size} acknowledged by the ${name}`)
    return [...counts, ...this.#story].join(', ')
  }

  async run(): Promise<void> {
    const original = this.#original
    const { drill } = original
    await fill(drill)
    for (const value of drill.values('orders')) original.acknowledged.add(value)
    if (this.#chance(0.5)) await this.#setConfig(original, 'local.retention.ms', '-2')
    const lossPhase = randomInt(this.#random, 0, PHASES)
    const durationMs = randomInt(this.#random, 1000, 15_000)
    const copied = drill.client.sleep(randomInt(this.#random, 0, durationMs)).then(() => {
      this.#sharedCount = this.#count
      return { disks: drill.copy(), acknowledged: new Set(original.acknowledged) }
    })
    await this.#runPhase(original, durationMs, lossPhase === 0)
    const { disks, acknowledged } = await copied
    const isRollback = this.#chance(0.3)
    let copy: Side | undefined
    for (let phase = 1; phase <= PHASES && this.violation === undefined; phase++) {
      const runsCopy = this.#chance(0.7) || (phase === PHASES && copy === undefined)
      const mayRunOriginal = !isRollback || (copy === undefined && !runsCopy)
      const running = mayRunOriginal && (!runsCopy || this.#chance(0.5)) ? [original] : []
      if ((runsCopy || running.length === 0) && copy !== undefined) running.push(copy)
      for (const side of running) await side.drill.install()
      if (runsCopy && copy === undefined) {
        const hasMetadata = this.#chance(0.7)
        if (!hasMetadata) this.#say('no metadata')
        copy = { name: 'copy', drill: await drill.startCopy(disks, hasMetadata), acknowledged, mayExpire: false }
        this.#sides.push(copy)
        running.push(copy)
      }
      this.#say(running.map(({ name }) => name).join(' and '))
      const isAlone = running.length === 1
      const phaseMs = randomInt(this.#random, 3000, 20_000)
      await Promise.all(running.map((side) => this.#runPhase(side, phaseMs, lossPhase === phase, isAlone)))
    }
  }

  /** Load and faults, perhaps a user's change, the check, and the end of all its processes. */
  async #runPhase(side: Side, durationMs: number, mayLoseDisk: boolean, mayTakeBucket = false): Promise<void> {
    const { world, brokers, operator, client } = side.drill
    const faults = new FaultPlan({
      ...{ world, brokers, operators: [operator], mayLoseDisk },
      ...{ hasRestores: false, isFlushRelaxed: false, hasOlderDisks: false, restoreStore: () => assert.fail() },
    })
    faults.start()
    await this.#produce(side, durationMs)
    faults.heal()
    await side.drill.until(
      'a start',
      () => world.store.current !== undefined && brokers.every(({ broker }) => broker !== undefined),
    )
    if (side.name === this.#expiringName && !side.mayExpire && this.#chance(0.6)) {
      side.mayExpire = true
      this.#say(`the ${side.name} expires`)
      await this.#setConfig(side, 'retention.ms', '100')
    }
    if (this.#chance(0.25)) await this.#deleteRecords(side)
    if (this.#chance(side.tiering === 'off' ? 0.5 : 0.15)) await this.#switchTiering(side)
    if (side.mayExpire && side.tiering !== undefined) this.#releaseShared()
    if (mayTakeBucket && this.#owner !== side && this.#chance(0.6)) {
      side.replacedAtMs = undefined
      this.#say('handover')
      if (this.#chance(0.5)) await side.drill.requestRecovery()
      else this.#bucket.contents.objects.delete(ownerKey(CLUSTER_ID))
    }
    await client.sleep(randomInt(this.#random, 2000, 12_000))
    await this.#checkRecords(side)
    operator.crash()
    for (const node of brokers) node.crash(this.#chance(0.5))
  }

  async #produce({ name, drill, acknowledged }: Side, durationMs: number): Promise<void> {
    const { client } = drill
    const longestPauseMs = randomInt(this.#random, 200, 4000)
    for (const endMs = this.#nowMs + durationMs; this.#nowMs < endMs;) {
      client.forgetLeaders()
      const leader = (await client.topic('orders'))?.leaders.get(0)
      const value = `${name}:${this.#count++}`
      if (leader !== undefined && (await drill.produce(leader, 'orders', 0, value, -1)) === true)
        acknowledged.add(value)
      await client.sleep(randomInt(this.#random, 1, longestPauseMs))
    }
  }

  /** All of them, the last ones before their upload. */
  async #deleteRecords(side: Side): Promise<void> {
    this.#say(`the ${side.name} deletes`)
    this.#bucket.isDown = true
    await this.#produce(side, 1000)
    side.hasDeleted = true
    this.#releaseShared()
    for (const value of side.acknowledged) this.#released.add(value)
    await side.drill.deleteRecords('orders', -1)
    this.#bucket.isDown = false
  }

  async #switchTiering(side: Side): Promise<void> {
    side.hasDeleted = true
    side.tiering = side.tiering === 'off' ? 'on again' : 'off'
    this.#say(`the ${side.name} turns tiering ${side.tiering}`)
    await this.#setConfig(side, 'remote.log.delete.on.disable', 'true')
    await this.#setConfig(side, 'remote.storage.enable', String(side.tiering !== 'off'))
  }

  /** A side may follow the other's deletion of records that both have. */
  #releaseShared(): void {
    for (let count = 0; count < this.#sharedCount; count++) this.#released.add(`original:${count}`)
  }

  async #setConfig({ drill }: Side, name: string, value: string): Promise<void> {
    await drill.until('the Topic', async () => drill.world.store.current && (await drill.topic('orders')))
    await drill.store.patch('Topic', ORDERS, [{ op: 'add', path: `/spec/config/${name}`, value }])
  }

  /** The leader's volume has each record that was not uploaded. Without a leader, some volume has it. */
  async #checkRecords({ name, drill, acknowledged, mayExpire }: Side): Promise<void> {
    const replicas = drill.brokers.flatMap(({ broker }) => broker?.replicas.partition('orders', 0) ?? [])
    const leaders = replicas.filter(({ isLeader }) => isLeader)
    const missing = new Set(acknowledged)
    for (const { log } of leaders.length > 0 ? leaders : replicas) {
      await drill.until('a read of the log', async () => {
        const startOffset = log.localLogStartOffset
        try {
          for await (const batches of readBatches(log, startOffset, log.logEndOffset, RANGE_BYTES))
            for (const value of valuesOf(batches).values()) missing.delete(value)
        } catch (error) {
          if (log.localLogStartOffset === startOffset) throw error
        }
        return log.localLogStartOffset === startOffset
      })
    }
    for (const value of this.#released) missing.delete(value)
    if (missing.size > 0 && !mayExpire) this.#fail(NOTHING_LOST, `the ${name} has lost ${[...missing].join()}`)
  }

  #sent({ process, call, key }: BucketRequest): void {
    const side = this.#sides.find(({ drill }) => drill.brokers.some((node) => node.process === process))
    if (side === undefined) return
    this.#sideOf.set(process, side)
    const mayDelete = call === 'delete' ? !key.includes('/probe/') : call === 'swap' && key.endsWith('/manifest')
    const mayOwn = side === this.#owner || this.#nowMs < (side.replacedAtMs ?? -Infinity) + LAST_REPLY_MS
    if (mayDelete && !mayOwn) this.#fail(ONE_DELETES, `the ${side.name} sends ${call} ${key} without the lease`)
  }

  #written({ process, call, key }: BucketRequest): void {
    const side = this.#sideOf.get(process) ?? assert.fail('a write of no cluster')
    if (key === ownerKey(CLUSTER_ID) && side !== this.#owner) {
      if (side.replacedAtMs !== undefined) this.#fail(ONE_DELETES, `the ${side.name} takes the bucket back`)
      this.#say(`the ${side.name} owns`)
      this.#owner.replacedAtMs = this.#nowMs
      this.#owner = side
    } else if (key.endsWith('/manifest')) this.#checkManifest(side, key)
    else if (call === 'delete' && this.#manifest?.objects.some(({ name }) => key.endsWith(name)) === true)
      this.#fail(NOTHING_LOST, `the ${side.name} deletes ${key}, which is listed`)
  }

  #checkManifest({ name, mayExpire, hasDeleted, tiering }: Side, key: string): void {
    const { objects } = this.#bucket.contents
    const manifest = decodeDocument(objects.get(key) ?? assert.fail(), key) as Manifest
    const endOffset = this.#manifest?.endOffset ?? 0
    this.#manifest = manifest
    const isEmptied = tiering !== undefined && manifest.endOffset === 0
    const isCut = manifest.logStartOffset > this.#highestLogStart
    this.#highestLogStart = Math.max(this.#highestLogStart, manifest.logStartOffset)
    if (isEmptied) this.#uploaded.clear()
    if ((manifest.endOffset < endOffset && !isEmptied) || (isCut && !mayExpire && hasDeleted !== true))
      this.#fail(NOTHING_LOST, `the ${name} cuts the bucket to ${manifest.logStartOffset}..${manifest.endOffset}`)
    for (const object of manifest.objects) {
      const content = objects.get(key.replace(/manifest$/, object.name)) ?? Buffer.alloc(0)
      if (content.length === 0) this.#fail(NOTHING_LOST, `the ${name} lists ${object.name}, which does not exist`)
      for (const [offset, value] of valuesOf(content.subarray(0, object.sizeBytes))) {
        if ((this.#uploaded.get(offset) ?? value) !== value)
          this.#fail(NOTHING_LOST, `${value} replaces offset ${offset}`)
        this.#uploaded.set(offset, value)
        this.#released.add(value)
      }
    }
  }

  get #nowMs(): number {
    return this.#original.drill.world.network.scheduler.nowMs
  }

  #chance(probability: number): boolean {
    return this.#random.next() < probability
  }

  #say(what: string): void {
    this.#story.push(what)
    this.trace.add('run', what)
  }

  #fail(invariant: string, message: string): void {
    this.trace.add('VIOLATION', message)
    this.violation ??= new InvariantViolation(invariant, message)
  }
}
