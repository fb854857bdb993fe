/**
 * The audit log: one JSON object a line, never with a secret or a record's contents.
 *
 * An event is written at once; its repeats within a window become one more line with their count. Each kind of event has its own
 * limit per window, so denials cannot displace an admin request, nor admin requests an ACL or password change. Drops are counted.
 */
import { destination } from 'pino'
import type { Clock } from '../../common/clock.ts'
import { withoutIpv4Mapping } from '../../common/ip-address.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { LoginEvent } from './authentication/credentials.ts'
import { PRINCIPAL_TYPE } from './authorization/acl.ts'

const WINDOW_MS = 10_000
const MAX_EVENTS_PER_WINDOW = { Allowed: 10_000, Denied: 1000, WouldDeny: 1000 }
const MAX_RESOURCE_LENGTH = 600
const MAX_QUEUED_BYTES = 8 * 1024 * 1024

/** `WouldDeny`: allowed only because authorization is in Audit mode. */
type Outcome = keyof typeof MAX_EVENTS_PER_WINDOW
type Origin = Pick<LoginEvent, 'user' | 'remoteAddress' | 'listener'>

export interface AuthorizationEvent {
  readonly outcome: Outcome
  /** The Kafka API or HTTP route. */
  readonly api: string
  readonly operation: string
  readonly resource: string
  /** Which ACL or password changed. */
  readonly detail?: string | undefined
}

export class AuditLog {
  /** Totals since the start. */
  readonly counts = { Allowed: 0, Denied: 0, WouldDeny: 0, Dropped: 0 }
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #writeLine: (line: string) => void
  /** The events of this window by kind, then by their JSON. */
  readonly #seen = new Map<string, Map<string, { readonly event: object; repeats: number }>>()
  #reportedDrops = 0
  #timer: TimerHandle | undefined

  /** `writeLine`: standard output by default. */
  constructor(clock: Clock, timers: Timers, writeLine?: (line: string) => void) {
    this.#clock = clock
    this.#timers = timers
    this.#writeLine = writeLine ?? standardOutput(() => this.counts.Dropped++)
  }

  login(event: LoginEvent): void {
    const { mechanism, failure } = event
    this.#record('Login', failure === undefined ? 'Allowed' : 'Denied', event, { mechanism, detail: failure })
  }

  authorization(origin: Origin, { outcome, api, operation, resource, detail }: AuthorizationEvent): void {
    this.counts[outcome]++
    this.#record('Authorization', outcome, origin, {
      api,
      operation,
      resource: resource.slice(0, MAX_RESOURCE_LENGTH),
      detail,
    })
  }

  /** Ends the window. */
  flush(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    for (const events of this.#seen.values()) {
      for (const { event, repeats } of events.values()) if (repeats > 0) this.#write({ ...event, repeats })
    }
    this.#seen.clear()
    const count = this.counts.Dropped - this.#reportedDrops
    this.#reportedDrops = this.counts.Dropped
    if (count > 0) this.#write({ audit: 'Dropped', count })
  }

  #record(
    audit: string,
    outcome: Outcome,
    { user, remoteAddress, listener }: Origin,
    fields: Readonly<Record<string, string | undefined>>,
  ): void {
    this.#timer ??= this.#timers.schedule(WINDOW_MS, () => this.flush())
    const principal = user === undefined ? undefined : PRINCIPAL_TYPE + user
    const event = { audit, outcome, principal, address: withoutIpv4Mapping(remoteAddress), listener, ...fields }
    const kind = `${audit} ${outcome} ${fields['detail'] === undefined ? '' : 'detail'}`
    let events = this.#seen.get(kind)
    if (events === undefined) {
      events = new Map()
      this.#seen.set(kind, events)
    }
    const key = JSON.stringify(event)
    const seen = events.get(key)
    if (seen !== undefined) seen.repeats++
    else if (events.size >= MAX_EVENTS_PER_WINDOW[outcome]) this.counts.Dropped++
    else {
      events.set(key, { event, repeats: 0 })
      this.#write(event)
    }
  }

  #write(event: object): void {
    this.#writeLine(`${JSON.stringify({ time: new Date(this.#clock.wallMs()).toISOString(), ...event })}\n`)
  }
}

/** Asynchronous, unlike `process.stdout` on a pipe: a stalled log collector must not stall the broker. */
function standardOutput(onDrop: () => void): (line: string) => void {
  const stream = destination({ dest: 1, sync: false, maxLength: MAX_QUEUED_BYTES })
  stream.on('drop', onDrop).on('error', onDrop)
  return (line) => {
    stream.write(line)
  }
}
