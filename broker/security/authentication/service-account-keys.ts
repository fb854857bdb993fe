/**
 * The keys of ServiceAccount tokens: the API server's, and for a key that it lacks, those of the issuer that it names. An API
 * server with an external signer, as on EKS before 1.34, does not list the signer's keys.
 */
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { KeySource } from './key-sources.ts'
import { SigningKeys, type KeySet } from './signing-keys.ts'

/** The API server's own names. Asking there again would find nothing new. */
const IN_CLUSTER_HOST = /^kubernetes(\.default(\.svc(\..*)?)?)?$/

export interface ServiceAccountKeySources {
  readonly source: KeySource
  readonly discover: (issuer: string) => KeySource
}

export class ServiceAccountKeys {
  readonly #ofApiServer: SigningKeys
  readonly #create: (issuer: string) => SigningKeys
  #ofIssuer: { readonly issuer: string; readonly keys: SigningKeys } | undefined

  constructor({ source, discover }: ServiceAccountKeySources, clock: Clock, logger: Logger) {
    this.#ofApiServer = new SigningKeys(source, clock, logger.child({ issuer: 'Kubernetes' }))
    this.#create = (issuer) => new SigningKeys(discover(issuer), clock, logger.child({ issuer }))
  }

  /** `claimedIssuer` is only compared: a token never chooses an address. Errors: LoginUnavailableError. */
  async forKeyId(keyId: unknown, claimedIssuer: unknown): Promise<KeySet> {
    const discovered = this.#discovered()
    if (!this.#ofApiServer.has(keyId) && discovered?.has(keyId) === true) return discovered.forKeyId(keyId)
    const listed = this.#ofApiServer.forKeyId(keyId)
    // If the API server cannot be asked now, that matters only for a key that the issuer lacks too.
    await Promise.allSettled([listed])
    const { issuer } = this.#ofApiServer
    if (this.#ofApiServer.has(keyId) || issuer === undefined || claimedIssuer !== issuer || !isExternal(issuer))
      return listed
    if (this.#ofIssuer?.issuer !== issuer) this.#ofIssuer = { issuer, keys: this.#create(issuer) }
    const keys = await this.#ofIssuer.keys.forKeyId(keyId)
    return keys.keyIds.has(keyId) ? keys : listed
  }

  /** Never rejects. */
  async refreshIfStale(): Promise<void> {
    await Promise.all([this.#ofApiServer.refreshIfStale(), this.#discovered()?.refreshIfStale()])
  }

  /** Undefined until they have loaded, and once the API server names another issuer. */
  #discovered(): SigningKeys | undefined {
    const keys = this.#ofIssuer?.keys
    return keys?.issuer !== undefined && keys.issuer === this.#ofApiServer.issuer ? keys : undefined
  }
}

function isExternal(issuer: string): boolean {
  const url = URL.parse(issuer)
  return url?.protocol === 'https:' && !IN_CLUSTER_HOST.test(url.hostname)
}
