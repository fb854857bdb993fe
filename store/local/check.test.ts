import assert from 'node:assert/strict'
import { frozenCopy } from './json-value.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { StoreError } from '../resource-store.ts'
import { entry } from '../testing/store-contract.ts'
import { MAX_REPLICAS } from '../../crds/types/topic.ts'
import { checkValue } from './check.ts'
import { partitionSliceSchema } from '../../crds/schemas/partition-slice.ts'
import { topicSchema } from '../../crds/schemas/topic.ts'

describe('checks by schema', () => {
  const check = (entries: Readonly<Record<string, unknown>>): void =>
    checkValue(partitionSliceSchema.spec, frozenCopy({ allocationEpoch: 0, entries }), undefined, 'spec')

  it('refuse an entry that contradicts itself, and say where', () => {
    const wrong: readonly (readonly [Partial<PartitionEntry>, RegExp])[] = [
      [{ replicas: [] }, /a-0\.replicas must have at least 1 items/],
      [{ replicas: [1, 1], brokerEpochs: [1, 1] }, /a-0\.replicas must not have duplicates/],
      [{ brokerEpochs: [1, 2] }, /a-0: brokerEpochs must have an epoch for each replica/],
      [{ leader: 2 }, /a-0: leader must be -1 or in isr/],
      [{ isr: [7], leader: -1 }, /a-0: isr and elr must be replicas/],
      [{ elr: [1] }, /a-0: isr and elr must be replicas, and none of them in both/],
      [{ topicId: 'short' }, /a-0\.topicId must match/],
      [{ minIsr: 0 }, /a-0\.minIsr must be a whole number from 1/],
    ]
    check({ 'a-0': entry() })
    for (const [change, message] of wrong) {
      assert.throws(
        () => check({ 'a-0': { ...entry(), ...change } }),
        (error) => error instanceof StoreError && error.reason === 'Invalid' && message.test(error.message),
        String(message),
      )
    }
    const ids = Array.from({ length: 2 * MAX_REPLICAS }, (_, id) => id)
    // It moves from as many as there may be to as many others.
    check({ 'a-0': { ...entry(), replicas: ids, brokerEpochs: ids, isr: ids } })
    assert.throws(() => check({ 'no partition': entry() }), /a key must be the name of a topic/)
    assert.throws(() => check({ 'a-0': { ...entry(), other: 1 } }), /a-0\.other is not a known field/)
  })

  it('let the status of a topic tell of a partition that moves from as many replicas as there may be to as many others', () => {
    const ids = Array.from({ length: 2 * MAX_REPLICAS }, (_, id) => id)
    const partitions = [{ partition: 0, leader: 0, replicas: ids, isr: ids }]
    checkValue(topicSchema.status, frozenCopy({ partitions }), undefined, 'status')
  })
})
