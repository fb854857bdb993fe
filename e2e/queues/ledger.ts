/**
 * What the workers of a share group report, and what must hold of it.
 *
 * The first word of a record's value says what a worker does with it: `invalid` is rejected, `failing` is always released,
 * `flaky` is released once, `fatal` ends a Python worker, and any other is accepted. Workers print `EVENT PARTITION:OFFSET
 * DELIVERY_COUNT`, where the event is `delivered`, `accepting` before a commit, or `accepted` once the commit has succeeded.
 *
 * The order of lines proves nothing: a worker may still process records that it acquired from a leader that has since died. Such a
 * delivery cannot be acknowledged, and its count is not higher than that of the next one. A wrong redelivery shows in either.
 */
const POISON = /^(invalid|failing|fatal) /

interface History {
  maxDeliveryCount: number
  wasProcessed: boolean
  /** The delivery count of each acceptance that succeeded. */
  readonly acceptances: number[]
}

export class Ledger {
  acceptedCount = 0
  readonly #histories = new Map<string, History>()

  /** Records that were delivered at least once. */
  get deliveredCount(): number {
    return this.#histories.size
  }

  add(line: string): void {
    const [, event, id, count] = /^(delivered|accepting|accepted) (\d+:\d+) (\d+)$/.exec(line) ?? []
    if (id === undefined) return
    const history = this.#histories.get(id) ?? { maxDeliveryCount: 0, wasProcessed: false, acceptances: [] }
    this.#histories.set(id, history)
    history.maxDeliveryCount = Math.max(history.maxDeliveryCount, Number(count))
    if (event === 'accepting') history.wasProcessed = true
    if (event === 'accepted') {
      history.acceptances.push(Number(count))
      this.acceptedCount++
    }
  }

  /**
   * Call it once the group's lag is zero. `records` and `deadLetters` map `PARTITION:OFFSET` in the source topic to the value.
   * Without `deadLetters`, poison records are only archived.
   */
  violations(
    records: ReadonlyMap<string, string>,
    deadLetters: ReadonlyMap<string, string> | undefined,
    deliveryLimit: number,
  ): string[] {
    return [...records].flatMap(([id, value]) => {
      const { maxDeliveryCount = 0, wasProcessed = false, acceptances = [] } = this.#histories.get(id) ?? {}
      const letter = deadLetters?.get(id)
      const isPoison = POISON.test(value)
      const isArchived = deadLetters === undefined ? isPoison || maxDeliveryCount > 1 : letter !== undefined
      const faults = {
        'was accepted twice': acceptances.length > 1,
        'was delivered after its acceptance': acceptances.some((count) => maxDeliveryCount > count),
        'was delivered too often': maxDeliveryCount > deliveryLimit,
        'was neither accepted nor dead-lettered': !wasProcessed && !isArchived,
        'was accepted and dead-lettered': acceptances.length > 0 && letter !== undefined,
        'has a dead letter with another value': letter !== undefined && letter !== value,
      }
      return Object.entries(faults).flatMap(([fault, isTrue]) => (isTrue ? [`${id} (${value}) ${fault}`] : []))
    })
  }
}
