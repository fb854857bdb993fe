import assert from 'node:assert/strict'
import type { ReplicaLogEnd } from '../../crds/types/broker.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { acknowledgeReplica } from './acknowledgement.ts'
import { electLeader } from './election.ts'
import { complete, retarget } from './reassignment.ts'
import { confirmed, electUncleanly, recoverLeader, stopRegressed, type RecoveryFacts } from './recovery.ts'

const PLAIN: PartitionEntry = {
  ...{ topicId: 't', replicas: [0, 1], brokerEpochs: [1, 1], isr: [0, 1], elr: [], minIsr: 1 },
  ...{ leader: 0, leaderEpoch: 3, partitionEpoch: 0 },
}
const TIERED = { ...PLAIN, tiered: true }
const anyone = (): boolean => true
const facts = (end: Partial<ReplicaLogEnd> = {}): RecoveryFacts => ({
  liveness: () => 'live',
  isOffline: () => false,
  logEnd: () => ({ topicId: 't', leaderEpoch: 3, lastEpoch: 2, endOffset: 5, highWatermark: 5, ...end }),
})

describe('elections of a tiered partition', () => {
  it('set mustClaim only where the winner may lack committed records', () => {
    const restart = { brokerId: 0, brokerEpoch: 2, isDataLost: false, isTailLost: true }
    const marks = (entry: PartitionEntry): unknown[] =>
      [
        electUncleanly('k', { ...entry, leader: -1, isr: [] }, facts()),
        recoverLeader('k', { ...entry, leader: -1, isr: [], recovery: 3 }, facts()),
        acknowledgeReplica({ ...entry, replicas: [0], brokerEpochs: [1], isr: [0] }, restart, anyone),
        acknowledgeReplica(entry, restart, anyone),
        electLeader(entry, (brokerId) => brokerId === 1),
      ].map(({ mustClaim }) => mustClaim)
    assert.deepEqual(marks(TIERED), [true, true, true, undefined, undefined])
    assert.deepEqual(new Set(marks(PLAIN)), new Set([undefined]))
  })

  it("go above the manifest's epoch, also after a recovery", () => {
    const refused = facts({ isRegressed: true, manifestEpoch: 40 })
    const recovered = recoverLeader('k', stopRegressed('k', TIERED, refused), facts())
    const raised = stopRegressed('k', { ...TIERED, recovery: 2 }, refused)
    for (const { leaderEpoch, mustClaim } of [recovered, raised]) assert.ok(leaderEpoch > 40 && mustClaim === true)
  })

  it('keep both marks through a move', () => {
    const moving = retarget({ ...TIERED, mustClaim: true, unclean: 3 }, [1, 2], () => 1, anyone)
    const { leader, unclean, tiered, mustClaim } = confirmed(complete({ ...moving, isr: [0, 1, 2] }, anyone))
    assert.deepEqual([leader, unclean, tiered, mustClaim], [1, undefined, true, true])
  })
})
