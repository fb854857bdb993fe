import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Mirror } from '../../crds/types/mirror.ts'
import { MIRROR_HOSTS_FILE, MIRROR_SECRETS_FILE, type MirrorSecret } from '../../crds/types/mirror-access.ts'
import { mountedCredentials } from './mounted-credentials.ts'

const SECRETS: MirrorSecret[] = [
  { name: 'of-a', hosts: ['a:9093', 'c:9093'], credentials: { password: 'hunter2' } },
  { name: 'broken', problem: 'is broken' },
]

describe("a Mirror's credentials in a pod", () => {
  let directory: string
  const credentials = (host: string, secretName?: string) =>
    mountedCredentials(directory, { spec: { source: { secretName } } } as Mirror, { host, port: 9093 })
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-mirrors-'))
    writeFileSync(join(directory, MIRROR_HOSTS_FILE), JSON.stringify(['a:*', 'b:*']))
    writeFileSync(join(directory, MIRROR_SECRETS_FILE), JSON.stringify(SECRETS))
  })
  afterEach(() => rmSync(directory, { recursive: true }))

  it('go only to a host that both the Cluster and the Secret allow', async () => {
    assert.deepEqual([await credentials('a', 'of-a'), await credentials('b')], [{ password: 'hunter2' }, {}])
    await assert.rejects(credentials('b', 'of-a'), { reason: 'HostNotAllowed', message: /annotation .* Secret of-a/ })
    await assert.rejects(credentials('c', 'of-a'), { reason: 'HostNotAllowed', message: /spec\.mirrorHosts/ })
    rmSync(join(directory, MIRROR_HOSTS_FILE))
    await assert.rejects(credentials('a'), { reason: 'HostNotAllowed' })
  })

  it('say why they are missing, without quoting the file', async () => {
    await assert.rejects(credentials('a', 'broken'), { reason: 'CredentialsMissing', message: /broken is broken/ })
    await assert.rejects(credentials('a', 'other'), { reason: 'CredentialsMissing', message: /has not reached/ })
    writeFileSync(join(directory, MIRROR_SECRETS_FILE), 'hunter2')
    await assert.rejects(credentials('a', 'of-a'), { message: /secrets\.json \(not JSON\)$/ })
  })
})
