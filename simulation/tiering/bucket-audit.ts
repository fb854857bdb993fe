/** Checks each change of the bucket: manifests list existing, stable bytes without gaps, and never go back. */
import * as recordBatch from '../../broker/protocol/records/record-batch.ts'
import { decodeDocument } from '../../broker/storage/remote/document.ts'
import { MANIFEST_NAME, NO_MANIFEST, type Manifest, type RemoteObject } from '../../broker/storage/remote/manifest.ts'
import { CLUSTER_ID } from '../broker-node.ts'
import type { TopicPartition } from '../invariants.ts'
import type { TieredCluster } from './context.ts'

export interface AuditListener {
  /** A manifest is about to be sent. */
  beforeWrite(): void
  /** The highest last stable offset that any replica has had. */
  stableOffset(at: TopicPartition): number
  sawBatches(at: TopicPartition, batches: Buffer, source: string): void
  sawLogStart(at: TopicPartition, offset: number): void
}

interface Listing {
  readonly manifest: Manifest
  /** Of the manifest, its pages and its objects. */
  readonly keys: ReadonlySet<string>
}

const LISTS_THE_LOG = 'manifests list existing, stable bytes without gaps'
const NEVER_DECREASING = ['writerEpoch', 'logStartOffset', 'endOffset'] as const

export class BucketAudit {
  /** How many objects were ever listed. */
  objectCount = 0
  readonly #cluster: TieredCluster
  readonly #listener: AuditListener
  /** By prefix. */
  readonly #listings = new Map<string, Listing>()

  constructor(cluster: TieredCluster, listener: AuditListener) {
    this.#cluster = cluster
    this.#listener = listener
    cluster.bucket.onWrite = ({ call, key, sender }) => {
      const [, topicId = '', index = '', name] = key.split('/')
      if (name === undefined || !/^\d+$/.test(index)) return
      const at = { topicId, partition: Number(index) }
      if (call === 'swap') this.#checkManifest(at)
      else if (call === 'delete' && this.#listings.get(prefixOf(at))?.keys.has(key) === true) {
        if (!this.#isTopicDeleted(at)) cluster.ledger.fail(LISTS_THE_LOG, `${sender} deleted ${key}, which is listed`)
      }
    }
    cluster.bucket.requestListeners.add(({ call }) => {
      if (call === 'swap') listener.beforeWrite()
    })
  }

  remoteEnd(at: TopicPartition): number {
    return this.#listings.get(prefixOf(at))?.manifest.endOffset ?? 0
  }

  /** A key that holds nothing from `logStartOffset` on, or that the manifest does not list. */
  findGarbage(at: TopicPartition, logStartOffset: number): string | undefined {
    const prefix = prefixOf(at)
    const { manifest = NO_MANIFEST, keys } = this.#listings.get(prefix) ?? {}
    const deleted = [...manifest.pages, ...manifest.objects].find(({ endOffset }) => endOffset <= logStartOffset)
    if (deleted !== undefined) return prefix + deleted.name
    return this.#cluster.bucket.contents.objects.keys().find((key) => key.startsWith(prefix) && keys?.has(key) !== true)
  }

  #checkManifest(at: TopicPartition): void {
    if (this.#isTopicDeleted(at)) return
    const { ledger, bucket } = this.#cluster
    const prefix = prefixOf(at)
    const { manifest: before = NO_MANIFEST, keys: keysBefore } = this.#listings.get(prefix) ?? {}
    const manifest = this.#document(prefix + MANIFEST_NAME) as Manifest
    const isEmptied = before.isClosing === true && manifest.endOffset === 0
    const fields = isEmptied ? (['writerEpoch'] as const) : NEVER_DECREASING
    if (manifest.revision !== before.revision + 1 || fields.some((field) => manifest[field] < before[field])) {
      const [was, is] = [before, manifest].map((each) => JSON.stringify(each, ['revision', ...NEVER_DECREASING]))
      ledger.fail('manifests never go back', `${prefix} went from ${was} to ${is}`)
    }
    const paged = manifest.pages.flatMap(({ name }) => (this.#document(prefix + name) ?? []) as RemoteObject[])
    const objects = [...paged, ...manifest.objects].filter(({ endOffset }) => endOffset > manifest.logStartOffset)
    const names = [MANIFEST_NAME, ...[...manifest.pages, ...objects].map(({ name }) => name)]
    this.#listings.set(prefix, { manifest, keys: new Set(names.map((name) => prefix + name)) })
    this.#listener.sawLogStart(at, manifest.logStartOffset)
    let offset = manifest.logStartOffset
    let sizeBytes = 0
    for (const object of objects) {
      const key = prefix + object.name
      if (object.baseOffset > offset) ledger.fail(LISTS_THE_LOG, `${key} follows offset ${offset}`)
      if (keysBefore?.has(key) !== true) this.#checkObject(at, object, bucket.contents.objects.get(key), manifest)
      offset = object.endOffset
      sizeBytes += object.sizeBytes
    }
    if (offset < manifest.endOffset || sizeBytes !== manifest.sizeBytes || objects.length !== manifest.objectCount) {
      ledger.fail(LISTS_THE_LOG, `${prefix} has ${objects.length} objects up to ${offset}: ${JSON.stringify(manifest)}`)
    }
  }

  /** The newest object of `manifest`. */
  #checkObject(at: TopicPartition, object: RemoteObject, content: Buffer | undefined, manifest: Manifest): void {
    const fail = (what: string): void => this.#cluster.ledger.fail(LISTS_THE_LOG, `${object.name} ${what}`)
    this.objectCount++
    if (content?.length !== object.sizeBytes + object.trailerBytes) {
      fail('is listed, but is missing or has another size')
      return
    }
    const stableOffset = this.#listener.stableOffset(at)
    if (object.endOffset > stableOffset) fail(`ends at ${object.endOffset}, above the stable offset ${stableOffset}`)
    const batches = content.subarray(0, object.sizeBytes)
    let offset = object.baseOffset
    let epoch = -1
    for (const position of recordBatch.batchPositions(batches)) {
      if (recordBatch.baseOffset(batches, position) > offset) fail(`lacks offset ${offset}`)
      offset = recordBatch.nextOffset(batches, position)
      epoch = recordBatch.partitionLeaderEpoch(batches, position)
    }
    if (offset !== object.endOffset || epoch !== manifest.lastEpoch) {
      fail(`ends at ${offset} in epoch ${epoch}, but is listed with ${object.endOffset} in ${manifest.lastEpoch}`)
    }
    this.#listener.sawBatches(at, batches, object.name)
  }

  /** Its whole prefix is being erased, in any order. */
  #isTopicDeleted({ topicId }: TopicPartition): boolean {
    return !this.#cluster.probe.hasTopicId(topicId)
  }

  #document(key: string): unknown {
    const content = this.#cluster.bucket.contents.objects.get(key)
    if (content === undefined) this.#cluster.ledger.fail(LISTS_THE_LOG, `${key} is listed, but is missing`)
    return content && decodeDocument(content, key)
  }
}

function prefixOf({ topicId, partition }: TopicPartition): string {
  return `${CLUSTER_ID}/${topicId}/${partition}/`
}
