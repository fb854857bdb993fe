/**
 * Serves a metadata store to other processes, so that brokers can be real processes without Kubernetes: lines of JSON over
 * a TCP connection. Requests are answered as they end; a connection's watches end with it.
 */
import { createServer, type Server, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { once } from 'node:events'
import { StoreError, type Kind, type ResourceStore, type Watch, type WatchEvent } from '../../store/resource-store.ts'

/** What a client sends. `watch` is answered by events that carry its id, until `unwatch` names it. */
export type StoreRequest =
  | { readonly id: number; readonly method: 'get' | 'list' | 'create' | 'patch' | 'delete'; readonly args: unknown[] }
  | { readonly id: number; readonly method: 'watch'; readonly args: [Kind] }
  | { readonly id: number; readonly method: 'unwatch'; readonly args: [number] }

export type StoreAnswer =
  | { readonly id: number; readonly result: unknown }
  | { readonly id: number; readonly error: { readonly reason: StoreError['reason']; readonly message: string } }
  | { readonly watch: number; readonly event: unknown }

/** Serves until the server is closed. */
export async function serveStore(store: ResourceStore, port: number): Promise<Server> {
  const server = createServer({ noDelay: true }, (socket) => serveConnection(store, socket))
  server.listen(port, '127.0.0.1')
  await once(server, 'listening')
  return server
}

function serveConnection(store: ResourceStore, socket: Socket): void {
  const watches = new Map<number, Watch>()
  const sendText = (text: string): void => {
    if (socket.writable) socket.write(`${text}\n`)
  }
  const send = (answer: StoreAnswer): void => sendText(JSON.stringify(answer))
  const end = (): void => {
    for (const watch of watches.values()) watch.close()
    watches.clear()
    socket.destroy()
  }
  socket.on('error', end)
  socket.on('close', end)
  const lines = createInterface({ input: socket })
  // It repeats the socket's errors.
  lines.on('error', end)
  lines.on('line', (line) => {
    const request = JSON.parse(line) as StoreRequest
    if (request.method === 'watch') {
      watches.set(
        request.id,
        store.watch(request.args[0], (event) => sendText(`{"watch":${request.id},"event":${textOfEvent(event)}}`)),
      )
    } else if (request.method === 'unwatch') {
      watches.get(request.args[0])?.close()
      watches.delete(request.args[0])
    } else {
      const { id } = request
      call(store, request).then(
        (result) => sendText(`{"id":${id},"result":${textOfResult(result)}}`),
        (error: unknown) => {
          const reason = error instanceof StoreError ? error.reason : 'UnknownOutcome'
          send({ id, error: { reason, message: String(error) } })
        },
      )
    }
  })
}

/** Objects don't change: each is put into words once, whoever watches, as an API server does it. */
const texts = new WeakMap<object, string>()

function textOf(object: object): string {
  let text = texts.get(object)
  if (text === undefined) texts.set(object, (text = JSON.stringify(object)))
  return text
}

function textOfEvent(event: WatchEvent<Kind>): string {
  if (event.type === 'sync') return `{"type":"sync","items":[${event.items.map(textOf).join()}]}`
  return `{"type":"${event.type}","object":${textOf(event.object)}}`
}

function textOfResult(result: object | undefined): string {
  if (Array.isArray(result)) return `[${result.map(textOf).join()}]`
  return result === undefined ? 'null' : textOf(result)
}

async function call(store: ResourceStore, { method, args }: StoreRequest): Promise<object | undefined> {
  const methods = store as unknown as Record<string, (...args: unknown[]) => Promise<object | undefined>>
  return await methods[method]?.apply(store, args)
}
