import http from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Connection } from '../kubernetes/connection.ts'

/** An HTTP server on loopback whose every answer the test gives. */
export interface FakeApiServer {
  readonly connection: Connection
  /** Tears all connections, and takes none. */
  stop(): Promise<void>
  /** Takes no connections, and leaves the requests that are under way. */
  refuse(): void
  /** After either, at the same address. */
  start(): Promise<void>
  close(): Promise<void>
}

export async function startFakeApiServer(
  answer: (request: http.IncomingMessage, body: string, response: http.ServerResponse) => void,
): Promise<FakeApiServer> {
  const server = http.createServer((request, response) => {
    let body = ''
    request.setEncoding('utf8')
    request.on('data', (text: string) => (body += text))
    request.on('end', () => answer(request, body, response))
  })
  const listen = (at: number): Promise<void> => new Promise((resolve) => server.listen(at, '127.0.0.1', resolve))
  const stop = async (): Promise<void> => {
    const closed = new Promise((resolve) => server.close(resolve))
    server.closeAllConnections()
    await closed
  }
  await listen(0)
  const { port } = server.address() as AddressInfo
  return {
    connection: {
      server: `http://127.0.0.1:${port}`,
      namespace: 'kafka',
      credentials: () => Promise.resolve({ headers: { authorization: 'Bearer secret' } }),
      forget: () => undefined,
    },
    stop,
    refuse: () => void server.close(),
    start: () => listen(port),
    close: stop,
  }
}

export function answerJson(response: http.ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
}
