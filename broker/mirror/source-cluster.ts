/** The source of one Mirror: its brokers, its metadata, and requests to it. Everything here fails with a SourceError. */
import { withoutBrackets } from '../../common/ip-address.ts'
import { sleep } from '../../common/timers.ts'
import { authority } from '../../crds/rules/authority.ts'
import type { Endpoint } from '../../crds/types/broker.ts'
import { NO_SOURCE_TOPIC_ID, type Mirror } from '../../crds/types/mirror.ts'
import type { PeerApi, PeerConnection, PeerNetwork } from '../peers/peer-network.ts'
import { asSourceError, isUnsupported, SourceError } from '../peers/source-error.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { metadataApi } from '../protocol/messages/03-metadata.ts'
import type { Decoded, Input, Message } from '../protocol/schema.ts'
import { ZERO_UUID } from '../protocol/wire/uuid.ts'
import type { MirrorContext } from './mirror-context.ts'
import { SourceMetadata } from './source-metadata.ts'

interface Channel {
  readonly connection: PeerConnection
  /** By the monotonic clock. */
  throttledUntilMs: number
}

const METADATA_API = { ...metadataApi, apiVersion: 12 }
/** For brokers before Kafka 3.1. Metadata then has no topic ids: they cannot be fetched by, and old ZooKeeper tools change them. */
const OLD_VERSIONS: Readonly<Record<number, number>> = {
  [ApiKey.Metadata]: 7,
  [ApiKey.ListOffsets]: 4,
  [ApiKey.OffsetForLeaderEpoch]: 3,
  [ApiKey.DescribeConfigs]: 2,
  [ApiKey.ListGroups]: 2,
}
const REQUEST_TIMEOUT_MS = 10_000
const MAX_THROTTLE_MS = 60_000
const MAX_BROKERS = 1000

export class SourceCluster {
  /** The current resource. Its `spec.source` never changes. */
  mirror: Mirror
  readonly #context: Pick<MirrorContext, 'clock' | 'timers'>
  readonly #network: PeerNetwork
  readonly #bootstrapServers: readonly Endpoint[]
  /** By address. */
  readonly #channels = new Map<string, Channel>()
  #brokers: ReadonlyMap<number, Endpoint> = new Map()
  #brokerTurn = 0
  #bootstrapTurn = 0
  #isClosed = false

  constructor(context: Pick<MirrorContext, 'sources' | 'clock' | 'timers'>, mirror: Mirror) {
    this.mirror = mirror
    this.#context = context
    this.#network = context.sources(mirror)
    this.#bootstrapServers = mirror.spec.source.bootstrapServers.map(endpointOf)
  }

  /** As of the last {@link describe}. */
  get brokerIds(): number[] {
    return [...this.#brokers.keys()]
  }

  /** Null: all topics that the login may describe. */
  async describe(topicNames: readonly string[] | null): Promise<SourceMetadata> {
    const { clusterId, brokers, topics } = await this.send(undefined, METADATA_API, {
      topics: topicNames?.map((name) => ({ name })) ?? null,
      allowAutoTopicCreation: false,
    })
    if (clusterId === null)
      throw new SourceError('Unsupported', 'the source has no cluster id: it must be Kafka 2.1 or later, or compatible')
    // With ZooKeeper, a broker answers before the controller has told it of any broker or topic.
    if (brokers.length === 0)
      throw new SourceError('SourceUnreachable', 'the source is starting, and lists no broker yet')
    if (brokers.length > MAX_BROKERS) {
      throw new SourceError(
        'InvalidResponse',
        `the source reports more than ${MAX_BROKERS} brokers, which is a Mirror's limit`,
      )
    }
    this.#setBrokers(new Map(brokers.map(({ nodeId, host, port }) => [nodeId, { host, port }])))
    const pinnable = topics.map((topic) =>
      topic.topicId === ZERO_UUID ? { ...topic, topicId: NO_SOURCE_TOPIC_ID } : topic,
    )
    return new SourceMetadata(clusterId, new Map(pinnable.map((topic) => [topic.name ?? '', topic])))
  }

  /** To a broker of the last {@link describe}, or to any. For responses without byte fields. */
  async send<Request extends Message, Response extends Message>(
    nodeId: number | undefined,
    api: PeerApi<Request, Response>,
    body: Input<Request>,
  ): Promise<Decoded<Response>> {
    if (nodeId !== undefined) return await this.#sendTo(this.#endpointOf(nodeId), api, body)
    // The brokers take turns, so that one whose metadata is stale does not mislead for long.
    const brokers = [...this.#brokers.values()]
    let endpoint = brokers[this.#brokerTurn++ % brokers.length]
    const servers = this.#bootstrapServers
    for (let retries = endpoint === undefined ? servers.length - 1 : servers.length; ; retries--) {
      const isBootstrap = endpoint === undefined
      endpoint ??= servers[this.#bootstrapTurn % servers.length]
      if (endpoint === undefined) throw new SourceError('SourceUnreachable', 'the Mirror has no bootstrap servers')
      try {
        return await this.#sendTo(endpoint, api, body)
      } catch (error) {
        if (isBootstrap) this.#bootstrapTurn++
        if (retries === 0 || !(error instanceof SourceError) || isUnsupported(error)) throw error
        endpoint = undefined
      }
    }
  }

  /** A connection of the caller's own, for requests that wait. */
  connect(nodeId: number): PeerConnection {
    return this.#network.connect(this.#endpointOf(nodeId))
  }

  close(): void {
    this.#isClosed = true
    for (const { connection } of this.#channels.values()) connection.close()
    this.#channels.clear()
  }

  async #sendTo<Request extends Message, Response extends Message>(
    endpoint: Endpoint,
    api: PeerApi<Request, Response>,
    body: Input<Request>,
  ): Promise<Decoded<Response>> {
    if (this.#isClosed) throw new SourceError('SourceUnreachable', 'the Mirror was changed or deleted')
    const { clock, timers } = this.#context
    const address = authority(endpoint)
    const channel = this.#channels.get(address) ?? { connection: this.#network.connect(endpoint), throttledUntilMs: 0 }
    this.#channels.set(address, channel)
    const waitMs = channel.throttledUntilMs - clock.monotonicMs()
    if (waitMs > 0) await sleep(timers, waitMs)
    const response = await new Promise<Decoded<Response>>((resolve, reject) => {
      channel.connection.send(api, body, REQUEST_TIMEOUT_MS, (outcome) => {
        if (outcome.ok) resolve(outcome.response)
        else reject(asSourceError(outcome.error))
      })
    }).catch((error: unknown) => {
      const apiVersion = OLD_VERSIONS[api.request.apiKey] ?? Infinity
      if (!isUnsupported(error) || apiVersion >= api.apiVersion) throw error
      return this.#sendTo(endpoint, { ...api, apiVersion }, body)
    })
    channel.throttledUntilMs = clock.monotonicMs() + throttleMsOf(response)
    return response
  }

  #endpointOf(nodeId: number): Endpoint {
    const endpoint = this.#brokers.get(nodeId)
    if (endpoint === undefined)
      throw new SourceError(
        'SourceUnreachable',
        `the source does not list its broker ${nodeId}; if this lasts, check that it runs`,
      )
    return endpoint
  }

  #setBrokers(brokers: ReadonlyMap<number, Endpoint>): void {
    this.#brokers = brokers
    const known = new Set([...this.#bootstrapServers, ...brokers.values()].map(authority))
    for (const [address, { connection }] of this.#channels) {
      if (known.has(address)) continue
      connection.close()
      this.#channels.delete(address)
    }
  }
}

/** How long the source asks its client to wait. */
export function throttleMsOf(response: object): number {
  const { throttleTimeMs = 0 } = response as { throttleTimeMs?: number }
  return Math.min(Math.max(throttleTimeMs, 0), MAX_THROTTLE_MS)
}

function endpointOf(address: string): Endpoint {
  const colon = address.lastIndexOf(':')
  return { host: withoutBrackets(address.slice(0, colon)), port: Number(address.slice(colon + 1)) }
}
