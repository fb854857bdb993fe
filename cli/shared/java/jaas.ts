/** Parses JAAS: the value of `sasl.jaas.config`, or a login configuration file. Errors never quote the text, which has passwords. Pure. */

export interface LoginModule {
  readonly className: string
  readonly options: ReadonlyMap<string, string>
}

export class JaasError extends Error {
  override readonly name = 'JaasError'
}

interface Token {
  readonly kind: 'word' | 'string' | 'symbol' | 'end'
  readonly text: string
  readonly line: number
}

const FLAGS = ['required', 'requisite', 'sufficient', 'optional']
const ESCAPES: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }
const TOKEN =
  /(?<skipped>\s+|\/\*[^]*?\*\/|\/\/[^\r\n]*)|(?<string>"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')|(?<word>[\p{L}\p{M}\p{N}\xa0-\xff_$.*-]+)|(?<symbol>[{};=])/uy

/** Errors: {@link JaasError}. */
export function parseJaasConfig(text: string): LoginModule[] {
  const tokens = new Tokens(text)
  const modules = []
  while (!tokens.skip('')) modules.push(parseModule(tokens))
  return modules
}

/** By section name, such as `KafkaServer`. Errors: {@link JaasError}. */
export function parseJaasFile(text: string): Map<string, LoginModule[]> {
  const tokens = new Tokens(text)
  const sections = new Map<string, LoginModule[]>()
  while (!tokens.skip('')) {
    const { text: name, line } = tokens.take('a section name')
    if (sections.has(name)) throw new JaasError(`line ${line}: this section name occurs twice`)
    tokens.expect('{')
    const modules = []
    while (!tokens.skip('}')) modules.push(parseModule(tokens))
    tokens.expect(';')
    sections.set(name, modules)
  }
  return sections
}

function parseModule(tokens: Tokens): LoginModule {
  const className = tokens.take('a login module').text
  const flag = tokens.take('a flag, such as required')
  if (!FLAGS.includes(flag.text.toLowerCase()))
    throw new JaasError(`line ${flag.line}: expected a flag, such as required`)
  const options = new Map<string, string>()
  while (!tokens.skip(';')) {
    const name = tokens.take("an option or ';'").text
    tokens.expect('=')
    options.set(name, tokens.take('a value in double quotes').text)
  }
  return { className, options }
}

class Tokens {
  readonly #text: string
  #offset = 0
  #line = 1
  #next: Token

  constructor(text: string) {
    this.#text = text
    this.#next = this.#read()
  }

  /** Consumes the symbol if it is next. The empty symbol is the end. */
  skip(symbol: string): boolean {
    const { kind, text } = this.#next
    if (text !== symbol || kind === 'word' || kind === 'string') return false
    this.#next = this.#read()
    return true
  }

  expect(symbol: string): void {
    if (!this.skip(symbol)) throw new JaasError(`line ${this.#next.line}: expected '${symbol}'`)
  }

  /** A word or a string. */
  take(expected: string): Token {
    const token = this.#next
    if (token.kind === 'symbol' || token.kind === 'end') throw new JaasError(`line ${token.line}: expected ${expected}`)
    this.#next = this.#read()
    return token
  }

  #read(): Token {
    while (this.#offset < this.#text.length) {
      const line = this.#line
      TOKEN.lastIndex = this.#offset
      const match = TOKEN.exec(this.#text)
      if (match === null)
        throw new JaasError(`line ${line}: unexpected character; put each value in straight double quotes`)
      this.#offset += match[0].length
      this.#line += match[0].split('\n').length - 1
      const { string, word, symbol } = match.groups ?? {}
      if (string?.includes('\uFFFD'))
        throw new JaasError(`line ${line}: this value is not UTF-8; save the file as UTF-8`)
      if (string !== undefined) return { kind: 'string', text: unescaped(string.slice(1, -1)), line }
      if (word !== undefined) return { kind: 'word', text: word, line }
      if (symbol !== undefined) return { kind: 'symbol', text: symbol, line }
    }
    return { kind: 'end', text: '', line: this.#line }
  }
}

/** As Java's StreamTokenizer. */
function unescaped(text: string): string {
  return text.replace(/\\(?:([0-3][0-7]{2}|[0-7]{1,2})|(.))/g, (_, octal: string | undefined, char: string) =>
    octal === undefined ? (ESCAPES[char] ?? char) : String.fromCharCode(parseInt(octal, 8)),
  )
}
