/** What ends a start, as the user is told. */
import { isNoSpace } from '../../common/disk.ts'
import { JournalCorruptError } from '../../store/local/journal.ts'
import { SecuritySettingsError } from '../../broker/security/settings-error.ts'
import { DataDirError } from '../../broker/storage/log-dir.ts'
import { UsageError } from './errors.ts'

/** Errors that the user can mend, as one sentence. */
export function asUsageError(error: unknown, { host, dataDir }: { host: string; dataDir: string }): unknown {
  // First: also the stores and the data dirs wrap it.
  if (isNoSpace(error))
    return new UsageError(
      `there is no space left on the disk of the data directory ${dataDir}: free some and start again`,
      {
        cause: error,
      },
    )
  if (error instanceof DataDirError || error instanceof SecuritySettingsError || error instanceof JournalCorruptError)
    return new UsageError(error.message, { cause: error })
  const { code, port, path, message } = error as { code?: string; port?: number; path?: string; message?: string }
  // A listener may have a host of its own.
  const { hostname = host, address = hostname } = error as { hostname?: string; address?: string }
  switch (code) {
    case 'EADDRINUSE':
      return new UsageError(
        `port ${port ?? '?'} on ${address} is in use; choose another with --port, --http-port, listeners or security.httpsPort`,
        {
          cause: error,
        },
      )
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
      return new UsageError(
        `this machine has no address '${address}' to listen on; choose another with --host or listeners`,
        {
          cause: error,
        },
      )
    case 'EACCES':
      return new UsageError(
        port === undefined ? `no permission for ${path ?? dataDir}` : `no permission to listen on port ${port}`,
        { cause: error },
      )
    case 'ERR_SQLITE_ERROR':
    case 'ENOENT':
    case 'ENOTDIR':
    case 'EEXIST':
    case 'EROFS':
      return new UsageError(`the data directory ${dataDir} can't be used: ${message ?? code}`, { cause: error })
    default:
      return error
  }
}
