import { ErrorCode } from '../../protocol/error-codes.ts'

/** The first versions of an API that know PRODUCER_FENCED (KIP-588) and TRANSACTION_ABORTABLE (KIP-890). */
export interface ErrorVersions {
  readonly fenced?: number
  readonly abortable?: number
}

/** Replaces an error that the request's version predates. */
export function errorForVersion(
  errorCode: ErrorCode,
  apiVersion: number,
  { fenced = Infinity, abortable = Infinity }: ErrorVersions,
): ErrorCode {
  if (errorCode === ErrorCode.PRODUCER_FENCED && apiVersion < fenced) return ErrorCode.INVALID_PRODUCER_EPOCH
  if (errorCode === ErrorCode.TRANSACTION_ABORTABLE && apiVersion < abortable) return ErrorCode.INVALID_TXN_STATE
  return errorCode
}
