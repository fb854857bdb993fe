/** Finds the key store or trust store that the `ssl.*` configs of a broker or a client name. */
import { SecuritySettingsError } from '../../../broker/security/settings-error.ts'
import type { StoreSource } from './key-stores.ts'
import { readBytes } from './read-file.ts'

interface Config {
  readonly value: string
  /** Where it is set, for messages. */
  readonly origin: string
}

export type Lookup = (name: string) => Config | undefined

export function storeSource(
  get: Lookup,
  store: 'keystore' | 'truststore',
  inlineNames: readonly string[],
): StoreSource | undefined {
  const [type, location, password] = ['type', 'location', 'password'].map((name) => get(`ssl.${store}.${name}`))
  if (type && !/^(JKS|PKCS12|PEM)$/i.test(type.value)) refuse(type, 'must be JKS, PKCS12 or PEM')
  const inline = inlineNames.flatMap((name) => get(name) ?? [])
  const [first] = inline
  if (first && location) refuse(first, `conflicts with ssl.${store}.location; set only one`)
  if (location) return { name: location.value, read: () => readBytes(location.value), password: password?.value }
  const bytes = Buffer.from(inline.map(({ value }) => value).join('\n'))
  return first && { name: first.origin, read: () => Promise.resolve(bytes) }
}

export function refuse({ origin }: Config, problem: string): never {
  throw new SecuritySettingsError(`${origin} ${problem}`)
}
