import assert from 'node:assert/strict'
import { runWatchDrill, WATCH_DRILLS } from './watch-drills.ts'

const SEEDS = Number(process.env['OTTLA_DRILL_SEEDS'] ?? 1)

describe('watch drills', () => {
  for (const drill of WATCH_DRILLS) {
    for (let seed = 1; seed <= SEEDS; seed++) {
      it(`${drill}, seed ${seed}`, async function () {
        this.timeout(60_000)
        assert.ifError((await runWatchDrill(drill, seed)).violation)
      })
    }
  }
})
