import assert from 'node:assert/strict'
import { Ledger } from './ledger.ts'

describe('the ledger of share workers', () => {
  const cases: readonly (readonly [value: string, events: string, letter: string | undefined, fault: string])[] = [
    ['ok 1', 'delivered 1,accepting 1,accepted 1,delivered 1', undefined, ''],
    ['ok 1', 'delivered 1,accepting 1', undefined, ''],
    ['failing 1', 'delivered 5', 'failing 1', ''],
    ['ok 1', 'accepting 1,accepted 1,accepted 1', undefined, 'was accepted twice'],
    ['ok 1', 'accepting 1,accepted 1,delivered 2', undefined, 'was delivered after its acceptance'],
    ['failing 1', 'delivered 6', 'failing 1', 'was delivered too often'],
    ['ok 1', 'delivered 1', undefined, 'was neither accepted nor dead-lettered'],
    ['invalid 1', 'delivered 1', undefined, 'was neither accepted nor dead-lettered'],
    ['ok 1', 'accepting 1,accepted 1', 'ok 1', 'was accepted and dead-lettered'],
    ['invalid 1', 'delivered 1', 'invalid 2', 'has a dead letter with another value'],
  ]
  for (const [value, events, letter, fault] of cases) {
    it(`reports ${fault === '' ? 'nothing' : `"${fault}"`} for ${value}: ${events}`, () => {
      const ledger = new Ledger()
      for (const event of events.split(',')) ledger.add(event.replace(' ', ' 0:7 '))
      const letters = new Map(letter === undefined ? [] : [['0:7', letter]])
      assert.deepEqual(
        ledger.violations(new Map([['0:7', value]]), letters, 5),
        fault === '' ? [] : [`0:7 (${value}) ${fault}`],
      )
    })
  }
})
