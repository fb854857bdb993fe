import assert from 'node:assert/strict'
import { simulate } from '../simulation.ts'
import { SHARE_DRILLS } from './drills.ts'

const SEEDS = Number(process.env['OTTLA_DRILL_SEEDS'] ?? 1)

describe('share group drills', () => {
  for (const drill of SHARE_DRILLS) {
    for (let seed = 1; seed <= SEEDS; seed++) {
      it(`${drill}, seed ${seed}`, async function () {
        this.timeout(60_000)
        assert.ifError((await simulate({ seed, brokers: 3, shares: drill })).violation)
      })
    }
  }
})
