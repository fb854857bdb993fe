import type { ConnectionInfo } from '../network/client-request.ts'
import type { Identity } from '../security/identity.ts'

/** What a client's connection is to the request processor. */
export class TestConnection implements ConnectionInfo {
  readonly remoteAddress = '127.0.0.1'
  readonly #listeners = new Set<() => void>()
  /** Set for a client of another listener than the brokers' own. */
  listener: string | undefined
  identity: Identity | undefined
  isClosed = false
  failure: string | undefined
  /** Of all throttlings together. */
  throttledMs = 0

  onClose(listener: () => void): void {
    this.#listeners.add(listener)
  }

  offClose(listener: () => void): void {
    this.#listeners.delete(listener)
  }

  throttle(timeMs: number): void {
    this.throttledMs += timeMs
  }

  fail(reason: string): void {
    this.failure = reason
    this.close()
  }

  close(): void {
    this.isClosed = true
    for (const listener of this.#listeners) listener()
  }
}
