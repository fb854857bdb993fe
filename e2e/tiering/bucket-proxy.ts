/** An HTTPS proxy on loopback in front of SeaweedFS, which can misbehave as real stores do. */
import { once } from 'node:events'
import { request as httpRequest, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { pipeline } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { PutObjectCommand } from '@aws-sdk/client-s3'
import { loopbackCertificate } from '../../common/testing/certificate.ts'
import type { SeaweedFs } from '../../scripts/launchers/seaweedfs.ts'

export type ProxyFault = 'silent' | 'reset' | 'throttling' | 'ignoring conditions'

export class BucketProxy {
  readonly ca: string
  readonly #server: Server
  readonly #seaweedFs: SeaweedFs
  #fault: ProxyFault | undefined

  private constructor(server: Server, ca: string, seaweedFs: SeaweedFs) {
    this.#server = server
    this.ca = ca
    this.#seaweedFs = seaweedFs
    server.on('request', (request: IncomingMessage, response: ServerResponse) => this.#handle(request, response))
  }

  static async start(seaweedFs: SeaweedFs): Promise<BucketProxy> {
    const { ca, cert, key } = await loopbackCertificate()
    const server = createServer({ cert, key }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    return new BucketProxy(server, ca, seaweedFs)
  }

  get endpoint(): string {
    return `https://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  setFault(fault: ProxyFault | undefined): void {
    if (this.#fault === 'silent') this.#server.closeAllConnections()
    this.#fault = fault
  }

  close(): void {
    this.#server.close().closeAllConnections()
  }

  #handle(request: IncomingMessage, response: ServerResponse): void {
    const { method, url: path, headers } = request
    const isConditional = 'if-match' in headers || 'if-none-match' in headers
    if (this.#fault === 'silent') request.resume()
    else if (this.#fault === 'reset') response.destroy()
    else if (this.#fault === 'throttling') {
      // S3 quotes the request in some of its errors.
      const body = `<Error><Code>SlowDown</Code><Message>${headers.authorization}</Message></Error>`
      request.resume().on('end', () => response.writeHead(503).end(body))
    } else if (this.#fault === 'ignoring conditions' && isConditional)
      this.#putAnyway(request, response).catch(() => response.destroy())
    else {
      const forwarded = httpRequest(this.#seaweedFs.settings.endpoint, { method, path, headers }, (answer) =>
        pipeline(answer, response.writeHead(answer.statusCode ?? 502, answer.headers), () => undefined),
      )
      request.pipe(forwarded.on('error', () => response.destroy()))
      response.on('close', () => forwarded.destroy())
    }
  }

  /** The conditions are signed, so the request is made anew. */
  async #putAnyway(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [, Bucket, ...parts] = new URL(request.url ?? '', this.endpoint).pathname.split('/')
    const command = new PutObjectCommand({ Bucket, Key: parts.join('/'), Body: await buffer(request) })
    response.writeHead(200, { ETag: (await this.#seaweedFs.client.send(command)).ETag }).end()
  }
}
