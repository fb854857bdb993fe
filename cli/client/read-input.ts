import { createReadStream } from 'node:fs'
import { asError } from '../../common/as-error.ts'
import { FileTooLargeError } from '../../common/read-limited.ts'
import { decodeText } from '../shared/decode-text.ts'
import { UsageError } from '../shared/errors.ts'

const MAX_BYTES = 1024 * 1024

/** A text file, or standard input for `-`. */
export function readInput(path: string, maxBytes = MAX_BYTES): Promise<string> {
  return read(path, maxBytes, (bytes) => decodeText(bytes, { fatal: true }))
}

export function readInputBytes(path: string): Promise<Buffer> {
  return read(path, MAX_BYTES, (bytes) => bytes)
}

async function read<T>(path: string, maxBytes: number, decode: (bytes: Buffer) => T): Promise<T> {
  try {
    const chunks: Buffer[] = []
    let sizeBytes = 0
    for await (const chunk of path === '-' ? process.stdin : createReadStream(path)) {
      chunks.push(chunk as Buffer)
      sizeBytes += (chunk as Buffer).length
      if (sizeBytes > maxBytes) throw new FileTooLargeError(maxBytes)
    }
    return decode(Buffer.concat(chunks))
  } catch (error) {
    throw new UsageError(`cannot read ${path === '-' ? 'standard input' : path}: ${asError(error).message}`, {
      cause: error,
    })
  }
}

export function requireUnreadInput(what: string): void {
  if (process.stdin.readableEnded)
    throw new UsageError(`standard input cannot hold both the client properties and ${what}`)
}
