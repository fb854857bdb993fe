import assert from 'node:assert/strict'
import { recordingLogger } from '../../common/testing/recording-logger.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { PartitionEntry, PartitionSlice } from '../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import {
  StoreError,
  type PatchOperation,
  type ResourceStore,
  type StoreErrorReason,
} from '../../store/resource-store.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { IsrChanges } from './isr-changes.ts'

const SLICE = 'slice-0'

function entryOf(isr: readonly number[], partitionEpoch: number): PartitionEntry {
  return {
    topicId: 'topic',
    replicas: [0, 1, 2],
    brokerEpochs: [10, 11, 12],
    leader: 0,
    leaderEpoch: 5,
    isr,
    elr: [],
    minIsr: 2,
    partitionEpoch,
  }
}

function isEqual(a: unknown, b: unknown): boolean {
  try {
    assert.deepEqual(a, b)
    return true
  } catch {
    return false
  }
}

/** Timers that fire when the test says so. */
class ManualTimers implements Timers {
  readonly due = new Set<() => void>()

  schedule(_delayMs: number, fire: () => void): TimerHandle {
    this.due.add(fire)
    return { cancel: () => this.due.delete(fire) }
  }

  fire(): void {
    const due = [...this.due]
    this.due.clear()
    for (const each of due) each()
  }
}

/** One slice, as the store has it and as a broker knows it; the test says what becomes of each patch. */
class World {
  readonly log = recordingLogger()
  entries: Record<string, PartitionEntry> = { 'a-0': entryOf([0, 1], 7), 'a-1': entryOf([0, 1], 3) }
  known: Record<string, PartitionEntry> = { ...this.entries }
  readonly patches: (readonly PatchOperation[])[] = []
  readonly timers = new ManualTimers()
  /** Of the next patches: `apply`, or an error, after which the patch lies in `inFlight`. */
  readonly outcomes: ('apply' | StoreErrorReason)[] = []
  readonly inFlight: (readonly PatchOperation[])[] = []
  readonly refusals: string[] = []
  readonly changes: IsrChanges

  constructor() {
    const store = {
      patch: async (_kind: string, _ref: unknown, operations: readonly PatchOperation[]) => {
        await Promise.resolve()
        this.patches.push(operations)
        const outcome = this.outcomes.shift() ?? 'apply'
        if (outcome !== 'apply') {
          this.inFlight.push(operations)
          throw new StoreError(outcome, outcome)
        }
        if (!this.land(operations)) throw new StoreError('Invalid', 'a test failed')
        return this.slice()
      },
      get: () => Promise.resolve(this.slice()),
    }
    const metadata = {
      sliceOf: () => SLICE,
      entry: (key: string) => this.known[key],
      learnEntries: ({ spec }: PartitionSlice) => {
        for (const [key, entry] of Object.entries(spec.entries)) {
          if (entry.partitionEpoch > (this.known[key]?.partitionEpoch ?? -1)) this.known[key] = entry
        }
      },
    }
    this.changes = new IsrChanges({
      store: store as unknown as ResourceStore,
      metadata: metadata as unknown as MetadataCache,
      timers: this.timers,
      logger: this.log.logger,
    })
  }

  slice(): PartitionSlice {
    const metadata = { name: SLICE, namespace: LOCAL_NAMESPACE }
    return { kind: 'PartitionSlice', metadata, spec: { allocationEpoch: 0, entries: { ...this.entries } } } as never
  }

  /** Carries a patch out; false if a test of it fails. */
  land(operations: readonly PatchOperation[]): boolean {
    const keyOf = (path: string): string => path.slice('/spec/entries/'.length)
    for (const operation of operations) {
      if (operation.op === 'test' && !isEqual(this.entries[keyOf(operation.path)], operation.value)) return false
    }
    for (const operation of operations) {
      if (operation.op === 'replace') this.entries[keyOf(operation.path)] = operation.value as PartitionEntry
    }
    return true
  }

  propose(key: string, isr: readonly number[]): void {
    const from = this.known[key]
    assert.ok(from !== undefined)
    const to = { ...from, isr }
    this.changes.propose({ key, from, to, reason: 'test', refused: () => this.refusals.push(key) })
  }
}

/** All that can happen without a timer has happened. */
async function settle(): Promise<void> {
  for (let i = 0; i < 50; i++) await Promise.resolve()
}

describe('ISR changes', () => {
  it('puts all that is due for a slice into one patch, and the metadata learns from its answer', async () => {
    const world = new World()
    world.propose('a-0', [0, 1, 2])
    world.propose('a-1', [0])
    await settle()
    assert.equal(world.patches.length, 1)
    assert.deepEqual(world.known, { 'a-0': entryOf([0, 1, 2], 8), 'a-1': entryOf([0], 4) })
    const changes = [{ change: 'isr [0,1] -> [0,1,2]: test', partitions: ['a-0'] }, { partitions: ['a-1'] }]
    assert.partialDeepStrictEqual(world.log.lines, [{ msg: 'partitions changed', changes }])
  })

  it('sends what was asked for while a patch was under way in the next one', async () => {
    const world = new World()
    world.propose('a-0', [0, 1, 2])
    await Promise.resolve()
    await Promise.resolve()
    world.propose('a-1', [0])
    await settle()
    assert.equal(world.patches.length, 2)
    assert.deepEqual(world.known['a-1'], entryOf([0], 4))
  })

  it('settles a patch without an answer by one that changes nothing but the partition epoch', async () => {
    const world = new World()
    world.outcomes.push('UnknownOutcome')
    world.propose('a-0', [0, 1, 2])
    await settle()
    assert.deepEqual(world.known['a-0'], entryOf([0, 1], 7), 'nothing is known yet')
    world.timers.fire()
    await settle()
    assert.deepEqual(world.known['a-0'], entryOf([0, 1], 8))
    assert.match(world.log.lines.map(({ msg }) => msg).join(), /^partitions may have changed[^,]*$/)
    // The lost patch comes minutes later, and changes nothing any more.
    const [late] = world.inFlight
    assert.ok(late !== undefined)
    assert.equal(world.land(late), false)
    assert.deepEqual(world.refusals, [])
  })

  it('finds out that a patch without an answer was carried out', async () => {
    const world = new World()
    world.outcomes.push('UnknownOutcome')
    world.propose('a-0', [0, 1, 2])
    await settle()
    const [late] = world.inFlight
    assert.ok(late !== undefined && world.land(late))
    world.timers.fire()
    await settle()
    assert.deepEqual(world.known['a-0'], entryOf([0, 1, 2], 8))
  })

  it('asks until one of the two has won, however often no answer comes', async () => {
    const world = new World()
    world.outcomes.push('UnknownOutcome', 'UnknownOutcome', 'Unavailable', 'UnknownOutcome')
    world.propose('a-0', [0, 1, 2])
    for (let i = 0; i < 6; i++) {
      await settle()
      world.timers.fire()
    }
    assert.deepEqual(world.refusals, [], 'what may still land is never given up')
    assert.equal(world.known['a-0']?.partitionEpoch, 8)
  })

  it('gives a change back that the store was not even asked for', async () => {
    const world = new World()
    world.outcomes.push('Unavailable')
    world.propose('a-0', [0, 1, 2])
    await settle()
    assert.deepEqual(world.refusals, ['a-0'])
    world.timers.fire()
    await settle()
    assert.equal(world.patches.length, 1)
  })

  it('reads again when a test failed, and sends the others once more', async () => {
    const world = new World()
    world.entries['a-0'] = entryOf([0], 8)
    world.propose('a-0', [0, 1, 2])
    world.propose('a-1', [0, 1, 2])
    await settle()
    assert.deepEqual(world.known, { 'a-0': entryOf([0], 8), 'a-1': entryOf([0, 1, 2], 4) })
  })

  it('refuses a change of an entry that is gone, or another topic has its name', async () => {
    const world = new World()
    world.entries['a-0'] = { ...entryOf([0, 1], 7), topicId: 'another' }
    world.propose('a-0', [0, 1, 2])
    await settle()
    assert.deepEqual(world.refusals, ['a-0'])
  })

  it('does not repeat what the store refuses for what it is', async () => {
    const world = new World()
    world.outcomes.push('Invalid')
    world.propose('a-0', [0, 1, 2])
    await settle()
    world.timers.fire()
    await settle()
    assert.deepEqual([world.refusals, world.patches.length], [['a-0'], 1])
  })
})
