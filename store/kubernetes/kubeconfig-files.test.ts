import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { inspect } from 'node:util'
import { writeKubeconfig } from '../testing/kubeconfig.ts'
import { findCurrentContext, KubeconfigError } from './kubeconfig-files.ts'

describe('kubeconfig files', () => {
  const server = 'https://api.invalid'
  let directory: string
  const write = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text)
    return join(directory, name)
  }
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'ottla-kubeconfig-'))))
  afterEach(() => rmSync(directory, { recursive: true }))

  it('are merged as by kubectl: the first definition wins, and missing or empty files are skipped', () => {
    const first = `
      current-context: own
      contexts: [{ name: own, context: { cluster: test, user: test, namespace: kafka } }]
      users: [{ name: test, user: { token: first } }]`
    const files = [
      join(directory, 'missing'),
      '',
      write('empty', ''),
      write('first', first),
      writeKubeconfig(directory, { server }),
    ]
    const { cluster, user, namespace } = findCurrentContext({ KUBECONFIG: files.join(delimiter) })
    assert.deepEqual([cluster.server, user.token, namespace], [server, 'first', 'kafka'])
  })

  it('default to ~/.kube/config, and never to localhost', () => {
    assert.throws(() => findCurrentContext({ HOME: directory }), /found no kubeconfig at .*set KUBECONFIG/)
    mkdirSync(join(directory, '.kube'))
    write(
      '.kube/config',
      `{ current-context: a, contexts: [{ name: a, context: { cluster: b } }], clusters: [{ name: b, cluster: { server: '${server}' } }] }`,
    )
    assert.equal(findCurrentContext({ HOME: directory }).cluster.server, server)
    assert.throws(
      () => findCurrentContext({ HOME: directory, KUBECONFIG: join(directory, 'missing') }),
      KubeconfigError,
    )
  })

  it('are refused with the reason, and without their secrets', () => {
    const context = 'current-context: a\ncontexts: [{ name: a, context: { cluster: b, user: c } }]\n'
    const cases: readonly (readonly [string, RegExp])[] = [
      ['', /no current context/],
      ['current-context: a', /no context 'a'/],
      [context, /no cluster 'b'/],
      [`${context}clusters: [{ name: b, cluster: { server: api } }]`, /needs an https/],
      [`${context}clusters: [{ name: b, cluster: { server: '${server}' } }]`, /no user 'c'/],
      ['users: [{ user: { token: hunter2 ]', /can't be read: .* line 1/],
    ]
    for (const [text, reason] of cases) {
      assert.throws(
        () => findCurrentContext({ KUBECONFIG: write('bad', text) }),
        (error) =>
          error instanceof KubeconfigError && reason.test(error.message) && !inspect(error).includes('hunter2'),
      )
    }
  })
})
