/** A field of a resource to import. Reads are tracked, so whatever no converter reads is reported instead of silently dropped. */
import { UsageError } from '../shared/errors.ts'
import { isMap } from '../shared/yaml-file.ts'
import { INCOMPLETE, WIDER, type Verdict } from './verdict.ts'

export class SourceField {
  readonly #value: unknown
  readonly #origin: string
  readonly #path: string
  readonly #children = new Map<string, SourceField>()
  readonly #notes = new Set<string>()
  readonly #marks = new Set<keyof Verdict>()
  #isHandled = false

  /** `origin` names the file and the resource in messages. */
  constructor(value: unknown, origin: string, path = '') {
    this.#value = value ?? undefined
    this.#origin = origin
    this.#path = path
  }

  get isPresent(): boolean {
    return this.#value !== undefined
  }

  /** A nested field, which may be absent. Like all readers, throws UsageError for a value of the wrong type. */
  at(...keys: readonly string[]): SourceField {
    const [key, ...rest] = keys
    if (key === undefined) return this
    return this.#child(this.#path === '' ? key : `${this.#path}.${key}`, this.#map()[key]).at(...rest)
  }

  entries(): [string, SourceField][] {
    const keys = Object.keys(this.#map())
    if (keys.length === 0) this.skip()
    return keys.map((key) => [key, this.at(key)])
  }

  items(): SourceField[] {
    const items = this.#value ?? []
    if (!Array.isArray(items)) throw this.error('must be a list')
    if (items.length === 0) this.skip()
    return items.map((item, index) => this.#child(`${this.#path}[${index}]`, item))
  }

  /** The whole value. Integers are bigints. */
  take(): unknown {
    this.#isHandled = true
    return this.#value
  }

  string(): string | undefined {
    const value = this.take()
    if (value === undefined || typeof value === 'string') return value
    if (typeof value === 'bigint' || typeof value === 'number') return String(value)
    throw this.error('must be a string')
  }

  integer(): number | undefined {
    const value = this.take()
    if (value === undefined) return undefined
    if (typeof value !== 'bigint' || value < 0n) throw this.error('must be a non-negative integer')
    return Number(value)
  }

  boolean(): boolean | undefined {
    const value = this.take()
    if (value === undefined || typeof value === 'boolean') return value
    throw this.error('must be true or false')
  }

  /** Leaves the field out of the result; silently if there is no `reason`. */
  skip(reason?: string): void {
    this.#isHandled = true
    if (reason !== undefined && this.isPresent) this.note(reason)
  }

  note(message: string): void {
    this.#notes.add(this.#describe(message))
  }

  /** Leaves out a field that clients rely on. */
  gap(reason: string): void {
    this.skip(`${INCOMPLETE}: ${reason}`)
    if (this.isPresent) this.#marks.add('isIncomplete')
  }

  /** With this field, Kafka may refuse what Ottla allows. */
  widens(reason: string): void {
    this.skip(`${WIDER}: ${reason}`)
    if (this.isPresent) this.#marks.add('widensAccess')
  }

  /** Of this field or a nested one. */
  has(mark: keyof Verdict): boolean {
    return this.#marks.has(mark) || this.#children.values().some((child) => child.has(mark))
  }

  error(message: string): UsageError {
    return new UsageError(this.#describe(message))
  }

  /** The notes, and a line for each field that was not read. */
  report(isParentHandled = false): string[] {
    const isHandled = isParentHandled || this.#isHandled || !this.isPresent
    if (!isHandled && this.#children.size === 0) return [...this.#notes, this.#describe('not converted: no equivalent')]
    const unread = !isHandled && isMap(this.#value) ? this.entries().map(([, child]) => child) : []
    const children = new Set([...unread, ...this.#children.values()])
    return [...this.#notes, ...[...children].flatMap((child) => child.report(isHandled))]
  }

  #map(): Record<string, unknown> {
    const map = this.#value ?? {}
    if (!isMap(map)) throw this.error('must be a map')
    return map
  }

  #child(path: string, value: unknown): SourceField {
    const child = this.#children.get(path) ?? new SourceField(value, this.#origin, path)
    this.#children.set(path, child)
    return child
  }

  #describe(message: string): string {
    return [this.#origin, this.#path, message].filter((part) => part !== '').join(': ')
  }
}
