import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { createAclsApi } from '../../broker/protocol/messages/30-create-acls.ts'
import { deleteAclsApi } from '../../broker/protocol/messages/31-delete-acls.ts'
import { counted } from '../../broker/web/health/problems.ts'
import { clientCommand, type ClientAction, type Invocation } from '../client/actions.ts'
import { checked } from '../client/client.ts'
import { CONFIRM_OPTIONS, confirmed } from '../client/confirm.ts'
import { someOf, table, warn } from '../client/output.ts'
import type { Result } from '../shared/command.ts'
import { aclFilter, aclsToAdd, aclView, requireFilter, type Binding } from './acl-selection.ts'
import { aclText, listAcls } from './list-acls.ts'

const ACL_OPTIONS = {
  '--allow-principal User:NAME...': 'who is allowed',
  '--deny-principal User:NAME...': 'who is denied',
  '--operation OPERATION...': 'such as Read, Write, Create, Delete, Alter, Describe or All',
  '--topic TOPIC...': "a topic's name or prefix, or '*'",
  '--group GROUP...': 'the same for a group',
  '--transactional-id ID...': 'the same for a transactional id',
  '--cluster': 'the cluster',
  '--resource-pattern-type TYPE': 'literal or prefixed',
  '--host ADDRESS...': "the client's IP address",
}
const FILTER_OPTIONS = { '--principal User:NAME...': 'who is allowed or denied' }

const ACTIONS: Readonly<Record<string, ClientAction>> = {
  list: {
    summary: 'Lists the ACLs that have exactly the given values.',
    options: FILTER_OPTIONS,
    run: async (invocation) => {
      const acls = await findAcls(invocation)
      return { json: { acls: acls.map(aclView) }, text: aclTable(acls) }
    },
  },
  add: {
    summary: 'Adds an ACL for each combination of the values; by default literal, and for every host.',
    options: CONFIRM_OPTIONS,
    run: addAcls,
  },
  delete: {
    summary: "Deletes the ACLs that 'list' shows for the same options.",
    options: { ...FILTER_OPTIONS, ...CONFIRM_OPTIONS },
    run: deleteAcls,
  },
}

export const aclCommand = clientCommand(ACTIONS, ACL_OPTIONS)

async function findAcls({ args, client }: Invocation): Promise<Binding[]> {
  const matches = aclFilter(args)
  return (await listAcls(client)).filter(matches)
}

function addAcls(invocation: Invocation): Promise<Result> {
  const { args, client } = invocation
  const acls = aclsToAdd(args)
  return confirmed(invocation, {
    json: { acls: acls.map(aclView) },
    preview: aclTable(acls),
    question: args.has('deny-principal') ? 'Deny this access?' : undefined,
    apply: async () => {
      const creations = acls.map((acl) => ({ ...acl, resourcePatternType: acl.patternType }))
      const { results } = await client.send('any', [createAclsApi, 1, 3], { creations })
      checkResults(acls, results)
    },
  })
}

async function deleteAcls(invocation: Invocation): Promise<Result> {
  requireFilter(invocation.args)
  const acls = await findAcls(invocation)
  if (acls.length === 0) return { json: { acls, applied: false }, text: 'No ACL matches.\n' }
  return await confirmed(invocation, {
    json: { acls: acls.map(aclView) },
    preview: aclTable(acls),
    question: `Delete ${counted(acls.length, 'ACL')}?`,
    apply: async () => {
      // One exact filter each, so that only what was shown is deleted.
      const filters = acls.map((acl) => ({
        ...acl,
        resourceTypeFilter: acl.resourceType,
        resourceNameFilter: acl.resourceName,
        patternTypeFilter: acl.patternType,
        principalFilter: acl.principal,
        hostFilter: acl.host,
      }))
      const { filterResults } = await invocation.client.send('any', [deleteAclsApi, 1, 3], { filters })
      checkResults(
        acls,
        filterResults.map((each) => each.matchingAcls.find(({ errorCode }) => errorCode !== ErrorCode.NONE) ?? each),
      )
      const unmatched = acls.filter((_, index) => filterResults[index]?.matchingAcls.length === 0).map(aclText)
      if (unmatched.length > 0)
        invocation.client.incomplete(`the broker did not find ${someOf(unmatched)}; check with ottla acl list`)
    },
  })
}

/** The broker applies each ACL by itself, so a refusal of one leaves the others changed. */
function checkResults(acls: readonly Binding[], results: readonly { readonly errorCode: number }[]): void {
  const failed = acls.filter((_, index) => results[index]?.errorCode !== ErrorCode.NONE)
  if (failed.length > 0 && failed.length < acls.length)
    warn(`the change was applied to all but ${someOf(failed.map(aclText))}`)
  for (const [index, acl] of acls.entries()) checked(results[index], aclText(acl))
}

function aclTable(acls: readonly Binding[]): string {
  return table(
    'PRINCIPAL PERMISSION OPERATION RESOURCE NAME PATTERN HOST',
    acls.map((acl) => Object.values(aclView(acl))),
  )
}
