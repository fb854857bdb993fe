import assert from 'node:assert/strict'
import { Arguments } from './arguments.ts'
import { clientSettings } from '../client/client-settings.ts'

const OPTIONS = { '--at TIME': '', '--by N': '', '-b, --bootstrap-server HOST:PORT': '', '--set NAME=VALUE...': '' }
const parse = (...args: string[]): Arguments => new Arguments('topic list', OPTIONS, args)

describe("a client command's arguments", () => {
  it('take negative numbers, and repeat only where declared', () => {
    assert.equal(parse('--by', '-5').integer('by', -9), -5)
    assert.deepEqual(parse('--set', 'a=b=c', '--set=d=').pairs('set'), [
      { name: 'a', value: 'b=c' },
      { name: 'd', value: '' },
    ])
    assert.throws(() => parse('--by', '1', '--by', '2').checkForClient(), /given twice/)
    assert.deepEqual(parse('--by', '1', '--by', '2', '--set', 'a', '--set=').values(OPTIONS), {
      by: '2',
      set: ['a', ''],
    })
    for (const text of ['', '1e3', '1.5', '0x1', '10'])
      assert.throws(() => parse('--by', text).integer('by', 0, 9), /whole number/)
  })

  it('take only unambiguous times', () => {
    const timeMs = Date.UTC(2026, 0, 31, 8)
    for (const text of ['2026-01-31T08:00:00Z', '2026-01-31 09:00+01:00', String(timeMs), '15m'])
      assert.equal(parse('--at', text).timeMs('at', timeMs + 900_000), timeMs, text)
    for (const text of ['2026-01-31T08:00:00', '2026-02-30T08:00Z', '2026-13-01T08:00Z', '01/02/2026', '1769846400'])
      assert.throws(() => parse('--at', text).timeMs('at'), /with its zone/, text)
  })

  it('never fall back to another cluster for a bad address', async () => {
    const environment = { OTTLA_BOOTSTRAP_SERVER: 'other:1' }
    assert.deepEqual((await clientSettings(parse('-b', '[::1]:2, SSL://a:3'), environment)).servers, [
      { host: '::1', port: 2 },
      { host: 'a', port: 3 },
    ])
    for (const text of ['', 'a', 'a:0', 'http://a:1'])
      await assert.rejects(clientSettings(parse('-b', text), environment), /empty|HOST:PORT/)
  })
})
