/**
 * Schemas and their subjects by id, cached. An id is unique only within a context of the registry, so a lookup also names the
 * subject that the schema is expected under. Any binary data that starts with a zero looks like a schema id, so failures
 * are cached too, and lookups are limited per request and per second.
 *
 * A request waits only briefly for the registry, and hardly at all after an outage. A lookup that it gives up on still
 * fills the cache. During an outage, what was known stays in use.
 */
import { hash } from 'node:crypto'
import type { Clock } from '../../../common/clock.ts'
import type { Timers } from '../../../common/timers.ts'
import { TokenBucket } from '../../../common/token-bucket.ts'
import { within } from '../../../common/within.ts'
import { ExpiringCache } from './expiring-cache.ts'
import { MAX_RESPONSE_BYTES, RegistryError, SchemaNotFound, type Registry } from './registry-client.ts'
import type { Failure, Schema, SchemaFormat } from './schema.ts'

export interface StoredSchema {
  readonly schema: Schema
  /** A digest: a registry that was emptied gives old ids to new schemas. */
  readonly key: string
  readonly length: number
}

/** What one request may still spend on the registry: counted down. */
export interface LookupBudget {
  waitMs: number
  failures: number
}

export const lookupBudget = (): LookupBudget => ({ waitMs: 3000, failures: 10 })

const WAIT_AFTER_OUTAGE_MS = 250
const OUTAGE_MS = 5000
const FOUND_MS = 5 * 60_000
const FAILURE_MS = 60_000
const LOOKUPS_PER_SECOND = 10
const LOOKUP_BURST = 200
const MAX_CACHED_LENGTH = 4 * 1024 * 1024
const ENTRY_OVERHEAD = 500
const MAX_REFERENCES = 100
const MAX_REFERENCE_DEPTH = 20

const TOO_MANY: Failure = { error: 'Too many schema ids were looked up at once' }
const FORMATS = new Map<unknown, SchemaFormat>([
  ['AVRO', 'avro'],
  ['PROTOBUF', 'protobuf'],
  ['JSON', 'json'],
])

interface Subjects {
  readonly subjects: readonly string[]
  readonly length: number
}

export class SchemaStore {
  readonly #registry: Registry
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #cache: ExpiringCache<object>
  readonly #pending = new Map<string, Promise<object>>()
  readonly #rate = new TokenBucket()
  /** Until the registry answers again. */
  #outage: (Failure & { readonly retryMs: number }) | undefined

  constructor(registry: Registry, clock: Clock, timers: Timers) {
    this.#registry = registry
    this.#clock = clock
    this.#timers = timers
    this.#cache = new ExpiringCache(clock, MAX_CACHED_LENGTH)
  }

  schema(id: number, subject: string | undefined, budget: LookupBudget): Promise<StoredSchema | Failure> {
    return this.#lookUp(`schema ${id} ${subject ?? ''}`, FOUND_MS, budget, () =>
      fetchSchema(this.#registry, id, subject),
    )
  }

  /** Kept as briefly as a failure, as an id gains subjects. */
  subjects(id: number, subject: string | undefined, budget: LookupBudget): Promise<Subjects | Failure> {
    return this.#lookUp(`subjects ${id} ${subject ?? ''}`, FAILURE_MS, budget, async () => {
      const versions = await getById(this.#registry, [String(id), 'versions'], subject)
      const subjects = [...new Set(listOf(versions).map((version) => stringOf(version, 'subject')))]
      return { subjects, length: subjects.join().length }
    })
  }

  async #lookUp<Value extends { readonly length: number }>(
    key: string,
    lifetimeMs: number,
    budget: LookupBudget,
    fetch: () => Promise<Value>,
  ): Promise<Value | Failure> {
    const known = this.#cache.last(key) as Value | Failure | undefined
    if (known !== undefined && this.#cache.has(key)) return known
    const startMs = this.#clock.monotonicMs()
    const slow = (): Failure => ({ error: this.#outage?.error ?? 'The schema registry has not answered yet' })
    if (budget.waitMs <= 0 || startMs < (this.#outage?.retryMs ?? -Infinity)) return known ?? slow()
    let pending = this.#pending.get(key)
    if (pending === undefined) {
      if (budget.failures <= 0 || this.#rate.left(LOOKUPS_PER_SECOND, LOOKUP_BURST, startMs) < 1)
        return known ?? TOO_MANY
      this.#rate.take(1)
      pending = this.#fetch(key, lifetimeMs, fetch).finally(() => this.#pending.delete(key))
      this.#pending.set(key, pending)
    }
    const waitMs = Math.min(budget.waitMs, this.#outage === undefined ? Infinity : WAIT_AFTER_OUTAGE_MS)
    const found = (await within(this.#timers, waitMs, pending)) as Value | Failure | undefined
    budget.waitMs = found === undefined ? 0 : budget.waitMs - (this.#clock.monotonicMs() - startMs)
    if (found !== undefined && 'error' in found) budget.failures--
    return found ?? known ?? slow()
  }

  async #fetch(key: string, lifetimeMs: number, fetch: () => Promise<{ readonly length: number }>): Promise<object> {
    try {
      const value = await fetch()
      this.#outage = undefined
      this.#cache.set(key, value, lifetimeMs, ENTRY_OVERHEAD + key.length + value.length)
      return value
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      const failure = { error: error.message }
      this.#outage = error.isOutage ? { ...failure, retryMs: this.#clock.monotonicMs() + OUTAGE_MS } : undefined
      if (error.isOutage) return this.#cache.last(key) ?? failure
      this.#cache.set(key, failure, FAILURE_MS, ENTRY_OVERHEAD)
      return failure
    }
  }
}

/** The `:.CONTEXT:` that a subject starts with; empty in the default context. */
export function contextOf(subject: unknown): string {
  return (typeof subject === 'string' ? /^:\.[^:]*:/.exec(subject)?.[0] : undefined) ?? ''
}

/** Some registries take the subject for a filter, and a schema need not be registered under the expected one. */
async function getById(registry: Registry, path: readonly string[], subject: string | undefined): Promise<unknown> {
  try {
    return await registry.get(['schemas', 'ids', ...path], subject)
  } catch (error) {
    if (!(error instanceof SchemaNotFound) || subject === undefined || contextOf(subject) !== '') throw error
    return await registry.get(['schemas', 'ids', ...path])
  }
}

async function fetchSchema(registry: Registry, id: number, subject: string | undefined): Promise<StoredSchema> {
  const response = await getById(registry, [String(id)], subject)
  const text = stringOf(response, 'schema')
  const format = FORMATS.get(fieldOf(response, 'schemaType') ?? 'AVRO')
  if (format === undefined) throw new RegistryError('The schema is not Avro, Protobuf or JSON Schema')
  // JSON is readable without its schema.
  if (format === 'json') return { schema: { format, text: '', references: [] }, key: format, length: 0 }
  const references: Schema['references'][number][] = []
  const seen = new Set<string>()
  let length = text.length
  const follow = async (referrer: unknown, context: string, depth: number): Promise<void> => {
    for (const reference of listOf(fieldOf(referrer, 'references') ?? [])) {
      const name = stringOf(reference, 'name')
      const version = fieldOf(reference, 'version')
      if (seen.has(name)) continue
      if (seen.add(name).size > MAX_REFERENCES || depth > MAX_REFERENCE_DEPTH)
        throw new RegistryError(
          `The schema has more than ${MAX_REFERENCES} references, or more than ${MAX_REFERENCE_DEPTH} levels of them`,
        )
      if (!Number.isSafeInteger(version)) throw unexpected()
      const named = stringOf(reference, 'subject')
      const qualified = contextOf(named) === '' ? context + named : named
      const path = ['subjects', qualified, 'versions', version === -1 ? 'latest' : String(version)]
      const referred = await registry.get(path)
      const entry = { name, text: stringOf(referred, 'schema') }
      length += name.length + entry.text.length
      if (length > MAX_RESPONSE_BYTES)
        throw new RegistryError(`The schema and its references have more than ${MAX_RESPONSE_BYTES} characters`)
      await follow(referred, contextOf(qualified), depth + 1)
      references.push(entry)
    }
  }
  await follow(response, contextOf(fieldOf(response, 'subject') ?? subject), 1)
  const schema = { format, text, references }
  return { schema, key: hash('sha256', JSON.stringify(schema)), length }
}

function unexpected(): RegistryError {
  return new RegistryError("The schema registry's response is not that of the Confluent-compatible API")
}

function fieldOf(value: unknown, name: string): unknown {
  if (typeof value !== 'object' || value === null) throw unexpected()
  return (value as Record<string, unknown>)[name]
}

function stringOf(value: unknown, name: string): string {
  const field = fieldOf(value, name)
  if (typeof field !== 'string') throw unexpected()
  return field
}

function listOf(value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw unexpected()
  return value
}
