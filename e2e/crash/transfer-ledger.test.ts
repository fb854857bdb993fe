import assert from 'node:assert/strict'
import { TransferLedger } from './transfer-ledger.ts'

const whole = (sequence: number): string[] => [`final 0 w ${sequence} -5`, `final 1 w ${sequence} 5`]

function check(lines: readonly string[]): string[] {
  const ledger = new TransferLedger('w')
  for (const line of ['committing 1', 'committed 1', 'live 0 w 1 -5', ...whole(1), 'offset 1', ...lines])
    ledger.addLine(line)
  return ledger.check()
}

describe('TransferLedger', () => {
  it('accepts either outcome of a failed commit', () => {
    assert.deepEqual(check(['committing 2', 'failed 2']), [])
    assert.deepEqual(check(['committing 2', 'failed 2', ...whole(2), 'offset 2']), [])
  })

  for (const [name, lines, expected] of [
    ['a lost commit', ['committing 2', 'committed 2'], /committed transfer 2 is missing/],
    ['an aborted read', ['aborted 2', ...whole(2)], /aborted transfer 2 was read/],
    ['half a transfer', ['committing 2', 'final 0 w 2 -5'], /1 records that total -5/],
    ['a duplicate', whole(1), /4 records/],
    ['an aborted offset', ['aborted 2', 'offset 2'], /offset is 2/],
    ['a record that was read and then aborted', ['live 0 w 2 -5'], /diverged/],
  ] as const) {
    it(`reports ${name}`, () => assert.match(check(lines).join(), expected))
  }
})
