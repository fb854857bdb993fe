import assert from 'node:assert/strict'
import { DELETION_DRILLS, runDeletionDrill } from './deletion-drills.ts'

const SEEDS = Number(process.env['OTTLA_DRILL_SEEDS'] ?? 2)

describe('deletion drills', () => {
  for (const drill of DELETION_DRILLS) {
    for (let seed = 1; seed <= SEEDS; seed++) {
      it(`${drill}, seed ${seed}`, async function () {
        this.timeout(60_000)
        assert.ifError((await runDeletionDrill(drill, seed, 3 + (seed % 3))).violation)
      })
    }
  }
})
