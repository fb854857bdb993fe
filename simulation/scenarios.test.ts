import assert from 'node:assert/strict'
import { describeFailure } from './failure.ts'
import { MUTATIONS } from './mutations.ts'
import { DRILLS, runScenario, SCENARIOS } from './scenarios.ts'

/** The gate runs every drill, with `npm run simulate -- --drills`. These take a fraction of a second each. */
const QUICK = [
  ...DRILLS.keys().filter((name) => name.startsWith('core/')),
  'backup/restore',
  'deletion/brokerDown',
  'mirroring/forcedPromotion',
  'outage/absent',
  'producers/reusedSequences',
  'recovery/lossOfEverything',
  'share/deposedLeader',
  'tiering/outage',
  'transactions/lostPrepare',
  'watch/staleEntries',
]

describe('scenarios', function () {
  this.timeout(60_000)

  it('include the one that each mutation names', () => {
    assert.deepEqual(
      MUTATIONS.filter(({ scenario }) => !SCENARIOS.has(scenario)),
      [],
    )
  })

  it('repeat themselves, although brokers load tiering lazily', async () => {
    const run = () => runScenario('tiering/lateWrites', { seed: 1 })
    assert.equal((await run()).hash, (await run()).hash)
  })

  for (const name of QUICK) {
    it(`pass on correct code: ${name}`, async () => {
      const { violation } = await runScenario(name, { seed: 1 })
      assert.ifError(violation && describeFailure(violation))
    })
  }
})
