import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { SignJWT } from 'jose'

/** A token issuer's key, for tests. */
export class TokenSigner {
  readonly #keys = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  readonly kid: string = randomUUID()
  readonly jwks = { keys: [{ ...this.#keys.publicKey.export({ format: 'jwk' }), kid: this.kid }] }

  sign(claims: Record<string, unknown>, kid = this.kid): Promise<string> {
    return new SignJWT(claims).setProtectedHeader({ alg: 'ES256', kid }).sign(this.#keys.privateKey)
  }
}
