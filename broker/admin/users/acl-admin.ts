/** Kafka's ACL admin operations, on the `acls` of Users. A change returns once this broker enforces it. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { admitUsers } from '../../../crds/rules/user-admission.ts'
import { MAX_ACL_RULES, principalOf, WILDCARD, type AclRule, type User } from '../../../crds/types/user.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import { ErrorCode, KafkaError } from '../../protocol/error-codes.ts'
import type { Access } from '../../security/authorization/access.ts'
import { aclKey, aclOf, aclsOf, PRINCIPAL_TYPE, type Acl } from '../../security/authorization/acl.ts'
import type { UserCache } from '../../security/user-cache.ts'
import { failureOutcome, outcomeOf, SUCCESS, VISIBLE_TIMEOUT_MS, type AdminOutcome } from '../admin-outcome.ts'
import { distinctBy } from '../../../common/duplicates.ts'
import { bindingOf, parseBinding, parseFilter, type AclBinding, type AclFilter } from './acl-bindings.ts'
import { editUser, listUsers, userNameFor } from './user-edits.ts'

/** Creations, filters or deleted ACLs. */
const MAX_ACLS_PER_REQUEST = 10_000

export interface AclDeletion extends AdminOutcome {
  readonly matchingAcls: readonly (AclBinding & AdminOutcome)[]
}

export class AclAdmin {
  readonly #store: ResourceStore
  readonly #cache: UserCache

  constructor(store: ResourceStore, cache: UserCache) {
    this.#store = store
    this.#cache = cache
  }

  /** Errors: INVALID_REQUEST. */
  describe(filter: AclFilter): AclBinding[] {
    return distinct(this.#cache.users.flatMap(aclsOf).filter(parseFilter(filter))).map(bindingOf)
  }

  /** One outcome per binding. Errors: KafkaError. */
  async create(bindings: readonly AclBinding[], access: Access): Promise<AdminOutcome[]> {
    checkCount(bindings.length)
    const outcomes = bindings.map(() => SUCCESS)
    const users = await listUsers(this.#store)
    const existing = keysOf(
      admitUsers(
        users.filter((user) => this.#isOwn(user)),
        this.#store,
      ).admitted,
    )
    const valid = bindings.flatMap((binding, index) => {
      try {
        return { ...parseBinding(binding), index }
      } catch (error) {
        outcomes[index] = failureOutcome(error)
        return []
      }
    })
    const missing = valid.filter((acl) => !existing.has(aclKey(acl)))
    for (const [principal, acls] of Map.groupBy(missing, (acl) => acl.principal)) {
      const outcome = await outcomeOf(() => this.#add(users, principal, acls))
      for (const { index } of acls) outcomes[index] = outcome
    }
    await this.#finish(
      valid.filter(({ index }) => outcomes[index] === SUCCESS),
      'Create',
      access,
    )
    return outcomes
  }

  /** One result per filter. Errors: KafkaError. */
  async delete(filters: readonly AclFilter[], access: Access): Promise<AclDeletion[]> {
    checkCount(filters.length)
    const { admitted } = admitUsers(await listUsers(this.#store), this.#store)
    const matches = await matchFilters(filters, distinct(admitted.flatMap(aclsOf)))
    const matched = distinct(matches.flatMap(({ acls }) => acls))
    const keys = new Set(matched.map(aclKey))
    const failures = new Map<string, AdminOutcome>()
    for (const user of admitted) {
      const held = keysOf([user]).intersection(keys)
      if (held.size === 0) continue
      const outcome = await outcomeOf(() => this.#remove(user, held))
      if (outcome !== SUCCESS) for (const key of held) failures.set(key, outcome)
    }
    await this.#finish(
      matched.filter((acl) => !failures.has(aclKey(acl))),
      'Delete',
      access,
    )
    return matches.map(({ outcome, acls }) => ({
      // Sarama reports only the filter's error, so an ACL that stays must fail its filter too.
      ...(acls.map((acl) => failures.get(aclKey(acl))).find((failure) => failure !== undefined) ?? outcome),
      matchingAcls: acls.map((acl) => ({ ...bindingOf(acl), ...(failures.get(aclKey(acl)) ?? SUCCESS) })),
    }))
  }

  async #add(users: readonly User[], principal: string, acls: readonly Acl[]): Promise<void> {
    const hasRoom = ({ spec }: User): boolean => withAcls(principal, spec.acls ?? [], acls).length <= MAX_ACL_RULES
    await editUser(this.#store, userNameFor(this.#store, users, principal, hasRoom), principal, (spec) => {
      const rules = withAcls(principal, spec.acls ?? [], acls)
      if (rules.length <= MAX_ACL_RULES) return { ...spec, acls: rules }
      throw new KafkaError(
        ErrorCode.POLICY_VIOLATION,
        `One request can add at most ${MAX_ACL_RULES} ACL rules to a principal.`,
      )
    })
  }

  async #remove(user: User, keys: ReadonlySet<string>): Promise<void> {
    const { namespace, name } = user.metadata
    if (!this.#isOwn(user)) {
      throw new KafkaError(
        ErrorCode.POLICY_VIOLATION,
        `This ACL belongs to User ${name} in namespace ${namespace}. Change it there.`,
      )
    }
    const principal = principalOf(user)
    await editUser(this.#store, name, principal, (spec) => ({
      ...spec,
      acls: (spec.acls ?? []).flatMap((rule) => {
        const operations = rule.operations.filter((operation) => !keys.has(aclKey(aclOf(principal, rule, operation))))
        return operations.length === 0 ? [] : { ...rule, operations }
      }),
    }))
  }

  async #finish(acls: readonly Acl[], change: 'Create' | 'Delete', access: Access): Promise<void> {
    for (const { principal, permission, operation, resourceType, patternType, name, host } of acls) {
      access.record(
        'Alter',
        'User',
        principal,
        `${change} ACL: ${permission} ${PRINCIPAL_TYPE}${principal} ${operation} on ${resourceType}:${patternType}:${name} from ${host}`,
      )
    }
    const principals = new Set(acls.map(({ principal }) => principal))
    await this.#cache.waitFor(() => {
      const keys = keysOf(this.#cache.users.filter((user) => principals.has(principalOf(user))))
      return acls.every((acl) => keys.has(aclKey(acl)) === (change === 'Create'))
    }, VISIBLE_TIMEOUT_MS)
  }

  #isOwn({ metadata }: User): boolean {
    return metadata.namespace === this.#store.namespace
  }
}

async function matchFilters(
  filters: readonly AclFilter[],
  all: readonly Acl[],
): Promise<{ outcome: AdminOutcome; acls: Acl[] }[]> {
  const matches = []
  let count = 0
  for (const filter of filters) {
    try {
      const acls = all.filter(parseFilter(filter))
      checkCount(count + acls.length)
      count += acls.length
      matches.push({ outcome: SUCCESS, acls })
    } catch (error) {
      matches.push({ outcome: failureOutcome(error), acls: [] })
    }
    await nextTurn()
  }
  return matches
}

/** Adds each ACL to the rule that differs from it only in its operations, or else as a new rule. */
function withAcls(principal: string, rules: readonly AclRule[], acls: readonly Acl[]): AclRule[] {
  const keyOf = (rule: Omit<AclRule, 'operations'>): string => aclKey(aclOf(principal, rule, 'All'))
  const result = [...rules]
  const indexes = new Map(rules.map((rule, index) => [keyOf(rule), index]))
  for (const acl of acls) {
    const index = indexes.get(keyOf(acl)) ?? result.length
    indexes.set(keyOf(acl), index)
    const rule = result[index] ?? emptyRule(acl)
    result[index] = { ...rule, operations: [...new Set([...rule.operations, acl.operation])] }
  }
  return result
}

/** Without the fields that have their default. */
function emptyRule({ resourceType, name, patternType, permission, host }: Acl): AclRule {
  return {
    resourceType,
    ...(resourceType !== 'Cluster' && { name }),
    ...(patternType !== 'Literal' && { patternType }),
    ...(permission !== 'Allow' && { permission }),
    ...(host !== WILDCARD && { host }),
    operations: [],
  }
}

function keysOf(users: readonly User[]): Set<string> {
  return new Set(users.flatMap(aclsOf).map(aclKey))
}

function distinct(acls: readonly Acl[]): Acl[] {
  return distinctBy(acls, aclKey)
}

function checkCount(count: number): void {
  if (count <= MAX_ACLS_PER_REQUEST) return
  throw new KafkaError(ErrorCode.POLICY_VIOLATION, `One request can change at most ${MAX_ACLS_PER_REQUEST} ACLs.`)
}
