import type { Struct } from './edge-values.ts'
import type { Session } from './session.ts'

export interface Scenario {
  readonly api: string
  readonly variant?: string
  /** `id` is unique to the test case, for groups, transactions and topics that the request changes. */
  readonly request: (session: Session, id: string) => Struct | Promise<Struct>
  /** Reads back what the request changed. */
  readonly effect?: (session: Session, id: string) => Promise<unknown>
  /** Limits the mutations to those whose name matches. */
  readonly only?: RegExp
}

export const NO_MUTATIONS = /^$/
