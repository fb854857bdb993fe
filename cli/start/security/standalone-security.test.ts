import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TlsFiles } from '../../../broker/security/tls-files.ts'
import { DAY_MS, fingerprintOf } from '../../../common/certificates.ts'
import { silentLogger as logger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { openLocalStore, type LocalStore } from '../../../store/local/local-store.ts'
import { matchesPassword } from '../../../store/verifiers/scram-verifier.ts'
import { parseStartOptions } from '../testing/parse-start-options.ts'
import { startSecurity, type StandaloneSecurity } from './standalone-security.ts'

describe('security in ottla start', () => {
  let directory: string
  let time: ManualTime
  let store: LocalStore
  const path = (name: string): string => join(directory, name)
  const fingerprint = (name: string): string => fingerprintOf(readFileSync(path(`security/${name}`), 'utf8'))
  async function start(yaml: string, security = 'security: {}'): Promise<StandaloneSecurity> {
    writeFileSync(path('ottla.yaml'), `${security}\n${yaml}`)
    const options = await parseStartOptions([path('ottla.yaml'), '--data-dir', directory])
    assert.ok(options.security)
    return await startSecurity(options.security, options, { store, clock: time, timers: time, logger })
  }
  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-security-'))
    time = new ManualTime()
    store = await openLocalStore({
      disk: new MemoryDisk(),
      folder: '/m',
      clock: time,
      random: new SeededRandom(1),
      logger,
    })
  })
  afterEach(async () => {
    await store.close()
    rmSync(directory, { recursive: true })
  })

  const issuer = (fields: string): string =>
    `security: { oidc: [{ issuer: 'https://sso.test', principalPrefix: s, ${fields} }] }`

  it('takes a list in audience or audiences', async () => {
    for (const field of ['audience', 'audiences']) {
      const security = await start(issuer(`${field}: [a, b]`), '')
      await security.close()
      assert.deepEqual(security.settingsOf(0).oidc, [
        { issuer: 'https://sso.test', principalPrefix: 's', audiences: ['a', 'b'] },
      ])
    }
  })

  it('advertises an IPv6 address without its brackets', async () => {
    const security = await start(
      "security: {}\nlisteners: [{ name: A, port: 9093, tls: {}, advertisedHost: '[::1]' }]",
      '',
    )
    await security.close()
    assert.equal(security.listeners.find(({ name }) => name === 'A')?.advertised.host, '::1')
  })

  it('refuses settings that would protect less than they seem to', async () => {
    const listener = (fields: string): string => `security: {}\nlisteners: [{ name: A, port: 9093, ${fields} }]`
    for (const [yaml, message] of [
      ['users: []', /require security/],
      [issuer(''), /exactly one of audience, audiences and clientIds/],
      [issuer('audience: a, clientIds: [b]'), /exactly one of/],
      [issuer('audiences: []'), /at least 1/],
      ['security:', /has no value/],
      ['security: { authorisation: Enforce }', /authorisation is not a known field/],
      ['security: { plaintext: Disabled }', /at least one/],
      [listener('authentication: [PLAIN]'), /tls is missing/],
      [listener('allowSaslWithoutTls: true'), /tls is missing/],
      [listener('allowSaslWithoutTls: true, authentication: [MTLS]'), /tls is missing/],
      [listener('tls: {}, authentication: []'), /at least 1/],
      [listener('tls: {}, authentication: [MTLS, PLAIN]'), /cannot be combined/],
      [listener('tls: {}, authentication: [OAUTHBEARER]'), /requires an issuer/],
      [listener('tls: { clientCaFile: a }'), /requires authentication/],
      [listener('tls: { certFile: a }'), /both certFile and keyFile/],
      [`brokers: 3\n${listener('tls: {}')}`, /PLAINTEXT and A must be at least 3 apart/],
      ['security: {}\nusers: [{ name: ANONYMOUS, certificate: {} }]', /reserved/],
    ] as const)
      await assert.rejects(start(yaml, ''), message)
  })

  it('applies the password file at each start, and drops a removed user', async () => {
    const users = `users: [{ name: Zoë, passwordFile: ${path('password')} }]`
    for (const [content, password] of [
      ['one\n', 'one'],
      ['\uFEFF twö \r\n', ' twö '],
    ] as const) {
      writeFileSync(path('password'), content)
      const verifiers = await (await start(users)).settingsOf(0).verifiers.read()
      const credential = verifiers.get((await store.list('User'))[0]?.status?.verifierId ?? '')?.credentials[
        'SCRAM-SHA-512'
      ]
      assert.ok(verifiers.size === 1 && credential && (await matchesPassword('SCRAM-SHA-512', credential, password)))
    }
    for (const content of ['\n', 'a\nb', Buffer.from('a', 'utf16le')]) {
      writeFileSync(path('password'), content)
      await assert.rejects(start(users), /expected one line of UTF-8/)
    }
    writeFileSync(path('password'), 'a'.repeat(5000))
    await assert.rejects(start(users), /it is larger than 4 KiB/)
    assert.equal((await (await start('')).settingsOf(0).verifiers.read()).size, 0)
    assert.deepEqual(await store.list('User'), [])
  })

  it("removes the file's ACLs and certificate, but keeps ACLs that admin tools added", async () => {
    await start('users: [{ name: a, certificate: {}, acls: [{ resourceType: Topic, name: t, operations: [Read] }] }]')
    await store.patch('User', { namespace: store.namespace, name: 'a' }, [
      { op: 'add', path: '/spec/acls/0/operations', value: ['Read', 'Write'] },
    ])
    await start('')
    assert.deepEqual((await store.list('User'))[0]?.spec, {
      principal: 'a',
      acls: [{ resourceType: 'Topic', name: 't', operations: ['Write'] }],
    })
    assert.ok(!existsSync(path('security/users/a.pem')))
  })

  it('renews certificates while it runs, and revokes one whose file was deleted', async () => {
    const users = 'users: [{ name: a, certificate: {} }]'
    const accepted = async () => (await store.list('User'))[0]?.status?.certificateFingerprints
    const security = await start(users)
    const [server, user] = [fingerprint('server.pem'), fingerprint('users/a.pem')]
    await time.freeze(61 * DAY_MS)
    await security.close()
    assert.notEqual(fingerprint('server.pem'), server)
    assert.deepEqual(await accepted(), [fingerprint('users/a.pem'), user])
    rmSync(path('security/users/a.pem'))
    await start(users)
    assert.deepEqual(await accepted(), [fingerprint('users/a.pem')])
  })

  it('keeps its CA private, and does not replace a lost one', async () => {
    await start('')
    const before = fingerprint('cluster-ca.crt')
    await start('')
    assert.equal(statSync(path('security/cluster-ca.pem')).mode & 0o777, 0o600)
    rmSync(path('security/cluster-ca.pem'))
    await assert.rejects(start(''), /missing or damaged/)
    assert.equal(fingerprint('cluster-ca.crt'), before)
  })

  it('reloads no truncated, foreign or expired certificate', async () => {
    const security = await start('')
    await security.close()
    const { replication } = security.settingsOf(0)
    const files = await TlsFiles.load({ ...replication, isReplication: true })
    const { cert, ca } = files.current.contents
    const isLoaded = async (nextCert: string, nextCa: string): Promise<boolean> => {
      const before = files.current
      writeFileSync(replication.certFile, nextCert)
      writeFileSync(replication.caFile, nextCa)
      await files.reload(time, logger)
      assert.equal(files.isFailing, files.current === before)
      return !files.isFailing
    }
    const otherCa = readFileSync(path('security/clients-ca.crt'), 'utf8')
    for (const bundle of ['', otherCa, ca + otherCa.slice(0, 200)]) assert.ok(!(await isLoaded(cert, bundle)))
    for (const pair of [cert.slice(0, -100), readFileSync(path('security/server.pem'), 'utf8')])
      assert.ok(!(await isLoaded(pair, ca)))
    assert.ok(await isLoaded(`\uFEFF${cert.replaceAll('\n', '\r\n')}`, otherCa + ca))
    await time.freeze(91 * DAY_MS)
    assert.ok(!(await isLoaded(cert, ca)))
  })
})
