/** Workload identity and proxies, on mocks. Every address that a library would choose by itself is set to loopback. */
import assert from 'node:assert/strict'
import { createServer as createHttpServer } from 'node:http'
import { createServer } from 'node:https'
import { connect } from 'node:net'
import { pipeline } from 'node:stream'
import { loopbackCertificate } from '../../common/testing/certificate.ts'
import { MockCloud, sendJson, serviceAccountKey } from '../../broker/storage/remote/testing/mock-cloud.ts'

const TOKEN = { access_token: 'dummy-token', token_type: 'Bearer', expires_in: 3600 }

describe('access to a store', () => {
  const container = { account: 'acme', container: 'kafka' }
  let saved: NodeJS.ProcessEnv
  let mock: MockCloud
  let plain: MockCloud
  let access: { endpoint: string; caFile: string }
  let tunnelCount = 0

  beforeEach(async () => {
    const { ca, cert, key } = await loopbackCertificate()
    saved = { ...process.env }
    for (const name of Object.keys(saved))
      if (/^(AZURE|GOOGLE|GCE|CLOUDSDK)_|_PROXY$/i.test(name)) Reflect.deleteProperty(process.env, name)
    mock = await MockCloud.start(createServer({ cert, key }))
    plain = await MockCloud.start(
      createHttpServer().on('connect', (_request, socket) => {
        tunnelCount++
        socket.write('HTTP/1.1 200 OK\r\n\r\n')
        pipeline(socket, connect(Number(new URL(mock.endpoint).port), '127.0.0.1'), socket, () => undefined)
      }),
    )
    access = { endpoint: `${mock.endpoint}/acme`, caFile: mock.write('ca.crt', ca) }
  })
  afterEach(async () => {
    for (const name of Object.keys(process.env)) if (!(name in saved)) Reflect.deleteProperty(process.env, name)
    Object.assign(process.env, saved)
    await Promise.all([mock.close(), plain.close()])
  })

  it("uses GKE's metadata server, also after it refused, and replaces a revoked token", async () => {
    Object.assign(process.env, {
      HOME: mock.directory,
      GCE_METADATA_HOST: plain.endpoint,
      METADATA_SERVER_DETECTION: 'assume-present',
    })
    const store = mock.open({ gcs: { bucket: 'b', ...access } })
    const issue = (token: string, status = 200): void => {
      plain.respond = (response) =>
        sendJson(response.setHeader('metadata-flavor', 'Google'), { ...TOKEN, access_token: token }, status)
    }
    mock.respond = (response, { headers }) =>
      response.writeHead(headers.authorization === 'Bearer new' ? 204 : 401).end()
    issue('', 403)
    await assert.rejects(store.delete('key'), { reason: 'AccessDenied', message: /token service returned 403/ })
    issue('revoked')
    await assert.rejects(store.delete('key'), { reason: 'AccessDenied', message: /object store returned 401/ })
    issue('new')
    await store.delete('key')
    issue('unused')
    await store.delete('key')
  })

  it("uses AKS's federated token, also after it was refused", async () => {
    Object.assign(process.env, {
      ...{ AZURE_TOKEN_CREDENTIALS: 'WorkloadIdentityCredential', AZURE_AUTHORITY_HOST: mock.endpoint },
      ...{
        AZURE_TENANT_ID: 'tenant',
        AZURE_CLIENT_ID: 'client',
        AZURE_FEDERATED_TOKEN_FILE: mock.write('token', 'federated'),
      },
    })
    const issuer = `${mock.endpoint}/tenant/v2.0`
    const discovery = { issuer, token_endpoint: `${issuer}/token`, authorization_endpoint: issuer, jwks_uri: issuer }
    const store = mock.open({ azure: { ...container, ...access } })
    let isTrusted = false
    mock.respond = (response, { method, body }) => {
      if (method === 'DELETE') response.writeHead(202).end()
      else if (method === 'GET') sendJson(response, discovery)
      else if (isTrusted && body.includes('client_assertion=federated')) sendJson(response, TOKEN)
      else sendJson(response, { error: 'invalid_client', error_description: 'AADSTS700213: no match' }, 401)
    }
    await assert.rejects(store.delete('key'), { reason: 'AccessDenied', message: /Entra ID returned AADSTS700213;/ })
    isTrusted = true
    await store.delete('key')
    assert.equal(mock.requests.at(-1)?.headers.authorization, 'Bearer dummy-token')
  })

  it('does not quote a damaged key of a service account', async () => {
    mock.write('key.json', '{"private_key": hunter2')
    const refused = mock.open({ gcs: { bucket: 'b', ...access, credentialsDir: mock.directory } }).delete('key')
    await assert.rejects(refused, { reason: 'AccessDenied', message: /^(?!.*hunter2)key.json is not/ })
  })

  for (const [cloud, location] of Object.entries({
    s3: { bucket: 'b', forcePathStyle: true },
    gcs: { bucket: 'b' },
    azure: container,
  })) {
    it(`reaches ${cloud} through a proxy, if that was asked for`, async () => {
      for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AZURE_STORAGE_KEY']) mock.write(name, 'dummy')
      mock.write('key.json', JSON.stringify(serviceAccountKey(mock.endpoint)))
      mock.respond = (response, { method }) =>
        method === 'POST' ? sendJson(response, TOKEN) : response.writeHead(202).end()
      for (const [variables, isProxied] of [
        [{ HTTPS_PROXY: plain.endpoint }, false],
        [{ NODE_USE_ENV_PROXY: '1' }, true],
        [{ NO_PROXY: '127.0.0.1' }, false],
      ] as const) {
        Object.assign(process.env, variables)
        tunnelCount = 0
        await mock.open({ [cloud]: { ...location, ...access, credentialsDir: mock.directory } }).delete('key')
        assert.equal(tunnelCount > 0, isProxied, JSON.stringify(variables))
      }
    })
  }
})
