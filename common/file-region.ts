import { invariant } from './invariant.ts'

/** Bytes of an open file, which a response can carry without reading them into memory. */
export interface FileRegion {
  readonly length: number
  /** Sends what a plaintext socket takes right now, starting `offset` bytes in. Resolves with the count, which may be 0. */
  sendTo(socketFd: number, offset: number, length: number): Promise<number>
  /** Fills `target`, starting `offset` bytes in, or rejects. The read of the last byte confirms the whole region. */
  read(target: Uint8Array, offset: number): Promise<void>
}

export type Chunk = Uint8Array | FileRegion

export function isInMemory(chunk: Chunk): chunk is Uint8Array {
  return chunk instanceof Uint8Array
}

/** For the chunks of a message whose receiver did not ask for regions. */
export function withoutRegions(chunks: readonly Chunk[]): Buffer[] {
  return chunks.map((chunk) => {
    invariant(Buffer.isBuffer(chunk), 'only a connection that sends file regions gets one')
    return chunk
  })
}
