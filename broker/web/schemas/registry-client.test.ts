import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { MAX_RESPONSE_BYTES, RegistryClient } from './registry-client.ts'

describe("the schema registry's client", () => {
  const time = new ManualTime()
  let server: Server
  let client: RegistryClient
  let respond: RequestListener
  let seen: (string | undefined)[]
  let readPassword: () => Promise<string>

  beforeEach(async () => {
    seen = []
    readPassword = () => Promise.resolve('s3cret')
    respond = (_request, response) => response.end('{}')
    server = createServer((request, response) => {
      seen.push(request.url, request.headers.authorization)
      respond(request, response)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/apis/ccompat/v7/`
    const readCredentials = async () => ({ login: { username: 'console', password: await readPassword() } })
    client = new RegistryClient({ url, readCredentials }, time)
  })
  afterEach(() => {
    server.close().closeAllConnections()
    assert.equal(time.pendingCount, 0)
  })

  it('stays below the path of the URL, with the current login', async () => {
    assert.deepEqual(await client.get(['subjects', 'a/b.proto?#%2e ']), {})
    readPassword = () => Promise.resolve('n%w:ü')
    await client.get(['schemas'])
    const basic = (login: string): string => `Basic ${Buffer.from(login).toString('base64')}`
    assert.deepEqual(seen, [
      ...['/apis/ccompat/v7/subjects/a%2Fb.proto%3F%23%252e%20?deleted=true', basic('console:s3cret')],
      ...['/apis/ccompat/v7/schemas?deleted=true', basic('console:n%w:ü')],
    ])
    for (const subject of ['', '.', '..', '../../admin', 'a\\..\\b', '..;', '\ud800'])
      await assert.rejects(client.get(['subjects', subject]), /not safe in a URL/)
    assert.equal(seen.length, 4)
  })

  it('follows no redirect, and repeats nothing from a response', async () => {
    const failures = [
      [307, 'The schema registry answered HTTP 307, and redirects are not followed', false],
      [401, "The schema registry refused the broker's login (HTTP 401)", true],
      [500, 'The schema registry answered HTTP 500', false],
      [200, "The schema registry's response is not JSON", false],
    ] as const
    for (const [status, message, isOutage] of failures) {
      respond = (_request, response) => response.writeHead(status, { location: '/elsewhere' }).end('s3cret')
      await assert.rejects(client.get(['a']), { message, isOutage })
    }
    assert.ok(!seen.includes('/elsewhere'))
  })

  it('limits the size and the time of a response', async () => {
    respond = (_request, response) => response.write(Buffer.alloc(MAX_RESPONSE_BYTES + 1))
    await assert.rejects(client.get(['a']), /larger than/)
    respond = (_request, response) => response.write('{', () => void time.advance(5000))
    await assert.rejects(client.get(['a']), { message: /no answer in 5 s/, isOutage: true })
  })

  it('reports credentials that cannot be read', async () => {
    readPassword = () => Promise.reject(new Error('The Secret has no password.'))
    await assert.rejects(client.get(['a']), { message: 'The Secret has no password', isOutage: true })
  })
})
