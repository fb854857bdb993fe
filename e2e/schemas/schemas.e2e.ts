/** Real serializers, the example's registry on a secured broker, and the console in Chromium. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import type { RecordsView } from '../../broker/web/api/records.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { produceBody, TIMEOUT_MS, valuesOf } from '../differential/session.ts'
import { launchChromium, Tab } from '../web/chromium.ts'
import { LOW_CONTRAST } from '../web/page-checks.ts'
import { registryContainer, registryTopics } from './manifests.ts'
import { HOSTILE, RECORDS } from './records.ts'
import { produceWithApicurio, produceWithConfluent } from './serializers.ts'
import { CONFLUENT_API, World, type Response } from './world.ts'

/** On a slow machine, the decoder's start or a lookup can outlast a request. */
const NOT_YET = /in this request ran out|has not answered yet|no answer in/

describe('schemas', () => {
  const cleanup = new AsyncDisposableStack()
  let world: World
  let lastId: number

  const ask = (user: string | undefined, method: string, path: string, body?: unknown): Promise<Response> =>
    world.request(user, method, world.registry.url + CONFLUENT_API + path, body)
  const register = (user: string, subject: string, schema: string): Promise<Response> =>
    ask(user, 'POST', `/subjects/${subject}/versions`, { schema })
  const registered = async (subject: string, schema: string): Promise<number> => {
    const { status, body } = await register('apps', subject, schema)
    assert.equal(status, 200, body)
    return (JSON.parse(body) as { id: number }).id
  }
  const read = async (topic: string, user = 'reader'): Promise<RecordsView['records']> => {
    const url = `${world.consoleUrl}/api/v1/topics/${topic}/records?decode=true&partition=0&offset=0`
    const decoded = async (): Promise<string | undefined> => {
      const { status, body } = await world.request(user, 'GET', url)
      assert.equal(status, 200, body)
      return NOT_YET.test(body) ? undefined : body
    }
    const { records } = JSON.parse(await waitFor(`the decoding of ${topic}`, 120_000, decoded, 500)) as RecordsView
    return records.toSorted((a, b) => a.offset - b.offset)
  }
  const assertDecoded = async (topic: string, expected: readonly (readonly string[])[]): Promise<void> => {
    const shown = (await read(topic)).map(({ key, value }) =>
      [key, value].map((part) => {
        if (part?.decoded === undefined) return part?.shown
        return 'json' in part.decoded ? part.decoded.json : part.decoded.error
      }),
    )
    assert.deepEqual(shown, expected)
  }

  before(async () => {
    world = await World.open(cleanup)
    console.log(`    data and registry.log are in ${world.directory}`)
    await produceWithConfluent(world)
    await produceWithApicurio(world)
  })
  after(async function () {
    await cleanup.disposeAsync()
    const tests = this.test?.parent?.suites.flatMap((suite) => suite.tests)
    if (tests?.every((test) => test.isPassed()) === true) rmSync(world.directory, { recursive: true })
  })

  describe('the registry', () => {
    it('needs a login, and lets the console only read', async () => {
      assert.equal((await ask(undefined, 'GET', '/subjects')).status, 401)
      assert.equal((await ask('nobody', 'GET', '/subjects')).status, 401)
      assert.equal((await ask('console', 'GET', '/subjects')).status, 200)
      assert.equal((await register('console', 'other-value', '"int"')).status, 403)
    })

    it('refuses an incompatible change', async () => {
      assert.equal((await register('apps', 'avro-key', '"string"')).status, 409)
    })

    it('lets only admin delete', async () => {
      for (const path of ['/subjects/java-json-value', '/subjects/java-json-value/versions/1'])
        assert.equal((await ask('apps', 'DELETE', path)).status, 403)
      // The records of a deleted subject must stay readable, which the tests below show.
      assert.equal((await ask('admin', 'DELETE', '/subjects/java-json-value')).status, 200)
    })
  })

  describe('the HTTP API', () => {
    for (const [topic, expected] of Object.entries(RECORDS))
      it(`decodes every key and value of ${topic}`, () => assertDecoded(topic, expected))

    it("does not reveal another topic's schema through a planted id", async () => {
      const id = await registered('payroll-value', '{"type":"enum","name":"Secret","symbols":["LAYOFFS"]}')
      const value = Buffer.alloc(6)
      value.writeInt32BE(id, 1)
      await world.asAdmin(
        'Produce',
        9,
        produceBody('planted', encodeBatch({ records: [{ timestamp: Date.now(), key: null, value }] })),
      )
      assert.match(JSON.stringify(await read('planted', 'admin')), /LAYOFFS/)
      const [record] = await read('planted')
      assert.deepEqual(Object.keys(record?.value?.decoded ?? {}).sort(), ['error', 'schemaId'])
      assert.doesNotMatch(JSON.stringify(record), /LAYOFFS|Secret|payroll/)
    })
  })

  describe('the page', () => {
    let browser: Browser
    let tab: Tab

    const texts = (selector: string): Promise<string[]> => tab.page.locator(selector).allTextContents()
    const waitForRows = (count: number): Promise<void> =>
      tab.waitUntil(`document.querySelectorAll('tr.record').length === ${count}`, 60_000)
    /** Opens the topic and each of its records. */
    const open = async (topic: string, count: number): Promise<void> => {
      await read(topic)
      await tab.page.goto('about:blank')
      await tab.page.goto(`${world.consoleUrl}/#/topics/${topic}/records`)
      await waitForRows(count)
      for (const row of await tab.page.locator('tr.record').all()) await row.click()
      await tab.waitUntil(`document.querySelectorAll('tr.detail section.part').length === ${2 * count}`)
      const path = join(process.env['OTTLA_E2E_SCREENSHOTS'] ?? world.directory, `schemas-${topic}.png`)
      await tab.page.screenshot({ path })
      assert.deepEqual(await tab.page.evaluate(LOW_CONTRAST), [])
    }

    before(async () => {
      browser = await launchChromium()
      const httpCredentials = { username: 'reader', password: world.passwordOf('reader') }
      tab = new Tab(
        await browser.newPage({ httpCredentials, ignoreHTTPSErrors: true, viewport: { width: 1280, height: 2000 } }),
      )
    })
    after(() => browser.close())
    afterEach(() => {
      assert.deepEqual(tab.problems.splice(0), [])
      const isForeign = (url: string): boolean => !url.startsWith(`${world.consoleUrl}/`) && url !== 'about:blank'
      assert.deepEqual(tab.requests.splice(0).filter(isForeign), [])
    })

    const formats = [
      ['avro', 'Avro', '"spring":9007199254740993'],
      ['protobuf', 'Protobuf', '18446744073709551615'],
      ['json', 'JSON Schema', 'Zürich'],
    ] as const
    for (const [topic, format, search] of formats) {
      it(`shows ${format} exactly and as text, and searches it`, async () => {
        await open(topic, 2)
        const compact = (json: string): string => json.replace(/\s/g, '')
        const shown = await texts('tr.detail section.part > div > pre')
        assert.deepEqual(shown.map(compact), RECORDS[topic].toReversed().flat().map(compact))
        assert.ok(shown[1]?.includes(HOSTILE))
        assert.equal(await tab.page.evaluate('typeof globalThis.hacked'), 'undefined')
        assert.equal(await tab.page.locator('main img, main script').count(), 0)
        for (const label of await texts('p.schema')) assert.match(label, new RegExp(`^${format}, schema \\d+$`))

        await tab.page.getByLabel('Search').fill(search)
        await tab.page.getByRole('button', { name: 'Read', exact: true }).click()
        await waitForRows(1)
        await tab.waitForText('9223372036854775807', 'tr.record')
      })
    }

    it('shows an unknown id and damaged records as hex, with the reason', async () => {
      const [avro, protobuf, json] = await Promise.all(
        formats.map(async ([topic]) => (await read(topic))[0]?.value?.shown),
      )
      const values = ['00000f423f02', ...[avro, protobuf, json].map((hex = '') => hex.slice(0, -6))]
      const records = values.map((hex) => ({ timestamp: Date.now(), key: null, value: Buffer.from(hex, 'hex') }))
      await world.asAdmin('Produce', 9, produceBody('damaged', encodeBatch({ records })))
      await open('damaged', 4)
      const reasons = (await texts('tr.detail p.note')).toReversed()
      assert.equal(reasons.length, 4)
      assert.match(reasons[0] ?? '', /^Not decoded \(schema 999999\): The schema registry does not have this schema/)
      for (const reason of reasons.slice(1))
        assert.match(reason, /^Not decoded .*: The data does not fit the schema: \w/)
      assert.equal((await texts('tr.detail pre.hex')).length, 4)
      assert.match((await texts('tr.detail pre.hex')).at(-1) ?? '', /00 00 0f 42 3f 02/)
    })
  })

  describe('after kill -9', () => {
    it('of the broker, the running registry registers schemas again', async () => {
      await world.broker.kill()
      await world.startBroker()
      const journal = async (): Promise<true | undefined> =>
        (await register('apps', 'later-value', '"float"')).status === 200 || undefined
      await waitFor('a registration', 180_000, journal, 1000)
      lastId = await registered('later-value', '"float"')
    })

    it('of both, every schema has its id, and new ones get new ids', async () => {
      await world.registry.kill()
      await world.broker.kill()
      await world.startBroker()
      await world.startRegistry()
      for (const [topic, expected] of Object.entries(RECORDS)) await assertDecoded(topic, expected)
      assert.deepEqual(JSON.parse((await ask('console', 'GET', `/schemas/ids/${lastId}`)).body), { schema: '"float"' })
      assert.ok((await registered('last-value', '"double"')) > lastId)
      assert.ok(await world.registry.passes(registryContainer.livenessProbe))
    })
  })

  describe('after the loss of its topics', () => {
    const curl = (path: string, ...args: string[]): Promise<unknown> => {
      const login = ['--cacert', world.registryCaFile, '-u', `admin:${world.passwordOf('admin')}`]
      const url = `${world.registry.url}/apis/registry/v3/admin/${path}`
      return runProgramOk('curl', ['--fail', '--noproxy', '*', ...login, ...args, url], { cwd: world.directory })
    }

    it('the import of an export makes every record readable again', async () => {
      await curl('export', '-o', 'schemas.zip')
      await world.registry.kill()
      const topicNames = registryTopics.map(({ metadata }) => metadata.name)
      await world.asAdmin('DeleteTopics', 5, { topicNames, timeoutMs: TIMEOUT_MS })
      await world.createTopics(registryTopics)
      // Empties the broker's cache of schemas.
      await world.broker.kill()
      await world.startBroker()
      await world.startRegistry()
      assert.equal((await ask('console', 'GET', '/subjects')).body, '[]')
      await curl('import', '-H', 'Content-Type: application/zip', '--data-binary', '@schemas.zip')
      for (const [topic, expected] of Object.entries(RECORDS)) await assertDecoded(topic, expected)
      assert.ok((await registered('restored-value', '"bytes"')) > lastId)
    })
  })

  describe('at the end', () => {
    it('the registry was denied nothing, wrote its events, and logged no password', async () => {
      assert.doesNotMatch(world.registry.log, /Authorization(Exception| failed)|AUTHORIZATION_FAILED/)
      assert.ok(!world.registry.log.includes(world.passwordOf('')))
      const topics = [{ name: 'schema-registry.events', partitions: [{ timestamp: -1 }] }]
      const [count] = valuesOf(await world.asAdmin('ListOffsets', 7, { replicaId: -1, topics }), /^offset$/)
      assert.ok(Number(count) > 0)
    })
  })
})
