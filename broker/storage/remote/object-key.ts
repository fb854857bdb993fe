/** Keys are read from manifests, so a damaged one must not lead outside the directory or the configured prefix. */
import { ObjectStoreError } from './object-store.ts'

/** S3's limit, which includes the configured prefix. */
const MAX_KEY_LENGTH = 1024

/** No part of a key is empty or starts with a dot. */
export function checkKey(key: string): void {
  if (key.length <= MAX_KEY_LENGTH && key.split('/').every((part) => /^[^.\\\p{Cc}][^\\\p{Cc}]*$/u.test(part))) return
  throw new ObjectStoreError('ObjectDamaged', `${JSON.stringify(key.slice(0, 200))} is not a valid object key`)
}

export function checkPrefix(prefix: string): void {
  if (prefix !== '') checkKey(prefix.endsWith('/') ? prefix.slice(0, -1) : `${prefix}/`)
}
