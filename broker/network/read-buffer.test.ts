/** Uses real sockets, to detect a Node release that changes the undocumented behaviour that the module relies on. */
import assert from 'node:assert/strict'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { socketPair } from '../../common/testing/net.ts'
import { readIntoBuffer, unwrittenBytes } from './read-buffer.ts'

describe('reading sockets into a shared buffer', () => {
  const buffer = Buffer.allocUnsafeSlow(1024)
  let client: Socket
  let socket: Socket

  beforeEach(async () => {
    ;[client, socket] = await socketPair()
  })
  afterEach(() => {
    socket.destroy()
    client.destroy()
  })

  function firstRead(): Promise<{ text: string; isShared: boolean }> {
    return new Promise((resolve) => {
      socket = readIntoBuffer(socket, buffer, (bytes, length) => {
        resolve({ text: bytes.toString('utf8', 0, length), isShared: bytes.buffer === buffer.buffer })
        return buffer
      })
      socket.resume()
      client.write('hello')
    })
  }

  it('uses the buffer on this Node release', async () => {
    assert.deepEqual(await firstRead(), { text: 'hello', isShared: true })
  })

  it('falls back to data events if the handle cannot read into a buffer', async () => {
    Object.assign(Reflect.get(socket, '_handle') as object, { useUserBuffer: undefined })
    assert.deepEqual(await firstRead(), { text: 'hello', isShared: false })
  })

  it('reports progress within one large write', async () => {
    await firstRead()
    const totalBytes = 64 * 1024 * 1024
    socket.write(Buffer.alloc(totalBytes))
    const before = unwrittenBytes(socket)
    while (unwrittenBytes(socket) === before) {
      client.read()
      await sleep(1)
    }
    assert.equal(socket.writableLength, totalBytes)
    assert.ok(unwrittenBytes(socket) < before)
  })
})
