/** What a volume knows of the bucket's lease. An older copy of the volume knows too little (docs/design/tiered-storage.md, B9). */
import { isNoSpace, type Disk } from '../../../common/disk.ts'
import { ObjectStoreError } from '../../storage/remote/object-store.ts'
import { decodeDocument, encodeDocument } from '../../storage/remote/document.ts'
import type { OwnerLease } from './owner.ts'

export type KnownTerm = Pick<OwnerLease, 'term' | 'renewals'>

export interface KnownLease {
  readonly timeline: string
  /** Those that the broker has joined or tried to begin, newest first, perhaps in several buckets. Empty once it has seen a rival. */
  readonly terms: readonly KnownTerm[]
}

const LEASE_FILE = 'ottla-bucket-lease'
/** A broker rewrites the file after so many renewals. */
export const RENEWALS_PER_WRITE = 30

/** Undefined if the file is missing or damaged, or from before a recovery. */
export async function readLeaseFile(disk: Disk, folder: string, timeline: string): Promise<KnownLease | undefined> {
  const content = await disk.readFile(`${folder}/${LEASE_FILE}`)
  try {
    const known = content && (decodeDocument(content, LEASE_FILE) as KnownLease)
    return known?.timeline === timeline ? known : undefined
  } catch (error) {
    if (error instanceof ObjectStoreError) return undefined
    throw error
  }
}

export async function writeLeaseFile(disk: Disk, folder: string, known: KnownLease): Promise<void> {
  try {
    await disk.replaceFile(`${folder}/${LEASE_FILE}`, encodeDocument(known))
  } catch (error) {
    if (!isNoSpace(error)) throw error
    // Uploads are what frees space, and an outdated file would fence the next start.
    await disk.remove(`${folder}/${LEASE_FILE}`)
    await disk.syncFolder(folder)
  }
}

/** Whether the lease has gone on without this volume. */
export function isOutdated(known: KnownLease | undefined, lease: KnownTerm): boolean {
  return known !== undefined && renewalsSince(known, lease) > 2 * RENEWALS_PER_WRITE
}

export function renewalsSince(known: KnownLease | undefined, { term, renewals }: KnownTerm): number {
  return renewals - (known?.terms.find((each) => each.term === term)?.renewals ?? -Infinity)
}
