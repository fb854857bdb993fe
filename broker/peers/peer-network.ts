/**
 * The network between brokers, as a constructor parameter: a follower fetches over it from its leaders. `broker/network`
 * implements it with sockets, a simulation with messages that it may delay, lose or repeat.
 */
import type { Endpoint } from '../../crds/types/broker.ts'
import type { Mirror } from '../../crds/types/mirror.ts'
import type { Api, Decoded, Input, Message } from '../protocol/schema.ts'

/** A request of one API in one version, and how its response is read. */
export interface PeerApi<Request extends Message, Response extends Message> extends Api<Request, Response> {
  readonly apiVersion: number
}

export interface PeerNetwork {
  /** A connection to the broker at `endpoint`. It is opened with the first request, and again with one after it broke. */
  connect(endpoint: Endpoint): PeerConnection
}

/** The network to a Mirror's source: with its TLS and login, and only to the allowed hosts. It fails with SourceErrors. */
export type SourceNetworks = (mirror: Mirror) => PeerNetwork

export interface PeerConnection {
  /**
   * Sends a request and calls `done` once, later, with the response or with why there is none: refused, broken, closed, no
   * answer within `timeoutMs`, or unreadable. Bytes in the response are views that are valid only during the call. After a
   * request without an answer the connection is given up: no answer of it comes any more, whatever the peer did.
   */
  send<Request extends Message, Response extends Message>(
    api: PeerApi<Request, Response>,
    body: Input<Request>,
    timeoutMs: number,
    done: (outcome: PeerOutcome<Response>) => void,
  ): void
  /** Ends the connection; requests under way are answered with an error. */
  close(): void
}

export type PeerOutcome<Response extends Message> =
  | { readonly ok: true; readonly response: Decoded<Response> }
  | { readonly ok: false; readonly error: Error }
