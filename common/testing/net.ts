import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { randomInt } from 'node:crypto'

/**
 * Below the ports that systems give to outgoing connections (from 32768 on Linux): a port of a broker that is down for a
 * moment must not be taken by a client that connects to another.
 */
const FIRST_PORT = 15_000
const LAST_PORT = 32_000

/** A loopback TCP port that was free a moment ago, as are the `count - 1` ports that follow it. */
export async function freePort(count = 1): Promise<number> {
  for (let attempt = 0; attempt < 100; attempt++) {
    const first = randomInt(FIRST_PORT, LAST_PORT - count)
    let isFree = true
    for (let port = first; port < first + count && isFree; port++) isFree = await canListen(port)
    if (isFree) return first
  }
  throw new Error(`found no ${count} free consecutive ports on 127.0.0.1`)
}

/** Both ends of a loopback connection. The server's is paused. */
export async function socketPair(): Promise<[client: Socket, server: Socket]> {
  const server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [socket] = (await once(server, 'connection')) as [Socket]
  server.close()
  return [client, socket]
}

async function canListen(port: number): Promise<boolean> {
  const server = createServer()
  try {
    const isListening = once(server, 'listening')
    server.listen(port, '127.0.0.1')
    await isListening
    server.close()
    await once(server, 'close')
    return true
  } catch {
    return false
  }
}
