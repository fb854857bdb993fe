import assert from 'node:assert/strict'
import { CUTS } from './cut-drill.ts'
import { simulate } from './simulation.ts'

describe('a lasting cut between brokers', () => {
  for (const [index, cut] of CUTS.entries()) {
    it(`is handled without flapping: ${cut}`, async function () {
      this.timeout(60_000)
      const { violation } = await simulate({ seed: index + 1, brokers: 3, cut })
      assert.equal(violation, undefined)
    })
  }
})
