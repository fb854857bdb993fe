/** The member on whose behalf a share partition's pending dead letters are written: what its ACLs are checked against. */
import { FIRST_PRIVATE_TAG, string, struct, type DecodedFields } from '../schema.ts'

const fields = {
  user: string('0+'),
  alias: string('0+', { nullable: true, default: null }),
  remoteAddress: string('0+'),
  listener: string('0+'),
}

export const deadLetterWriter = struct('0+', fields, {
  tag: FIRST_PRIVATE_TAG,
  nullable: true,
  default: null,
  about: 'Null without security or pending dead letters, and from 0.3.0.',
})
export type DeadLetterWriter = DecodedFields<typeof fields>
