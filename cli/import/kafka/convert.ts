/** Converts what was read from Kafka to a plan, from which either manifests or a standalone cluster are written. */
import { BrokerConfig } from '../../../config/resolve.ts'
import { clientQuotaObjectName, type ClientQuotaSpec } from '../../../crds/types/client-quota.ts'
import type { ClusterSecurity } from '../../../crds/types/cluster-security.ts'
import { groupConfigObjectName, type GroupConfigSpec } from '../../../crds/types/group-config.ts'
import { userObjectName, type AclRule, type UserSpec } from '../../../crds/types/user.ts'
import type { ScramVerifier } from '../../../store/verifiers/scram-verifier.ts'
import { convertAcls, convertAuthorizer } from './authorization.ts'
import { chunks } from './chunks.ts'
import { convertBrokerConfig, convertGroupConfigs, convertQuotas } from './configs.ts'
import type { Conversion } from './conversion.ts'
import { convertListeners, type Listener } from './listeners.ts'
import { convertMirrors, type Mirrors } from './mirrors.ts'
import { convertPasswords } from './passwords.ts'

export const PLANNED_KINDS = ['User', 'ClientQuota', 'GroupConfig'] as const

export interface PlannedResource {
  readonly kind: (typeof PLANNED_KINDS)[number]
  readonly name: string
  readonly spec: UserSpec | ClientQuotaSpec | GroupConfigSpec
  /** A User's password, which its spec does not refer to yet. */
  readonly verifier?: ScramVerifier | undefined
}

export interface Plan {
  readonly brokers: number
  /** Of all replicas on Kafka. */
  readonly sizeBytes: number
  readonly config: Readonly<Record<string, string>>
  readonly security: ClusterSecurity | undefined
  readonly listeners: readonly Listener[]
  /** Kafka is reachable only from its own machine. */
  readonly isLocal: boolean
  readonly clientCa: string | undefined
  readonly resources: readonly PlannedResource[]
  readonly mirrors: Mirrors
}

/** `kubectl apply` keeps a copy of each resource in an annotation, which holds 256 KiB. */
const RULES_PER_USER = 200

/** Errors: UsageError. */
export async function convertKafka(conversion: Conversion): Promise<Plan> {
  const { kafka, files, target, report } = conversion
  for (const [what, listed] of Object.entries({ 'SCRAM users': kafka.scramUsers, quotas: kafka.quotas }))
    if (listed === undefined)
      report.add('Access', 'This Kafka cannot list these, so only those in --metadata are imported.', what)
  const rules = convertAcls(conversion)
  const { listeners, hasPlaintext, sources } = convertListeners(conversion)
  const users = planUsers(rules, await convertPasswords(conversion, sources))
  const isLocal = sources.every(({ binding }) => binding === 'loopback')
  if (isLocal && !target.isStandalone)
    report.add(
      'Listeners',
      'WARNING: Kafka listens only on localhost, so no pod is admitted until you list it here.',
      'spec.networkPolicy',
    )
  const isOpen = hasPlaintext || listeners.some(({ authentication }) => authentication === undefined)
  const authorizer = convertAuthorizer(conversion, rules, isOpen)
  const config = convertBrokerConfig(conversion)
  const broker = new BrokerConfig({ staticBroker: config })
  const isSecured = authorizer !== undefined || listeners.length > 0 || users.length > 0
  if (isSecured && authorizer?.superUsers === undefined)
    report.add(
      'Access',
      'Empty: only a user with Alter on the cluster can change passwords and ACLs through the Kafka API.',
      'security.superUsers',
    )
  return {
    brokers: target.brokers,
    sizeBytes: kafka.brokers.reduce((sum, each) => sum + each.sizeBytes, 0),
    config,
    security: isSecured ? { plaintext: hasPlaintext ? 'Enabled' : 'Disabled', ...authorizer } : undefined,
    listeners,
    isLocal,
    clientCa: files.clientCa,
    resources: [
      ...users,
      ...convertQuotas(conversion).map((spec) => ({
        kind: 'ClientQuota' as const,
        name: clientQuotaObjectName(spec.entity),
        spec,
      })),
      ...convertGroupConfigs(conversion, broker).map((spec) => ({
        kind: 'GroupConfig' as const,
        name: groupConfigObjectName(spec.groupId),
        spec,
      })),
    ],
    mirrors: convertMirrors(conversion, broker),
  }
}

/** A principal with many rules gets several Users, whose ACLs add up. */
function planUsers(
  rules: ReadonlyMap<string, readonly AclRule[]>,
  verifiers: ReadonlyMap<string, ScramVerifier>,
): PlannedResource[] {
  const users = new Map<string, PlannedResource>()
  for (const principal of [...new Set([...rules.keys(), ...verifiers.keys()])].sort()) {
    const [first = [], ...more] = chunks(rules.get(principal) ?? [], RULES_PER_USER)
    for (const acls of [first, ...more]) {
      let name = userObjectName(principal)
      for (let attempt = 2; users.has(name); attempt++) name = userObjectName(`${principal} ${attempt}`)
      const verifier = acls === first ? verifiers.get(principal) : undefined
      users.set(name, { kind: 'User', name, spec: { principal, acls }, verifier })
    }
  }
  return [...users.values()]
}
