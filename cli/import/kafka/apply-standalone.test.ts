import assert from 'node:assert/strict'
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseStartOptions } from '../../start/testing/parse-start-options.ts'
import { applyStandalone } from './apply-standalone.ts'
import type { Plan } from './convert.ts'

const USER = { kind: 'User', name: 'app', spec: { principal: 'app', acls: [] } } as const
const PLAN: Plan = {
  brokers: 1,
  sizeBytes: 0,
  config: {},
  security: undefined,
  listeners: [],
  clientCa: undefined,
  resources: [USER],
  mirrors: { specs: new Map(), hosts: [], credentials: {} },
}

describe('a second import into a standalone cluster', () => {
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
