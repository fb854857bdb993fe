/** The backup file: JSON with a format name, a version and a checksum of its content. `-` names standard input or output. */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { lstat, readFile } from 'node:fs/promises'
import { asError } from '../../common/as-error.ts'
import { canonicalText } from '../../operator/resources/hash.ts'
import { decodeText } from '../shared/decode-text.ts'
import { CommandFailure, UsageError } from '../shared/errors.ts'
import { replaceFile } from '../shared/replace-file.ts'
import { isMap } from '../shared/yaml-file.ts'
import { SAVED_KINDS, type SavedObject } from './saved-object.ts'

export interface Backup {
  /** RFC 3339. */
  readonly createdAt: string
  readonly objects: readonly SavedObject[]
  /** YAML. Only a backup in the bucket has this and the next. Its encryption detects damage to them, and the checksum does not. */
  readonly helmValues?: string | undefined
  /** The Secrets and namespaces that could not be saved, as `Kind name`. */
  readonly missing?: readonly string[]
}

const FORMAT = 'ottla-backup'
const VERSION = 1
const NEW_BACKUP = 'the new backup'
export const MAX_BACKUP_MIB = 256
const MAX_BYTES = MAX_BACKUP_MIB * 2 ** 20
/** Leaves room for the header. */
export const MAX_OBJECTS_BYTES = MAX_BYTES - 1024

/** One object per line. Errors: UsageError. */
export function formatBackup({ createdAt, objects, helmValues, missing }: Backup): string {
  const sha256 = checksum(createdAt, objects)
  const header = JSON.stringify({ format: FORMAT, version: VERSION, createdAt, sha256, helmValues, missing })
  const text = `${header.slice(0, -1)},"objects":[\n${objects.map((each) => JSON.stringify(each)).join(',\n')}\n]}\n`
  if (Buffer.byteLength(text) <= MAX_BYTES) return text
  throw new UsageError(`the backup exceeds ${MAX_BACKUP_MIB} MiB. Back up one Cluster at a time, with --namespace`)
}

/** `source`: for messages, which never quote the content. Errors: UsageError. */
export function parseBackup(source: string, bytes: Buffer): Backup {
  const refuse = (problem: string): never => {
    throw new UsageError(`${source} ${problem}. Nothing was changed`)
  }
  const text = decodeText(bytes)
  const notBackup = "is not a file of 'ottla backup'. If it is compressed or encrypted, unpack it first"
  let file: unknown
  try {
    file = JSON.parse(text)
  } catch {
    return refuse(
      text.trim() === ''
        ? 'is empty'
        : text.includes(`"${FORMAT}"`)
          ? 'is truncated or damaged. Use another copy'
          : notBackup,
    )
  }
  if (!isMap(file) || file['format'] !== FORMAT) return refuse(notBackup)
  const { version, createdAt, sha256, objects, helmValues, missing } = file
  if (typeof version === 'number' && version > VERSION) {
    return refuse(`has format version ${version}, and this release reads version ${VERSION}. Use a newer ottla`)
  }
  if (
    version !== VERSION ||
    typeof createdAt !== 'string' ||
    !Array.isArray(objects) ||
    !objects.every((each) => isSavedObject(each) || isSecretList(each))
  ) {
    return refuse('is damaged: a field is missing or malformed. Use another copy')
  }
  if (!hasChecksum(createdAt, objects, sha256))
    return refuse('was damaged or edited: its checksum does not match. Use an unedited copy')
  return {
    createdAt,
    objects: objects.filter(isSavedObject),
    ...(typeof helmValues === 'string' && { helmValues }),
    ...(Array.isArray(missing) && { missing: missing.filter((each) => typeof each === 'string') }),
  }
}

/** Errors: UsageError. */
export async function readBackup(path: string): Promise<Backup> {
  return parseBackup(sourceName(path), await readInput(path, 'a backup', MAX_BACKUP_MIB))
}

/** A key file, or Helm values. Errors: UsageError. */
export async function readText(path: string): Promise<string> {
  return decodeText(await readInput(path, 'such a file', 1))
}

export function sourceName(path: string): string {
  return path === '-' ? 'standard input' : path
}

async function readInput(path: string, what: string, maxMib: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let size = 0
  try {
    for await (const chunk of (path === '-' ? process.stdin : createReadStream(path)) as AsyncIterable<Buffer>) {
      size += chunk.length
      if (size > maxMib * 2 ** 20) throw new Error(`${what} has at most ${maxMib} MiB`)
      chunks.push(chunk)
    }
  } catch (error) {
    throw new UsageError(`cannot read ${sourceName(path)}: ${asError(error).message}`, { cause: error })
  }
  return Buffer.concat(chunks)
}

/** A backup that is taken after an accident must not replace the one from before it unasked. Errors: UsageError. */
export async function checkTarget(path: string, mayOverwrite: boolean): Promise<void> {
  // Any other failure comes up again when the file is written.
  const existing = path === '-' ? undefined : await lstat(path).catch(() => undefined)
  if (existing === undefined) return
  if (!existing.isFile()) throw new UsageError(`${path} is not a regular file. For standard output, use -`)
  if (!mayOverwrite) throw new UsageError(`${path} exists. Choose another name, or pass --overwrite`)
}

/** The objects of the backup that a new one would replace. */
export async function readFormer(path: string): Promise<readonly SavedObject[]> {
  // Without a readable backup there is nothing to lose.
  const former = path === '-' ? undefined : await readBackup(path).catch(() => undefined)
  return former?.objects ?? []
}

/** The file appears only once a restore is known to accept it, and only its owner can read it. Errors: UsageError, CommandFailure. */
export async function writeBackup(path: string, backup: Backup): Promise<void> {
  const text = formatBackup(backup)
  try {
    if (path === '-') parseBackup(NEW_BACKUP, Buffer.from(text))
    const verify = async (written: string): Promise<unknown> => parseBackup(NEW_BACKUP, await readFile(written))
    await (path === '-' ? writeOutput(text) : replaceFile(path, text, { verify }))
  } catch (error) {
    throw new CommandFailure(`cannot write ${path}: ${asError(error).message}`, { cause: error })
  }
}

function writeOutput(text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.once('error', reject).write(text, (error) => (error ? reject(error) : resolve()))
  })
}

/** Independent of white space and the order of fields. */
function checksum(createdAt: string, objects: readonly unknown[]): string {
  return createHash('sha256')
    .update(canonicalText([createdAt, objects]))
    .digest('hex')
}

function hasChecksum(createdAt: string, objects: readonly unknown[], expected: unknown): boolean {
  try {
    return checksum(createdAt, objects) === expected
  } catch (error) {
    // Nested too deeply to have been written by this command.
    if (error instanceof RangeError) return false
    throw error
  }
}

/** 0.3.0 saved one where a pod template named the Secret `.`. The rest of such a file is sound. */
function isSecretList(value: unknown): boolean {
  return isMap(value) && value['kind'] === 'SecretList'
}

function isSavedObject(value: unknown): value is SavedObject {
  if (!isMap(value) || !SAVED_KINDS.some((kind) => kind === value['kind'])) return false
  return isMap(value['metadata']) && typeof value['metadata']['name'] === 'string'
}
