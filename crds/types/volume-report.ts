/** How the contents of a volume reach the operator during a recovery: compressed, and split into pages that fit into etcd. */
import { createHash } from 'node:crypto'
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Pause } from '../../common/pause.ts'
import type { Resource } from './resource.ts'
import type { VolumeContents } from './volume-contents.ts'

export interface VolumeReportSpec {
  readonly recoveryId: string
  readonly brokerId: number
  /** Of the recovery id and the data of all pages. */
  readonly digest: string
  readonly page: number
  /** A part of the base64 of the gzipped JSON of {@link VolumeContents}. */
  readonly data: string
}

export type VolumeReport = Resource<'VolumeReport', VolumeReportSpec, never>

export const MAX_REPORT_PAGE_LENGTH = 256 * 1024
const MAX_REPORT_BYTES = 256 * 1024 * 1024

export function encodeVolumeReport(recoveryId: string, brokerId: number, contents: VolumeContents): VolumeReportSpec[] {
  const data = gzipSync(JSON.stringify(contents)).toString('base64')
  const digest = digestOf(recoveryId, data)
  return Array.from({ length: Math.ceil(data.length / MAX_REPORT_PAGE_LENGTH) }, (_, page) => {
    const start = page * MAX_REPORT_PAGE_LENGTH
    return { recoveryId, brokerId, digest, page, data: data.slice(start, start + MAX_REPORT_PAGE_LENGTH) }
  })
}

export function volumeReportName({ brokerId, digest, page }: VolumeReportSpec): string {
  return `broker-${brokerId}-${digest}-${page}`
}

/** What the names of a report's pages have in common. */
export function reportOfPage(name: string): string {
  return name.replace(/-\d+$/, '')
}

/** Undefined unless these are all pages of a report for this recovery, and intact. */
export async function decodeVolumeReport(
  recoveryId: string,
  pages: readonly VolumeReportSpec[],
  pause: Pause,
): Promise<VolumeContents | undefined> {
  const ordered = pages.toSorted((a, b) => a.page - b.page)
  const data = ordered.map((page) => page.data).join('')
  if (ordered[0]?.digest !== digestOf(recoveryId, data)) return undefined
  const json = gunzipSync(Buffer.from(data, 'base64'), { maxOutputLength: MAX_REPORT_BYTES }).toString()
  await pause()
  return JSON.parse(json) as VolumeContents
}

function digestOf(recoveryId: string, data: string): string {
  return createHash('sha256').update(`${recoveryId} ${data}`).digest('hex').slice(0, 16)
}
