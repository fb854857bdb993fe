import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'

const KIB = 1024
const MIB = 1024 * KIB

export class FileTooLargeError extends Error {
  constructor(maxBytes: number) {
    super(`it is larger than ${maxBytes >= MIB ? `${maxBytes / MIB} MiB` : `${maxBytes / KIB} KiB`}`)
  }
}

/** Counts what it reads, since a pipe or a device has no size. Errors: {@link FileTooLargeError}, and the file system's. */
export async function readLimited(path: string, maxBytes = MIB): Promise<Buffer> {
  const bytes = await buffer(createReadStream(path, { end: maxBytes }))
  if (bytes.length > maxBytes) throw new FileTooLargeError(maxBytes)
  return bytes
}
