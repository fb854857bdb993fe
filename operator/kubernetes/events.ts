import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import type { Random } from '../../common/random.ts'
import type { ApiClient } from '../../store/kubernetes/api-client.ts'
import { StoreError } from '../../store/resource-store.ts'
import type { NamedObject, Notice, Notices } from '../controllers/notices.ts'
import { FIELD_MANAGER } from '../resources/names.ts'
import { EVENT } from './api.ts'

export interface EventsOptions {
  readonly api: ApiClient
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** The name of this operator's pod. */
  readonly instance: string
}

/** The same is told again only after this long. */
const REPEAT_MS = 10 * 60_000
const MAX_REMEMBERED = 1000
/** The API's limit. */
const MAX_MESSAGE_LENGTH = 1024

/** Tells what happens to objects as Kubernetes Events, and in the log. An Event that can't be written holds nothing up. */
export class Events implements Notices {
  readonly #options: EventsOptions
  readonly #told = new Map<string, number>()

  constructor(options: EventsOptions) {
    this.#options = options
  }

  tell(object: NamedObject, { type, reason, message }: Notice): void {
    const { api, clock, logger, random, instance } = this.#options
    const { namespace, name, uid, resourceVersion } = object.metadata
    const key = `${uid} ${reason} ${message}`
    const nowMs = clock.monotonicMs()
    if (nowMs - (this.#told.get(key) ?? -Infinity) < REPEAT_MS) return
    this.#told.delete(key)
    this.#told.set(key, nowMs)
    const oldest = this.#told.keys().next()
    if (this.#told.size > MAX_REMEMBERED && oldest.done !== true) this.#told.delete(oldest.value)
    logger[type === 'Warning' ? 'warn' : 'info']({ kind: object.kind, namespace, name, reason }, message)
    const time = new Date(clock.wallMs()).toISOString()
    const { apiVersion, kind } = object
    const event = {
      apiVersion: 'events.k8s.io/v1',
      kind: 'Event',
      metadata: { name: `${name.slice(0, 200)}.${random.bytes(8).toString('hex')}`, namespace },
      eventTime: time.replace('Z', '000Z'),
      type,
      reason,
      note: message.slice(0, MAX_MESSAGE_LENGTH),
      action: reason,
      regarding: { apiVersion, kind, namespace, name, uid, resourceVersion },
      reportingController: `ottla.dev/${FIELD_MANAGER}`,
      reportingInstance: instance.slice(0, 128),
    }
    api.create(EVENT, event).catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error
      logger.warn({ err: error, reason }, 'could not write an Event')
    })
  }
}
