import assert from 'node:assert/strict'
import type { MirrorView } from '../../broker/web/api/mirrors.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import type { OffsetCopyStatus } from '../../crds/types/mirror.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { waitForGroups } from './wait-for-groups.ts'

describe('ottla mirror wait', () => {
  let time: ManualTime
  let lines: string[]
  let offsets: OffsetCopyStatus | undefined

  beforeEach(() => {
    time = new ManualTime()
    lines = []
    settle(0)
  })

  /** The last copy began `ageMs` ago, by this clock. */
  function settle(ageMs: number, ...names: string[]): void {
    const settledGroups = [{ copiedAt: new Date(time.wallMs() - ageMs).toISOString(), names }]
    offsets = { groups: 2, skippedGroups: 1, skippedGroupNames: ['moved'], settledGroups }
  }

  function run(...groups: string[]): Promise<void> {
    const read = () => {
      const mirror: MirrorView = {
        name: 'old',
        bootstrapServers: [],
        isCurrent: true,
        topics: [],
        ...(offsets && { offsets }),
      }
      return Promise.resolve({ nowMs: time.wallMs(), mirrors: [mirror] })
    }
    const target = { read, changePromotions: () => assert.fail('it only reads') }
    const context = { target, clock: time, timers: time, print: (line: string) => void lines.push(line) }
    return waitForGroups(context, { mirror: 'old', groups, timeoutMs: 60_000 })
  }

  const confirmed = (): string[] => lines.filter((line) => line.endsWith("equal the source's"))

  it('trusts no copy that began before it, and no single one', async () => {
    settle(9000, 'a')
    const done = run('a', 'b')
    await time.advance(1000)
    settle(4000, 'a')
    await time.advance(3000)
    assert.deepEqual(confirmed(), [])
    settle(0, 'a', 'b')
    await time.advance(5000)
    assert.deepEqual(confirmed(), ["a: its offsets equal the source's"])
    settle(0, 'a', 'b')
    await time.advance(1000)
    await done
    assert.equal(confirmed().length, 2)
  })

  it('says why a group is not confirmed, and fails at the timeout', async () => {
    const failed = assert.rejects(run('moved', 'typo'), CommandFailure)
    await time.advance(60_000)
    await failed
    assert.match(
      lines.join('\n'),
      /^moved: waiting: it has members or commits here.*\ntypo: waiting: .*its name[^\n]*$/,
    )
  })

  it('refuses a Mirror that copies no offsets', async () => {
    offsets = undefined
    await assert.rejects(run('a'), UsageError)
  })
})
