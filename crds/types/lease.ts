import type { Resource } from './resource.ts'

/**
 * Who runs as one broker, and when that process last proved its health. The fields are those of a Lease of
 * `coordination.k8s.io/v1`.
 *
 * Only the broker's processes write it: a renewal is a patch that tests `holderIdentity`, and another holder is the end of
 * the one before. What its age means, the operator decides by its own clock; no wall clock is compared.
 */
export interface LeaseSpec {
  /** The incarnation of the process; empty once it has stopped in order. */
  readonly holderIdentity: string
  /** Without a renewal for this long the holder counts as dead. */
  readonly leaseDurationSeconds: number
  /** RFC 3339, UTC; each renewal writes another one. */
  readonly renewTime: string
}

export type Lease = Resource<'Lease', LeaseSpec, never>

/**
 * The annotation by which a holder says that it runs, but does not renew since its health probe does not pass: a time, another
 * one with each mention. Gone with the next renewal.
 */
export const UNHEALTHY_ANNOTATION = 'ottla.dev/unhealthy'

/** `DIRECTORY_ID/NUMBER`: how far the holder's volume has got (docs/design/replication.md, R37). */
export const VOLUME_SEQUENCE_ANNOTATION = 'ottla.dev/volume-sequence'

/** What a Lease says once its holder has stopped in order. */
export const NO_HOLDER = ''

export function leaseName(brokerId: number): string {
  return `broker-${brokerId}`
}
