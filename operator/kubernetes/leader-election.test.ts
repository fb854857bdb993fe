import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { sleep } from '../../common/timers.ts'
import type { ApiClient } from '../../store/kubernetes/api-client.ts'
import { ApiError } from '../../store/kubernetes/api-error.ts'
import { slowWrites } from '../../store/testing/slow-writes.ts'
import { LeaderElection } from './leader-election.ts'
import { FakeApi } from './testing/fake-api.ts'

describe('the election of an operator', () => {
  let time: ManualTime
  let api: FakeApi
  let leaders: string[]
  let isDown: ReadonlySet<string>
  let told: string[]
  let writeMs: number
  let readMs: number
  /** Requests hang until then, as when the API server is paused. */
  let pausedUntilMs: number

  /** A replica whose way to the API can be cut. */
  function replica(identity: string, predecessors?: string): LeaderElection {
    const cut = <A extends unknown[], R>(call: (...args: A) => Promise<R>) => {
      return async (...args: A): Promise<R> => {
        if (isDown.has(identity)) throw new ApiError('Unavailable', 'no connection')
        if (pausedUntilMs > time.monotonicMs()) await sleep(time, pausedUntilMs - time.monotonicMs())
        return await call(...args)
      }
    }
    const slowly = slowWrites(time, () => writeMs)
    const own = Object.assign(Object.create(api) as FakeApi, {
      get: cut(async (...args: Parameters<ApiClient['get']>) => {
        if (readMs > 0) await sleep(time, readMs)
        return await api.get(...args)
      }),
      create: cut(api.create.bind(api)),
      patch: cut((...args: Parameters<ApiClient['patch']>) => slowly(() => api.patch(...args), args[3]?.timeoutMs)),
    })
    const election = new LeaderElection({
      api: own,
      lease: { namespace: 'operators', name: 'ottla-operator' },
      identity,
      predecessors,
      clock: time,
      timers: time,
      logger: { ...silentLogger, warn: (_fields, message) => told.push(message) },
      onGain: () => leaders.push(identity),
      onLoss: () => (leaders = leaders.filter((each) => each !== identity)),
    })
    election.start()
    return election
  }

  beforeEach(async () => {
    time = new ManualTime()
    api = new FakeApi()
    leaders = []
    isDown = new Set()
    told = []
    writeMs = 0
    readMs = 0
    pausedUntilMs = 0
    await time.advance(0)
  })

  async function seconds(count: number): Promise<void> {
    for (let second = 0; second < count; second++) await time.advance(1000)
  }

  it('takes one, and stays with it', async () => {
    replica('a')
    replica('b')
    await seconds(60)
    assert.equal(leaders.length, 1)
    const [first] = leaders
    await seconds(60)
    assert.deepEqual(leaders, [first])
  })

  for (const slowMs of [3000, 5000]) {
    it(`keeps its leader, and replaces a dead one, while each write takes ${slowMs} ms`, async () => {
      const a = replica('a')
      await seconds(5)
      replica('b')
      writeMs = slowMs
      for (let second = 0; second < 120; second++) {
        await seconds(1)
        assert.deepEqual(leaders, ['a'])
      }
      assert.ok(a.contactAgeMs <= slowMs)
      isDown = new Set(['a'])
      await seconds(30)
      assert.deepEqual(leaders, ['a', 'b'])
    })
  }

  it('reports how long the API has been out of reach, as the leader and as a standby', async () => {
    const replicas = [replica('a'), replica('b')]
    await seconds(3)
    isDown = new Set(['a', 'b'])
    await seconds(60)
    assert.deepEqual(
      replicas.map(({ contactAgeMs }) => contactAgeMs),
      [60_000, 60_000],
    )
    isDown = new Set()
    await seconds(2)
    assert.ok(replicas.every(({ contactAgeMs }) => contactAgeMs <= 1500))
  })

  it('tells once that the API is away', async () => {
    replica('a')
    await seconds(5)
    isDown = new Set(['a'])
    await seconds(60)
    assert.equal(told.length, 1)
  })

  it('keeps a leader through an outage of the API', async () => {
    replica('a')
    await seconds(5)
    replica('b')
    await seconds(5)
    for (const outage of [2, 6, 60]) {
      isDown = new Set(['a', 'b'])
      await seconds(outage)
      // The standby is the first to be back.
      isDown = new Set(['a'])
      await seconds(1)
      isDown = new Set()
      await seconds(20)
      assert.deepEqual(leaders, ['a'])
    }
  })

  /** Ten seconds of an unhealthy API each. The replicas in `dead` stay down. */
  const troubles: Readonly<Record<string, (dead: readonly string[]) => Promise<void>>> = {
    'refuses for 3 s in 10': async (dead) => {
      isDown = new Set(['a', 'b'])
      await seconds(3)
      isDown = new Set(dead)
      await seconds(7)
    },
    'refuses for 2 s in 5': async (dead) => {
      for (const isUp of [false, true, false, true]) {
        isDown = new Set(isUp ? dead : ['a', 'b'])
        await seconds(isUp ? 3 : 2)
      }
    },
    'hangs for 6 s in 10': async (dead) => {
      isDown = new Set(dead)
      pausedUntilMs = time.monotonicMs() + 6000
      await seconds(10)
    },
    'takes 2 s for a read': async (dead) => {
      isDown = new Set(dead)
      readMs = 2000
      await seconds(10)
    },
  }
  for (const [name, trouble] of Object.entries(troubles)) {
    it(`keeps its leader, and replaces a dead one, while the API ${name}`, async () => {
      replica('a')
      await time.advance(5200)
      replica('b')
      for (let round = 0; round < 12; round++) await trouble([])
      assert.deepEqual(leaders, ['a'])
      assert.ok(!told.includes('lost the leadership'))
      for (let round = 0; round < 2; round++) await trouble(['a'])
      assert.deepEqual(leaders, ['a', 'b'])
    })
  }

  it('keeps a leader whose every other renewal fails', async () => {
    replica('a')
    await seconds(5)
    replica('b')
    for (let round = 0; round < 40; round++) {
      isDown = new Set(round % 2 === 0 ? ['a'] : [])
      await time.advance(1500)
      assert.deepEqual(leaders, ['a'])
    }
  })

  it('replaces one that is cut off, which notices when it is back', async () => {
    replica('a')
    await seconds(5)
    replica('b')
    await seconds(5)
    isDown = new Set(['a'])
    await seconds(3)
    assert.deepEqual(leaders, ['a'])
    await seconds(4)
    assert.deepEqual(leaders, ['a', 'b'])
    isDown = new Set()
    await seconds(2)
    assert.deepEqual(leaders, ['b'])
    await seconds(30)
    assert.deepEqual(leaders, ['b'])
  })

  it('hands over at once when the leader stops in order', async () => {
    const a = replica('a')
    await seconds(5)
    replica('b')
    await seconds(5)
    let hasStopped = false
    await a.close(() => {
      assert.deepEqual(leaders, [])
      hasStopped = true
      return Promise.resolve()
    })
    assert.ok(hasStopped)
    await seconds(2)
    assert.deepEqual(leaders, ['b'])
  })

  it('leaves the Lease to others when it is stopped as it takes it', async () => {
    await replica('a').close(() => Promise.resolve())
    replica('b')
    await seconds(1)
    assert.deepEqual(leaders, ['b'])
  })

  it('lets a container that starts again go on as the leader', async () => {
    replica('pod-a_1', 'pod-a_')
    await seconds(5)
    replica('pod-b_1', 'pod-b_')
    await seconds(5)
    // Killed: nothing is given up.
    isDown = new Set(['pod-a_1'])
    leaders = []
    replica('pod-a_2', 'pod-a_')
    await seconds(1)
    assert.deepEqual(leaders, ['pod-a_2'])
  })
})
