/** Routes a command's requests to the brokers of a cluster, and retries them. It connects with the first request. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { SessionOptions } from '../../broker/network/source/source-session.ts'
import { SourceError } from '../../broker/peers/source-error.ts'
import { ErrorCode, errorInfo, KafkaError } from '../../broker/protocol/error-codes.ts'
import { metadataApi, type MetadataResponse } from '../../broker/protocol/messages/03-metadata.ts'
import { findCoordinatorApi } from '../../broker/protocol/messages/10-find-coordinator.ts'
import type { Decoded, Input, Message } from '../../broker/protocol/schema.ts'
import { backoffMs } from '../../common/backoff.ts'
import { systemClock } from '../../common/clock.ts'
import type { Timers } from '../../common/timers.ts'
import { authority } from '../../crds/rules/authority.ts'
import { isValidEndpoint } from '../../crds/rules/mirror-hosts.ts'
import type { Endpoint } from '../../crds/types/broker.ts'
import { Connection, type ClientApi, type ClientSettings } from './connection.ts'
import { warn } from './output.ts'

/** A broker id, or a role. */
type Target = number | 'any' | 'controller' | { readonly group: string }

const QUIET_RETRY_MS = 2000
const ADVICE = {
  tls: 'set security.protocol in a --command-config file; otherwise check that it is a Kafka port',
  login: 'check security.protocol and sasl.mechanism in the --command-config file',
  version: 'this command needs a newer broker',
}

export const timers: Timers = {
  schedule: (delayMs, fire) => {
    const timer = setTimeout(fire, delayMs)
    return { cancel: () => clearTimeout(timer) }
  },
}

/** Returns a part of a response, unless it is missing or has an error code. Errors: {@link KafkaError}. */
export function checked<T extends { readonly errorCode: number; readonly errorMessage?: string | null }>(
  result: T | undefined,
  subject: string,
): T {
  if (result?.errorCode === ErrorCode.NONE) return result
  if (result === undefined)
    throw new KafkaError(ErrorCode.UNKNOWN_SERVER_ERROR, `${subject}: the broker's response omits it`)
  const { name, message } = errorInfo(result.errorCode)
  throw new KafkaError(
    result.errorCode as ErrorCode,
    `${subject}: ${[result.errorMessage, message].find(Boolean)} (${name})`,
  )
}

export function isRetriable(error: unknown): boolean {
  return error instanceof KafkaError
    ? error.retriable
    : error instanceof SourceError && error.reason === 'SourceUnreachable'
}

/** Unlike `Promise.all`, it leaves nothing running that a retry could overlap with. */
export async function allFinished<T>(work: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(work)
  return await Promise.all(work)
}

export class Client {
  /** For a request's own timeout field: the broker's error says more than a silence. */
  readonly brokerTimeoutMs: number
  /** See {@link incomplete}. */
  isIncomplete = false
  readonly #options: ClientSettings & SessionOptions
  readonly #connections = new Map<string, Connection>()
  readonly #coordinators = new Map<string, Endpoint>()
  #cluster:
    | { readonly brokers: MetadataResponse['brokers']; readonly controllerId: number; readonly answeredBy: Endpoint }
    | undefined
  #isClosed = false

  constructor(settings: ClientSettings) {
    this.brokerTimeoutMs = Math.floor(settings.timeoutMs * 0.8)
    this.#options = {
      ...settings,
      timers,
      clock: systemClock,
      advice: ADVICE,
      maxElements: 5_000_000,
      readBuffer: Buffer.allocUnsafeSlow(256 * 1024),
      history: { hasServed: false },
    }
  }

  /** From the first broker that answers. Null: all topics. */
  async metadata(names: readonly string[] | null, allowAutoTopicCreation = false): Promise<MetadataResponse> {
    const body = { topics: names?.map((name) => ({ name })) ?? null, allowAutoTopicCreation }
    const known = this.#cluster ? [this.#cluster.answeredBy, ...this.#cluster.brokers] : []
    let failure: unknown
    for (const endpoint of new Map(
      [...known, ...this.#options.servers].map((each) => [authority(each), each]),
    ).values()) {
      try {
        const response = await this.#connection(endpoint).send([metadataApi, 5, 12], body)
        this.#cluster = { brokers: response.brokers, controllerId: response.controllerId, answeredBy: endpoint }
        return response
      } catch (error) {
        if (!isRetriable(error)) throw error
        failure ??= error
      }
    }
    throw failure
  }

  /** One attempt. See {@link Connection.send}. */
  async send<Request extends Message, Response extends Message>(
    target: Target,
    api: ClientApi<Request, Response>,
    body: Input<Request>,
    waitMs?: number,
  ): Promise<Decoded<Response>> {
    if (this.#cluster === undefined) await this.metadata([])
    const endpoint = typeof target === 'object' ? await this.#coordinator(target.group) : this.#broker(target)
    try {
      return await this.#connection(endpoint).send(api, body, waitMs)
    } catch (error) {
      if (!(error instanceof SourceError) || this.#options.servers.map(authority).includes(authority(endpoint)))
        throw error
      throw new SourceError(error.reason, `${error.message} (the cluster advertises this address)`, { cause: error })
    }
  }

  /** Repeats `attempt` through a failover, until the timeout. A cluster that has never answered gets no second try. */
  async retrying<T>(attempt: (isRetry: boolean) => Promise<T>): Promise<T> {
    let failedAtMs: number | undefined
    let hasWarned = false
    for (let retries = 0; ; retries++) {
      try {
        if (retries > 0) await this.metadata([])
        return await attempt(retries > 0)
      } catch (error) {
        failedAtMs ??= performance.now()
        const elapsedMs = performance.now() - failedAtMs
        if (!isRetriable(error) || this.#cluster === undefined || elapsedMs >= this.#options.timeoutMs) throw error
        if (!hasWarned && elapsedMs >= QUIET_RETRY_MS) {
          hasWarned = true
          warn(`retrying for up to ${this.#options.timeoutMs / 1000} s: ${(error as Error).message}`)
        }
        this.#coordinators.clear()
        await sleep(backoffMs(retries, 20, 500))
      }
    }
  }

  /** Names something that the command leaves out. It goes on with the rest, but does not exit with 0. */
  incomplete(message: string): void {
    this.isIncomplete = true
    warn(message)
  }

  close(): void {
    this.#isClosed = true
    for (const connection of this.#connections.values()) connection.close()
  }

  #broker(target: Exclude<Target, object>): Endpoint {
    const id = target === 'controller' ? this.#cluster?.controllerId : target
    const fallback = typeof target === 'string' ? this.#cluster?.answeredBy : undefined
    const endpoint = this.#cluster?.brokers.find(({ nodeId }) => nodeId === id) ?? fallback
    if (endpoint === undefined) throw new SourceError('SourceUnreachable', `broker ${id} is down`)
    return endpoint
  }

  async #coordinator(key: string): Promise<Endpoint> {
    const endpoint =
      this.#coordinators.get(key) ??
      checked(await this.send('any', [findCoordinatorApi, 1, 3], { key }), `group ${key}`)
    this.#coordinators.set(key, endpoint)
    return endpoint
  }

  #connection(endpoint: Endpoint): Connection {
    if (this.#isClosed) throw new Error('the client is closed')
    const address = authority(endpoint)
    if (!isValidEndpoint(endpoint))
      throw new SourceError('InvalidResponse', `the cluster advertises the invalid address ${address}`)
    const connection = this.#connections.get(address) ?? new Connection(endpoint, this.#options)
    this.#connections.set(address, connection)
    return connection
  }
}
