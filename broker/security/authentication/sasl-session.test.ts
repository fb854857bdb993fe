import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { deriveCredential, type ScramCredential } from '../../../store/verifiers/scram-verifier.ts'
import { decodeResponse, encodeRequest } from '../../protocol/frame.ts'
import { saslHandshakeApi } from '../../protocol/messages/17-sasl-handshake.ts'
import { saslAuthenticateApi } from '../../protocol/messages/36-sasl-authenticate.ts'
import { saslLogin, scramFinal, type Caller } from '../../testing/sasl-client.ts'
import { Authenticator, MAX_WAITING_PASSWORDS } from './authenticator.ts'
import { LoginUnavailableError } from './login.ts'
import { SaslSession } from './sasl-session.ts'
import { scramExchange } from './scram-exchange.ts'

const SCRAM = 'SCRAM-SHA-256'
const SEED = Number(process.env['OTTLA_TEST_SEED'] ?? 1)
const unframed = (buffers: Buffer[]): Buffer => Buffer.concat(buffers).subarray(4)

describe('a SASL session', () => {
  const users = new Map<string, ScramCredential>()
  const clock = new ManualTime()
  const authenticator = new Authenticator({
    credentials: {
      scramCredential: (user) => users.get(user),
      hasUser: () => false,
      userOfCertificate: () => undefined,
      subscribe: () => undefined,
    },
    tokens: {
      verify: (user) =>
        user === 'outage'
          ? Promise.reject(new LoginUnavailableError())
          : Promise.resolve({ user, expiresAtMs: clock.wallMs() + 5000 }),
    },
    decoyKey: () => 'key',
    random: new SeededRandom(1),
  })
  const schedule = (_delayMs: number, fire: () => void) => {
    fire()
    return { cancel: () => undefined }
  }
  function open(maxLifetimeMs = 0): Caller & { session: SaslSession } {
    const session = new SaslSession({
      mechanisms: [SCRAM, 'PLAIN', 'OAUTHBEARER'],
      authenticator,
      maxLifetimeMs,
      clock,
      timers: { schedule },
      report: () => undefined,
    })
    return {
      session,
      call: async ({ request, response }, version, body) => {
        const reply = await session.handle(unframed(encodeRequest(request, version, 1, null, body)))
        if (reply.length === 0) throw new Error('no response')
        return decodeResponse(response, version, unframed(reply))
      },
    }
  }
  beforeEach(async () => {
    for (const user of ['a', 'b']) users.set(user, await deriveCredential(SCRAM, 'pw', Buffer.from(user), 1))
  })

  it('reproduces the test vector of RFC 7677', async () => {
    const credential = await deriveCredential(SCRAM, 'pencil', Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64'))
    const [client, server] = ['rOprNGfwEbeRWgbNEkqO', '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0']
    const exchange = scramExchange(SCRAM, server, (user) => ({
      credential,
      conclude: (isMatch) => (isMatch ? { user } : assert.fail()),
    }))
    await exchange(`n,,n=user,r=${client}`)
    assert.deepEqual(await exchange(`c=biws,r=${client}${server},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`), {
      reply: 'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=',
      login: { user: 'user' },
    })
  })

  it('checks the nonce, the channel binding and the current credential, also with bare frames', async () => {
    const isAccepted = async (start: string, meanwhile?: () => void): Promise<boolean> => {
      const client = open()
      await client.call(saslHandshakeApi, 0, { mechanism: SCRAM })
      const challenge = unframed(await client.session.handle(Buffer.from('n,,n=a,r=mine'))).toString()
      meanwhile?.()
      await client.session.handle(Buffer.from(scramFinal(SCRAM, 'pw', 'n=a,r=mine', challenge, start).final))
      return client.session.isActive
    }
    for (const start of ['c=biws,r=', 'c=biws,r=mine']) assert.ok(await isAccepted(start))
    for (const start of ['c=biws,r=other', 'c=eSws,r=']) assert.ok(!(await isAccepted(start)))
    assert.ok(!(await isAccepted('c=biws,r=', () => users.delete('a'))))
  })

  it('shows each unknown user a stable salt of its own', async () => {
    const saltOf = async (user: string) => (await authenticator.exchange(SCRAM)(`n,,n=${user},r=x`)).reply.split(',')[1]
    assert.equal(await saltOf('x'), await saltOf('x'))
    assert.notEqual(await saltOf('x'), await saltOf('y'))
  })

  it('ends with its token or the configured lifetime, whichever is first', async () => {
    for (const [mechanism, maxMs, expectedMs] of [
      ['PLAIN', 0, 0],
      ['PLAIN', 100, 100],
      ['OAUTHBEARER', 100, 100],
      ['OAUTHBEARER', 9000, 5000],
    ] as const) {
      const client = open(maxMs)
      assert.equal((await saslLogin(client, mechanism, 'a', 'pw')).sessionLifetimeMs, expectedMs)
      await clock.advance(expectedMs || 1e9)
      assert.equal(client.session.isActive, expectedMs === 0)
    }
  })

  it('keeps principal and mechanism through reauthentication', async () => {
    for (const [mechanism, user, error] of [
      ['PLAIN', 'a', 'NONE'],
      ['PLAIN', 'b', 'SASL_AUTHENTICATION_FAILED'],
      [SCRAM, 'a', 'ILLEGAL_SASL_STATE'],
      ['GSSAPI', 'a', 'UNSUPPORTED_SASL_MECHANISM'],
    ] as const) {
      const client = open()
      await saslLogin(client, 'PLAIN', 'a', 'pw')
      assert.equal((await saslLogin(client, mechanism, user, 'pw')).error, error)
      assert.equal(client.session.isActive, error === 'NONE')
    }
  })

  it('sends no authentication error for an outage or an overload', async () => {
    await assert.rejects(saslLogin(open(), 'OAUTHBEARER', '', 'outage'), /no response/)
    const client = open()
    for (let count = 0; count < 10; count++) await saslLogin(client, SCRAM, 'a', 'pw')
    await assert.rejects(saslLogin(client, SCRAM, 'a', 'pw'), /no response/)
    const waiting = Array.from({ length: MAX_WAITING_PASSWORDS }, () => authenticator.password('a', 'pw'))
    await assert.rejects(authenticator.password('a', 'pw'), LoginUnavailableError)
    await Promise.all(waiting)
    assert.equal((await authenticator.password('a', 'pw')).user, 'a')
  })

  it(`neither throws nor becomes active for any frames without the password (seed ${SEED})`, async () => {
    const random = new SeededRandom(SEED)
    const messages = ['\0a\0wrong', 'n,,n=a,r=x', 'c=biws,r=x,p=', ''].map((text) => Buffer.from(text))
    const frames = [
      ...[SCRAM, 'PLAIN'].flatMap((mechanism) =>
        [0, 1].map((version) => unframed(encodeRequest(saslHandshakeApi.request, version, 1, 'c', { mechanism }))),
      ),
      ...messages.flatMap((authBytes) => [
        authBytes,
        unframed(encodeRequest(saslAuthenticateApi.request, 2, 1, 'c', { authBytes })),
      ]),
    ]
    for (let run = 0; run < 3000; run++) {
      const { session } = open()
      for (let step = 0; step < 3; step++) {
        const frame = Buffer.from(frames[randomInt(random, 0, frames.length - 1)] ?? [])
        if (random.next() < 0.3) frame[randomInt(random, 0, frame.length)] = randomInt(random, 0, 255)
        await session.handle(random.next() < 0.1 ? frame.subarray(0, randomInt(random, 0, frame.length)) : frame)
      }
      assert.deepEqual([session.state, session.login], ['failed', undefined])
    }
  })
})
