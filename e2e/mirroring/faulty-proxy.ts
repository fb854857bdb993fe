/** A proxy in front of a plaintext listener, which replaces the responses of one API. */
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'

/** Gets a whole response, with its length, and writes something else to the client. */
export type Fault = (response: Buffer, client: Socket) => void

export class FaultyProxy {
  /** Of all requests so far. */
  readonly apiKeys = new Set<number>()
  connectionCount = 0
  fault: { readonly apiKey: number; readonly respond: Fault } | undefined
  readonly #server: Server
  readonly #sockets = new Set<Socket>()

  private constructor(targetPort: number) {
    this.#server = createServer((client) => this.#relay(client, connect(targetPort, '127.0.0.1')))
  }

  static async open(port: number, targetPort: number): Promise<FaultyProxy> {
    const proxy = new FaultyProxy(targetPort)
    await once(proxy.#server.listen(port, '127.0.0.1'), 'listening')
    return proxy
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    await once(this.#server.close(), 'close')
  }

  #relay(client: Socket, target: Socket): void {
    this.connectionCount++
    for (const socket of [client, target]) {
      this.#sockets.add(socket)
      // Either side may hang up at any time.
      socket.on('error', () => undefined)
      socket.on('close', () => {
        this.#sockets.delete(socket)
        client.destroy()
        target.destroy()
      })
    }
    const unanswered: number[] = []
    onFrames(client, (request) => {
      unanswered.push(request.readInt16BE(4))
      this.apiKeys.add(request.readInt16BE(4))
      target.write(request)
    })
    onFrames(target, (response) => {
      const apiKey = unanswered.shift()
      if (this.fault !== undefined && this.fault.apiKey === apiKey) this.fault.respond(response, client)
      else client.write(response)
    })
  }
}

function onFrames(socket: Socket, onFrame: (frame: Buffer) => void): void {
  let received = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk])
    while (received.length >= 4 && received.length >= 4 + received.readInt32BE(0)) {
      const end = 4 + received.readInt32BE(0)
      onFrame(received.subarray(0, end))
      received = received.subarray(end)
    }
  })
}
