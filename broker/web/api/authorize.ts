/** The web API needs the same ACLs as the Kafka requests that return the same data. Without security, `access` is undefined. */
import type { AclOperation, AclResourceType } from '../../../crds/types/user.ts'
import type { GroupView, GroupViews } from '../../coordinator/group/group-view.ts'
import type { Access } from '../../security/authorization/access.ts'
import type { ApiSources } from '../web-sources.ts'
import { ApiError } from './api-error.ts'

/** Throws ApiError (403). Call it before checking that the resource exists. */
export function authorize(
  access: Access | undefined,
  operation: AclOperation,
  type: AclResourceType,
  name?: string,
): void {
  if (access === undefined || access.allows(operation, type, name)) return
  const resource = name === undefined ? 'the cluster' : `${type} '${name.slice(0, 300)}'`
  throw new ApiError(403, 'FORBIDDEN', `This needs an ACL that allows ${operation} on ${resource}.`)
}

export function visibleTopicNames({ broker, access }: ApiSources): string[] {
  return broker.metadata
    .listedTopics()
    .map(({ name }) => name)
    .filter((name) => access?.sees('Describe', 'Topic', name) ?? true)
}

/** The sources of one request: only the groups, and their topics, that its client may describe. */
export function restrictedSources(sources: ApiSources, access: Access | undefined): ApiSources {
  if (access === undefined) return sources
  const isVisible = ({ groupId }: GroupView): boolean => access.sees('Describe', 'Group', groupId)
  const seesTopic = (name: string): boolean => access.sees('Describe', 'Topic', name)
  const visible = (): GroupView[] => [...sources.groups.groups()].filter(isVisible)
  const groups: GroupViews = {
    get groupCount() {
      return visible().length
    },
    groups: () => visible().map((group) => narrowedGroup(group, seesTopic)),
    group: (groupId) => {
      const group = sources.groups.group(groupId)
      return group !== undefined && isVisible(group) ? narrowedGroup(group, seesTopic) : undefined
    },
  }
  return { ...sources, access, groups }
}

/** The group with only some of its topics. */
export function narrowedGroup(group: GroupView, keeps: (topicName: string) => boolean): GroupView {
  const { groupId, type, stateName, protocolType, memberCount } = group
  const isVisible = ({ topicName }: { readonly topicName: string }): boolean => keeps(topicName)
  return {
    groupId,
    type,
    stateName,
    protocolType,
    memberCount,
    members: () => group.members().map((member) => ({ ...member, assignment: member.assignment.filter(isVisible) })),
    topicNames: () => [...group.topicNames()].filter(keeps),
    offsets: () => Iterator.from(group.offsets()).filter(isVisible),
  }
}
