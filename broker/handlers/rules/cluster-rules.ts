/** Authorization of the config APIs and of those that concern the whole cluster. */
import type { AclOperation } from '../../../crds/types/user.ts'
import { ConfigResourceType } from '../../admin/config-resources.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { Access } from '../../security/authorization/access.ts'
import { describeConfigsApi } from '../../protocol/messages/32-describe-configs.ts'
import { alterConfigsApi } from '../../protocol/messages/33-alter-configs.ts'
import { describeLogDirsApi } from '../../protocol/messages/35-describe-log-dirs.ts'
import { createDelegationTokenApi } from '../../protocol/messages/38-create-delegation-token.ts'
import { incrementalAlterConfigsApi } from '../../protocol/messages/44-incremental-alter-configs.ts'
import { describeClusterApi } from '../../protocol/messages/60-describe-cluster.ts'
import { ownerOf, USER_TYPE } from '../support/delegation-tokens.ts'
import { defineRule, denial, DENIED, handleEach, handleUnless, mapReply, narrowOperations, type Rule } from './rule.ts'

/** The whole request needs one operation on the cluster. */
export function needs(operation: AclOperation): Rule {
  return { apply: (request, call) => handleUnless(request, call, denial(call, operation, 'Cluster')) }
}

/** No ACL grants the API to a client. */
export const brokersOnly: Rule = {
  apply: (request, call) => handleUnless(request, call, call.context.isPeer ? undefined : DENIED.Cluster),
}

/** For changes to ACLs and credentials. */
export const securityChange: Rule = {
  apply: (request, call) =>
    handleUnless(request, call, call.access.allowsSecurityChange() ? undefined : DENIED.Cluster),
}

export const describeCluster = defineRule(describeClusterApi, (request, call) =>
  mapReply(call.handle(request), (response) => ({
    ...response,
    clusterAuthorizedOperations: narrowOperations(call, response.clusterAuthorizedOperations, 'Cluster'),
  })),
)

/** The handler's error response would name the directory. */
export const describeLogDirs = defineRule(describeLogDirsApi, (request, { access, handle }) =>
  access.allows('Describe', 'Cluster') ? handle(request) : { errorCode: DENIED.Cluster },
)

/** Only a token for another owner needs an ACL (KIP-373). The handler refuses anonymous clients. */
export const createDelegationToken = defineRule(createDelegationTokenApi, (request, call) => {
  const { access, context } = call
  const { principalType, principalName } = ownerOf(request, context)
  const isOwn = principalType === USER_TYPE && principalName === context.user
  if (isOwn || !context.isAuthenticated || access.allows('CreateTokens', 'User', `${principalType}:${principalName}`))
    return call.handle(request)
  return call.refuse(request, ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED)
})

export const describeConfigs = defineRule(describeConfigsApi, (request, call) =>
  handleEach(request, call, ['resources', 'results'], (resource) => configDenial(call, 'DescribeConfigs', resource)),
)

export const alterConfigs = defineRule(alterConfigsApi, (request, call) =>
  handleEach(request, call, ['resources', 'responses'], (resource) => configDenial(call, 'AlterConfigs', resource)),
)

export const incrementalAlterConfigs = defineRule(incrementalAlterConfigsApi, (request, call) =>
  handleEach(request, call, ['resources', 'responses'], (resource) => configDenial(call, 'AlterConfigs', resource)),
)

function configDenial(
  call: { readonly access: Access },
  operation: AclOperation,
  { resourceType, resourceName }: { readonly resourceType: number; readonly resourceName: string },
): ErrorCode | undefined {
  if (resourceType === ConfigResourceType.Topic) return denial(call, operation, 'Topic', resourceName)
  if (resourceType === ConfigResourceType.Group) return denial(call, operation, 'Group', resourceName)
  return denial(call, operation, 'Cluster')
}
