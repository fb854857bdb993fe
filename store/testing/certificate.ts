/** Node can sign but not issue certificates, and the unit tests may not depend on an installed `openssl`. */
import { generateKeyPairSync, sign, X509Certificate } from 'node:crypto'

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts)
  const size = body.length
  const length = size < 0x80 ? [size] : size < 0x100 ? [0x81, size] : [0x82, size >> 8, size & 0xff]
  return Buffer.concat([Buffer.of(tag, ...length), body])
}

const sequence = (...parts: readonly Buffer[]): Buffer => der(0x30, ...parts)
const integer = (value: number): Buffer => der(0x02, Buffer.of(value))
const oid = (hex: string): Buffer => der(0x06, Buffer.from(hex, 'hex'))

const VERSION_3 = der(0xa0, integer(2))
const ED25519 = sequence(oid('2b6570'))
const COMMON_NAME = sequence(der(0x31, sequence(oid('550403'), der(0x0c, Buffer.from('test')))))
const VALIDITY = sequence(der(0x17, Buffer.from('200101000000Z')), der(0x18, Buffer.from('99991231235959Z')))
const LOOPBACK_ALT_NAME = sequence(oid('551d11'), der(0x04, sequence(der(0x87, Buffer.of(127, 0, 0, 1)))))

/** A new key and certificate (RFC 5280) for 127.0.0.1, in PEM. */
export function selfSignedCertificate(): { key: string; cert: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const keyInfo = publicKey.export({ type: 'spki', format: 'der' })
  const extensions = der(0xa3, sequence(LOOPBACK_ALT_NAME))
  const body = sequence(VERSION_3, integer(1), ED25519, COMMON_NAME, VALIDITY, COMMON_NAME, keyInfo, extensions)
  const signature = der(0x03, Buffer.of(0), sign(null, body, privateKey))
  return {
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    cert: new X509Certificate(sequence(body, ED25519, signature)).toString(),
  }
}
