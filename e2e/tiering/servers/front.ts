/** A server in front of an emulator. A killed emulator loses writes that it has acknowledged, so an outage closes this instead. */
import { once } from 'node:events'
import {
  createServer,
  request as httpRequest,
  type IncomingMessage,
  type RequestListener,
  type ServerResponse,
} from 'node:http'
import { pipeline } from 'node:stream'
import type { LongProcess } from '../../../common/testing/process.ts'
import { killServer } from '../../../scripts/launchers/server.ts'
import type { RunningServer } from './bucket-server.ts'

export async function startFront(
  port: number,
  emulator: LongProcess,
  handle: RequestListener,
): Promise<Pick<RunningServer, 'kill' | 'restart' | 'stop'>> {
  const server = createServer(handle)
  const kill = (): Promise<void> => new Promise((resolve) => server.close(() => resolve()).closeAllConnections())
  const restart = async (): Promise<void> => {
    await kill()
    await once(server.listen(port, '127.0.0.1'), 'listening')
  }
  await restart()
  return { kill, restart, stop: () => kill().then(() => killServer(emulator)) }
}

export function forward(
  endpoint: string,
  request: IncomingMessage,
  response: ServerResponse,
  onAnswer = (answer: IncomingMessage): void => relay(answer, response),
): void {
  const { method, url: path, headers } = request
  // No pool: MinIO closes the connection of a refused write without saying so.
  const forwarded = httpRequest(endpoint, { method, path, headers, agent: false }, onAnswer)
  request.pipe(forwarded.on('error', () => response.destroy()))
  response.on('close', () => forwarded.destroy())
}

export function relay(answer: IncomingMessage, response: ServerResponse): void {
  pipeline(answer, response.writeHead(answer.statusCode ?? 502, answer.headers), () => undefined)
}
