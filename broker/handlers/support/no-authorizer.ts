import { ErrorCode } from '../../protocol/error-codes.ts'

/** The result of ACL and credential operations without security. MirrorMaker 2 skips its ACL sync on this error, and on no other. */
export const NO_AUTHORIZER = {
  errorCode: ErrorCode.SECURITY_DISABLED,
  errorMessage: 'Security is not configured: the broker has no authorizer.',
} as const
