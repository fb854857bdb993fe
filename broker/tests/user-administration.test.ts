import assert from 'node:assert/strict'
import { pbkdf2Sync } from 'node:crypto'
import { mock } from 'node:test'
import type { UserSpec } from '../../crds/types/user.ts'
import { StoreError } from '../../store/resource-store.ts'
import { matchesPassword } from '../../store/verifiers/scram-verifier.ts'
import { ErrorCode, errorInfo } from '../protocol/error-codes.ts'
import { describeAclsApi } from '../protocol/messages/29-describe-acls.ts'
import { deleteAclsApi } from '../protocol/messages/31-delete-acls.ts'
import { describeUserScramCredentialsApi } from '../protocol/messages/50-describe-user-scram-credentials.ts'
import { alterUserScramCredentialsApi } from '../protocol/messages/51-alter-user-scram-credentials.ts'
import { ANY_ACL, startSecuredCluster, type SecuredCluster } from '../testing/secured-cluster.ts'

describe('the ACL and SCRAM admin APIs', () => {
  let world: SecuredCluster
  beforeEach(async () => {
    world = await startSecuredCluster()
  })
  afterEach(() => world.cluster.close())

  const specs = async () => (await world.cluster.store.list('User')).map(({ spec }) => spec)
  const createUser = (name: string, spec: UserSpec) =>
    world.cluster.store.create({ kind: 'User', metadata: { namespace: 'default', name }, spec })
  const salt = Buffer.from('salt')
  const upsertion = (name: string, mechanism = 1) => ({
    name,
    mechanism,
    salt,
    iterations: 4096,
    saltedPassword: pbkdf2Sync('secret', salt, 4096, 32 * mechanism, `sha${256 * mechanism}`),
  })
  const alter = async (body: object): Promise<string> => {
    const { results } = await world.cluster.call(alterUserScramCredentialsApi, 0, body)
    return results.map(({ errorCode }) => errorInfo(errorCode).name).join()
  }

  it('merge concurrent ACLs into one User, and delete it with its last', async () => {
    const operations = ['Read', 'Write', 'Read'] as const
    await Promise.all(operations.map((operation) => world.grant([{ principal: 'CN=A', operation }])))
    assert.deepEqual(await specs(), [
      { principal: 'CN=A', acls: [{ resourceType: 'Topic', name: 't', operations: ['Read', 'Write'] }] },
    ])
    assert.equal(await world.revoke(), 2)
    assert.deepEqual(await specs(), [])
    assert.equal(world.audit.at(-1)?.['detail'], 'Delete ACL: Allow User:CN=A Write on Topic:Literal:t from *')
  })

  it('fail the filter of an ACL that could not be deleted, and no other filter', async () => {
    await world.grant([{}])
    const outage = mock.method(world.cluster.store, 'delete', () =>
      Promise.reject(new StoreError('Unavailable', 'down')),
    )
    const filters = [ANY_ACL, { ...ANY_ACL, principalFilter: 'User:other' }]
    const { filterResults } = await world.cluster.call(deleteAclsApi, 3, { filters })
    outage.mock.restore()
    assert.deepEqual(
      filterResults.map((filter) => [filter, ...filter.matchingAcls].map(({ errorCode }) => errorInfo(errorCode).name)),
      [['REQUEST_TIMED_OUT', 'REQUEST_TIMED_OUT'], ['NONE']],
    )
  })

  it("delete an ACL from every User that has it, and leave another principal's User alone", async () => {
    const acls = [{ resourceType: 'Group', name: 'g', operations: ['Read'] }] as const
    for (const name of ['app', 'second']) await createUser(name, { principal: 'b', acls })
    await world.grant([{}])
    assert.equal(await world.revoke({ principalFilter: 'User:b' }), 1)
    assert.deepEqual((await specs()).map((spec) => [spec.principal, spec.acls?.length].join()).sort(), [
      'app,1',
      'b,0',
      'b,0',
    ])
  })

  it('filter by pattern, and refuse only the invalid ACLs of a request', async () => {
    const invalid = [{ name: '' }, { resourceType: 'Cluster' }, { principal: '' }, { name: 'x'.repeat(513) }] as const
    const errors = await world.grant([
      { name: '*' },
      { name: 'ab' },
      { name: 'a', patternType: 'Prefixed' },
      {},
      ...invalid,
    ])
    assert.deepEqual(errors, [0, 0, 0, 0, ...invalid.map(() => ErrorCode.INVALID_REQUEST)])
    for (const [patternTypeFilter, expected] of [
      [1, 'ab'],
      [2, '*,ab,a'],
      [3, 'ab'],
      [4, ''],
    ] as const) {
      const { resources } = await world.cluster.call(describeAclsApi, 3, {
        ...ANY_ACL,
        resourceNameFilter: 'ab',
        patternTypeFilter,
      })
      assert.equal(resources.map(({ resourceName }) => resourceName).join(), expected)
    }
  })

  it('start a second User when the first is full', async () => {
    await world.grant(Array.from({ length: 2000 }, (_, i) => ({ name: `t${i}` })))
    await world.grant([{}])
    assert.deepEqual(new Set((await specs()).map(({ acls }) => acls?.length)), new Set([2000, 1]))
  })

  it('set and delete each mechanism, leaving no verifier behind', async () => {
    assert.equal(await alter({ upsertions: [upsertion('a'), upsertion('b')] }), 'NONE,NONE')
    assert.equal(
      await alter({ upsertions: [upsertion('b', 2)], deletions: [{ name: 'a', mechanism: 1 }] }),
      'NONE,NONE',
    )
    for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const) {
      assert.ok(
        await matchesPassword(
          mechanism,
          world.access.credentials.scramCredential('b', mechanism) ?? assert.fail(),
          'secret',
        ),
      )
    }
    const { results } = await world.cluster.call(describeUserScramCredentialsApi, 0, { users: null })
    assert.deepEqual(
      results.map(({ user, credentialInfos }) => [user, credentialInfos.length]),
      [['b', 2]],
    )
    assert.deepEqual(
      await specs(),
      [...world.verifiers.verifiers.keys()].map((verifierId) => ({ password: { verifierId } })),
    )
  })

  it('refuse bad credentials, reserved names and passwords that the operator manages', async () => {
    await createUser('managed', { password: {} })
    const valid = upsertion('a')
    const refused = {
      POLICY_VIOLATION: [{ name: 'managed' }, { name: 'shop/app' }, { name: 'ANONYMOUS' }],
      UNACCEPTABLE_CREDENTIAL: [
        { name: '' },
        { iterations: 4095 },
        { iterations: 16_385 },
        { salt: Buffer.alloc(129) },
        { saltedPassword: salt },
      ],
      UNSUPPORTED_SASL_MECHANISM: [{ mechanism: 0 }],
    }
    for (const [error, changes] of Object.entries(refused)) {
      for (const change of changes) assert.equal(await alter({ upsertions: [{ ...valid, ...change }] }), error)
    }
    assert.equal(await alter({ upsertions: [valid, valid] }), 'DUPLICATE_RESOURCE')
    assert.equal(await alter({ deletions: [valid] }), 'RESOURCE_NOT_FOUND')
    assert.equal(world.verifiers.verifiers.size, 0)
  })
})
