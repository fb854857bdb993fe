/** A {@link TestCluster} that enforces ACLs. Its default connection is the super user `admin`. */
import assert from 'node:assert/strict'
import { MemoryVerifierStore } from '../../store/testing/memory-verifier-store.ts'
import { bindingOf, type AclFilter } from '../admin/users/acl-bindings.ts'
import { createAclsApi } from '../protocol/messages/30-create-acls.ts'
import { deleteAclsApi } from '../protocol/messages/31-delete-acls.ts'
import type { AccessControl } from '../security/access-control.ts'
import { aclOf, type Acl } from '../security/authorization/acl.ts'
import { TestCluster, TestConnection } from './test-cluster.ts'

export const ANY_ACL: AclFilter = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
}

export interface SecuredCluster {
  readonly cluster: TestCluster
  readonly access: AccessControl
  readonly verifiers: MemoryVerifierStore
  readonly audit: Record<string, string>[]
  /** By default an ACL lets `app` read the topic `t`. Resolves with the error codes. */
  readonly grant: (acls: readonly Partial<Acl>[], caller?: TestConnection) => Promise<number[]>
  /** Resolves with the number of deleted ACLs. */
  readonly revoke: (filter?: Partial<AclFilter>) => Promise<number>
}

export function connectionOf(user: string): TestConnection {
  const connection = new TestConnection()
  connection.identity = { user, isAuthenticated: user !== 'ANONYMOUS', isPeer: false }
  return connection
}

export async function startSecuredCluster(disk?: TestCluster['disk']): Promise<SecuredCluster> {
  const verifiers = new MemoryVerifierStore()
  const audit: Record<string, string>[] = []
  const writeAuditLine = (line: string): number => audit.push(JSON.parse(line) as Record<string, string>)
  const cluster = await TestCluster.start({
    config: { 'offsets.topic.num.partitions': '1' },
    ...(disk && { disk }),
    security: { authorization: 'Enforce', superUsers: ['User:admin'], verifiers, writeAuditLine },
  })
  cluster.connection.identity = connectionOf('admin').identity
  return {
    cluster,
    verifiers,
    audit,
    access: cluster.broker.access ?? assert.fail(),
    grant: async (acls, caller) => {
      const creations = acls
        .map((acl) => bindingOf({ ...aclOf('app', { resourceType: 'Topic', name: 't' }, 'Read'), ...acl }))
        .map((binding) => ({ ...binding, resourcePatternType: binding.patternType }))
      const { results } = await cluster.call(createAclsApi, 3, { creations }, caller)
      return results.map(({ errorCode }) => errorCode)
    },
    revoke: async (filter) => {
      const { filterResults } = await cluster.call(deleteAclsApi, 3, {
        filters: [{ ...ANY_ACL, ...filter }],
      })
      return filterResults.flatMap(({ matchingAcls }) => matchingAcls).filter(({ errorCode }) => errorCode === 0).length
    },
  }
}
