import assert from 'node:assert/strict'
import { Arguments } from '../shared/arguments.ts'
import { aclFilter, aclsToAdd } from './acl-selection.ts'

describe('the ACLs that flags name', () => {
  it('have an IPv6 host without its brackets, and match one that is stored with them', () => {
    const declared = { '--deny-principal P...': '', '--topic T...': '', '--operation O...': '', '--host H...': '' }
    const args = new Arguments(
      'acl',
      declared,
      '--deny-principal User:a --topic t --operation Read --host [::1]'.split(' '),
    )
    const [acl = assert.fail()] = aclsToAdd(args)
    assert.equal(acl.host, '::1')
    assert.deepEqual(
      ['::1', '[::1]', '::2'].map((host) => aclFilter(args)({ ...acl, host })),
      [true, true, false],
    )
  })
})
