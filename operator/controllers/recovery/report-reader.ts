/** Reads the VolumeReports of one recovery. Each is fetched and decoded once, and what their snapshots have in common is kept once. */
import type { Pause } from '../../../common/pause.ts'
import { refOf, type ObjectMeta } from '../../../crds/types/resource.ts'
import { isBlank, type VolumeContents } from '../../../crds/types/volume-contents.ts'
import { decodeVolumeReport, reportOfPage } from '../../../crds/types/volume-report.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { SnapshotPool } from '../../planner/rebuild/snapshot-pool.ts'

export interface ListedPage {
  readonly metadata: ObjectMeta
}

interface Report {
  readonly brokerId: number
  readonly volume: VolumeContents
}

export class ReportReader {
  readonly recoveryId: string
  readonly #store: ResourceStore
  readonly #pool = new SnapshotPool()
  /** By the UIDs of its pages. Undefined: a page is missing or damaged, or the report is for another recovery. */
  readonly #reports = new Map<string, Report | undefined>()

  constructor(store: ResourceStore, recoveryId: string) {
    this.#store = store
    this.recoveryId = recoveryId
  }

  /**
   * By broker id: the latest report whose pages are all present and intact. Of a blank volume's reports, the one that says most
   * about the backup counts, since creation times are whole seconds and a repeated report keeps its first. Errors: StoreError.
   */
  async volumes(
    listed: readonly ListedPage[],
    restoreFrom: string | undefined,
    pause: Pause,
  ): Promise<Map<number, VolumeContents>> {
    const rank = ({ backup }: VolumeContents): number =>
      backup === undefined ? 0 : 'clusterId' in backup && backup.clusterId === restoreFrom ? 2 : 1
    const oldestFirst = listed.toSorted(
      (a, b) => Date.parse(a.metadata.creationTimestamp) - Date.parse(b.metadata.creationTimestamp),
    )
    const volumes = new Map<number, VolumeContents>()
    for (const pages of Map.groupBy(oldestFirst, ({ metadata }) => reportOfPage(metadata.name)).values()) {
      const key = pages.map(({ metadata }) => metadata.uid).join()
      if (!this.#reports.has(key)) this.#reports.set(key, await this.#read(pages, pause))
      const report = this.#reports.get(key)
      if (report === undefined) continue
      const { brokerId, volume } = report
      const earlier = volumes.get(brokerId)
      if (earlier === undefined || !isBlank(volume) || rank(volume) >= rank(earlier)) volumes.set(brokerId, volume)
    }
    return volumes
  }

  async #read(listed: readonly ListedPage[], pause: Pause): Promise<Report | undefined> {
    const found = await Promise.all(listed.map((page) => this.#store.get('VolumeReport', refOf(page))))
    const pages = found.flatMap((page) => page?.spec ?? [])
    const volume = await decodeVolumeReport(this.recoveryId, pages, pause)
    if (volume === undefined || pages[0] === undefined) return undefined
    return { brokerId: pages[0].brokerId, volume: await this.#pool.share(volume, pause) }
  }
}
