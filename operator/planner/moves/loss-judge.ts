/**
 * When a broker that is down counts as lost (docs/design/replication.md, R40). It goes by the operator's own clock, and only by
 * time in which the operator could read the Brokers and most of them were up.
 */
export interface ObservedBroker {
  readonly brokerId: number
  readonly incarnation: string | undefined
  readonly isUp: boolean
  readonly isFenced: boolean
  /** It has lost only the Kubernetes API. */
  readonly answersPeers: boolean
}

export type LossVerdict = 'Lost' | 'WithinDelay' | 'TooManyDown' | 'StillRunning'

/** Observations that are further apart mean an outage of the API, or of the operator. */
const MAX_GAP_MS = 20_000
/** After an outage, brokers may take twice as long to reach the API again, up to this. */
const MAX_RETURN_MS = 60_000

export class LossJudge {
  #down = new Map<number, { readonly incarnation: string | undefined; readonly downMs: number }>()
  #lastMs = -Infinity
  #hasFailed = false

  /** Takes a consistent read. Returns a verdict for each fenced broker. */
  observe(nowMs: number, brokers: readonly ObservedBroker[], delayMs: number): Map<number, LossVerdict> {
    const [gapMs, before] = [nowMs - this.#lastMs, this.#down]
    const isUnbroken = !this.#hasFailed && gapMs <= MAX_GAP_MS
    const returnMs = Math.min(MAX_RETURN_MS, 2 * gapMs)
    this.#hasFailed = false
    this.#lastMs = nowMs
    this.#down = new Map()
    const isMajorityUp = 2 * brokers.filter(({ isUp }) => isUp).length > brokers.length
    const judge = ({ brokerId, incarnation, answersPeers }: ObservedBroker): LossVerdict => {
      if (!isMajorityUp) return 'TooManyDown'
      if (answersPeers) return 'StillRunning'
      const known = before.get(brokerId)
      let downMs = 0
      if (known !== undefined && known.incarnation === incarnation)
        downMs = isUnbroken ? known.downMs + gapMs : Math.max(0, Math.min(known.downMs, delayMs - returnMs))
      this.#down.set(brokerId, { incarnation, downMs })
      return downMs >= delayMs ? 'Lost' : 'WithinDelay'
    }
    return new Map(brokers.filter(({ isFenced }) => isFenced).map((broker) => [broker.brokerId, judge(broker)]))
  }

  /** A read has failed. */
  interrupt(): void {
    this.#hasFailed = true
  }
}
