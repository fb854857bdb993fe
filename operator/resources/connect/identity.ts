/** The group id and the internal topics of a ConnectCluster: its own, or adopted ones. Pure. */
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { ConnectCluster, ConnectIdentity } from '../../../crds/types/connect.ts'
import { isInternalTopic } from '../../../crds/types/topic.ts'
import { isInClusterNamespace, SHARED_PREFIX } from './names.ts'
import { NotReadyError } from './not-ready-error.ts'

export const TOPIC_ROLES = ['configTopic', 'offsetTopic', 'statusTopic'] as const

/** Once chosen, it never changes: another one would lose the offsets. `storedGroupId`: from the workers' Secret, which a restore keeps. Errors: NotReadyError. */
export function identityOf(connect: ConnectCluster, cluster: Cluster, storedGroupId?: string): ConnectIdentity {
  const identity = resolve(connect, cluster, storedGroupId)
  if (identity instanceof NotReadyError) throw identity
  requireOwnGroup(connect, cluster)
  return identity
}

/** Whether ACLs on `prefix` reach the group, or any of its tasks' transactional ids, which start with `GROUP-`. */
export function overlaps(groupId: string, prefix: string): boolean {
  return groupId.startsWith(prefix) || prefix.startsWith(`${groupId}-`)
}

/** Also without ACLs or exactly-once sources: both can be turned on later, when the group id can no longer change. */
function requireOwnGroup(connect: ConnectCluster, { metadata, spec }: Cluster): void {
  const groupId = connect.spec.adopt?.groupId
  if (groupId === undefined) return
  // An application namespace stays within its own grant, and no name is outside an empty prefix.
  const grants = (isInClusterNamespace(connect) ? (spec.topicNamespaces ?? []) : []).filter(
    ({ namespace, topicPrefix }) => namespace !== metadata.namespace && topicPrefix !== '',
  )
  const taken = [
    { prefix: SHARED_PREFIX, owner: `every ConnectCluster in ${metadata.namespace}` },
    ...grants.map(({ namespace, topicPrefix }) => ({ prefix: topicPrefix, owner: `the namespace ${namespace}` })),
  ].find(({ prefix }) => overlaps(groupId, prefix))
  if (taken !== undefined)
    throw new NotReadyError(
      'NameConflict',
      `spec.adopt.groupId: ${groupId} overlaps the ids ${taken.prefix}* of ${taken.owner}. Recreate this ConnectCluster without that field: connectors resume from the adopted topics.`,
    )
}

/** Whether the prefixed ACLs of `connect`, whose group is `groupId`, reach the ids of another group. */
function reaches(connect: ConnectCluster, groupId: string, otherId: string): boolean {
  return otherId.startsWith(`${groupId}-`) || (!isInClusterNamespace(connect) && otherId.startsWith(`${groupId}.`))
}

export function withTopics({ spec }: ConnectCluster, groupId: string): ConnectIdentity {
  return {
    groupId,
    configTopic: `${groupId}.configs`,
    offsetTopic: `${groupId}.offsets`,
    statusTopic: `${groupId}.status`,
    ...spec.adopt,
  }
}

/** Two Connect clusters that share a group or topic corrupt each other's state. `others`: of the same Cluster. Errors: NotReadyError. */
export function requireUnshared(
  connect: ConnectCluster,
  identity: ConnectIdentity,
  others: readonly ConnectCluster[],
  cluster: Cluster,
): void {
  for (const other of others) {
    const theirs = resolve(other, cluster)
    // A claim beyond its namespace's grant blocks nobody.
    if (theirs instanceof NotReadyError) continue
    const shared =
      theirs.groupId === identity.groupId
        ? identity.groupId
        : topicsOf(identity).find((name) => topicsOf(theirs).includes(name))
    const { namespace, name } = other.metadata
    if (shared !== undefined)
      throw new NotReadyError(
        'NameConflict',
        `ConnectCluster ${namespace}/${name} also uses ${shared}. Delete one of the two.`,
      )
    const isAdopted = [connect, other].some(({ spec }) => spec.adopt?.groupId !== undefined)
    if (
      isAdopted &&
      (reaches(connect, identity.groupId, theirs.groupId) || reaches(other, theirs.groupId, identity.groupId))
    )
      throw new NotReadyError(
        'NameConflict',
        `The ids under ${identity.groupId} overlap those of ConnectCluster ${namespace}/${name}. Recreate the one with spec.adopt.groupId without that field.`,
      )
  }
}

function resolve(connect: ConnectCluster, cluster: Cluster, storedGroupId?: string): ConnectIdentity | NotReadyError {
  const { namespace, name } = connect.metadata
  const { adopt = {} } = connect.spec
  const home = cluster.metadata.namespace
  const prefixes = isInClusterNamespace(connect)
    ? ['']
    : (cluster.spec.topicNamespaces ?? []).flatMap((grant) => (grant.namespace === namespace ? grant.topicPrefix : []))
  const [prefix] = prefixes
  if (prefix === undefined)
    return new NotReadyError('NotGranted', `Add ${namespace} to spec.topicNamespaces of the Cluster in ${home}.`)
  const foreign = Object.values(adopt).find((each) => !prefixes.some((granted) => each.startsWith(granted)))
  if (foreign !== undefined)
    return new NotReadyError(
      'NotGranted',
      `spec.adopt: ${foreign} has no prefix of ${namespace}. Grant one in the Cluster's spec.topicNamespaces, or run this ConnectCluster in ${home}.`,
    )
  // Not `connect-NAME`, which is the consumer group of a sink of that name.
  const identity = withTopics(
    connect,
    adopt.groupId ?? connect.status?.groupId ?? storedGroupId ?? `${prefix}connect.${name}`,
  )
  const topics = topicsOf(identity)
  if (new Set(topics).size < topics.length || topics.some(isInternalTopic))
    return new NotReadyError(
      'InvalidConfig',
      "spec.adopt: Connect needs three different topics, and none of the brokers' own.",
    )
  return identity
}

function topicsOf(identity: ConnectIdentity): string[] {
  return TOPIC_ROLES.map((role) => identity[role])
}
