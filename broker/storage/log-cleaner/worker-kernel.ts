/**
 * The cleaner's kernel in a thread of its own, so that hashing and recompressing never hold up the event loop. The thread
 * starts with the first pass and ends when the caller says so: an idle broker has none.
 *
 * If the thread dies, the request in flight fails, and the next `begin` starts a new one.
 */
import { siblingModule } from '../../../common/sibling-module.ts'
import { invariant } from '../../../common/invariant.ts'
import { WorkerHost } from '../../../common/worker-host.ts'
import type { BeginFilter, BeginPass, FilterChunk, FilteredChunk, IndexChunk, IndexedChunk } from './cleaner-kernel.ts'
import type { KernelHost } from './kernel-host.ts'
import type { CleanerAnswer, CleanerRequest, SentChunk } from './worker-messages.ts'

export class WorkerKernel implements KernelHost {
  readonly #thread = new WorkerHost<CleanerRequest, CleanerAnswer>(
    'the thread of the log cleaner',
    siblingModule('cleaner-worker', import.meta.url),
    { name: 'log-cleaner' },
  )
  /** Memory that came back, for the next chunk. */
  #spare: ArrayBuffer | undefined

  takeBuffer(bytes: number): Buffer {
    const spare = this.#spare
    this.#spare = undefined
    if (spare !== undefined && spare.byteLength >= bytes) return Buffer.from(spare, 0, bytes)
    return Buffer.allocUnsafeSlow(bytes)
  }

  async begin(pass: BeginPass): Promise<void> {
    await this.#ask({ kind: 'begin', pass })
  }

  async index({ chunk, ...request }: IndexChunk): Promise<IndexedChunk> {
    const answer = await this.#ask({ kind: 'index', sent: sentOf(chunk), request })
    invariant(answer.kind === 'indexed', 'an index request is answered as such')
    this.#spare = answer.memory
    return answer.result
  }

  async beginFilter(rules: BeginFilter): Promise<void> {
    await this.#ask({ kind: 'beginFilter', rules })
  }

  async filter({ chunk, ...request }: FilterChunk): Promise<FilteredChunk> {
    const answer = await this.#ask({ kind: 'filter', sent: sentOf(chunk), request })
    invariant(answer.kind === 'filtered', 'a filter request is answered as such')
    this.#spare = answer.memory
    return { ...answer.result, output: Buffer.from(answer.output) }
  }

  async end(): Promise<void> {
    this.#spare = undefined
    if (this.#thread.isRunning) await this.#ask({ kind: 'end' })
  }

  async close(): Promise<void> {
    this.#spare = undefined
    await this.#thread.stop()
  }

  async #ask(request: CleanerRequest): Promise<CleanerAnswer> {
    // A new thread would know nothing of the pass.
    if (request.kind !== 'begin' && !this.#thread.isRunning) throw new Error('the thread of the log cleaner is gone')
    const answer = await this.#thread.call(request, 'sent' in request ? [request.sent.memory] : [])
    if (answer.kind === 'failed') throw new Error(answer.message)
    return answer
  }
}

/** The chunk begins where its memory does: the host gave it out. */
function sentOf(chunk: Buffer): SentChunk {
  invariant(chunk.byteOffset === 0, 'chunks lie in memory that the host gave out')
  return { memory: chunk.buffer as ArrayBuffer, length: chunk.length }
}
