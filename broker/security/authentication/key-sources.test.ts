import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { loopbackCertificate } from '../../../common/testing/certificate.ts'
import { oidcKeySource } from './key-sources.ts'

describe('OIDC discovery', () => {
  it('takes keys only from the trusted issuer, over HTTPS, up to a size', async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'ottla-oidc-'))
    const { ca, ...pair } = await loopbackCertificate()
    const caFile = join(directory.path, 'ca.crt')
    writeFileSync(caFile, ca)
    let changes = {}
    await using server = createServer(pair, ({ url }, response) => {
      if (url === '/moved') response.writeHead(302, { location: '/keys' })
      response.end(JSON.stringify(url === '/keys' ? { keys: [] } : { issuer, jwks_uri: `${issuer}keys`, ...changes }))
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const issuer: string = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`
    const load = oidcKeySource({ issuer, caFile })
    assert.deepEqual(await load(), { issuer, jwks: { keys: [] } })
    await assert.rejects(oidcKeySource({ issuer })(), /certificate/)
    for (const [change, error] of [
      [{ issuer: 'other' }, /names the issuer other/],
      [{ jwks_uri: issuer.replace('https', 'http') }, /not supported/],
      [{ jwks_uri: `${issuer}moved` }, /status 302/],
      [{ padding: 'x'.repeat(2 ** 21) }, /more than/],
    ] as const) {
      changes = change
      await assert.rejects(load(), error)
    }
  })
})
