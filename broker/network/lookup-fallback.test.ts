import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type AddressInfo, type LookupFunction } from 'node:net'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { apiVersionsApi } from '../protocol/messages/18-api-versions.ts'
import { lookupWithFallback } from './lookup-fallback.ts'
import { PeerClient } from './peer-client.ts'

const failure = (code: string): NodeJS.ErrnoException => Object.assign(new Error(code), { code })

describe("the lookup of a peer's address", () => {
  let time: ManualTime
  let pending: Parameters<LookupFunction>[2][]
  let answers: unknown[]
  let ask: (hostname?: string) => void
  const succeed = (address: string): void => pending.shift()?.(null, address, 4)
  const fail = (code: string): void => pending.shift()?.(failure(code), '')

  beforeEach(() => {
    time = new ManualTime()
    pending = []
    answers = []
    const lookup = lookupWithFallback(time, (_hostname, _options, callback) => pending.push(callback))
    ask = (hostname = 'a') => lookup(hostname, {}, (error, address) => answers.push(error?.code ?? address))
    ask()
    succeed('192.0.2.1')
    answers.length = 0
  })

  it('falls back to the last address of the same name', async () => {
    ask()
    succeed('192.0.2.2')
    for (const hostname of ['a', 'b']) {
      ask(hostname)
      fail('EAI_AGAIN')
    }
    await time.advance(5000)
    assert.deepEqual(answers, ['192.0.2.2', '192.0.2.2', 'EAI_AGAIN'])
  })

  it('forgets a name that does not exist', () => {
    for (const code of ['ENOTFOUND', 'EAI_AGAIN']) {
      ask()
      fail(code)
    }
    assert.deepEqual(answers, ['ENOTFOUND', 'EAI_AGAIN'])
  })

  it('waits a second for a lookup that hangs, starts no other, and keeps its late answer', async () => {
    ask()
    await time.advance(999)
    assert.deepEqual(answers, [])
    ask()
    await time.advance(1000)
    assert.equal(pending.length, 1)
    succeed('192.0.2.2')
    ask()
    fail('EAI_AGAIN')
    assert.deepEqual(answers, ['192.0.2.1', '192.0.2.1', '192.0.2.2'])
  })

  it('lets a broker reconnect while DNS is down', async () => {
    let connections = 0
    const server = createServer((socket) => {
      connections++
      socket.destroy()
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const lookup: LookupFunction = (_hostname, _options, callback) => {
      setImmediate(callback, connections === 0 ? null : failure('EAI_AGAIN'), [{ address: '127.0.0.1', family: 4 }])
    }
    const { port } = server.address() as AddressInfo
    const client = new PeerClient({ clientId: 'test', maxFrameBytes: 1000, timers: time, lookup })
    const connection = client.connect({ host: 'peer.test', port })
    for (let round = 0; round < 2; round++) {
      await new Promise((resolve) => connection.send({ ...apiVersionsApi, apiVersion: 0 }, {}, 1000, resolve))
    }
    server.close()
    assert.equal(connections, 2)
  })
})
