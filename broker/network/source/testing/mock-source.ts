/** A source on loopback that serves ApiVersions and SASL, and answers every other request with an empty response. */
import { once } from 'node:events'
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { createServer as createTlsServer, type TlsOptions, TLSSocket } from 'node:tls'
import type { Clock } from '../../../../common/clock.ts'
import type { Timers } from '../../../../common/timers.ts'
import type { Endpoint } from '../../../../crds/types/broker.ts'
import { ApiKey } from '../../../protocol/api-keys.ts'
import { decodeRequestHeader, encodeResponse } from '../../../protocol/frame.ts'
import { apiVersionsApi } from '../../../protocol/messages/18-api-versions.ts'
import { apiMessages } from '../../../protocol/registry.ts'
import { SaslSession, type SaslSessionOptions } from '../../../security/authentication/sasl-session.ts'
import { FrameDecoder, type Frame } from '../../frame-decoder.ts'

const AT_ONCE: Timers = {
  schedule: (_, fire) => {
    queueMicrotask(fire)
    return { cancel: () => undefined }
  },
}

export interface MockSourceOptions {
  readonly clock: Clock
  readonly tls?: TlsOptions
  readonly sasl?: Pick<SaslSessionOptions, 'mechanisms' | 'authenticator' | 'maxLifetimeMs'>
}

export class MockSource {
  readonly sockets: Socket[] = []
  readonly apiKeys: number[] = []
  readonly logins: string[] = []
  /** Whether each TLS client presented a certificate. */
  readonly certificates: boolean[] = []
  maxVersion = 100
  /** Replaces the response to requests after the login. */
  respond: ((correlationId: number) => Buffer[]) | undefined
  readonly #options: MockSourceOptions
  readonly #server: Server

  constructor(options: MockSourceOptions) {
    this.#options = options
    const serve = (socket: Socket): void => this.#serve(socket)
    this.#server = options.tls ? createTlsServer(options.tls, serve) : createServer(serve)
    this.#server.on('connection', (socket) => this.sockets.push(socket))
  }

  get endpoint(): Endpoint {
    return { host: '127.0.0.1', port: (this.#server.address() as AddressInfo).port }
  }

  async listen(): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return this
  }

  async close(): Promise<void> {
    for (const socket of this.sockets) socket.destroy()
    await new Promise((resolve) => this.#server.close(resolve))
  }

  #serve(socket: Socket): void {
    const { sasl, clock } = this.#options
    if (socket instanceof TLSSocket) this.certificates.push(socket.getPeerX509Certificate() !== undefined)
    const report: SaslSessionOptions['report'] = ({ user = '', failure }) => this.logins.push(failure ?? user)
    const session = sasl && new SaslSession({ ...sasl, clock, timers: AT_ONCE, report })
    const decoder = new FrameDecoder(65_536)
    const onBytes = async (chunk: Buffer): Promise<void> => {
      const frames: Frame[] = []
      decoder.push(chunk, frames)
      for (const { bytes } of frames) socket.write(Buffer.concat(await this.#answer(bytes, session)))
      if (session?.state === 'failed') socket.end()
    }
    socket.on('error', () => socket.destroy())
    socket.on('data', (chunk: Buffer) => void onBytes(chunk).catch(() => socket.destroy()))
  }

  async #answer(frame: Buffer, session: SaslSession | undefined): Promise<Buffer[]> {
    const { apiKey, apiVersion, correlationId } = decodeRequestHeader(frame)
    this.apiKeys.push(apiKey)
    if (apiKey === ApiKey.ApiVersions) {
      const apiKeys = Object.values(ApiKey).map((key) => ({ apiKey: key, minVersion: 0, maxVersion: this.maxVersion }))
      return encodeResponse(apiVersionsApi.response, apiVersion, correlationId, { apiKeys })
    }
    if (session && (!session.isActive || apiKey === ApiKey.SaslHandshake)) return await session.handle(frame)
    const response = apiMessages(apiKey)?.response
    return this.respond?.(correlationId) ?? (response ? encodeResponse(response, apiVersion, correlationId, {}) : [])
  }
}
