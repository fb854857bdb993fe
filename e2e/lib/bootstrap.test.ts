import assert from 'node:assert/strict'
import { parseBootstrap } from './bootstrap.ts'

describe('parseBootstrap', () => {
  it('reads every address, and refuses one without a port', () => {
    assert.deepEqual(parseBootstrap('127.0.0.1:9092,[::1]:9093'), [
      { host: '127.0.0.1', port: 9092 },
      { host: '::1', port: 9093 },
    ])
    assert.throws(() => parseBootstrap('a:1,b'), /found 'b'/)
  })
})
