import assert from 'node:assert/strict'
import { simulate } from '../simulation.ts'
import { TIERING_DRILLS } from './drills.ts'

const SEEDS = Number(process.env['OTTLA_DRILL_SEEDS'] ?? 1)
const SLOW = ['manyObjects', 'interruptedFollower']

describe('tiering drills', () => {
  it('repeat themselves, although brokers load tiering lazily', async function () {
    this.timeout(60_000)
    const options = { seed: 1, brokers: 3, tiering: 'lateWrites' } as const
    assert.equal((await simulate(options)).hash, (await simulate(options)).hash)
  })

  for (const drill of TIERING_DRILLS.filter((name) => SEEDS > 1 || !SLOW.includes(name))) {
    for (let seed = 1; seed <= SEEDS; seed++) {
      it(`${drill}, seed ${seed}`, async function () {
        this.timeout(60_000)
        assert.ifError((await simulate({ seed, brokers: 3, tiering: drill })).violation)
      })
    }
  }
})
