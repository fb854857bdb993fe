import assert from 'node:assert/strict'
import { simulate } from '../simulation.ts'
import { SHARE_DRILLS, type ShareDrill } from './drills.ts'

const SEEDS = Number(process.env['OTTLA_DRILL_SEEDS'] ?? 1)
/** The unit tests of delivery cover what the others do. */
const ACROSS_BROKERS: readonly ShareDrill[] = [
  'deposedLeader',
  'lateWrite',
  'earlyFailover',
  'resetBehindSession',
  'lostDeadLetter',
  'deposedDelivery',
  'removedFollower',
  'movedReplicas',
  'reportedQueue',
  'orphanedDeadLetter',
  'heldFeatures',
  'uncleanElection',
]

describe('share group drills', () => {
  for (const drill of 'OTTLA_DRILL_SEEDS' in process.env ? SHARE_DRILLS : ACROSS_BROKERS) {
    for (let seed = 1; seed <= SEEDS; seed++) {
      it(`${drill}, seed ${seed}`, async function () {
        this.timeout(60_000)
        assert.ifError((await simulate({ seed, brokers: 3, shares: drill })).violation)
      })
    }
  }
})
