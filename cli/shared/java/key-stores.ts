/** Converts key stores and trust stores to PEM, in memory. The format is told by the content, as Java does for JKS and PKCS #12. */
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto'
import { SecuritySettingsError } from '../../../broker/security/settings-error.ts'
import { asError } from '../../../common/as-error.ts'
import { decodeText } from '../decode-text.ts'

export interface StoreSource {
  /** A path or a config name, for messages. */
  readonly name: string
  readonly read: () => Promise<Buffer>
  readonly password?: string | undefined
  /** Default: `password`. */
  readonly keyPassword?: string | undefined
}

export interface KeyPair {
  readonly key: string
  readonly cert: string
}

interface KeyEntry {
  readonly alias: string
  readonly key: KeyObject
  /** Those that may be part of its chain. */
  readonly certificates: readonly X509Certificate[]
}

interface StoreContents {
  /** Decrypts the private keys. A trust store's may have an unknown password. */
  readonly keys: () => KeyEntry[]
  readonly trusted: readonly X509Certificate[]
}

const JKS_MAGIC = 'feedfeed'
const JCEKS_MAGIC = 'cececece'
/** Java trusts only the certificates of a PKCS #12 file that have this attribute, or a private key. */
const TRUSTED_KEY_USAGE = '2.16.840.1.113894.746875.1.1'

/** In the order of Java's signature schemes. */
const KEY_TYPES: readonly (string | undefined)[] = ['ec', 'ed25519', 'ed448', 'rsa', 'rsa-pss', 'dsa']

/** The key pairs, in Java's order of preference. Each call reads the source again. Errors: {@link SecuritySettingsError}. */
export function keyStore(source: StoreSource): () => Promise<readonly [KeyPair, ...KeyPair[]]> {
  return converted(source, ({ keys }) => {
    const entries = keys()
    const rank = ({ key }: KeyEntry): number => KEY_TYPES.indexOf(key.asymmetricKeyType)
    const bucket = ({ alias }: KeyEntry): number => hashBucket(alias.toLowerCase(), entries.length)
    const [first, ...others] = entries
      .toSorted((a, b) => rank(a) - rank(b) || bucket(a) - bucket(b))
      .flatMap((entry) => keyPairOf(entry) ?? [])
    if (first !== undefined) return [first, ...others]
    throw new Error(entries.length === 0 ? 'it has no private key' : 'it has no certificate for its private key')
  })
}

/** Java's default key manager takes the first key that fits from a HashMap of the aliases. */
function hashBucket(alias: string, size: number): number {
  const hash = alias.split('').reduce((sum, unit) => (Math.imul(31, sum) + unit.charCodeAt(0)) | 0, 0)
  const buckets = Math.max(16, 2 ** Math.ceil(Math.log2(size / 0.75)))
  return (hash ^ (hash >>> 16)) & (buckets - 1)
}

function keyPairOf({ key, certificates }: KeyEntry): KeyPair | undefined {
  const chain = certificates.filter((each) => each.checkPrivateKey(key)).slice(0, 1)
  for (const link of chain) {
    const issuer = certificates.find((each) => !chain.includes(each) && link.checkIssued(each))
    if (issuer !== undefined && !link.checkIssued(link)) chain.push(issuer)
  }
  return chain.length === 0 ? undefined : { key: key.export({ type: 'pkcs8', format: 'pem' }), cert: chain.join('') }
}

/** Each call reads the source again. Errors: {@link SecuritySettingsError}. */
export function trustStore(source: StoreSource): () => Promise<string> {
  return converted(source, ({ trusted }) => {
    if (trusted.length === 0) throw new Error('it has no trusted certificate')
    return trusted.join('')
  })
}

/** Brokers ask every second, and deriving a key from a password is slow: the outcome is kept while the bytes stay the same. */
function converted<T>(source: StoreSource, convert: (contents: StoreContents) => T): () => Promise<T> {
  let last: { readonly bytes: Buffer; readonly outcome: Promise<T> } | undefined
  const explain = (error: unknown): never => {
    throw new SecuritySettingsError(`cannot use ${source.name}: ${asError(error).message}`)
  }
  return async () => {
    const bytes = await source.read()
    if (last?.bytes.equals(bytes) !== true) last = { bytes, outcome: open(bytes, source).then(convert).catch(explain) }
    return await last.outcome
  }
}

async function open(bytes: Buffer, { password = '', keyPassword = password }: StoreSource): Promise<StoreContents> {
  const magic = bytes.toString('hex', 0, 4)
  if (magic === JKS_MAGIC) return await openJks(bytes, password, keyPassword)
  if (magic === JCEKS_MAGIC) throw new Error('JCEKS is not supported; convert it with keytool -importkeystore')
  const text = decodeText(bytes)
  if (text.includes('-----BEGIN ')) return openPem(text, keyPassword)
  if (magic.startsWith('30')) return await openPkcs12(bytes, password)
  throw new Error('expected JKS, PKCS #12 or PEM')
}

/** In a config value, the line breaks of PEM are often spaces, or missing. */
function openPem(text: string, passphrase: string): StoreContents {
  const blocks = [...text.matchAll(/-----BEGIN ([A-Z\d ]{1,40})-----([^]*?)(-----END \1-----|$)/g)].map(
    ([whole, label = '', body = '', end = '']) => {
      const lines = body.replace(/\s/g, '').replace(/.{1,64}/g, '$&\n')
      // Headers such as Proc-Type need their own lines.
      return { label, pem: body.includes(':') ? whole : `-----BEGIN ${label}-----\n${lines}${end}\n` }
    },
  )
  const certificates = blocks
    .filter(({ label }) => label.endsWith('CERTIFICATE'))
    .map(({ pem }) => new X509Certificate(pem))
  const key = blocks.find(({ label }) => label.endsWith('PRIVATE KEY'))?.pem
  return {
    keys: () =>
      key === undefined
        ? []
        : decrypted([() => ({ alias: '', key: createPrivateKey({ key, passphrase }), certificates })]),
    trusted: certificates,
  }
}

async function openJks(bytes: Buffer, password: string, keyPassword: string): Promise<StoreContents> {
  const { parseJks, decrypt } = await import('jks-js')
  const entries = parseJks(bytes, password)
  const chains = entries.map((entry) =>
    ('chain' in entry ? entry.chain : [entry.cert]).map(({ value }) => new X509Certificate(value)),
  )
  const readers = entries.flatMap((entry, index) =>
    'chain' in entry
      ? (): KeyEntry => ({
          alias: entry.alias,
          key: createPrivateKey(decrypt(entry.protectedPrivateKey, keyPassword)),
          certificates: [...(chains[index] ?? []), ...chains.flat()],
        })
      : [],
  )
  return {
    keys: () => decrypted(readers),
    trusted: chains.flatMap((chain) => chain.slice(0, 1)),
  }
}

/** The reader of jks-js loses the chain, and needs an alias in each entry, which OpenSSL does not write. */
async function openPkcs12(bytes: Buffer, password: string): Promise<StoreContents> {
  const { asn1, pkcs12, pki } = (await import('node-forge')).default
  pki.oids[TRUSTED_KEY_USAGE] = 'trustedKeyUsage'
  const toDer = (value: Parameters<typeof asn1.toDer>[0]): Buffer => Buffer.from(asn1.toDer(value).getBytes(), 'binary')
  const { safeContents } = pkcs12.pkcs12FromAsn1(asn1.fromDer(bytes.toString('binary')), password)
  const bags = safeContents.flatMap(({ safeBags }) => safeBags)
  // node-forge decodes only RSA, and leaves the rest as ASN.1.
  const keys = bags
    .filter(({ type }) => type !== pki.oids['certBag'])
    .map((bag) => {
      const key = toDer(bag.key ? pki.wrapRsaPrivateKey(pki.privateKeyToAsn1(bag.key)) : bag.asn1)
      const [alias = ''] = (bag.attributes as { friendlyName?: string[] }).friendlyName ?? []
      return { alias, key: createPrivateKey({ key, format: 'der', type: 'pkcs8' }) }
    })
  const entries = bags
    .filter(({ type }) => type === pki.oids['certBag'])
    .map((bag) => ({
      certificate: new X509Certificate(toDer(bag.cert ? pki.certificateToAsn1(bag.cert) : bag.asn1)),
      isTrusted: 'trustedKeyUsage' in (bag.attributes as object),
    }))
  return {
    keys: () => keys.map((each) => ({ ...each, certificates: entries.map(({ certificate }) => certificate) })),
    trusted: entries
      .filter(({ certificate, isTrusted }) => isTrusted || keys.some(({ key }) => certificate.checkPrivateKey(key)))
      .map(({ certificate }) => certificate),
  }
}

/** Keys with another password are left out, as by Java's PKIX key manager, unless that leaves none. */
function decrypted(readers: readonly (() => KeyEntry)[]): KeyEntry[] {
  let cause: unknown
  const entries = readers.flatMap((read) => {
    try {
      return read()
    } catch (error) {
      cause = error
      return []
    }
  })
  if (entries.length > 0 || cause === undefined) return entries
  throw new Error(`its private key is unreadable, or ssl.key.password is wrong (${asError(cause).message})`, { cause })
}
