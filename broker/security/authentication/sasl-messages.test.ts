import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../../common/random.ts'
import { AuthenticationError } from './login.ts'
import { decodeSaslMessage, parseOAuthBearer, parsePlain, parseScramFinal, parseScramFirst } from './sasl-messages.ts'

const SEED = Number(process.env['OTTLA_TEST_SEED'] ?? 1)
const PIECES = ['a', 'Z', '2C', '3D', '=', ',', ' ', 'é', '名', '🔑', '\n', '\uFEFF', 'r=', '\x01']
const SAMPLES = [
  [parsePlain, 'secret\0secret\0secret'],
  [parseScramFirst, 'n,a=secret,n=secret,r=secret,x=secret'],
  [parseScramFinal, 'c=biws,r=secret,x=secret,p=secretAA'],
  [parseOAuthBearer, 'n,a=secret,\x01auth=Bearer secret\x01x=secret\x01\x01'],
] as const

describe(`SASL messages (seed ${SEED})`, () => {
  it('return any name, password and proof unchanged', () => {
    const random = new SeededRandom(SEED)
    const text = (): string =>
      Array.from({ length: randomInt(random, 1, 12) }, () => PIECES[randomInt(random, 0, PIECES.length - 1)]).join('')
    for (let run = 0; run < 1000; run++) {
      const [user, password, proof] = [text(), text(), random.bytes(randomInt(random, 1, 64))]
      const [name, token] = [user.replaceAll('=', '=3D').replaceAll(',', '=2C'), proof.toString('base64url')]
      assert.deepEqual(parsePlain(decodeSaslMessage(Buffer.from(`${user}\0${user}\0${password}`))), { user, password })
      const [gs2Header, bare] = [`n,a=${name},`, `n=${name},r=${token}`]
      assert.deepEqual(parseScramFirst(gs2Header + bare), { gs2Header, bare, user, nonce: token })
      const withoutProof = `c=${Buffer.from(gs2Header).toString('base64')},r=${token}`
      assert.deepEqual(parseScramFinal(`${withoutProof},p=${proof.toString('base64')}`), {
        gs2Header,
        nonce: token,
        proof,
        withoutProof,
      })
      assert.deepEqual(parseOAuthBearer(`${gs2Header}\x01auth=Bearer ${token}\x01\x01`), {
        authorizationId: user,
        token,
      })
    }
  })

  for (const [parse, sample] of SAMPLES) {
    it(`${parse.name} refuses damaged input with an error that does not quote it`, () => {
      const random = new SeededRandom(SEED)
      const bytes = Buffer.from(sample)
      const position = (): number => randomInt(random, 0, bytes.length)
      parse(sample)
      let refused = 0
      for (let run = 0; run < 2000; run++) {
        const inserted = run % 100 === 0 ? Buffer.alloc(60_000, bytes[position()]) : random.bytes(run % 3)
        try {
          parse(decodeSaslMessage(Buffer.concat([bytes.subarray(0, position()), inserted, bytes.subarray(position())])))
        } catch (error) {
          assert.ok(error instanceof AuthenticationError && !error.message.includes('secret'), String(error))
          refused++
        }
      }
      assert.ok(refused > 500)
    })
  }

  it('refuse what the RFCs forbid, and acting as another user', () => {
    const cases = [
      [parsePlain, ['admin\0a\0p', '\0a\0', '\0\0p', '\0a\0p\0']],
      [
        parseScramFirst,
        [
          'n,a=admin,n=a,r=x',
          'p=tls-unique,,n=a,r=x',
          'n,,m=x,n=a,r=x',
          'n,,n=a=b,r=x',
          'n,,n=a,r=',
          'n,,n=a,r=x,tokenauth=true',
        ],
      ],
      [parseScramFinal, ['c=biws,r=x', 'c=biws,r=x,p=!', 'r=x,c=biws,p=AA==']],
      [
        parseOAuthBearer,
        ['n,,\x01\x01', 'n,,\x01auth=Basic a\x01\x01', 'n,,\x01auth=Bearer a\x01auth=Bearer b\x01\x01'],
      ],
    ] as const
    for (const [parse, messages] of cases)
      for (const message of messages) assert.throws(() => parse(message), AuthenticationError, message)
  })
})
