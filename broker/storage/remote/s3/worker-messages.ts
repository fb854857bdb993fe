/** What passes between the S3 store and its thread. Each call is one HTTP request. A `body` is transferred, not copied. */
import type { ObjectStoreErrorReason } from '../object-store.ts'

export type Body = Uint8Array<ArrayBuffer>

/** `key` includes the configured prefix. Uploads return their body, so that its memory can be reused. */
export interface S3Calls {
  put(request: { key: string; body: Body }): { body: Body }
  swap(request: { key: string; body: Body; version: string | undefined }): { version: string }
  createUpload(request: { key: string }): { uploadId: string }
  uploadPart(request: { key: string; uploadId: string; partNumber: number; body: Body }): { etag: string; body: Body }
  completeUpload(request: { key: string; uploadId: string; etags: readonly string[] }): object
  abortUpload(request: { key: string; uploadId: string }): object
  read(request: { key: string; position: number; length: number }): { body: Body }
  get(request: { key: string; maxBytes: number }): { body: Body; version: string }
  /** `key` is the prefix to list. */
  list(request: { key: string; token: string | undefined }): { keys: string[]; token: string | undefined }
  delete(request: { key: string }): object
}

export type CallName = keyof S3Calls
export type RequestOf<Name extends CallName> = Parameters<S3Calls[Name]>[0]
export type ResultOf<Name extends CallName> = ReturnType<S3Calls[Name]>

export interface ToWorker {
  readonly name: CallName
  readonly request: RequestOf<CallName>
}

export type FromWorker =
  | { readonly result: object }
  | { readonly reason: ObjectStoreErrorReason; readonly detail: string }

export function transferListOf(message: object): ArrayBuffer[] {
  return 'body' in message ? [(message.body as Body).buffer] : []
}
