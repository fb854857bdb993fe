/** Keeps the store's Mirrors as the config file lists them, and gives brokers their credentials. */
import { isDeepStrictEqual } from 'node:util'
import { requireHost, type SourceAccess } from '../../../broker/network/source/source-access.ts'
import { SourceError } from '../../../broker/peers/source-error.ts'
import { asError } from '../../../common/as-error.ts'
import { readLimited } from '../../../common/read-limited.ts'
import { refOf } from '../../../crds/types/resource.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { decodeText } from '../../shared/decode-text.ts'
import type { MirrorKeys } from '../settings.ts'
import { parseMirrorOptions, type MirrorOptions } from './mirror-options.ts'

export class ConfiguredMirrors {
  readonly #store: ResourceStore
  #options: MirrorOptions = { mirrors: [] }

  constructor(store: ResourceStore) {
    this.#store = store
  }

  /** One call at a time. Errors: UsageError, after which nothing has changed; StoreError. */
  async apply(keys: MirrorKeys | undefined): Promise<void> {
    const store = this.#store
    this.#options = keys ? parseMirrorOptions(keys) : { mirrors: [] }
    const stored = new Map((await store.list('Mirror')).map((mirror) => [mirror.metadata.name, mirror]))
    for (const { name, spec } of this.#options.mirrors) {
      const metadata = { namespace: store.namespace, name }
      const current = stored.get(name)?.spec
      stored.delete(name)
      if (current === undefined) await store.create({ kind: 'Mirror', metadata, spec })
      else if (!isDeepStrictEqual(current, spec))
        await store.patch('Mirror', metadata, [{ op: 'add', path: '/spec', value: spec }])
    }
    for (const mirror of stored.values()) await store.delete('Mirror', refOf(mirror))
  }

  readonly access: SourceAccess = async ({ metadata, spec }, endpoint) => {
    const { mirrors, hosts } = this.#options
    const configured = mirrors.find(({ name }) => name === metadata.name)
    // A broker that has not seen the change yet would send the new source's password to the old one.
    if (configured === undefined || !isDeepStrictEqual(configured.spec.source, spec.source)) {
      throw new SourceError('CredentialsMissing', 'the config file no longer has this source')
    }
    if (hosts !== undefined) requireHost(hosts, endpoint, "the config file's mirrorHosts")
    const { caFile, username, passwordFile, certFile, keyFile } = configured.files
    const [ca, password, cert, key] = await Promise.all([caFile, passwordFile, certFile, keyFile].map(readSecretFile))
    return { ca, username, password, cert, key }
  }
}

async function readSecretFile(path: string | undefined): Promise<string | undefined> {
  if (path === undefined) return undefined
  try {
    return decodeText(await readLimited(path), { fatal: true })
  } catch (error) {
    throw new SourceError('CredentialsMissing', `cannot read ${path}: ${asError(error).message}`, { cause: error })
  }
}
