/** Parsers of clients' SASL messages. Each runs in linear time and throws only {@link AuthenticationError}. */
import { isUtf8 } from 'node:buffer'
import { AuthenticationError } from './login.ts'

const MAX_NONCE_LENGTH = 1024

export function decodeSaslMessage(bytes: Buffer): string {
  expect(isUtf8(bytes), 'SASL message')
  return bytes.toString('utf8')
}

/** RFC 4616. */
export function parsePlain(message: string): { user: string; password: string } {
  const [authorizationId = '', user = '', password = '', extra] = message.split('\0', 4)
  expect(user !== '' && password !== '' && extra === undefined, 'PLAIN message')
  checkAuthorizationId(authorizationId, user)
  return { user, password }
}

export interface ScramFirst {
  readonly gs2Header: string
  /** The message without its GS2 header. */
  readonly bare: string
  readonly user: string
  readonly nonce: string
}

/** RFC 5802, section 7. As in Kafka, names are not normalized. */
export function parseScramFirst(message: string): ScramFirst {
  const { gs2Header, authorizationId, rest: bare } = parseGs2Header(message)
  const [name = '', nonce = '', ...extensions] = bare.split(',')
  expect(name.startsWith('n=') && /^r=[!-~]+$/.test(nonce) && nonce.length <= MAX_NONCE_LENGTH, 'SCRAM message')
  expect(extensions.every(isAttribute), 'SCRAM extension')
  if (extensions.includes('tokenauth=true')) throw new AuthenticationError('delegation tokens are not supported')
  const user = unescapeName(name.slice(2))
  checkAuthorizationId(authorizationId, user)
  return { gs2Header, bare, user, nonce: nonce.slice(2) }
}

export interface ScramFinal {
  readonly gs2Header: string
  readonly nonce: string
  readonly proof: Buffer
  readonly withoutProof: string
}

export function parseScramFinal(message: string): ScramFinal {
  const attributes = message.split(',')
  const proof = attributes.pop() ?? ''
  const [binding = '', nonce = '', ...extensions] = attributes
  expect(binding.startsWith('c=') && nonce.startsWith('r=') && proof.startsWith('p='), 'SCRAM message')
  expect(extensions.every(isAttribute), 'SCRAM extension')
  return {
    gs2Header: decodeBase64(binding.slice(2)).toString('utf8'),
    nonce: nonce.slice(2),
    proof: decodeBase64(proof.slice(2)),
    withoutProof: attributes.join(','),
  }
}

/** RFC 7628, section 3.1. Extensions (KIP-342) are ignored. */
export function parseOAuthBearer(message: string): { authorizationId: string; token: string } {
  const { authorizationId, rest } = parseGs2Header(message)
  expect(rest.startsWith('\x01') && rest.endsWith('\x01\x01'), 'OAUTHBEARER message')
  const pairs = rest.slice(1, -2).split('\x01')
  const [auth = '', second] = pairs.filter((pair) => pair.startsWith('auth='))
  const token = /^auth=bearer +([\w.~+/-]+=*)$/i.exec(auth.trimEnd())?.[1]
  expect(token !== undefined && second === undefined && pairs.every(isAttribute), 'OAUTHBEARER message')
  return { authorizationId, token }
}

/** Nobody may act as another user. */
export function checkAuthorizationId(authorizationId: string, user: string): void {
  if (authorizationId === '' || authorizationId === user) return
  throw new AuthenticationError('the authorization id differs from the user name')
}

/** Channel binding is not offered, so a client that requires it (`p=`) is refused. */
function parseGs2Header(message: string): { gs2Header: string; authorizationId: string; rest: string } {
  const [gs2Header, name] = /^[ny],(?:a=([^,]+))?,/.exec(message) ?? []
  expect(gs2Header !== undefined, 'GS2 header')
  return {
    gs2Header,
    authorizationId: name === undefined ? '' : unescapeName(name),
    rest: message.slice(gs2Header.length),
  }
}

function unescapeName(name: string): string {
  expect(name !== '' && !name.includes('\0') && !/=(?!2C|3D)/.test(name), 'user name')
  return name.replaceAll('=2C', ',').replaceAll('=3D', '=')
}

function decodeBase64(text: string): Buffer {
  const bytes = Buffer.from(text, 'base64')
  expect(bytes.toString('base64') === text, 'base64 value')
  return bytes
}

function isAttribute(text: string): boolean {
  return /^[A-Za-z]+=/.test(text)
}

function expect(condition: boolean, what: string): asserts condition {
  if (!condition) throw new AuthenticationError(`malformed ${what}`)
}
