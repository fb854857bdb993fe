/** The options of one action: their declaration, which is also their help, and their checked values. */
import { parseArgs } from 'node:util'
import { UsageError } from './errors.ts'

/** From a form such as `-o, --output FORMAT` to its description. A form that ends in `...` may be repeated. */
export type Options = Readonly<Record<string, string>>

type NameOf<Form> = Form extends `${string}--${infer Rest}`
  ? Rest extends `${infer Name} ${string}`
    ? Name
    : Rest
  : never
type ValueOf<Form> = Form extends `${string}...`
  ? string[]
  : Form extends `${string}--${string} ${string}`
    ? string
    : true
export type Values<Declared> = { readonly [Form in keyof Declared as NameOf<Form>]?: ValueOf<Form> }

interface Option {
  readonly name: string
  readonly short: string | undefined
  /** Undefined if it takes no value. */
  readonly placeholder: string | undefined
  readonly isRepeatable: boolean
}

export const MAX_INT32 = 2 ** 31 - 1
/** The protocol's limit for a string. */
const MAX_ARGUMENT_BYTES = 32_767
const UNIT_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }

export function parseOptions(declared: Options): Option[] {
  return Object.keys(declared).map((form) => {
    const [, short, name = '', placeholder] = /^(?:-(\w), )?--(\S+)(?: (.+))?$/.exec(form) ?? []
    return { name, short, placeholder, isRepeatable: form.endsWith('...') }
  })
}

/** Of an option that is given twice the last value counts, so that one can override the options of a script or an image. */
export class Arguments {
  readonly operands: readonly string[]
  readonly isJson: boolean
  readonly error: (message: string) => UsageError
  readonly #options: readonly Option[]
  readonly #values: Readonly<Record<string, (string | boolean)[] | undefined>>

  constructor(command: string, declared: Options, args: readonly string[]) {
    this.error = (message) => new UsageError(`${message} (see ottla ${command} --help)`)
    this.#options = parseOptions(declared)
    const options = Object.fromEntries(
      this.#options.map(
        ({ name, short, placeholder }) =>
          [name, { type: placeholder ? 'string' : 'boolean', multiple: true, ...(short && { short }) }] as const,
      ),
    )
    // parseArgs would take a negative number for an option.
    const joined =
      args.length === 0
        ? []
        : args
            .join('\0')
            .replace(/(?<=(?:^|\0)--[a-z-]+)\0(?=-\d)/g, '=')
            .split('\0')
    try {
      const { values, positionals } = parseArgs({ args: joined, options, allowPositionals: true })
      this.#values = values
      this.operands = positionals
    } catch (error) {
      if (!(error instanceof TypeError)) throw error
      throw this.error(error.message.split(/\. |\n/)[0] ?? error.message)
    }
    const output = this.choice('output', ['text', 'json'])
    if (output === 'text') this.atMostOne('json', 'output')
    this.isJson = output === 'json' || this.has('json')
  }

  /** For a Kafka client: a second `--topic` must not be dropped, and each argument must fit a request. */
  checkForClient(): void {
    for (const { name, isRepeatable } of this.#options)
      if (!isRepeatable && this.all(name).length > 1) throw this.error(`--${name} is given twice`)
    const texts = [...this.operands, ...this.#options.flatMap(({ name }) => this.all(name))]
    if (texts.some((text) => Buffer.byteLength(text) > MAX_ARGUMENT_BYTES))
      throw this.error(`an argument is longer than ${MAX_ARGUMENT_BYTES} bytes`)
  }

  /** The unchecked values of those options of `declared` that are given. */
  values<Declared extends Options>(declared: Declared): Values<Declared> {
    const given = parseOptions(declared).filter(({ name }) => this.has(name))
    return Object.fromEntries(
      given.map(({ name, isRepeatable }) => [name, isRepeatable ? this.all(name) : this.#values[name]?.at(-1)]),
    ) as Values<Declared>
  }

  has(name: string): boolean {
    return this.#values[name] !== undefined
  }

  all(name: string): string[] {
    return this.#values[name]?.map(String) ?? []
  }

  /** An empty value is refused: it is usually an unset shell variable. */
  text(name: string): string | undefined {
    const text = this.all(name).at(-1)
    if (text === '') throw this.error(`--${name} is empty`)
    return text
  }

  integers(name: string, min: number, max = Number.MAX_SAFE_INTEGER): number[] {
    return this.all(name).map((text) => {
      if (/^[-+]?\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text)
      throw this.error(`--${name} takes a whole number from ${min} to ${max}, not '${text}'`)
    })
  }

  integer(name: string, min: number, max?: number): number | undefined {
    return this.integers(name, min, max).at(-1)
  }

  /** Ignores case, dashes and underscores, in which Kafka's tools differ. */
  choices<const T extends string>(name: string, allowed: readonly T[]): T[] {
    const plain = (text: string): string => text.toLowerCase().replace(/[-_]/g, '')
    return this.all(name).map((text) => {
      const found = allowed.find((each) => plain(each) === plain(text))
      if (found === undefined) throw this.error(`--${name} takes one of ${allowed.join(', ')}, not '${text}'`)
      return found
    })
  }

  choice<const T extends string>(name: string, allowed: readonly T[]): T | undefined {
    return this.choices(name, allowed).at(-1)
  }

  namespace(name = 'namespace'): string | undefined {
    const text = this.text(name)
    if (text === undefined || /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(text)) return text
    throw this.error(`'${text}' is not a namespace's name`)
  }

  pairs(name: string): { name: string; value: string }[] {
    return this.all(name).map((text) => {
      const at = text.indexOf('=')
      if (at < 1) throw this.error(`--${name} takes NAME=VALUE, not '${text}'`)
      return { name: text.slice(0, at), value: text.slice(at + 1) }
    })
  }

  /** A time without a zone is refused, as a laptop and a pod would disagree on it. */
  timeMs(name: string, nowMs = Date.now()): number | undefined {
    const text = this.text(name)
    if (text === undefined) return undefined
    if (/^\d{13}$/.test(text)) return Number(text)
    const unitMs = UNIT_MS[/^\d+([smhd])$/.exec(text)?.[1] ?? '']
    if (unitMs !== undefined) return Math.max(0, nowMs - parseInt(text) * unitMs)
    const day = /^(\d{4}-\d\d-\d\d)[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[-+]\d\d:?\d\d)$/.exec(text)?.[1]
    // Date.parse turns 30 February into a day in March.
    if (day && Date.parse(text) >= 0 && new Date(day).toISOString().startsWith(day)) return Date.parse(text)
    throw this.error(
      `--${name} takes a time with its zone (2026-01-31T08:00:00Z), an age (90s, 15m, 2h, 7d) or epoch milliseconds, not '${text}'`,
    )
  }

  atMostOne(...names: string[]): void {
    const [first, second] = names.filter((name) => this.has(name))
    if (second !== undefined) throw this.error(`--${first} and --${second} cannot be combined`)
  }

  atLeastOne(...names: string[]): void {
    if (!names.some((name) => this.has(name)))
      throw this.error(`expected ${names.map((name) => `--${name}`).join(' or ')}`)
  }
}
