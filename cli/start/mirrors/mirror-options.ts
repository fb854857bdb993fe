/** `mirrors` and `mirrorHosts` of the config file: the specs of Mirrors, with files in place of a Secret. */
import { MIRROR_HOST_PATTERN } from '../../../crds/rules/mirror-hosts.ts'
import { HOST_AND_PORT, mirrorSchema } from '../../../crds/schemas/mirror.ts'
import { mirrorHosts } from '../../../crds/schemas/mirror-hosts.ts'
import { object, optional, text } from '../../../crds/schemas/schema.ts'
import type { MirrorSource, MirrorSpec } from '../../../crds/types/mirror.ts'
import { UsageError } from '../../shared/errors.ts'
import { checked, nonEmpty } from '../../shared/security-options.ts'
import { isMap, scalar } from '../../shared/yaml-file.ts'
import type { MirrorKeys } from '../settings.ts'

const MAX_MIRRORS = 32

export interface SourceFiles {
  readonly caFile?: string
  readonly username?: string
  readonly passwordFile?: string
  readonly certFile?: string
  readonly keyFile?: string
}

export interface ConfiguredMirror {
  readonly name: string
  readonly spec: MirrorSpec
  readonly files: SourceFiles
}

export interface MirrorOptions {
  readonly mirrors: readonly ConfiguredMirror[]
  /** Absent: all. */
  readonly hosts?: readonly string[]
}

const mirrorName = text(undefined, { pattern: /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/, maxSize: 63 })
const sourceFiles = object<SourceFiles>('', {
  caFile: optional(nonEmpty),
  username: optional(nonEmpty),
  passwordFile: optional(nonEmpty),
  certFile: optional(nonEmpty),
  keyFile: optional(nonEmpty),
})

/** Errors: {@link UsageError}. */
export function parseMirrorOptions({ path, mirrors: given, mirrorHosts: hosts }: MirrorKeys): MirrorOptions {
  // `mirrors:` is left without a value when its last item is removed.
  const items = given ?? []
  if (!Array.isArray(items) || items.length > MAX_MIRRORS) {
    throw new UsageError(`${path}: mirrors must be a list of at most ${MAX_MIRRORS} mirrors`)
  }
  const mirrors = items.map((item, index) => parseMirror(item, `${path}: mirrors[${index}]`))
  const repeated = mirrors.find(({ name }, index) => mirrors.findIndex((each) => each.name === name) !== index)
  if (repeated) throw new UsageError(`${path}: two mirrors have the name ${repeated.name}`)
  return { mirrors, ...(hosts !== undefined && { hosts: parseHosts(hosts, `${path}: mirrorHosts`) }) }
}

function parseHosts(value: unknown, at: string): readonly string[] {
  const wrong = Array.isArray(value) ? value.findIndex((each) => !MIRROR_HOST_PATTERN.test(String(each))) : -1
  if (wrong < 0) return checked(mirrorHosts, value, at)
  throw new UsageError(`${at}[${wrong}] must be HOST:PORT in lower case, like b-*.example.com:9093 or 10.0.0.0/24:*`)
}

function parseMirror(item: unknown, at: string): ConfiguredMirror {
  if (!isMap(item) || !isMap(item['source'])) throw new UsageError(`${at} must be a map with name, source and topics`)
  const { name, config, ...rest } = item
  const { caFile, username, passwordFile, certFile, keyFile, ...source } = item['source']
  if (name === undefined) throw new UsageError(`${at}.name is missing`)
  if ('secretName' in source || 'password' in source) {
    throw new UsageError(`${at}.source takes its secrets from files: caFile, passwordFile, certFile and keyFile`)
  }
  const servers = source['bootstrapServers']
  if (Array.isArray(servers) && !servers.every((each) => HOST_AND_PORT.test(String(each)))) {
    throw new UsageError(`${at}.source.bootstrapServers must each be HOST:PORT, like kafka.example.com:9093`)
  }
  const configs = isMap(config)
    ? Object.fromEntries(Object.entries(config).map(([key, value]) => [key, scalar(at, key, value)]))
    : config
  const spec = checked(mirrorSchema.spec, { ...rest, source, config: configs }, at)
  const files = checked(sourceFiles, { caFile, username, passwordFile, certFile, keyFile }, `${at}.source`)
  const problem = filesProblem(spec.source, files)
  if (problem !== undefined) throw new UsageError(`${at}.source: ${problem}`)
  return { name: checked(mirrorName, name, `${at}.name`), spec, files }
}

function filesProblem({ tls = true, authentication = 'None' }: MirrorSource, files: SourceFiles): string | undefined {
  const { caFile, username, passwordFile, certFile, keyFile } = files
  const isSasl = authentication !== 'None' && authentication !== 'TLS'
  if (isSasl && !(username && passwordFile)) return `authentication ${authentication} needs username and passwordFile`
  if (!isSasl && (username ?? passwordFile)) return 'username and passwordFile need authentication PLAIN or SCRAM'
  if ((authentication === 'TLS' || (certFile ?? keyFile)) && !(certFile && keyFile))
    return 'a client certificate needs both certFile and keyFile'
  if (authentication === 'None' && certFile) return 'certFile needs authentication TLS, PLAIN or SCRAM'
  return !tls && (caFile ?? certFile) ? 'caFile and certFile need tls' : undefined
}
