/** Compares responses, apart from what two Kafka clusters would not share either, and the wording of messages. */
import { errorInfo } from '../../broker/protocol/error-codes.ts'
import { ZERO_UUID } from '../../broker/protocol/wire/uuid.ts'
import type { Struct } from './edge-values.ts'
import { valuesOf } from './session.ts'

const PROSE = /errorMessage$|^(documentation|statusDetail)$/i
/** Compared only as set or unset. */
const GENERATED =
  /^(clusterId|topicId|sessionId|producerId|logDir|totalBytes|usableBytes|transactionStartTimeMs|finalizedFeaturesEpoch|endpointInformationEpoch)$/
const UNSET: readonly unknown[] = [null, '', -1, 0, ZERO_UUID]
const MEMBER_UUID = /[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$|[\w-]{22}$/
/** Lists whose elements are matched by this field. */
const KEYED: Readonly<Record<string, string>> = {
  configs: 'name',
  apiKeys: 'apiKey',
  supportedFeatures: 'name',
  finalizedFeatures: 'name',
}

/** Returns JSON data. Lists are sorted, because Kafka builds many from hash maps. */
export function normalize(value: unknown, port: number, key = ''): unknown {
  if (GENERATED.test(key) && !UNSET.includes(value)) return 'set'
  if (key === 'port' && value === port) return 'own'
  if (/^(memberId|leader)$/.test(key) && typeof value === 'string') return value.replace(MEMBER_UUID, 'uuid')
  if (typeof value === 'bigint') return String(value)
  if (Buffer.isBuffer(value)) return value.toString('hex')
  if (Array.isArray(value)) {
    const elements = value.map((element) => normalize(element, port))
    const by = KEYED[key]
    if (by !== undefined)
      return Object.fromEntries(elements.map((element) => [String((element as Struct)[by]), element]))
    return elements.sort((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)))
  }
  if (!isObject(value)) return value
  const fields = Object.entries(value).filter(([name]) => !PROSE.test(name))
  return Object.fromEntries(fields.map(([name, field]) => [name, normalize(field, port, name)]))
}

/** One `path: ottla != kafka` per difference. If error codes differ, the other fields are not reported. */
export function differences(ottla: unknown, kafka: unknown): string[] {
  const [ours, theirs] = [errorsOf(ottla), errorsOf(kafka)]
  return ours === theirs ? fieldDifferences(ottla, kafka, '') : [`error: ${ours} != ${theirs}`]
}

export function errorsOf(response: unknown): string {
  const codes = valuesOf(response, /errorCode$/i).filter((code) => code !== 0)
  const names = codes.map((code) => (typeof code === 'number' ? errorInfo(code).name : String(code)))
  return [...new Set(names)].sort().join() || 'NONE'
}

function fieldDifferences(ottla: unknown, kafka: unknown, path: string): string[] {
  if (Array.isArray(ottla) && Array.isArray(kafka)) {
    if (ottla.length !== kafka.length) return [`${path}length: ${ottla.length} != ${kafka.length}`]
    return ottla.flatMap((element, i) => fieldDifferences(element, kafka[i], path))
  }
  if (isObject(ottla) && isObject(kafka)) {
    return Object.keys({ ...ottla, ...kafka }).flatMap((key) =>
      fieldDifferences(ottla[key], kafka[key], `${path}${key}.`),
    )
  }
  return ottla === kafka ? [] : [`${path.slice(0, -1)}: ${show(ottla)} != ${show(kafka)}`]
}

function show(value: unknown): string {
  return value === undefined ? 'absent' : JSON.stringify(value)
}

function isObject(value: unknown): value is Struct {
  return typeof value === 'object' && value !== null
}
