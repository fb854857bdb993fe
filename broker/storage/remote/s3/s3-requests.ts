/** The S3 request of each call. A success counts only with the fields that S3 sends, since any web server can answer 200. */
import { createHash } from 'node:crypto'
import { addAbortSignal, type Readable } from 'node:stream'
import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  UploadPartCommand,
  type GetObjectCommandOutput,
  type S3Client,
} from '@aws-sdk/client-s3'
import { ObjectStoreError } from '../object-store.ts'
import type { Body, CallName, RequestOf, ResultOf } from './worker-messages.ts'

type Requests = { [Name in CallName]: (request: RequestOf<Name>) => Promise<ResultOf<Name>> }

export class S3Requests implements Requests {
  readonly #client: S3Client
  readonly #bucket: string
  readonly #options: { readonly abortSignal: AbortSignal }

  constructor(client: S3Client, bucket: string, abortSignal: AbortSignal) {
    this.#client = client
    this.#bucket = bucket
    this.#options = { abortSignal }
  }

  async put({ key, body }: RequestOf<'put'>): Promise<ResultOf<'put'>> {
    const command = new PutObjectCommand({ ...this.#at(key), ...contentOf(body) })
    required((await this.#client.send(command, this.#options)).ETag, 'ETag')
    return { body }
  }

  async swap({ key, body, version }: RequestOf<'swap'>): Promise<ResultOf<'swap'>> {
    const condition = version === undefined ? { IfNoneMatch: '*' } : { IfMatch: version }
    const command = new PutObjectCommand({ ...this.#at(key), ...contentOf(body), ...condition })
    return { version: required((await this.#client.send(command, this.#options)).ETag, 'ETag') }
  }

  async createUpload({ key }: RequestOf<'createUpload'>): Promise<ResultOf<'createUpload'>> {
    const { UploadId } = await this.#client.send(new CreateMultipartUploadCommand(this.#at(key)), this.#options)
    return { uploadId: required(UploadId, 'UploadId') }
  }

  async uploadPart({ key, uploadId, partNumber, body }: RequestOf<'uploadPart'>): Promise<ResultOf<'uploadPart'>> {
    const input = { ...this.#at(key), ...contentOf(body), UploadId: uploadId, PartNumber: partNumber }
    return { etag: required((await this.#client.send(new UploadPartCommand(input), this.#options)).ETag, 'ETag'), body }
  }

  async completeUpload({ key, uploadId, etags }: RequestOf<'completeUpload'>): Promise<object> {
    const Parts = etags.map((ETag, index) => ({ ETag, PartNumber: index + 1 }))
    const input = { ...this.#at(key), UploadId: uploadId, MultipartUpload: { Parts } }
    required((await this.#client.send(new CompleteMultipartUploadCommand(input), this.#options)).ETag, 'ETag')
    return {}
  }

  async abortUpload({ key, uploadId }: RequestOf<'abortUpload'>): Promise<object> {
    await this.#client.send(new AbortMultipartUploadCommand({ ...this.#at(key), UploadId: uploadId }), this.#options)
    return {}
  }

  async read({ key, position, length }: RequestOf<'read'>): Promise<ResultOf<'read'>> {
    const command = new GetObjectCommand({ ...this.#at(key), Range: `bytes=${position}-${position + length - 1}` })
    const response = await this.#client.send(command, this.#options)
    const stream = this.#streamOf(response)
    // Without Content-Range, the response is the whole object.
    const range = /^bytes (\d+)-\d+\/(\d+)$/.exec(response.ContentRange ?? '')
    const [first, sizeBytes] = range ? [Number(range[1]), Number(range[2])] : [0, response.ContentLength]
    required(response.ETag, 'ETag')
    if (required(sizeBytes, 'Content-Length') < position + length)
      throw new ObjectStoreError('ObjectDamaged', `the object is shorter than ${position + length} bytes`)
    if (first !== position) throw new ObjectStoreError('Unavailable', 'the response is not the requested range')
    return { body: await readExactly(stream, length) }
  }

  async get({ key, maxBytes }: RequestOf<'get'>): Promise<ResultOf<'get'>> {
    const response = await this.#client.send(new GetObjectCommand(this.#at(key)), this.#options)
    const stream = this.#streamOf(response)
    const version = required(response.ETag, 'ETag')
    const length = required(response.ContentLength, 'Content-Length')
    if (length > maxBytes) throw new ObjectStoreError('ObjectDamaged', `the object is larger than ${maxBytes} bytes`)
    return { body: await readExactly(stream, length), version }
  }

  async list({ key: prefix, token }: RequestOf<'list'>): Promise<ResultOf<'list'>> {
    const command = new ListObjectsV2Command({ Bucket: this.#bucket, Prefix: prefix, ContinuationToken: token })
    const { Contents = [], IsTruncated, NextContinuationToken: next } = await this.#client.send(command, this.#options)
    // Keys that end with a slash are the directory markers of consoles and of servers that are built on a file system.
    const keys = Contents.flatMap(({ Key = '' }) => (Key.startsWith(prefix) && /[^/]$/.test(Key) ? [Key] : []))
    if (!required(IsTruncated, 'IsTruncated')) return { keys, token: undefined }
    return { keys, token: required(next === token ? undefined : next, 'new NextContinuationToken') }
  }

  async delete({ key }: RequestOf<'delete'>): Promise<object> {
    await this.#client.send(new DeleteObjectCommand(this.#at(key)), this.#options)
    return {}
  }

  #at(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.#bucket, Key: key }
  }

  /** Aborting the call destroys the stream, whose error then matters only to a reader. */
  #streamOf({ Body }: GetObjectCommandOutput): Readable {
    return addAbortSignal(this.#options.abortSignal, Body as Readable).on('error', () => undefined)
  }
}

function contentOf(body: Body): { Body: Buffer; ContentMD5: string } {
  return {
    Body: Buffer.from(body.buffer, body.byteOffset, body.length),
    ContentMD5: createHash('md5').update(body).digest('base64'),
  }
}

async function readExactly(stream: Readable, length: number): Promise<Body> {
  const body = Buffer.allocUnsafeSlow(length)
  let receivedBytes = 0
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    chunk.copy(body, receivedBytes)
    receivedBytes += chunk.length
    if (receivedBytes > length) break
  }
  if (receivedBytes === length) return body
  throw new ObjectStoreError('Unavailable', `the response does not have the expected ${length} bytes`)
}

function required<T>(value: T | undefined, name: string): T {
  if (value !== undefined && value !== '') return value
  throw new ObjectStoreError('Unavailable', `the response has no ${name}; check that the endpoint is an S3 API`)
}
