import assert from 'node:assert/strict'
import { OUTAGES } from './outage-drill.ts'
import { simulate } from './simulation.ts'

const SEEDS = process.env['OTTLA_DRILL_SEEDS']
/** Ordinary seeds draw the others. */
const QUICK = ['absent', 'slow', 'flapping'] as const

describe('an unhealthy store', () => {
  for (const outage of SEEDS === undefined ? QUICK : OUTAGES) {
    for (let seed = 1; seed <= Number(SEEDS ?? 1); seed++) {
      it(`gets dead brokers fenced, and no others: ${outage}, seed ${seed}`, async function () {
        this.timeout(60_000)
        const { violation } = await simulate({ seed, brokers: 3, outage })
        assert.equal(violation, undefined)
      })
    }
  }
})
