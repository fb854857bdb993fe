import assert from 'node:assert/strict'
import { simulate } from '../simulation.ts'
import { TIERING_DRILLS } from './drills.ts'

const SEEDS = Number(process.env['OTTLA_DRILL_SEEDS'] ?? 1)

describe('tiering drills', () => {
  // That one takes seconds.
  for (const drill of TIERING_DRILLS.filter((name) => SEEDS > 1 || name !== 'manyObjects')) {
    for (let seed = 1; seed <= SEEDS; seed++) {
      it(`${drill}, seed ${seed}`, async function () {
        this.timeout(60_000)
        assert.ifError((await simulate({ seed, brokers: 3, tiering: drill })).violation)
      })
    }
  }
})
