import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingHttpHeaders } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../common/logger.ts'
import { certify, commonName, siblingCas, withoutChain } from '../../../common/testing/der-certificate.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { TokenSigner } from '../../testing/token-signer.ts'
import { oidcKeySource } from './key-sources.ts'
import { LoginUnavailableError } from './login.ts'
import { TokenVerifier } from './token-verifier.ts'

const NOW = 1_800_000_000
const USER = 'system:serviceaccount:shop:app'

describe("ServiceAccount keys from the issuer's discovery", () => {
  const [listed, external, rotated] = [new TokenSigner(), new TokenSigner(), new TokenSigner()]
  const [intermediateCa] = siblingCas()
  let directory: string
  let server: Server
  let url: string
  let clock: ManualTime
  let verifier: TokenVerifier
  let apiServer: { issuer: string; isDown: boolean }
  let issuer: { jwks: unknown; isDown: boolean; requests: IncomingHttpHeaders[] }

  const logIn = async (signer: TokenSigner, iss = apiServer.issuer): Promise<string> =>
    (await verifier.verify(await signer.sign({ iss, aud: 'kafka', sub: USER, exp: NOW + 3600 }))).user
  const refresh = async (): Promise<void> => {
    await clock.advance(300_000)
    await verifier.refreshKeys()
  }

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-issuer-'))
    writeFileSync(join(directory, 'ca.crt'), withoutChain(intermediateCa))
    server = createServer(certify(commonName('issuer'), intermediateCa), (request, response) => {
      issuer.requests.push(request.headers)
      response.writeHead(issuer.isDown ? 503 : 200)
      response.end(JSON.stringify(request.url === '/keys' ? issuer.jwks : { issuer: url, jwks_uri: `${url}/keys` }))
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  })
  beforeEach(() => {
    clock = new ManualTime(NOW * 1000)
    apiServer = { issuer: url, isDown: false }
    issuer = { jwks: external.jwks, isDown: false, requests: [] }
    const source = () =>
      apiServer.isDown
        ? Promise.reject(new Error('down'))
        : Promise.resolve({ issuer: apiServer.issuer, jwks: listed.jwks })
    const discover = (name: string) => {
      assert.equal(name, url)
      return oidcKeySource({ issuer: url, caFile: join(directory, 'ca.crt') })
    }
    const serviceAccounts = { audience: 'kafka', source, discover }
    verifier = new TokenVerifier({ oidc: [], serviceAccounts, clock, logger: silentLogger })
  })
  after(() => {
    server.close()
    rmSync(directory, { recursive: true })
  })

  it('are loaded only for a key that the API server lacks, without credentials', async () => {
    assert.equal(await logIn(listed), USER)
    await refresh()
    assert.equal(issuer.requests.length, 0)
    assert.deepEqual(await Promise.all([logIn(external), logIn(external), logIn(listed)]), [USER, USER, USER])
    assert.deepEqual(
      issuer.requests.map((headers) => Object.keys(headers).sort().join()),
      ['connection,host', 'connection,host'],
    )
  })

  it('are looked up at most every 30 s, and dropped when they are withdrawn', async () => {
    await logIn(external)
    await assert.rejects(logIn(rotated), /unknown key/)
    issuer.jwks = rotated.jwks
    await assert.rejects(logIn(rotated), LoginUnavailableError)
    assert.equal(issuer.requests.length, 4)
    await clock.advance(30_000)
    assert.equal(await logIn(rotated), USER)
    issuer.jwks = external.jwks
    await refresh()
    await assert.rejects(logIn(rotated), /unknown key/)
  })

  it('are looked up although the API server may not be asked again yet', async () => {
    await logIn(listed)
    await assert.rejects(logIn(rotated, 'https://other.test'), /unknown key/)
    assert.equal(await logIn(external), USER)
  })

  it('outlast outages, during which an unknown key gets no verdict', async () => {
    issuer.isDown = true
    await assert.rejects(logIn(external), LoginUnavailableError)
    assert.equal(await logIn(listed), USER)
    for (const isDown of [false, true]) {
      issuer.isDown = apiServer.isDown = isDown
      await refresh()
      assert.equal(await logIn(external), USER)
    }
    await assert.rejects(logIn(rotated), LoginUnavailableError)
  })

  it('never come from an issuer that only the token names, a former one, or the API server itself', async () => {
    await logIn(external)
    for (const name of ['https://kubernetes.default.svc.cluster.local', 'kubernetes/serviceaccount']) {
      apiServer.issuer = name
      await refresh()
      await assert.rejects(logIn(external, url), /unknown key/)
      await clock.advance(30_000)
      await assert.rejects(logIn(external, name), /unknown key/)
    }
  })
})
