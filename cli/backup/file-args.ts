/** The form of the arguments of `ottla backup` and `ottla restore`: a FILE, or else the options for a bucket. */
import type { Arguments, Options } from '../shared/arguments.ts'

/** Undefined for a bucket. Errors: UsageError. */
export function fileOperand(args: Arguments, fileOptions: Options, bucketOptions: Options): string | undefined {
  const [path] = args.operands
  const [ofFile, ofBucket] = [fileOptions, bucketOptions].map((options) => Object.keys(args.values(options))[0])
  if (ofBucket === undefined && path === undefined) throw args.error('expected one FILE')
  if (ofBucket !== undefined && (path ?? ofFile) !== undefined)
    throw args.error(`--${ofBucket} is for a bucket, and cannot be combined with ${ofFile ? `--${ofFile}` : 'a FILE'}`)
  return path
}
