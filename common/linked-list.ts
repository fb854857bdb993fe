/** An item carries its own links, so it can be in one list at a time. */
export interface Linked<Item> {
  previous: Item | undefined
  next: Item | undefined
}

/** A queue with removal from anywhere, all in constant time. Finding the first item of a `Set` takes longer with each removal. */
export class LinkedList<Item extends Linked<Item>> {
  #first: Item | undefined
  #last: Item | undefined

  get first(): Item | undefined {
    return this.#first
  }

  get last(): Item | undefined {
    return this.#last
  }

  /** Adds the item at the end, unless the list has it. Returns whether it did. */
  add(item: Item): boolean {
    if (this.#has(item)) return false
    item.previous = this.#last
    if (this.#last === undefined) this.#first = item
    else this.#last.next = item
    this.#last = item
    return true
  }

  /** Returns whether the list had the item. */
  delete(item: Item): boolean {
    if (!this.#has(item)) return false
    const { previous, next } = item
    if (previous === undefined) this.#first = next
    else previous.next = next
    if (next === undefined) this.#last = previous
    else next.previous = previous
    item.previous = undefined
    item.next = undefined
    return true
  }

  #has(item: Item): boolean {
    return item.previous !== undefined || this.#first === item
  }
}
