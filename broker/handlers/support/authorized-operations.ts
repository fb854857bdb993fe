/**
 * The bit fields of operations that a client may do (KIP-430). These are the sets that Kafka gives without an
 * authorizer; each API's rule narrows them.
 */
import { ErrorCode } from '../../protocol/error-codes.ts'

const READ = 3
const WRITE = 4
const CREATE = 5
const DELETE = 6
const ALTER = 7
const DESCRIBE = 8
const CLUSTER_ACTION = 9
const DESCRIBE_CONFIGS = 10
const ALTER_CONFIGS = 11
const IDEMPOTENT_WRITE = 12

const bits = (...operations: number[]): number => operations.reduce((set, operation) => set | (1 << operation), 0)

export const ALL_TOPIC_OPERATIONS = bits(READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS)
export const ALL_CLUSTER_OPERATIONS = bits(
  CREATE,
  ALTER,
  DESCRIBE,
  CLUSTER_ACTION,
  DESCRIBE_CONFIGS,
  ALTER_CONFIGS,
  IDEMPOTENT_WRITE,
)
const ALL_GROUP_OPERATIONS = bits(READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS)
/** The client did not ask. */
export const OPERATIONS_NOT_REQUESTED = -2147483648

/** Adds the field to each group that was described without an error. */
export function withGroupOperations<Group extends { readonly errorCode?: number | undefined }>(
  groups: readonly Group[],
  isRequested: boolean,
): Group[] {
  const authorizedOperations = isRequested ? ALL_GROUP_OPERATIONS : OPERATIONS_NOT_REQUESTED
  return groups.map((group) =>
    (group.errorCode ?? ErrorCode.NONE) === ErrorCode.NONE ? { ...group, authorizedOperations } : group,
  )
}
