import assert from 'node:assert/strict'
import { SignJWT, UnsecuredJWT } from 'jose'
import { silentLogger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import type { OidcSettings } from '../../../crds/types/security-settings.ts'
import { TokenSigner } from '../../testing/token-signer.ts'
import { Authenticator } from './authenticator.ts'
import { AuthenticationError, LoginUnavailableError } from './login.ts'
import { TokenVerifier } from './token-verifier.ts'

const NOW = 1_800_000_000
const CLAIMS = { iss: 'https://sso.test', aud: ['other', 'kafka'], sub: 'alice', exp: NOW + 3600 }
const POD = { ...CLAIMS, iss: 'https://kubernetes.test', aud: 'cluster', sub: 'system:serviceaccount:shop:app' }

describe('token verification', () => {
  const [sso, rotated, kubernetes] = [new TokenSigner(), new TokenSigner(), new TokenSigner()]

  function setUp(settings: Partial<OidcSettings> = {}) {
    const clock = new ManualTime(NOW * 1000)
    const issuer = { jwks: sso.jwks, isDown: false, requests: 0 }
    const source = () => {
      issuer.requests++
      return issuer.isDown
        ? Promise.reject(new Error('down'))
        : Promise.resolve({ issuer: CLAIMS.iss, jwks: issuer.jwks })
    }
    const podKeys = () => Promise.resolve({ issuer: POD.iss, jwks: kubernetes.jwks })
    const verifier = new TokenVerifier({
      oidc: [{ issuer: CLAIMS.iss, audience: 'kafka', principalPrefix: 'sso:', source, ...settings }],
      serviceAccounts: { audience: POD.aud, source: podKeys, discover: () => podKeys },
      clock,
      logger: silentLogger,
    })
    return { clock, issuer, verifier, verify: async (token: string | Promise<string>) => verifier.verify(await token) }
  }

  it('yields the principal and the expiry', async () => {
    assert.deepEqual(await setUp().verify(sso.sign({ ...CLAIMS, nbf: NOW + 5 })), {
      user: 'sso:alice',
      subject: 'alice',
      expiresAtMs: CLAIMS.exp * 1000,
    })
    assert.equal((await setUp().verify(kubernetes.sign(POD))).user, POD.sub)
    const { verify } = setUp({ principalClaim: 'email' })
    assert.equal((await verify(sso.sign({ ...CLAIMS, email: 'a@b' }))).user, 'sso:a@b')
    await assert.rejects(verify(sso.sign({ ...CLAIMS, email: 'a@b', email_verified: false })), /principal/)
  })

  it('accepts any of several audiences, and does not split one at its commas', async () => {
    const { verify } = setUp({ audiences: ['a', 'b,c'] })
    for (const aud of ['a', ['x', 'b,c']]) assert.equal((await verify(sso.sign({ ...CLAIMS, aud }))).user, 'sso:alice')
    await assert.rejects(verify(sso.sign({ ...CLAIMS, aud: 'b' })), /aud claim is "b"/)
  })

  it('checks client_id instead of aud', async () => {
    const { verify } = setUp({ clientIds: ['shop'] })
    assert.equal((await verify(sso.sign({ ...CLAIMS, aud: undefined, client_id: 'shop' }))).user, 'sso:alice')
    await assert.rejects(verify(sso.sign({ ...CLAIMS, client_id: 'other' })), /client_id claim is "other"/)
    await assert.rejects(verify(sso.sign({ ...CLAIMS, aud: 'shop' })), /client_id claim is missing/)
  })

  it('takes the subject as authorization id, with or without the prefix, and no other name', async () => {
    const options = { credentials: {} as never, decoyKey: () => '', random: new SeededRandom(1) }
    const exchange = new Authenticator({ ...options, tokens: setUp().verifier }).exchange('OAUTHBEARER')
    const logIn = async (id: string) => exchange(`n,a=${id},\x01auth=Bearer ${await sso.sign(CLAIMS)}\x01\x01`)
    for (const id of ['alice', 'sso:alice']) assert.equal((await logIn(id)).login?.user, 'sso:alice')
    await assert.rejects(logIn('admin'), /authorization id/)
  })

  it('refuses each kind of invalid token for its own reason', async () => {
    const cases = [
      [sso.sign({ ...CLAIMS, exp: NOW }), /expired/],
      [sso.sign({ ...CLAIMS, exp: undefined }), /exp claim/],
      [sso.sign({ ...CLAIMS, nbf: NOW + 60 }), /nbf claim/],
      [sso.sign({ ...CLAIMS, aud: 'other' }), /aud claim is "other"; expected one of \["kafka"\]$/],
      [sso.sign({ ...CLAIMS, aud: undefined, client_id: 'kafka' }), /aud claim is missing/],
      [sso.sign({ ...CLAIMS, aud: 'x'.repeat(999) }), /"x{199}\.\.\.;/],
      [rotated.sign({ ...CLAIMS, aud: 'unsigned' }, sso.kid), /^the token's signature is wrong$/],
      [sso.sign({ ...CLAIMS, iss: 'https://other.test' }), /iss claim names no trusted issuer; .*sso.test/],
      [sso.sign({ ...CLAIMS, sub: ['alice'] }), /principal/],
      [rotated.sign(CLAIMS, sso.kid), /signature is wrong/],
      [sso.sign(POD), /unknown key/],
      [kubernetes.sign({ ...POD, aud: POD.iss }), /aud claim is "https:..kubernetes.test"; .*"cluster"/],
      [kubernetes.sign({ ...POD, iss: CLAIMS.iss }), /iss claim/],
      [kubernetes.sign({ ...POD, sub: 'admin' }), /principal/],
      [new UnsecuredJWT(CLAIMS).encode(), /asymmetric/],
      [new SignJWT(CLAIMS).setProtectedHeader({ alg: 'HS256' }).sign(Buffer.alloc(32)), /asymmetric/],
      ['a.b.c', /malformed/],
    ] as const
    for (const [token, message] of cases)
      await assert.rejects(setUp().verify(token), { name: 'AuthenticationError', message })
  })

  it("does not let an issuer name a namespace's principals", async () => {
    for (const sub of [POD.sub.slice(1), 'hop/app'])
      await assert.rejects(setUp({ principalPrefix: 's' }).verify(sso.sign({ ...CLAIMS, sub })), /principal/)
  })

  it('accepts a new key right after a routine reload, or during one', async () => {
    for (const isDuring of [false, true]) {
      const { verify, verifier, issuer, clock } = setUp()
      const token = await rotated.sign(CLAIMS)
      await verify(sso.sign(CLAIMS))
      await clock.advance(300_000)
      const reload = verifier.refreshKeys()
      if (!isDuring) await reload
      issuer.jwks = rotated.jwks
      assert.equal((await verifier.verify(token)).user, 'sso:alice')
    }
  })

  it('looks up an unknown key at most every 30 s, gives no verdict between, and drops withdrawn keys', async () => {
    const { verify, verifier, issuer, clock } = setUp()
    await verify(sso.sign(CLAIMS))
    await assert.rejects(verify(rotated.sign(CLAIMS)), AuthenticationError)
    issuer.jwks = rotated.jwks
    await assert.rejects(verify(rotated.sign(CLAIMS)), LoginUnavailableError)
    await clock.advance(30_000)
    await Promise.all([verify(rotated.sign(CLAIMS)), verify(rotated.sign(CLAIMS))])
    assert.equal(issuer.requests, 3)
    issuer.jwks = sso.jwks
    await clock.advance(300_000)
    await verifier.refreshKeys()
    await assert.rejects(verify(rotated.sign(CLAIMS)), AuthenticationError)
  })

  it('keeps its keys through an outage, and gives no verdict without them', async () => {
    const { verify, verifier, issuer, clock } = setUp()
    issuer.isDown = true
    await assert.rejects(verify(sso.sign(CLAIMS)), LoginUnavailableError)
    for (const isDown of [false, true]) {
      issuer.isDown = isDown
      await clock.advance(300_000)
      await verifier.refreshKeys()
      assert.equal((await verify(sso.sign(CLAIMS))).user, 'sso:alice')
    }
    await assert.rejects(verify(rotated.sign(CLAIMS)), LoginUnavailableError)
  })
})
