import { SecuritySettingsError } from '../../../broker/security/settings-error.ts'
import { asError } from '../../../common/as-error.ts'
import { readLimited } from '../../../common/read-limited.ts'
import { decodeText } from '../decode-text.ts'

/** Errors: {@link SecuritySettingsError}. */
export async function readBytes(path: string): Promise<Buffer> {
  try {
    return await readLimited(path)
  } catch (error) {
    throw new SecuritySettingsError(`cannot read ${path}: ${asError(error).message}`, { cause: error })
  }
}

/** Errors: {@link SecuritySettingsError}. */
export async function readText(path: string): Promise<string> {
  const bytes = await readBytes(path)
  try {
    return decodeText(bytes, { fatal: true })
  } catch (error) {
    throw new SecuritySettingsError(`${path} is not UTF-8; save it as UTF-8`, { cause: error })
  }
}
