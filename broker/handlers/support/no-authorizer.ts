import { ErrorCode } from '../../protocol/error-codes.ts'

/** The result of every ACL operation. MirrorMaker 2 skips its ACL sync on this error, and on no other. */
export const NO_AUTHORIZER = {
  errorCode: ErrorCode.SECURITY_DISABLED,
  errorMessage: 'ACLs are not supported: the broker has no authorizer.',
} as const
