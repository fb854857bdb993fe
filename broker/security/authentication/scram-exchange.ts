/** The server's side of SCRAM (RFC 5802). An unknown user gets a decoy salt, and fails at the same step as a wrong password. */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto'
import { SCRAM_HASHES, type ScramCredential, type ScramMechanism } from '../../../store/verifiers/scram-verifier.ts'
import { AuthenticationError, type Login, type SaslExchange, type SaslStep } from './login.ts'
import { parseScramFinal, parseScramFirst, type ScramFirst } from './sasl-messages.ts'

export interface PasswordCheck {
  readonly credential: ScramCredential
  /** Takes whether the client's proof matches `credential`. Errors: {@link AuthenticationError}. */
  conclude(isMatch: boolean): Login
}

export function scramExchange(
  mechanism: ScramMechanism,
  serverNonce: string,
  checkOf: (user: string) => PasswordCheck,
): SaslExchange {
  let finish: SaslExchange | undefined
  return (message) => {
    if (finish !== undefined) return finish(message)
    const first = parseScramFirst(message)
    const check = checkOf(first.user)
    const nonce = first.nonce + serverNonce
    const challenge = `r=${nonce},s=${check.credential.salt.toString('base64')},i=${check.credential.iterations}`
    finish = (final) => verifyProof(final, { mechanism, first, nonce, challenge, check })
    return { reply: challenge }
  }
}

interface Transcript {
  readonly mechanism: ScramMechanism
  readonly first: ScramFirst
  readonly nonce: string
  readonly challenge: string
  readonly check: PasswordCheck
}

function verifyProof(message: string, { mechanism, first, nonce, challenge, check }: Transcript): SaslStep {
  const final = parseScramFinal(message)
  // librdkafka before 2.6.1 repeats its own nonce.
  if (final.nonce !== nonce && final.nonce !== first.nonce + nonce) throw new AuthenticationError('wrong SCRAM nonce')
  if (final.gs2Header !== first.gs2Header) throw new AuthenticationError('wrong SCRAM channel binding')
  const { algorithm } = SCRAM_HASHES[mechanism]
  const { storedKey, serverKey } = check.credential
  const sign = (key: Buffer): Buffer =>
    createHmac(algorithm, key).update(`${first.bare},${challenge},${final.withoutProof}`).digest()
  const signature = sign(storedKey)
  const clientKey = final.proof.map((byte, index) => byte ^ (signature[index] ?? 0))
  const login = check.conclude(timingSafeEqual(createHash(algorithm).update(clientKey).digest(), storedKey))
  return { reply: `v=${sign(serverKey).toString('base64')}`, login }
}
