/** How the contents of a volume reach the operator during a recovery: compressed, and split into pages that fit into etcd. */
import { createHash } from 'node:crypto'
import { gunzipSync, gzipSync } from 'node:zlib'
import type { Resource } from './resource.ts'
import { isBlank, type VolumeContents } from './volume-contents.ts'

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

/**
 * By broker id: the latest report for this recovery whose pages are all present and intact. Of a blank volume's reports, the one
 * that says most about the backup counts, since creation times are whole seconds and a repeated report keeps its first.
 */
export function decodeVolumeReports(
  recoveryId: string,
  reports: readonly VolumeReport[],
  restoreFrom?: string,
): Map<number, VolumeContents> {
  const rank = ({ backup }: VolumeContents): number =>
    backup === undefined ? 0 : 'clusterId' in backup && backup.clusterId === restoreFrom ? 2 : 1
  const oldestFirst = reports
    .toSorted((a, b) => Date.parse(a.metadata.creationTimestamp) - Date.parse(b.metadata.creationTimestamp))
    .map(({ spec }) => spec)
  const volumes = new Map<number, VolumeContents>()
  for (const pages of Map.groupBy(oldestFirst, ({ brokerId, digest }) => `${brokerId} ${digest}`).values()) {
    const [first] = pages.sort((a, b) => a.page - b.page)
    const data = pages.map((page) => page.data).join('')
    if (first?.digest !== digestOf(recoveryId, data)) continue
    const json = gunzipSync(Buffer.from(data, 'base64'), { maxOutputLength: MAX_REPORT_BYTES })
    const [earlier, volume] = [volumes.get(first.brokerId), JSON.parse(json.toString()) as VolumeContents]
    if (earlier === undefined || !isBlank(volume) || rank(volume) >= rank(earlier)) volumes.set(first.brokerId, volume)
  }
  return volumes
}

function digestOf(recoveryId: string, data: string): string {
  return createHash('sha256').update(`${recoveryId} ${data}`).digest('hex').slice(0, 16)
}
