/** An OpenID Connect provider on loopback. Brokers get its keys over HTTPS; clients get tokens over HTTP, which needs no trust store. */
import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { TokenSigner } from '../../broker/testing/token-signer.ts'
import { loopbackCertificate } from '../../common/testing/certificate.ts'

export const TOKEN_SECONDS = 10

export interface IdentityProvider {
  readonly issuer: string
  readonly tokenUrl: string
  readonly ca: string
  close(): void
}

export async function startIdentityProvider(): Promise<IdentityProvider> {
  const signer = new TokenSigner()
  const { ca, ...pair } = await loopbackCertificate()
  const documentAt = async (path: string | undefined): Promise<object> => {
    if (path === '/.well-known/openid-configuration') return { issuer, jwks_uri: `${issuer}/keys` }
    if (path === '/keys') return signer.jwks
    const iat = Math.floor(Date.now() / 1000)
    const token = await signer.sign({ iss: issuer, aud: 'kafka', sub: 'shop', iat, exp: iat + TOKEN_SECONDS })
    return { access_token: token, token_type: 'Bearer', expires_in: TOKEN_SECONDS }
  }
  const respond: RequestListener = (request, response) => {
    response.setHeader('Content-Type', 'application/json').setHeader('Connection', 'close')
    void documentAt(request.url).then((document) => response.end(JSON.stringify(document)))
  }
  const [https, http] = [createHttpsServer(pair, respond), createServer(respond)]
  const issuer = `https://${await listen(https)}`
  const close = (): void => {
    for (const server of [https, http]) server.close()
  }
  return { issuer, tokenUrl: `http://${await listen(http)}/token`, ca, close }
}

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}
