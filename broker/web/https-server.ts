import { createServer, type Server } from 'node:https'
import type { TlsFiles } from '../security/tls-files.ts'

/** For the handshake, and then for a request's headers, which carry the credentials. */
const LOGIN_TIMEOUT_MS = 10_000

/** The server of the HTTPS port. Its certificate follows the files. */
export function createHttpsServer(certificate: TlsFiles): Server {
  const server = createServer({
    handshakeTimeout: LOGIN_TIMEOUT_MS,
    headersTimeout: LOGIN_TIMEOUT_MS,
    connectionsCheckingInterval: LOGIN_TIMEOUT_MS,
  })
  certificate.attach(server)
  server.on('secureConnection', (socket) => socket.disableRenegotiation())
  return server
}
