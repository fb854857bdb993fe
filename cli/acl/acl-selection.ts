/** The ACLs that the flags name: each combination to add, or a filter to list and delete by. Pure. */
import { FIRST_ACL_CODE } from '../../broker/security/authorization/acl.ts'
import { withoutBrackets } from '../../common/ip-address.ts'
import { ACL_OPERATIONS, ACL_RESOURCE_TYPES, CLUSTER_RESOURCE_NAME, WILDCARD } from '../../crds/types/user.ts'
import type { Arguments } from '../shared/arguments.ts'

/** With the protocol's codes. */
export interface Binding {
  readonly principal: string
  readonly permissionType: number
  readonly operation: number
  readonly resourceType: number
  readonly resourceName: string
  readonly patternType: number
  readonly host: string
}

/** In the order of their codes, like the operations and the resource types. */
const PERMISSIONS = ['Deny', 'Allow'] as const
const PATTERN_TYPES = ['Match', 'Literal', 'Prefixed'] as const
const RESOURCE_FLAGS = ['topic', 'group', 'cluster', 'transactional-id']

function codeOf<T>(names: readonly T[], name: T): number {
  return FIRST_ACL_CODE + names.indexOf(name)
}

/** With the field names and values of a User's `acls`. */
export function aclView({
  principal,
  permissionType,
  operation,
  resourceType,
  resourceName,
  patternType,
  host,
}: Binding): Record<string, string> {
  const nameOf = (names: readonly string[], code: number): string => names[code - FIRST_ACL_CODE] ?? String(code)
  return {
    principal,
    permission: nameOf(PERMISSIONS, permissionType),
    operation: nameOf(ACL_OPERATIONS, operation),
    resourceType: nameOf(ACL_RESOURCE_TYPES, resourceType),
    name: resourceName,
    patternType: nameOf(PATTERN_TYPES, patternType),
    host,
  }
}

/** For each aspect of an ACL, the alternatives that were given. */
function aspects(args: Arguments): Partial<Binding>[][] {
  const principals = PERMISSIONS.flatMap((permission) =>
    [...args.all('principal'), ...args.all(`${permission.toLowerCase()}-principal`)].map((principal) => {
      if (!/^[A-Z]\w*:./.test(principal))
        throw args.error(`a principal starts with its type, as in User:alice, unlike '${principal}'`)
      return { principal, permissionType: codeOf(PERMISSIONS, permission) }
    }),
  )
  const resources = RESOURCE_FLAGS.flatMap((flag) =>
    args.all(flag).map((name) => ({
      resourceType: codeOf(RESOURCE_FLAGS, flag),
      resourceName: flag === 'cluster' ? CLUSTER_RESOURCE_NAME : name,
    })),
  )
  return [
    principals,
    resources,
    args.choices('operation', ACL_OPERATIONS).map((name) => ({ operation: codeOf(ACL_OPERATIONS, name) })),
    args
      .choices('resource-pattern-type', ['Literal', 'Prefixed'])
      .map((name) => ({ patternType: codeOf(PATTERN_TYPES, name) })),
    args.all('host').map((host) => ({ host: withoutBrackets(host) })),
  ].filter((alternatives) => alternatives.length > 0)
}

export function aclsToAdd(args: Arguments): Binding[] {
  args.atLeastOne('allow-principal', 'deny-principal')
  args.atLeastOne(...RESOURCE_FLAGS)
  args.atLeastOne('operation')
  const defaults = { host: WILDCARD, patternType: codeOf(PATTERN_TYPES, 'Literal') }
  return aspects(args).reduce(
    (all, alternatives) => all.flatMap((acl) => alternatives.map((each) => ({ ...acl, ...each }))),
    [defaults],
  ) as Binding[]
}

export function aclFilter(args: Arguments): (acl: Binding) => boolean {
  const wanted = aspects(args)
  return (stored) => {
    const acl = { ...stored, host: withoutBrackets(stored.host) }
    return wanted.every((alternatives) =>
      alternatives.some((each) =>
        Object.entries(each).every(([field, value]) => acl[field as keyof Binding] === value),
      ),
    )
  }
}

export function requireFilter(args: Arguments): void {
  args.atLeastOne('principal', 'allow-principal', 'deny-principal', ...RESOURCE_FLAGS)
}
