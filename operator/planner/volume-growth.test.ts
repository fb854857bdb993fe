import assert from 'node:assert/strict'
import {
  decideGrowth,
  growthRate,
  sustainedRate,
  withSample,
  type UsageSample,
  type VolumeFacts,
} from './volume-growth.ts'

const GIB = 2 ** 30
const HOUR_MS = 3_600_000

/** In GiB, and GiB an hour. */
interface Case {
  readonly used: number
  readonly capacity?: number
  readonly request?: number
  readonly total?: number
  readonly max?: number
  readonly expected?: number
  readonly floor?: number
  readonly rate?: number
}

function decide(given: Case): string | number[] {
  const {
    used,
    capacity = 100,
    request = capacity,
    total = capacity,
    max = 10_000,
    expected = 0,
    floor = 0.5,
    rate,
  } = given
  const facts: VolumeFacts = {
    requestBytes: request * GIB,
    capacityBytes: capacity * GIB,
    maxBytes: max * GIB,
    expectedBytes: expected * GIB,
    usage: { freeBytes: (total - used) * GIB, totalBytes: total * GIB, floorBytes: floor * GIB },
    bytesPerMs: rate === undefined ? undefined : (rate * GIB) / HOUR_MS,
    sustainedBytesPerMs: ((rate ?? 0) * GIB) / HOUR_MS,
  }
  const decision = decideGrowth(facts)
  return decision.type === 'expand' ? decision.sizes.map((bytes) => bytes / GIB) : decision.type
}

describe('the growth of a volume', () => {
  const cases: readonly (readonly [string, Case, string | number[]])[] = [
    ['waits while a fifth is free', { used: 80, rate: 1 }, 'none'],
    ['adds a quarter to a slow one', { used: 81, rate: 0 }, [126, 125]],
    ['adds half while the rate is unknown', { used: 81 }, [151, 125]],
    ['adds twelve hours of growth', { used: 80.5, rate: 5 }, [161, 125]],
    ['restores the reserve of a full one, whose rate is 0', { used: 100, rate: 0 }, [145, 125]],
    ['starts an hour before producers are refused, and at most doubles', { used: 60, rate: 40 }, [200, 125]],
    ['ignores a burst into a volume that is mostly empty', { used: 49, rate: 1000 }, 'none'],
    ['keeps twice a large floor free', { used: 71, floor: 15, rate: 0 }, [126, 125]],
    ['stops at maxSize', { used: 90, max: 110.5 }, [110.5]],
    ['reports maxSize', { used: 90, max: 100 }, 'atMaxSize'],
    ['reports a maxSize below the capacity', { used: 90, max: 50 }, 'atMaxSize'],
    ['does not report maxSize while there is space', { used: 10, max: 100 }, 'none'],
    ['waits for the driver', { used: 99, request: 125, expected: 500 }, 'inFlight'],
    ['waits for the file system', { used: 99, capacity: 125, total: 100 }, 'fileSystemTooSmall'],
    ["allows for a file system's metadata", { used: 75, total: 92.5, rate: 0 }, [126, 125]],
    ['starts from a restored volume that exceeds its request', { used: 81, request: 10, rate: 0 }, [126, 125]],
    ['starts from a file system that exceeds its PVC', { used: 81, capacity: 10, total: 100, rate: 0 }, [126, 125]],
    ['catches up in one step, within maxSize', { used: 0, expected: 900, max: 800 }, [800]],
    ['has smaller steps ready if it fills before it catches up', { used: 81, expected: 900 }, [900, 151, 125]],
  ]
  for (const [name, given, expected] of cases) it(name, () => assert.deepEqual(decide(given), expected))

  it('never exceeds four times the data, however fast that came', () => {
    let capacity = 100
    for (let used = 0; used <= 700; used++) {
      const decision = decide({ used, capacity, rate: 100_000 })
      if (typeof decision !== 'string') capacity = decision[0] ?? assert.fail()
      assert.ok(capacity <= Math.max(100, 4 * used), `${capacity} for ${used}`)
    }
  })

  for (const rate of [0.1, 2, 10]) {
    it(`keeps ahead of ${rate} GiB an hour with one expansion in six hours, which takes 20 minutes`, () => {
      let [capacity, request, requestedAt] = [100, 100, -Infinity]
      for (let minute = 0; minute < 7 * 24 * 60; minute += 5) {
        const used = 70 + (rate * minute) / 60
        if (minute >= requestedAt + 20) capacity = request
        assert.ok(capacity - used > 1, `full in minute ${minute}`)
        const decision = decide({ used, capacity, request, rate })
        if (typeof decision === 'string') continue
        assert.ok(minute - requestedAt >= 6 * 60, `too soon in minute ${minute}`)
        request = decision[0] ?? assert.fail()
        requestedAt = minute
      }
      assert.ok(capacity > 100)
    })
  }

  it('is sustained only as far as retention does not take it back', () => {
    const samples = (count: number, used: (atMs: number) => number): UsageSample[] =>
      Array.from({ length: count }, (_, index) => ({ atMs: index * 10_000, usedBytes: used(index * 10_000) }))
    assert.equal(sustainedRate(samples(60, (atMs) => 2 * atMs)), 0)
    assert.equal(sustainedRate(samples(61, (atMs) => 2 * atMs)), 2)
    for (let count = 0; count <= 91; count++)
      assert.equal(sustainedRate(samples(count, (atMs) => (atMs + 70_000) % 300_000)), 0)
  })

  it('is measured over the last 15 minutes, from a bounded number of samples', () => {
    let samples: readonly UsageSample[] = []
    const rates = Array.from({ length: 3601 }, (_, second) => {
      // 2 bytes per millisecond for half an hour, then retention deletes more than arrives.
      samples = withSample(samples, { atMs: second * 1000, usedBytes: 2000 * (1800 - Math.abs(1800 - second)) })
      assert.ok(samples.length <= 91)
      return growthRate(samples)
    })
    assert.deepEqual([rates[59], rates[60], rates[1800], rates[3600]], [undefined, 2, 2, 0])
  })
})
