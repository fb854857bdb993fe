import assert from 'node:assert/strict'
import { checkResource } from './admission.ts'
import type { JsonObject } from './json-value.ts'

describe('the admission of a Mirror', () => {
  const admit = ({ source, ...rest }: JsonObject): void => {
    const spec = { source: { bootstrapServers: ['kafka:9092'], ...(source as JsonObject) }, topics: ['*'], ...rest }
    checkResource('Mirror', { metadata: {}, spec }, undefined)
  }

  it('accepts every form of address, and both promotions', () => {
    admit({
      source: {
        bootstrapServers: ['a-1.b:1', '10.0.0.1:65535', '[::1]:9092'],
        tls: false,
        authentication: 'SCRAM-SHA-256',
      },
      promote: [{ topic: 'a' }, { topic: 'b', mode: 'Forced', offsetGap: 0 }],
    })
  })

  it('refuses what would leak a password, or promote in another way than meant', () => {
    const cases: readonly (readonly [JsonObject, RegExp])[] = [
      ...['kafka', 'kafka:0', 'kafka:65536', 'SSL://kafka:9093', 'a:1,b:1'].map(
        (address) => [{ source: { bootstrapServers: [address] } }, /bootstrapServers\[0\] must match/] as const,
      ),
      [{ source: { tls: false, authentication: 'PLAIN' } }, /require tls/],
      [{ topics: [] }, /at least 1/],
      [{ topics: ['a|b'] }, /must match/],
      [{ promote: [{ topic: '*' }] }, /must match/],
      [{ promote: [{ topic: 'a', offsetGap: 5 }] }, /requires mode Forced/],
      [{ promote: [{ topic: 'a', mode: 'Forced', offsetGap: 2 ** 31 }] }, /offsetGap must be/],
      [{ promote: [{ topic: 'a' }, { topic: 'a', mode: 'Forced' }] }, /duplicates/],
    ]
    for (const [spec, message] of cases) assert.throws(() => admit(spec), message)
  })
})
