/** Runs a SASL session on a connection: the first login before any other request is decoded, and reauthentication after it. */
import type { Socket } from 'node:net'
import { withoutRegions } from '../../../common/file-region.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { apiKeyOf, type SaslSession } from '../../security/authentication/sasl-session.ts'
import { ANONYMOUS } from '../../security/identity.ts'
import type { RequestGate } from '../request-gate.ts'
import type { ConnectionInfo } from '../client-request.ts'
import type { LoginReader } from './login-reader.ts'

/** A client repeats the request if its version was too new. */
const MAX_API_VERSIONS_REQUESTS = 4
const SEQUENTIAL = { isPipelined: false }
const ignore = (): void => undefined

export interface LoginChannel {
  readonly socket: Socket
  readonly reader: LoginReader
  readonly processor: RequestGate
  readonly listener: string
  /** Reports the reason and destroys the socket. */
  readonly fail: (reason: string) => void
}

/** Resolves when the session is active or has failed, or the socket is closed. */
export async function logIn(session: SaslSession, channel: LoginChannel): Promise<void> {
  for (let count = 0; session.state === 'new' || session.state === 'exchanging'; count++) {
    const frame = await channel.reader.next()
    if (frame === undefined) return
    const isApiVersions =
      session.state === 'new' && apiKeyOf(frame) === ApiKey.ApiVersions && count < MAX_API_VERSIONS_REQUESTS
    const response = await (isApiVersions ? apiVersions(frame, channel) : session.handle(frame))
    if (response.length > 0) channel.socket.write(Buffer.concat(response))
  }
}

function apiVersions(
  frame: Buffer,
  { socket, processor, listener, fail }: LoginChannel,
): Promise<readonly Uint8Array[]> {
  const { remoteAddress = 'unknown' } = socket
  const connection: ConnectionInfo = {
    remoteAddress,
    fail,
    isClosed: false,
    throttle: ignore,
    onClose: ignore,
    offClose: ignore,
  }
  return new Promise((resolve) => {
    const outcome = processor.process(
      frame,
      connection,
      listener,
      (buffers) => resolve(withoutRegions(buffers ?? [])),
      ANONYMOUS,
    )
    if (typeof outcome !== 'string') return
    fail('malformed ApiVersions request')
    resolve([])
  })
}

/** Passes requests on to `gate` while the session is active. `end` closes the connection after its pending responses. */
export function sessionGate(session: SaslSession, gate: RequestGate, end: (error?: unknown) => void): RequestGate {
  return {
    isReplicaFetch: () => false,
    process: (frame, connection, listener, respond) => {
      if (session.state === 'active' && apiKeyOf(frame) !== ApiKey.SaslHandshake) {
        return session.isActive ? gate.process(frame, connection, listener, respond) : 'its SASL session has expired'
      }
      session.handle(frame).then(
        (response) => {
          if (session.state === 'failed') end()
          respond(response, [])
        },
        (error: unknown) => {
          end(error)
          respond(null, [])
        },
      )
      return SEQUENTIAL
    },
  }
}
