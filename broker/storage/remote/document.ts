/** The form of manifests, their pages and trailers: one line of JSON with a `version`, then its CRC-32C in hexadecimal. */
import { crc32c } from '../../../common/crc32c.ts'
import { ObjectStoreError } from './object-store.ts'

const VERSION = 1
/** A newline and eight digits. */
const SUFFIX_BYTES = 9

export function encodeDocument(content: object): Buffer {
  const json = Buffer.from(JSON.stringify({ version: VERSION, content }))
  return Buffer.concat([json, Buffer.from(suffixOf(json))])
}

/** Returns what was encoded. `key` is for the error. */
export function decodeDocument(bytes: Buffer, key: string): unknown {
  const json = bytes.subarray(0, Math.max(0, bytes.length - SUFFIX_BYTES))
  if (json.length === 0 || bytes.toString('latin1', json.length) !== suffixOf(json)) {
    throw new ObjectStoreError('ObjectDamaged', `${key} has a wrong checksum`)
  }
  const { version, content } = JSON.parse(json.toString()) as { version: unknown; content: unknown }
  if (version !== VERSION)
    throw new ObjectStoreError('ObjectDamaged', `${key} was written by a later release of Ottla; upgrade this broker`)
  return content
}

function suffixOf(json: Buffer): string {
  return `\n${(crc32c(json, 0, json.length) >>> 0).toString(16).padStart(8, '0')}`
}
