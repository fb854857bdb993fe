import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { buffer as readAll } from 'node:stream/consumers'
import { socketPair } from '../../common/testing/net.ts'
import { queueWrite, tryWrite } from './socket-writes.ts'

describe('writing past the stream', () => {
  const small = [Buffer.from('a'), Buffer.from('bc')]
  let client: Socket
  let socket: Socket

  beforeEach(async () => {
    ;[client, socket] = await socketPair()
  })
  afterEach(() => {
    socket.destroy()
    client.destroy()
  })

  it('sends small buffers at once on this Node release', async () => {
    assert.deepEqual(tryWrite(socket, small), [])
    socket.end()
    assert.equal((await readAll(client)).toString(), 'abc')
  })

  it('keeps the order of bytes when the socket fills up', async () => {
    const large = Array<Buffer>(2000).fill(randomBytes(10_007))
    const rest = tryWrite(socket, large)
    assert.ok(rest.length > 0 && rest.length < large.length)
    queueWrite(socket, tryWrite(socket, rest))
    assert.equal(tryWrite(socket, small), small)
    queueWrite(socket, small, () => socket.end())
    assert.ok((await readAll(client)).equals(Buffer.concat([...large, ...small])))
  })

  it('leaves everything to the stream if the socket has no descriptor', () => {
    Object.defineProperty(Reflect.get(socket, '_handle'), 'fd', { value: undefined })
    assert.equal(tryWrite(socket, small), small)
  })

  it('writes nothing to a closed socket, whose descriptor may be another one by now', () => {
    socket.destroy()
    assert.equal(tryWrite(socket, small), small)
  })

  it('leaves it to the stream to report a broken connection', async () => {
    client.resetAndDestroy()
    await once(client, 'close')
    let rest = tryWrite(socket, small)
    while (rest.length === 0) rest = tryWrite(socket, small)
    queueWrite(socket, rest)
    const [error] = (await once(socket, 'error')) as [NodeJS.ErrnoException]
    assert.match(error.code ?? '', /EPIPE|ECONNRESET/)
  })
})
