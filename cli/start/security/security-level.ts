/**
 * Keeps a data directory from opening up because a variable was lost. Its ClusterState records the protections of the last start,
 * and the brokers' metadata snapshots keep a copy. The file `open-listeners` names the listeners that required no login.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { weakenedSetting } from '../../../crds/types/cluster-security.ts'
import { clusterStateRef } from '../../../crds/types/cluster-state.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { UsageError } from '../../shared/errors.ts'
import type { StartListener } from '../listeners.ts'
import { readIfExists, replace } from './files.ts'
import type { StartSecurity } from './options.ts'

/** Errors: {@link UsageError}, StoreError. */
export async function recordSecurityLevel(
  { authorization, allowsDowngrade }: StartSecurity,
  listeners: readonly Pick<StartListener, 'name' | 'authentication' | 'kafka'>[],
  directory: string,
  store: ResourceStore,
): Promise<void> {
  const ref = clusterStateRef(store.namespace)
  const state = await store.get('ClusterState', ref)
  const isClosed = ({ authentication = [], kafka: own }: Pick<StartListener, 'authentication' | 'kafka'>): boolean =>
    authentication.some((method) => method !== 'MTLS' || own?.isCertificateOptional !== true)
  // Kafka set-ups often keep a plaintext listener for tools, so here `Disabled` records that some listener requires a login.
  const plaintext = listeners.some(isClosed) ? 'Disabled' : 'Enabled'
  const value = { plaintext, authorization } as const
  const weakened = weakenedSetting(state?.spec.security, value)
  if (weakened !== undefined && !allowsDowngrade) {
    const lost = weakened.startsWith('authorization') ? 'enforced ACLs' : 'listeners that require a login'
    throw new UsageError(
      `this cluster was last started with ${lost}, and would now run without: restore the configs, or pass --allow-security-downgrade`,
    )
  }
  const path = join(directory, 'open-listeners')
  const open = listeners.filter((each) => !isClosed(each)).map(({ name }) => name)
  const recorded = await readIfExists(path)
  // 0.2.0 recorded nothing, so all its listeners may have required a login.
  const isUnrecorded = state?.spec.security === undefined && existsSync(directory)
  const isGuarded = isUnrecorded || (state?.spec.security?.plaintext === 'Disabled' && recorded !== undefined)
  const opened = open.find((name) => recorded?.split('\n').includes(name) !== true)
  if (isGuarded && opened !== undefined && !allowsDowngrade) {
    throw new UsageError(
      `listener ${opened} would admit unauthenticated clients to this secured cluster: secure it, or pass --allow-security-downgrade`,
    )
  }
  const text = open.map((name) => `${name}\n`).join('')
  if (text !== recorded) await replace(path, text)
  if (state === undefined || isDeepStrictEqual(state.spec.security, value)) return
  await store.patch('ClusterState', ref, [{ op: 'add', path: '/spec/security', value }])
}
