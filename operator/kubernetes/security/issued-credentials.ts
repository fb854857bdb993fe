/**
 * Records which Users have a generated credential, so that a restored User waits for its Secret instead of getting a new one
 * (docs/design/security.md, S8). The record is one annotation per User on the verifier Secret, which a restore brings back first.
 * Records for which it has no room go to the overflow Secrets `NAME-issued-1`, `NAME-issued-2` and so on, which it counts.
 */
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { User } from '../../../crds/types/user.ts'
import { apiPath, type ApiClient } from '../../../store/kubernetes/api-client.ts'
import { verifierSecretName } from '../../../store/verifiers/secret-verifier-store.ts'
import { hashOf } from '../../resources/hash.ts'
import { retainedSecret } from '../../resources/security/objects.ts'
import { SECRET } from './secrets.ts'

export const ISSUED_PREFIX = 'issued.ottla.dev/'
/** On the verifier Secret: the number of overflow Secrets. */
export const OVERFLOW_ANNOTATION = `${ISSUED_PREFIX}overflow`
/** An object can have 256 KiB of annotations. */
const MAX_RECORDS = 5000
/** Bounds the reads for an edited count. Five million Users do not fit in etcd. */
const MAX_OVERFLOW_SECRETS = 1000

type Annotations = Readonly<Record<string, string>>

export function overflowCount(verifierAnnotations: Annotations = {}): number {
  return Math.min(Number.parseInt(verifierAnnotations[OVERFLOW_ANNOTATION] ?? '') || 0, MAX_OVERFLOW_SECRETS)
}

export function overflowSecretNames(cluster: Cluster, verifierAnnotations: Annotations | undefined): string[] {
  return Array.from({ length: overflowCount(verifierAnnotations) }, (_, index) => overflowName(cluster, index + 1))
}

/** All methods reject with StoreError. */
export class IssuedCredentials {
  readonly #api: ApiClient
  readonly #cluster: Cluster
  /** The annotations of each Secret, by its name. Undefined: it is missing. */
  readonly #secrets = new Map<string, Map<string, string> | undefined>()

  private constructor(api: ApiClient, cluster: Cluster) {
    this.#api = api
    this.#cluster = cluster
  }

  /** Undefined while the verifier Secret is missing. */
  static async read(api: ApiClient, cluster: Cluster): Promise<IssuedCredentials | undefined> {
    const issued = new IssuedCredentials(api, cluster)
    const annotations = await issued.#load(verifierSecretName(cluster.metadata.name))
    if (annotations === undefined) return undefined
    for (const name of overflowSecretNames(cluster, annotations)) await issued.#load(name)
    return issued
  }

  /** Whether an earlier User of this name had a credential, and was not deleted on purpose. */
  hasPredecessor(user: User): boolean {
    const holder = this.#holders(user)[0]?.holder
    return holder !== undefined && holder !== holderOf(user)
  }

  /** The name of a missing overflow Secret that may have this User's record. */
  missingSecret(user: User): string | undefined {
    if (this.#holders(user).length > 0) return undefined
    return [...this.#secrets].find(([, records]) => records === undefined)?.[0]
  }

  async record(user: User): Promise<void> {
    const [known] = this.#holders(user)
    if (known?.holder === holderOf(user)) return
    await this.#write(known?.name ?? (await this.#secretWithRoom()), keyOf(user), holderOf(user))
  }

  /** Keeps the record of a predecessor. */
  async forget(user: User): Promise<void> {
    const holders = this.#holders(user)
    if (holders[0]?.holder !== holderOf(user)) return
    for (const { name } of holders.toReversed()) await this.#write(name, keyOf(user), null)
  }

  /** A restore can leave a record in several Secrets. The first counts. */
  #holders(user: User): { readonly name: string; readonly holder: string }[] {
    const key = keyOf(user)
    return [...this.#secrets].flatMap(([name, records]) => {
      const holder = records?.get(key)
      return holder === undefined ? [] : [{ name, holder }]
    })
  }

  async #secretWithRoom(): Promise<string> {
    for (const [name, records] of this.#secrets) if (records !== undefined && records.size < MAX_RECORDS) return name
    const count = this.#secrets.size
    const name = overflowName(this.#cluster, count)
    const { namespace } = this.#cluster.metadata
    const secret =
      (await this.#api.get(SECRET, { namespace, name })) ??
      (await this.#api.create(SECRET, retainedSecret(this.#cluster, name, {})))
    await this.#write(verifierSecretName(this.#cluster.metadata.name), OVERFLOW_ANNOTATION, String(count))
    this.#secrets.set(name, new Map(Object.entries(secret.metadata.annotations ?? {})))
    return await this.#secretWithRoom()
  }

  async #load(name: string): Promise<Annotations | undefined> {
    const secret = await this.#api.get(SECRET, { namespace: this.#cluster.metadata.namespace, name })
    const annotations = secret && (secret.metadata.annotations ?? {})
    this.#secrets.set(name, annotations && new Map(Object.entries(annotations)))
    return annotations
  }

  async #write(name: string, key: string, value: string | null): Promise<void> {
    await this.#api.request({
      method: 'PATCH',
      path: apiPath(SECRET, { namespace: this.#cluster.metadata.namespace, name }),
      contentType: 'application/merge-patch+json',
      body: { metadata: { annotations: { [key]: value } } },
      objectName: name,
    })
    if (value === null) this.#secrets.get(name)?.delete(key)
    else this.#secrets.get(name)?.set(key, value)
  }
}

function overflowName({ metadata }: Cluster, number: number): string {
  return `${metadata.name}-issued-${number}`
}

function keyOf({ metadata: { namespace, name } }: User): string {
  return ISSUED_PREFIX + hashOf([namespace, name])
}

function holderOf({ metadata }: User): string {
  return hashOf(metadata.uid).slice(0, 8)
}
