import assert from 'node:assert/strict'
import { isHostAllowed, MIRROR_HOST_PATTERN } from './mirror-hosts.ts'

describe('the hosts that Mirrors may connect to', () => {
  const cases: readonly [pattern: string, allowed: string[], refused: string[]][] = [
    ['kafka.example:9093', ['kafka.example', 'KAFKA.example'], ['kafka.example.', 'a.kafka.example', 'kafkaxexample']],
    ['*.old.svc:9093', ['b-1.old.svc'], ['old.svc', '.old.svc', 'a.b.old.svc', 'a.old.svc.example', 'a/b.old.svc']],
    ['b-*-b.example:*', ['b-1-b.example', 'b--b.example'], ['b-b.example', 'c-1-b.example', 'b-a.x-b.example']],
    ['192.0.2.7:9093', ['192.0.2.7'], ['192.0.2.70', '192.0.2.7.example', '0xc0.0.2.7', '3221225991']],
    ['192.0.2.0/24:9093', ['192.0.2.255'], ['192.0.3.0', '192.0.2.example', '192.0.2.010', '::ffff:192.0.2.1']],
    ['[2001:db8::]/32:9093', ['2001:DB8:1::1'], ['2001:db9::1', '2001:db8::1%eth0', '192.0.2.1']],
    ['[::1]:9093', ['::1', '0:0:0:0:0:0:0:1'], ['::2']],
    ['[:::]:9093', [], ['::', '::1']],
    ['*.kafka:9093', ['a.kafka'], ['\u212A.kafka', 'a\n.kafka', 'a\0.kafka', `${'a'.repeat(250)}.kafka`]],
  ]
  for (const [pattern, allowed, refused] of cases) {
    it(`match ${pattern} and nothing near it`, () => {
      assert.match(pattern, MIRROR_HOST_PATTERN)
      const matching = [...allowed, ...refused].filter((host) => isHostAllowed([pattern], { host, port: 9093 }))
      assert.deepEqual(matching, allowed)
    })
  }

  it('match the port', () => {
    const ports = (pattern: string): number[] =>
      [-1, 0, 909, 9092, 9093, 65_536].filter((port) => isHostAllowed([pattern], { host: 'kafka', port }))
    assert.deepEqual([ports('kafka:9093'), ports('kafka:*')], [[9093], [909, 9092, 9093]])
  })

  it('have no pattern that is wider than it looks', () => {
    for (const pattern of ['*', '*:*', 'kafka', 'kafka*:1', 'kafka.*:1', '*.*.svc:1', '10.0.*.*:1', '*.0.0.1:1', '']) {
      assert.doesNotMatch(pattern, MIRROR_HOST_PATTERN)
      assert.ok(!isHostAllowed([pattern], { host: 'kafka', port: 1 }))
    }
  })
})
