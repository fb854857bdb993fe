import { createHash } from 'node:crypto'
import { ObjectStoreError, type ObjectStore, type VersionedObject } from '../object-store.ts'

export type ObjectStoreCall = Exclude<keyof ObjectStore, 'close'>

/** A bucket in memory. Several brokers may share one, so closing it does nothing. */
export class MemoryObjectStore implements ObjectStore {
  readonly objects = new Map<string, Buffer>()
  /** Runs before each call takes effect, and may delay or fail it. */
  before: (call: ObjectStoreCall, key: string) => Promise<void> | void = () => undefined

  async upload(key: string, chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    const copies: Buffer[] = []
    for await (const chunk of chunks) copies.push(Buffer.from(chunk))
    await this.before('upload', key)
    this.objects.set(key, Buffer.concat(copies))
  }

  async read(key: string, position: number, length: number): Promise<Buffer> {
    await this.before('read', key)
    const content = this.objects.get(key)
    if (content === undefined) throw new ObjectStoreError('ObjectMissing', `${key} does not exist`)
    if (position + length > content.length) throw new ObjectStoreError('ObjectDamaged', `${key} is truncated`)
    return Buffer.from(content.subarray(position, position + length))
  }

  async get(key: string, maxBytes: number): Promise<VersionedObject | undefined> {
    await this.before('get', key)
    const content = this.objects.get(key)
    if (content === undefined) return undefined
    if (content.length > maxBytes) throw new ObjectStoreError('ObjectDamaged', `${key} is too large`)
    return { content: Buffer.from(content), version: versionOf(content) }
  }

  async swap(key: string, content: Buffer, version: string | undefined): Promise<string> {
    await this.before('swap', key)
    const current = this.objects.get(key)
    if ((current && versionOf(current)) !== version) throw new ObjectStoreError('Conflict', `${key} has changed`)
    this.objects.set(key, Buffer.from(content))
    return versionOf(content)
  }

  async *list(prefix: string): AsyncIterable<string> {
    await this.before('list', prefix)
    yield* [...this.objects.keys()].filter((key) => key.startsWith(prefix))
  }

  async delete(key: string): Promise<void> {
    await this.before('delete', key)
    this.objects.delete(key)
  }

  close(): Promise<void> {
    return Promise.resolve()
  }
}

function versionOf(content: Buffer): string {
  return createHash('md5').update(content).digest('hex')
}
