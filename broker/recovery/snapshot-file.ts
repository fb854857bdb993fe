/** The metadata snapshot in a data directory: a line with the format version and a CRC-32, then one line of JSON. */
import { crc32 } from 'node:zlib'
import type { Disk } from '../../common/disk.ts'
import type { Logger } from '../../common/logger.ts'
import { memoized } from '../../common/memoized.ts'
import type { Pause } from '../../common/pause.ts'
import type { MetadataSnapshot, SavedTopic } from '../../crds/types/volume-contents.ts'

export const SNAPSHOT_FILE = 'ottla-metadata-snapshot'

const CHUNK_LENGTH = 1024 * 1024
const topicJson = memoized((topic: SavedTopic) => JSON.stringify(topic))

/** The JSON of a snapshot, built topic by topic. */
export async function serializeSnapshot({ topics, ...rest }: MetadataSnapshot, pause: Pause): Promise<Buffer> {
  const chunks: Buffer[] = []
  let text = JSON.stringify({ ...rest, topics: [] }).slice(0, -']}'.length)
  for (const [index, topic] of topics.entries()) {
    await pause()
    text += (index === 0 ? '' : ',') + topicJson(topic)
    if (text.length < CHUNK_LENGTH) continue
    chunks.push(Buffer.from(text))
    text = ''
  }
  return Buffer.concat([...chunks, Buffer.from(`${text}]}`)])
}

/** `json`: from {@link serializeSnapshot}. */
export async function writeSnapshot(disk: Disk, folder: string, json: Buffer): Promise<void> {
  const content = Buffer.concat([Buffer.from(`${headerOf(json)}\n`), json, Buffer.from('\n')])
  await disk.replaceFile(`${folder}/${SNAPSHOT_FILE}`, content)
}

/** An unreadable snapshot counts as absent: every other volume has a copy, and the broker writes a new one. */
export async function readSnapshot(disk: Disk, folder: string, logger: Logger): Promise<MetadataSnapshot | undefined> {
  const file = `${folder}/${SNAPSHOT_FILE}`
  const content = await disk.readFile(file)
  if (content === undefined) return undefined
  const [header, json = ''] = content.toString().split('\n', 2)
  if (json !== '' && header === headerOf(json)) return JSON.parse(json) as MetadataSnapshot
  logger.warn({ file }, 'ignoring a metadata snapshot that is corrupt or has an unknown version')
  return undefined
}

function headerOf(json: string | Buffer): string {
  return `version=1 crc32=${crc32(json)}`
}
