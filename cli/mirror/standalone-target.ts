/** The Mirrors of `ottla start`: the HTTP API has their status, and the config file owns their spec. */
import { open, type FileHandle } from 'node:fs/promises'
import { isMap, isSeq, parseDocument, Scalar, YAMLSeq } from 'yaml'
import type { MirrorsView } from '../../broker/web/api/mirrors.ts'
import { asError } from '../../common/as-error.ts'
import { FileTooLargeError } from '../../common/read-limited.ts'
import { authority } from '../../crds/rules/authority.ts'
import { UsageError } from '../shared/errors.ts'
import type { WebClient } from '../shared/web-client.ts'
import { isMap as isRecord } from '../shared/yaml-file.ts'
import { DEFAULT_HTTP_PORT, hostOption, isWildcard, LOOPBACK } from '../start/addresses.ts'
import { MAX_FILE_BYTES, readConfigFile } from '../start/config-file.ts'
import { DEFAULTS } from '../start/security/options.ts'
import { MAX_PORT, Settings } from '../start/settings.ts'
import type { MirrorTarget, PromotionChanges } from './mirror-target.ts'

/** The first broker's web port, as for `--http`: the HTTPS one if the other has no API. Errors: UsageError. */
export async function webAddressIn(configPath: string): Promise<string> {
  const settings = new Settings()
  await readConfigFile(configPath, settings)
  const host = hostOption(settings) ?? LOOPBACK
  const security = settings.securityKeys?.security
  const isHttps = isRecord(security) && security['plaintext'] === 'Disabled'
  const port = isHttps
    ? (settings.integer('httpsPort', 1, MAX_PORT) ?? Number(security['httpsPort'] ?? DEFAULTS.httpsPort))
    : (settings.integer('httpPort', 1, MAX_PORT) ?? DEFAULT_HTTP_PORT)
  if (!port) settings.problems.push(`${configPath}: security.httpsPort names no port`)
  const [problem] = settings.problems
  if (problem !== undefined) throw new UsageError(`${problem}; correct the file, or pass --http`)
  return (isHttps ? 'https://' : '') + authority({ host: isWildcard(host) ? LOOPBACK : host, port })
}

export function standaloneTarget(client: WebClient, configPath: string | undefined): MirrorTarget {
  return {
    async read() {
      const { status, body } = await client.ask('GET', '/api/v1/mirrors')
      if (status !== 200 || !isMirrorsView(body)) throw client.refusal(status, body)
      return body
    },

    async changePromotions(name, changes) {
      if (configPath === undefined)
        throw new UsageError("pass --config with the config file of 'ottla start', or --namespace for Kubernetes")
      try {
        await using file = await open(configPath, 'r+')
        await rewrite(file, (text) => withPromotions(text, name, changes))
      } catch (error) {
        throw new UsageError(`${configPath} cannot be changed: ${asError(error).message}`, { cause: error })
      }
    },
  }
}

/** In place, because a rename would lose the owner, a symbolic link or a container's mount of the file. */
async function rewrite(file: FileHandle, edit: (text: string) => string): Promise<void> {
  if ((await file.stat()).size > MAX_FILE_BYTES) throw new FileTooLargeError(MAX_FILE_BYTES)
  const before = await file.readFile()
  const after = Buffer.from(edit(new TextDecoder('utf-8', { fatal: true }).decode(before)))
  if (after.length > MAX_FILE_BYTES)
    throw new Error(`with the promotion, ${new FileTooLargeError(MAX_FILE_BYTES).message}`)
  // Line ends are valid after either text. They claim the space first, so that a full disk leaves the old text whole.
  const padded = Buffer.alloc(Math.max(before.length, after.length), '\n')
  await writeAll(file, padded.subarray(before.length), before.length)
  after.copy(padded)
  await writeAll(file, padded, 0)
  await file.truncate(after.length)
  await file.sync()
}

async function writeAll(file: FileHandle, bytes: Buffer, position: number): Promise<void> {
  for (let done = 0; done < bytes.length;)
    done += (await file.write(bytes, done, bytes.length - done, position + done)).bytesWritten
}

/** Keeps comments, and every other value as it is written. Its errors quote nothing, because the file may hold passwords. */
export function withPromotions(text: string, name: string, changes: PromotionChanges): string {
  const document = parseDocument(text, { schema: 'failsafe' })
  if (document.errors[0]) throw new Error(`it is not valid YAML at line ${document.errors[0].linePos?.[0].line ?? 1}`)
  const mirrors = document.get('mirrors')
  const mirror = isSeq(mirrors) ? mirrors.items.find((each) => isMap(each) && each.get('name') === name) : undefined
  if (!isMap(mirror)) throw new Error(`its 'mirrors' has no entry named '${name}'`)
  const written = mirror.get('promote')
  const promote = ['', 'null', '~', undefined].some((none) => none === written) ? new YAMLSeq() : written
  if (!isSeq(promote) || promote.anchor !== undefined || !promote.items.every((each) => isMap(each)))
    throw new Error("'promote' is not a plain list: edit it by hand")
  promote.items = promote.items.filter((each) => !changes.has(String(each.get('topic'))))
  for (const promotion of changes.values()) {
    if (promotion === null) continue
    // A topic may be named 007 or true.
    const topic = Object.assign(new Scalar(promotion.topic), { type: Scalar.QUOTE_SINGLE })
    const { mode, offsetGap, quietSeconds } = promotion
    const entry = { topic, mode, offsetGap: offsetGap?.toString(), quietSeconds: quietSeconds?.toString() }
    promote.add(document.createNode(entry, { flow: true }))
  }
  if (promote.items.length > 0) mirror.set('promote', promote)
  else mirror.delete('promote')
  return document.toString({ lineWidth: 0 })
}

function isMirrorsView(body: unknown): body is MirrorsView {
  return Array.isArray((body as Partial<MirrorsView> | null | undefined)?.mirrors)
}
