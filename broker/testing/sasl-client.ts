/** The client's side of SASL, written from the RFCs, for tests. */
import assert from 'node:assert/strict'
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto'
import { errorInfo } from '../protocol/error-codes.ts'
import { saslHandshakeApi } from '../protocol/messages/17-sasl-handshake.ts'
import { saslAuthenticateApi } from '../protocol/messages/36-sasl-authenticate.ts'
import type { Api, Decoded, Input, Message } from '../protocol/schema.ts'

export interface Caller {
  call<Request extends Message, Response extends Message>(
    api: Api<Request, Response>,
    version: number,
    body: Input<Request>,
  ): Promise<Decoded<Response>>
}

/** `secret` is a password or a token. Resolves with the error's name and the last response's fields. */
export async function saslLogin(
  client: Caller,
  mechanism: string,
  user: string,
  secret: string,
): Promise<{ error: string; errorMessage?: string | null; sessionLifetimeMs?: number }> {
  const handshake = await client.call(saslHandshakeApi, 1, { mechanism })
  if (handshake.errorCode !== 0) return { error: errorInfo(handshake.errorCode).name }
  const send = (message: string) => client.call(saslAuthenticateApi, 2, { authBytes: Buffer.from(message) })
  const bare = `n=${user.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=nonce`
  const first = { PLAIN: `\0${user}\0${secret}`, OAUTHBEARER: `n,,\x01auth=Bearer ${secret}\x01\x01` }[mechanism]
  let response = await send(first ?? `n,,${bare}`)
  if (first === undefined && response.errorCode === 0) {
    const { final, verifier } = scramFinal(mechanism, secret, bare, response.authBytes.toString())
    response = await send(final)
    if (response.errorCode === 0) assert.equal(response.authBytes.toString(), verifier)
  }
  const { errorCode, errorMessage, sessionLifetimeMs } = response
  return { error: errorInfo(errorCode).name, errorMessage, sessionLifetimeMs }
}

/** `start` is the final message up to the server's nonce. */
export function scramFinal(
  mechanism: string,
  password: string,
  bare: string,
  challenge: string,
  start = 'c=biws,r=',
): { final: string; verifier: string } {
  const bits = Number(mechanism.slice(-3))
  const hash = `sha${bits}`
  const hmac = (key: Buffer, text: string): Buffer => createHmac(hash, key).update(text).digest()
  const [nonce = '', salt = '', iterations] = challenge.split(',').map((attribute) => attribute.slice(2))
  const salted = pbkdf2Sync(password, Buffer.from(salt, 'base64'), Number(iterations), bits / 8, hash)
  const transcript = `${bare},${challenge},${start}${nonce}`
  const clientKey = hmac(salted, 'Client Key')
  const signature = hmac(createHash(hash).update(clientKey).digest(), transcript)
  const proof = Buffer.from(clientKey.map((byte, index) => byte ^ signature.readUInt8(index)))
  return {
    final: `${start}${nonce},p=${proof.toString('base64')}`,
    verifier: `v=${hmac(hmac(salted, 'Server Key'), transcript).toString('base64')}`,
  }
}
