/** One pass over a tiered topic's records: through the broker, or straight from the store. */
import type { Readable } from 'node:stream'

import { GetObjectCommand, paginateListObjectsV2, S3Client } from '@aws-sdk/client-s3'

import { SEAWEEDFS_CREDENTIALS } from '../../../scripts/launchers/seaweedfs.ts'
import { consume } from '../generator/consumer.ts'
import type { Transfer } from '../generator/producer.ts'
import type { Topic } from '../generator/topic.ts'
import { type Bucket, RECORD_BYTES } from './scenario.ts'

export type Source = { readonly topic: Topic } | { readonly bucket: Bucket }

const PARALLEL_READS = 4

export function readOnce(source: Source): Promise<Transfer> {
  return 'topic' in source ? consume(source.topic, RECORD_BYTES) : readObjects(source.bucket)
}

/** Streams whole objects and discards them, which is the least that a client can do. */
async function readObjects({ bucket, prefix, endpoint, region = 'us-east-1' }: Bucket): Promise<Transfer> {
  const connection = { endpoint, region, forcePathStyle: true, credentials: { ...SEAWEEDFS_CREDENTIALS } }
  const client = new S3Client({ ...connection, responseChecksumValidation: 'WHEN_REQUIRED' })
  try {
    const keys: (string | undefined)[] = []
    for await (const { Contents = [] } of paginateListObjectsV2({ client }, { Bucket: bucket, Prefix: prefix }))
      keys.push(...Contents.map(({ Key }) => Key))
    const startMs = performance.now()
    let bytes = 0
    const readRest = async (): Promise<void> => {
      while (keys.length > 0) {
        const { Body } = await client.send(new GetObjectCommand({ Bucket: bucket, Key: keys.pop() }))
        for await (const chunk of Body as Readable) bytes += (chunk as Buffer).length
      }
    }
    await Promise.all(Array.from({ length: PARALLEL_READS }, readRest))
    return { bytes, seconds: (performance.now() - startMs) / 1000 }
  } finally {
    client.destroy()
  }
}
