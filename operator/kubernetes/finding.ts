import type { Condition } from '../../crds/types/resource.ts'

/** What a condition is to say. */
export type Finding = Pick<Condition, 'status' | 'reason' | 'message'>
