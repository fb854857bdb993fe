/**
 * Applies the config file's `users` at startup, as the operator would apply User manifests. What the file no longer lists is
 * removed. ACLs and passwords that Kafka's admin tools added stay.
 */
import { isUtf8 } from 'node:buffer'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { withDefaults } from '../../../broker/security/authorization/acl.ts'
import { asError } from '../../../common/as-error.ts'
import { fingerprintOf } from '../../../common/certificates.ts'
import { readLimited } from '../../../common/read-limited.ts'
import { refOf } from '../../../crds/types/resource.ts'
import {
  principalOf,
  userObjectName,
  verifierIdOf,
  type AclOperation,
  type AclRule,
  type User,
  type UserSpec,
  type UserStatus,
} from '../../../crds/types/user.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { createVerifier, newVerifierId } from '../../../store/verifiers/scram-verifier.ts'
import type { VerifierStore } from '../../../store/verifiers/verifier-store.ts'
import { UsageError } from '../../shared/errors.ts'
import type { FileAuthority } from './file-authority.ts'
import type { ConfiguredUser } from './options.ts'

/** The ACLs that came from the file, as JSON. */
const APPLIED_ANNOTATION = 'ottla.dev/configured-acls'
const MAX_PASSWORD_BYTES = 4096

export interface UserStores {
  readonly store: ResourceStore
  readonly verifiers: VerifierStore
  readonly clientsCa: FileAuthority
  /** For client certificates. */
  readonly directory: string
}

/** Call before the brokers start. Errors: {@link UsageError}, StoreError. */
export async function applyUsers(users: readonly ConfiguredUser[], stores: UserStores): Promise<void> {
  const { store, verifiers } = stores
  const stored = await store.list('User')
  const names = new Set(users.map(({ name }) => name))
  const removed = stored.filter(
    (user) => user.metadata.annotations?.[APPLIED_ANNOTATION] && !names.has(principalOf(user)),
  )
  for (const user of removed) await applyUser({ name: principalOf(user) }, user, stores)
  for (const wanted of users) {
    const metadata = { namespace: store.namespace, name: userObjectName(wanted.name) }
    const user =
      (await store.get('User', metadata)) ??
      (await store.create({ kind: 'User', metadata, spec: { principal: wanted.name } }))
    if (principalOf(user) !== wanted.name)
      throw new UsageError(
        `the user names ${wanted.name} and ${principalOf(user)} map to the same resource name; rename one`,
      )
    await applyUser(wanted, user, stores)
  }
  const inUse = new Set((await store.list('User')).map(verifierIdOf))
  await verifiers.remove([...(await verifiers.read()).keys()].filter((id) => !inUse.has(id)))
}

/** Issues missing and aging client certificates. A renewed certificate keeps working; one whose file was deleted does not. */
export async function renewUserCertificates(stores: UserStores): Promise<void> {
  for (const user of await stores.store.list('User')) {
    if (user.spec.certificate === undefined) continue
    const request = { commonName: principalOf(user), usages: ['clientAuth'] as const }
    const { cert, previous } = await stores.clientsCa.ensure(certificateFile(user, stores), request)
    if (user.status?.certificateFingerprints?.includes(fingerprintOf(cert))) continue
    await setStatus(stores.store, user, { certificateFingerprints: [cert, previous ?? []].flat().map(fingerprintOf) })
  }
}

async function applyUser(wanted: ConfiguredUser, user: User, stores: UserStores): Promise<void> {
  const { store, verifiers } = stores
  const secret = wanted.passwordFile === undefined ? wanted.password : await readPassword(wanted.passwordFile)
  if (secret !== undefined) {
    const verifierId = newVerifierId()
    await verifiers.add(verifierId, await createVerifier(wanted.name, secret))
    await setStatus(store, user, { verifierId })
  }
  if (wanted.certificate === undefined) await rm(certificateFile(user, stores), { force: true })
  const { annotations } = user.metadata
  const { password, certificate, acls: current = [], ...rest } = user.spec
  const applied = JSON.parse(annotations?.[APPLIED_ANNOTATION] ?? '[]') as AclRule[]
  const acls = [...withoutAcls(current, [...applied, ...(wanted.acls ?? [])]), ...(wanted.acls ?? [])]
  const credential = credentialOf(wanted, user.spec)
  if (credential === undefined && acls.length === 0) await store.delete('User', refOf(user))
  else {
    await store.patch('User', refOf(user), [
      {
        op: 'add',
        path: '/metadata/annotations',
        value: { ...annotations, [APPLIED_ANNOTATION]: JSON.stringify(wanted.acls ?? []) },
      },
      { op: 'add', path: '/spec', value: { ...rest, ...credential, acls } },
    ])
  }
}

function credentialOf(wanted: ConfiguredUser, { password }: UserSpec): UserSpec | undefined {
  const { certificate } = wanted
  if ((wanted.passwordFile ?? wanted.password) !== undefined) return { password: {} }
  if (certificate !== undefined) return { certificate }
  return password?.verifierId === undefined ? undefined : { password }
}

function withoutAcls(rules: readonly AclRule[], unwanted: readonly AclRule[]): AclRule[] {
  const keys = new Set(unwanted.flatMap((rule) => rule.operations.map((operation) => aclKey(rule, operation))))
  return rules
    .map((rule) => ({ ...rule, operations: rule.operations.filter((operation) => !keys.has(aclKey(rule, operation))) }))
    .filter(({ operations }) => operations.length > 0)
}

function aclKey(rule: AclRule, operation: AclOperation): string {
  return JSON.stringify([withDefaults(rule), operation])
}

/** Ignores a byte order mark and trailing line breaks. */
async function readPassword(path: string): Promise<string> {
  try {
    const bytes = await readLimited(path, MAX_PASSWORD_BYTES)
    const password = /^([^\r\n]+)[\r\n]*$/.exec(new TextDecoder().decode(bytes))?.[1]
    if (password !== undefined && isUtf8(bytes) && !bytes.includes(0)) return password
    throw new Error(`expected one line of UTF-8, 1 to ${MAX_PASSWORD_BYTES} bytes`)
  } catch (error) {
    throw new UsageError(`cannot use the password file ${path}: ${asError(error).message}`, { cause: error })
  }
}

function certificateFile(user: User, { directory }: UserStores): string {
  return join(directory, `${user.metadata.name}.pem`)
}

async function setStatus(store: ResourceStore, user: User, value: UserStatus): Promise<void> {
  await store.patch('User', refOf(user), [{ op: 'add', path: '/status', value }], { subresource: 'status' })
}
