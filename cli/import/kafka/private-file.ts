import { lstatSync } from 'node:fs'
import { asError } from '../../../common/as-error.ts'
import { UsageError } from '../../shared/errors.ts'
import { replaceFile } from '../../shared/replace-file.ts'

/** Only the owner can read it, whatever the mode of a file that it replaces. Errors: UsageError. */
export async function writePrivateFile(path: string, text: string): Promise<void> {
  try {
    if (lstatSync(path, { throwIfNoEntry: false })?.isFile() === false) throw new Error('it is not a regular file')
    await replaceFile(path, text)
  } catch (error) {
    throw new UsageError(`cannot write ${path}: ${asError(error).message}`, { cause: error })
  }
}
