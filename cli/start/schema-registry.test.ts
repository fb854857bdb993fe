import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { inspect } from 'node:util'
import { parseSchemaRegistryVariable } from '../shared/schema-registry.ts'
import type { Environment } from './kafka-environment.ts'
import { parseStartOptions } from './testing/parse-start-options.ts'

const REGISTRY = 'https://registry.example/apis/ccompat/v7'
const [CA = ''] = rootCertificates
const LOGIN = { username: 'console', password: 'hunter2' }

describe('the settings of the schema registry', () => {
  let root: string
  const write = (name: string, content: string): void => writeFileSync(join(root, name), content)
  const withFiles = (): string => JSON.stringify({ url: REGISTRY, caFile: join(root, 'ca.crt'), credentialsDir: root })
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'ottla-options-'))
    write('username', 'console\n')
    write('password', 'hunter2\r\n')
    write('ca.crt', CA)
  })
  afterEach(() => rmSync(root, { recursive: true }))

  async function parse(value?: string, environment: Environment = {}, ...flags: string[]): Promise<unknown> {
    write('ottla.yaml', value === undefined ? '' : `schemaRegistry: ${value}`)
    const { schemaRegistry } = await parseStartOptions([join(root, 'ottla.yaml'), ...flags], environment)
    return schemaRegistry && { url: schemaRegistry.url, ...(await schemaRegistry.readCredentials?.()) }
  }

  async function refused(parsing: Promise<unknown>, expected: RegExp): Promise<void> {
    await assert.rejects(parsing, (error: Error) => {
      assert.match(error.message, expected)
      assert.doesNotMatch(inspect(error), /hunter2/)
      return error.name === 'UsageError'
    })
  }

  it('are absent by default', async () => {
    assert.equal(await parse(undefined, { OTTLA_SCHEMA_REGISTRY: '' }), undefined)
  })

  it('take the login and the CA from files', async () => {
    const expected = { url: REGISTRY, login: LOGIN, ca: CA }
    assert.deepEqual(await parse(withFiles(), { OTTLA_SCHEMA_REGISTRY_USERNAME: 'other' }), expected)
    assert.deepEqual(await parse(undefined, { OTTLA_SCHEMA_REGISTRY: withFiles() }), expected)
  })

  it('take the login from the environment', async () => {
    const half = { OTTLA_SCHEMA_REGISTRY_PASSWORD: 'hunter2' }
    const whole = { ...half, OTTLA_SCHEMA_REGISTRY_USERNAME: 'console' }
    const flag = ['--schema-registry', REGISTRY]
    assert.deepEqual(await parse(undefined, whole, ...flag), { url: REGISTRY, login: LOGIN, ca: undefined })
    await refused(parse(undefined, half, ...flag), /set both OTTLA_SCHEMA_REGISTRY_USERNAME and/)
  })

  it("never send the file's login to the URL of a variable or flag", async () => {
    const environment = { OTTLA_SCHEMA_REGISTRY: '{"url":"http://variable"}' }
    const none = { login: undefined, ca: undefined }
    assert.deepEqual(await parse(withFiles(), environment), { url: 'http://variable', ...none })
    assert.deepEqual(await parse(withFiles(), environment, '--schema-registry=http://flag'), {
      url: 'http://flag',
      ...none,
    })
  })

  it('refuse a bad flag or variable without quoting it', async () => {
    for (const url of ['', 'registry:8081', 'https://a:hunter2@registry', 'https://registry?key=hunter2'])
      await refused(parse(undefined, {}, `--schema-registry=${url}`), /^--schema-registry.* must be an http/)
    await refused(parse(undefined, { OTTLA_SCHEMA_REGISTRY: 'https://a:hunter2@registry' }), /must be JSON/)
  })

  for (const [value, expected] of [
    ['https://a:hunter2@registry', /schemaRegistry must be an object/],
    ['{}', /url is missing/],
    ['{url: "http://registry:99999"}', /url: must be an http/],
    ['{url: "https://registry", password: hunter2}', /password is not a known field/],
    ['{url: "http://registry", caFile: ca.crt}', /caFile needs an https/],
    ['{url: "https://registry", caFile: missing.crt}', /CA file missing.crt does not exist/],
    ['{url: "https://registry", caFile: .}', /cannot be read \(EISDIR\)/],
  ] as const) {
    it(`refuse ${value}`, () => refused(parse(value), expected))
  }

  for (const [name, content, expected] of [
    ['username', 'console:hunter2', /must not contain a colon/],
    ['password', '\n', /password file .* is empty/],
    ['password', 'hunter2'.repeat(1000), /larger than 4 KiB/],
    ['ca.crt', 'hunter2', /holds no PEM certificate/],
  ] as const) {
    it(`refuse a file with the error ${expected.source}`, async () => {
      write(name, content)
      await refused(parse(withFiles()), expected)
    })
  }

  it('let a pod start without its Secret, and follow the Secret as it changes', async () => {
    rmSync(join(root, 'password'))
    const { readCredentials = assert.fail() } = parseSchemaRegistryVariable(withFiles(), {})
    await refused(readCredentials(), /password file .* does not exist/)
    for (const password of ['first', ' second ']) {
      write('password', password)
      assert.equal((await readCredentials()).login?.password, password)
    }
  })
})
