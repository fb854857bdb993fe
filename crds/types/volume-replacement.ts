export const REPLACEMENT_CAUSES = ['StorageClass', 'NodeLost'] as const
export const REPLACEMENT_STEPS = ['Stopping', 'Copying', 'Reverting', 'Reattaching', 'Failed'] as const

/** The operator's record of the one volume that it replaces. */
export interface VolumeReplacement {
  readonly brokerId: number
  readonly cause: (typeof REPLACEMENT_CAUSES)[number]
  readonly step: (typeof REPLACEMENT_STEPS)[number]
  /** When the step began. RFC 3339, UTC. */
  readonly since: string
  /** Of the Cluster when the replacement began. After a failure, only another one tries again. */
  readonly generation: number
  /** Why it is taken back. */
  readonly failure?: string
  readonly former: FormerVolume
}

export interface FormerVolume {
  readonly claimUid: string
  readonly volumeName: string
  readonly storageClassName: string
  readonly size: string
  readonly reclaimPolicy: string
  readonly directoryId: string
}
