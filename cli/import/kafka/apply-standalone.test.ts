import assert from 'node:assert/strict'
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseStartOptions } from '../../start/testing/parse-start-options.ts'
import { applyStandalone } from './apply-standalone.ts'
import type { Plan } from './convert.ts'
import { compareConfigFile, userListText, withRevokedUsers } from './earlier-import.ts'
import { Report } from './report.ts'

const USER = { kind: 'User', name: 'app', spec: { principal: 'app', acls: [] } } as const
const PLAN: Plan = {
  brokers: 1,
  sizeBytes: 0,
  config: {},
  security: undefined,
  listeners: [],
  isLocal: false,
  clientCa: undefined,
  resources: [USER],
  mirrors: { specs: new Map(), hosts: [], credentials: {} },
}

describe('a second import', () => {
  let root: string
  let directory: string
  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), 'ottla-import-'))
    directory = join(root, 'ottla')
    await applyStandalone(PLAN, directory)
  })
  afterEach(() => rmSync(root, { recursive: true }))

  it('cannot be started after it failed midway, until it is repeated', async () => {
    const file = join(directory, 'ottla.yaml')
    appendFileSync(file, '# edited\n')
    await assert.rejects(applyStandalone({ ...PLAN, resources: [USER, USER] }, directory), /exists/)
    await assert.rejects(parseStartOptions([file]), /ottla\.yaml/)
    await applyStandalone(PLAN, directory)
    assert.match(readFileSync(file, 'utf8'), /# edited/)
  })

  it('names the access in the kept config file that Kafka has revoked', async () => {
    const pem = (body: string): string => `-----BEGIN CERTIFICATE-----\n${body}\n-----END CERTIFICATE-----\n`
    const security = { plaintext: 'Enabled', authorization: 'Audit', superUsers: ['User:a', 'User:former'] } as const
    const mutual = { name: 'A', port: 9192, tls: { clientCaSecretName: 'ca' }, authentication: ['MTLS'] } as const
    const first: Plan = {
      ...PLAN,
      security,
      clientCa: pem('AAAA') + pem('BBBB'),
      listeners: [mutual, { name: 'B', port: 9292, tls: {} }],
    }
    await applyStandalone(first, root)
    const compare = async (plan: Plan): Promise<unknown[]> => {
      const report = new Report()
      await compareConfigFile(plan, join(root, 'ottla.yaml'), report)
      return [report.widensAccess, ...(report.text(true).match(/(?<= - ).*/g) ?? [])]
    }
    assert.deepEqual(await compare(first), [false])
    assert.deepEqual(
      await compare({
        ...PLAN,
        security: { plaintext: 'Disabled', authorization: 'Enforce', superUsers: ['User:a'] },
        config: { 'delete.topic.enable': 'false' },
        clientCa: pem('AAAA'),
        listeners: [mutual],
      }),
      [
        true,
        'authorization: Audit',
        'the super user User:former',
        'plaintext: Enabled',
        'delete.topic.enable=true',
        `a CA in ${root}/client-ca.crt`,
        'a listener like B',
      ],
    )
  })

  it('empties the Users in the manifests that Kafka no longer has', async () => {
    const [file, report] = [join(root, 'secrets.yaml'), new Report()]
    const gone = { kind: 'User', name: 'gone', spec: { principal: 'Zoë\n#', acls: [] } } as const
    writeFileSync(file, userListText({ ...PLAN, resources: [gone, USER] }))
    assert.deepEqual(
      [(await withRevokedUsers(PLAN, file, report)).resources, report.widensAccess],
      [[USER, gone], false],
    )
    writeFileSync(file, 'kind: Secret\n')
    await withRevokedUsers(PLAN, file, report)
    assert.equal(report.widensAccess, true)
  })

  it('is refused if the config file would ignore its ACLs', async () => {
    const clone = join(root, 'clone')
    cpSync(directory, clone, { recursive: true })
    await assert.rejects(applyStandalone(PLAN, clone), /the dataDir of/)
    await assert.rejects(
      applyStandalone({ ...PLAN, security: { authorization: 'Enforce' } }, directory),
      /security\.authorization/,
    )
    assert.ok(await parseStartOptions([join(directory, 'ottla.yaml')]))
  })
})
