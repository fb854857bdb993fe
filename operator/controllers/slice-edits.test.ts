import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { SeededRandom } from '../../common/random.ts'
import { ManualTime, settle } from '../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { openLocalStore, type LocalStore } from '../../store/local/local-store.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE as namespace } from '../../crds/types/resource.ts'
import { entry } from '../../store/testing/store-contract.ts'
import { HANDOVERS_PER_PASS, SliceEdits, type EditOutcome } from './slice-edits.ts'
import { SliceView } from './slice-view.ts'

const SLICES = HANDOVERS_PER_PASS + 5

describe('the pace of slice edits', () => {
  const time = new ManualTime()
  let store: LocalStore

  beforeEach(async () => {
    store = await openLocalStore({
      disk: new MemoryDisk(),
      folder: '/m',
      clock: time,
      random: new SeededRandom(1),
      logger: silentLogger,
    })
    for (let i = 0; i < SLICES; i++) {
      const spec = {
        allocationEpoch: 0,
        entries: { [`t-${i}`]: entry({ replicas: [1, 2, 3], brokerEpochs: [5, 6, 7], isr: [1, 2, 3] }) },
      }
      await store.create({ kind: 'PartitionSlice', metadata: { namespace, name: `s-${i}` }, spec })
    }
  })
  afterEach(() => store.close())

  async function moved(): Promise<number> {
    await settle()
    return (await store.list('PartitionSlice')).filter((slice) => {
      return Object.values(slice.spec.entries).every(({ leader }) => leader === 2)
    }).length
  }

  /** Broker 2 gets the partitions of broker 1, and the dead leave the ISR. */
  async function begin(dead: readonly number[]): Promise<{ outcomes: Promise<ReadonlyMap<string, EditOutcome>> }> {
    const slices = await store.list('PartitionSlice')
    const edits = new SliceEdits()
    for (const { metadata, spec } of slices) {
      for (const [key, from] of Object.entries(spec.entries)) {
        const to: PartitionEntry = {
          ...from,
          leader: 2,
          isr: from.isr.filter((brokerId) => !dead.includes(brokerId)),
          leaderEpoch: from.leaderEpoch + 1,
        }
        edits.change(metadata.name, { key, from, to, reason: 'test' })
      }
    }
    const pace = {
      timers: time,
      brokers: { isServing: (brokerId: number) => !dead.includes(brokerId) },
      maxSlices: HANDOVERS_PER_PASS,
    }
    return { outcomes: edits.apply(store, SliceView.of(slices), () => undefined, pace) }
  }

  it('takes leaderships from a broker that serves slice by slice, and leaves some for the next pass', async () => {
    const { outcomes } = await begin([])
    for (let i = 1; i <= HANDOVERS_PER_PASS; i++) {
      assert.equal(await moved(), i)
      await time.advance(50)
    }
    const found = [...(await outcomes).values()]
    assert.equal(await moved(), HANDOVERS_PER_PASS)
    assert.deepEqual(found.slice(HANDOVERS_PER_PASS), ['more', 'more', 'more', 'more', 'more'])
  })

  for (const [who, dead] of [
    ['leader', 1],
    ['follower', 3],
  ] as const) {
    it(`lets no partition wait for a dead ${who}`, async () => {
      const { outcomes } = await begin([dead])
      assert.equal(await moved(), SLICES)
      assert.ok([...(await outcomes).values()].every((outcome) => outcome === 'applied'))
    })
  }

  it('changes the first slices before the last are begun, and tries no more once the store is gone', async () => {
    const patch = store.patch.bind(store)
    const answers: (() => void)[] = []
    store.patch = async (...args) => {
      await new Promise<void>((resolve) => answers.push(resolve))
      return await patch(...args)
    }
    const { outcomes } = await begin([1])
    assert.equal(await moved(), 0)
    const begun = answers.length
    assert.ok(begun > 0 && begun < SLICES)
    answers[0]?.()
    assert.equal(await moved(), 1)
    assert.equal(answers.length, begun + 1)
    await store.close()
    for (const answer of answers) answer()
    assert.deepEqual([...(await outcomes).values()].filter((outcome) => outcome === 'retry').length, SLICES - 1)
    assert.equal(answers.length, begun + 1)
  })
})
