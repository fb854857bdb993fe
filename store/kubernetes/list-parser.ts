import { parseApiJson } from './api-json.ts'

export interface ListPage {
  readonly items: readonly unknown[]
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string }
}

/** Far more than etcd stores of one object. */
const MAX_ITEM_CHARACTERS = 16 * 1024 * 1024
const MAX_ITEMS = 1_000_000
/** Inside the response object, and its array. */
const ITEMS_DEPTH = 2
const ITEMS_BEGIN = /"items"\s*:\s*\[$/
const QUOTE = 0x22
const BACKSLASH = 0x5c
const OPEN_BRACE = 0x7b
const OPEN_BRACKET = 0x5b
const CLOSE_BRACE = 0x7d
const CLOSE_BRACKET = 0x5d

/**
 * Parses a list response while it arrives, one item at a time. A list from the watch cache has no pages, and one `JSON.parse` of
 * 20,000 Topics would block the event loop for most of a second.
 */
export class ListParser {
  readonly #items: unknown[] = []
  /** The response without its items. */
  #envelope = ''
  /** The part of the current item that earlier chunks held. */
  #item = ''
  #depth = 0
  #isInItems = false
  #isInString = false
  #isEscaped = false

  /** Errors: SyntaxError, RangeError. */
  write(text: string): void {
    let start = 0
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (this.#isEscaped) this.#isEscaped = false
      else if (code === QUOTE) this.#isInString = !this.#isInString
      else if (this.#isInString) this.#isEscaped = code === BACKSLASH
      else if (code === OPEN_BRACE || code === OPEN_BRACKET) {
        if (++this.#depth === ITEMS_DEPTH) {
          this.#envelope += text.slice(start, at + 1)
          this.#isInItems = ITEMS_BEGIN.test(this.#envelope)
          start = at + 1
        } else if (this.#isInItems && this.#depth === ITEMS_DEPTH + 1) start = at
      } else if ((code === CLOSE_BRACE || code === CLOSE_BRACKET) && --this.#depth <= ITEMS_DEPTH && this.#isInItems) {
        if (this.#depth === ITEMS_DEPTH) this.#add(this.#item + text.slice(start, at + 1))
        else this.#isInItems = false
        start = at
      }
    }
    if (!this.#isInItems) this.#envelope += text.slice(start)
    else if (this.#depth > ITEMS_DEPTH) this.#item += text.slice(start)
    if (this.#item.length + this.#envelope.length > MAX_ITEM_CHARACTERS) {
      throw new RangeError(`an object of more than ${MAX_ITEM_CHARACTERS} characters`)
    }
  }

  /** Errors: SyntaxError. */
  end(): ListPage {
    const { metadata } = JSON.parse(this.#envelope) as ListPage
    return { metadata, items: this.#items }
  }

  #add(item: string): void {
    this.#item = ''
    if (this.#items.push(parseApiJson(item)) > MAX_ITEMS) throw new RangeError(`more than ${MAX_ITEMS} objects`)
  }
}
