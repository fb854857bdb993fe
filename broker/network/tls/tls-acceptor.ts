/**
 * Takes the sockets of one listener through the TLS handshake and the login, whichever it has. Only then does a socket become a {@link Connection}.
 *
 * Until then it is pending, and limited in time, number and rate. At the limit the oldest pending socket is closed, so stalled
 * clients cannot lock others out. Sockets that send nothing, such as health checks, are not reported.
 */
import type { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { createServer, TLSSocket, type Server } from 'node:tls'
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { TimerHandle, Timers } from '../../../common/timers.ts'
import { TokenBucket } from '../../../common/token-bucket.ts'
import type { LoginEvent } from '../../security/authentication/credentials.ts'
import { AuthenticationError, type Login } from '../../security/authentication/login.ts'
import { SaslSession, type SaslSessionOptions } from '../../security/authentication/sasl-session.ts'
import { ANONYMOUS } from '../../security/identity.ts'
import type { TlsFiles } from '../../security/tls-files.ts'
import type { Connection } from '../connection.ts'
import { identityGate, type RequestGate } from '../request-gate.ts'
import type { Acceptor, OpenConnection } from '../socket-server.ts'
import { LoginReader } from './login-reader.ts'
import { logIn, sessionGate } from './sasl-login.ts'
import { sliceWrites } from './sliced-writes.ts'
import { readTlsIntoBuffer } from './tls-reads.ts'

export const LOGIN_TIMEOUT_MS = 10_000
export const MAX_PENDING = 500
export const HANDSHAKES_PER_SECOND = 200
/** How long a connection that has lost its login may take its last responses. */
const END_GRACE_MS = 2000

export interface TlsAcceptorOptions {
  readonly listener: string
  /** Undefined: SASL without TLS. */
  readonly files: TlsFiles | undefined
  /** Requires a client certificate. With `sasl` too, the principal is that of SASL. Errors: AuthenticationError. */
  readonly certificateLogin?: (certificate: X509Certificate) => Login
  /** A certificate that a client does send must still be trusted. */
  readonly isCertificateOptional?: boolean
  readonly sasl?: Pick<SaslSessionOptions, 'mechanisms' | 'authenticator' | 'maxLifetimeMs'>
  readonly isForPeers: boolean
  readonly processor: RequestGate
  readonly report: (event: LoginEvent) => void
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

interface Pending {
  readonly tcp: Socket
  readonly open: OpenConnection
  readonly deadline: TimerHandle
  readonly report: SaslSessionOptions['report']
}

export class TlsAcceptor implements Acceptor {
  readonly #options: TlsAcceptorOptions
  /** Never listens. A bare TLSSocket would not do: it accepts untrusted client certificates. */
  readonly #server: Server
  /** By TCP socket, oldest first. */
  readonly #pending = new Map<unknown, Pending>()
  readonly #logins = new Map<Connection, Login>()
  readonly #handshakes = new TokenBucket()

  constructor(options: TlsAcceptorOptions) {
    this.#options = options
    this.#server = createServer({
      requestCert: options.certificateLogin !== undefined,
      rejectUnauthorized: options.isCertificateOptional !== true,
    })
    options.files?.attach(this.#server)
    this.#server.on('tlsClientError', (error, socket) => this.#onHandshakeError(error, socket))
    this.#server.on('secureConnection', (socket) => {
      socket.on('error', () => socket.destroy())
      socket.disableRenegotiation()
      this.#admit(socket, this.#pendingOf(socket))
    })
  }

  get isForPeers(): boolean {
    return this.#options.isForPeers
  }

  accept(tcp: Socket, open: OpenConnection): void {
    const { listener, clock, timers, logger, report } = this.#options
    const { remoteAddress = 'unknown' } = tcp
    tcp.on('error', () => tcp.destroy())
    if (this.#handshakes.left(HANDSHAKES_PER_SECOND, MAX_PENDING, clock.monotonicMs()) < 1) {
      logger.warn({ listener, remoteAddress }, 'refusing a connection over the handshake rate')
      tcp.destroy()
      return
    }
    this.#handshakes.take(1)
    const [oldest] = this.#pending.values()
    if (oldest && this.#pending.size >= MAX_PENDING) this.#refuse(oldest, 'too many connections are logging in')
    const pending: Pending = {
      tcp,
      open,
      deadline: timers.schedule(LOGIN_TIMEOUT_MS, () => this.#refuse(pending, 'the login timed out')),
      report: (event) => report({ ...event, listener, remoteAddress }),
    }
    this.#pending.set(tcp, pending)
    // A client that hangs up frees its place at once.
    tcp.allowHalfOpen = false
    if (this.#options.files === undefined) this.#admit(tcp, pending)
    else this.#server.emit('connection', tcp)
    // The TLS socket reports a failed handshake just after the TCP socket has closed.
    tcp.once('close', () => setImmediate(() => this.#forget(pending)))
  }

  /** Closes the connections whose credential was deleted. */
  closeRevoked(): void {
    for (const [connection, { user, isRevoked }] of this.#logins) {
      if (isRevoked?.() !== true) continue
      this.#options.logger.info(
        { user, remoteAddress: connection.remoteAddress },
        'closing a connection whose credential was deleted',
      )
      this.#end(connection)
    }
  }

  close(): void {
    for (const pending of this.#pending.values()) {
      this.#forget(pending)
      pending.tcp.destroy()
    }
  }

  #onHandshakeError({ code = '' }: NodeJS.ErrnoException, socket: TLSSocket): void {
    const pending = this.#pendingOf(socket)
    // Node stores OpenSSL's code here, not an Error.
    const rejection = socket.authorizationError as unknown as string | null
    if (pending && (rejection || code.startsWith('ERR_SSL')))
      this.#refuse(pending, `the TLS handshake failed: ${rejection ?? code}`)
    socket.destroy()
  }

  #admit(socket: Socket, pending: Pending | undefined): void {
    if (pending === undefined) socket.destroy()
    else {
      this.#authenticate(socket, pending).catch((error: unknown) => {
        // Closing the TCP socket within the handshake's callback can crash Node.
        setImmediate(() => {
          if (error instanceof AuthenticationError) this.#refuse(pending, error.message, error.user)
          else this.#logUnexpected(error)
          socket.destroy()
        })
      })
    }
  }

  async #authenticate(socket: Socket, pending: Pending): Promise<void> {
    const { sasl, listener, processor, clock, timers } = this.#options
    const certified = this.#checkCertificate(socket)
    if (sasl === undefined) {
      if (certified && !this.isForPeers) pending.report({ user: certified.user, mechanism: 'MTLS' })
      this.#open(socket, pending, certified)
      return
    }
    const fail = (reason: string): void => this.#refuse(pending, reason)
    const session = new SaslSession({ ...sasl, report: pending.report, clock, timers })
    const reader = new LoginReader(socket, () => fail('too many bytes before authentication'))
    socket.resume()
    await logIn(session, { socket, reader, processor, listener, fail })
    const { login } = session
    if (login === undefined || login.isRevoked?.() || pending.tcp.destroyed || !socket.writable) socket.destroySoon()
    else this.#open(socket, pending, login, session).receive(reader.detach())
  }

  /** Undefined if the client needs no certificate and sent none. Errors: AuthenticationError. */
  #checkCertificate(socket: Socket): Login | undefined {
    const { certificateLogin, isCertificateOptional } = this.#options
    if (certificateLogin === undefined) return undefined
    const tls = socket instanceof TLSSocket ? socket : undefined
    const certificate = tls?.getPeerX509Certificate()
    if (certificate === undefined && isCertificateOptional === true) return undefined
    if (tls?.authorized !== true || certificate === undefined) throw new AuthenticationError('no trusted certificate')
    return certificateLogin(certificate)
  }

  #open(socket: Socket, pending: Pending, login?: Login, session?: SaslSession): Connection {
    const { processor, isForPeers: isPeer } = this.#options
    this.#forget(pending)
    const identity =
      login === undefined ? ANONYMOUS : { user: login.user, alias: login.alias, isAuthenticated: !isPeer, isPeer }
    const gate = identityGate(processor, () => identity)
    const end = (error?: unknown): void => {
      if (error !== undefined) this.#logUnexpected(error)
      this.#end(connection)
    }
    socket.allowHalfOpen = true
    if (socket instanceof TLSSocket) sliceWrites(socket)
    const connection = pending.open(socket, session === undefined ? gate : sessionGate(session, gate, end))
    readTlsIntoBuffer(socket, connection)
    socket.resume()
    if (login?.isRevoked !== undefined) {
      this.#logins.set(connection, login)
      socket.once('close', () => this.#logins.delete(connection))
    }
    return connection
  }

  #end(connection: Connection): void {
    this.#logins.delete(connection)
    connection.end()
    this.#options.timers.schedule(END_GRACE_MS, () => connection.destroy())
  }

  #refuse(pending: Pending, failure: string, user?: string): void {
    const { certificateLogin, sasl } = this.#options
    if (pending.tcp.bytesRead > 0)
      pending.report({ user, mechanism: sasl ? 'SASL' : certificateLogin ? 'MTLS' : 'TLS', failure })
    this.#forget(pending)
    pending.tcp.destroy()
  }

  #forget({ tcp, deadline }: Pending): void {
    deadline.cancel()
    this.#pending.delete(tcp)
  }

  /** Node has no public link from a TLS socket to the socket that it wraps. */
  #pendingOf(socket: TLSSocket): Pending | undefined {
    return this.#pending.get((socket as unknown as { _parent: unknown })._parent)
  }

  #logUnexpected(error: unknown): void {
    this.#options.logger.error({ listener: this.#options.listener, err: error }, 'a login failed unexpectedly')
  }
}
