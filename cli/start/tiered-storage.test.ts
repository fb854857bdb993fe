import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseTieredStorageVariable } from '../shared/tiered-storage.ts'
import { parseStartOptions } from './testing/parse-start-options.ts'

describe('the settings of tiered storage', () => {
  let root: string
  beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'ottla-options-'))))
  afterEach(() => rmSync(root, { recursive: true }))

  async function parse(yaml: string, directory?: string): Promise<unknown> {
    writeFileSync(join(root, 'ottla.yaml'), yaml)
    const flag = directory === undefined ? [] : ['--tiered-storage-dir', join(root, directory)]
    return (await parseStartOptions([join(root, 'ottla.yaml'), '--data-dir', join(root, 'a/data'), ...flag]))
      .tieredStorage
  }

  it('take a directory beside or inside the data directory', async () => {
    for (const name of ['a/data-tiered', 'a/data/tiered'])
      assert.deepEqual(await parse('', name), { directory: join(root, name) })
    assert.deepEqual(await parse(`tieredStorageDir: ${root}/b`), { directory: join(root, 'b') })
  })

  it("refuse a directory that overlaps a broker's data", async () => {
    for (const name of ['a/data', 'other/broker-0', 'kafka']) mkdirSync(join(root, name), { recursive: true })
    writeFileSync(join(root, 'kafka/meta.properties'), '')
    symlinkSync(join(root, 'a/data'), join(root, 'link'))
    for (const name of ['a', 'a/data', 'link']) await assert.rejects(parse('', name), /contain the data directory/)
    for (const name of ['a/data/broker-7', 'link/metadata/x', 'other', 'kafka/x'])
      await assert.rejects(parse('', name), /--tiered-storage-dir must not be among a broker's data/)
    await assert.rejects(parse('', 'ottla.yaml'), /must be a directory/)
  })

  it('take the id of a cluster to restore only with a store', async () => {
    await assert.rejects(parse('tieredStorage: {s3: {bucket: b}, readOnly: true}'), /readOnly needs --restore-from/)
    await assert.rejects(parse('{restoreFrom: id, readOnly: yes}', 'b'), /readOnly must be true or false/)
    await assert.rejects(parse('restoreFrom: id'), /restoreFrom needs --tiered-storage-dir/)
    await assert.rejects(parse('restoreFrom: ../id', 'b'), /restoreFrom must be the id of the cluster/)
    await assert.rejects(parse('tieredStorage: {s3: {bucket: b}, restoreFrom: ../id}'), /restoreFrom must be the id/)
  })

  it("accept Kafka's switch only beside a store", async () => {
    const config = 'config: { remote.log.storage.system.enable: True }'
    assert.deepEqual(await parse(config, 'b'), { directory: join(root, 'b') })
    assert.deepEqual(await parse(`${config}\ntieredStorage: {s3: {bucket: b}}`), { s3: { bucket: 'b' } })
    await assert.rejects(parse(config), /tieredStorage alone turns tiered storage on/)
  })

  it('take S3 from the file and from the variable', async () => {
    const s3 = { bucket: 'b-1', prefix: 'a/b/', region: 'auto', endpoint: 'http://[::1]:9000', forcePathStyle: true }
    assert.deepEqual(await parse(`tieredStorage: ${JSON.stringify({ s3 })}`), { s3 })
    assert.deepEqual(parseTieredStorageVariable(JSON.stringify({ s3 })), { s3 })
    await assert.rejects(parse('tieredStorage: {s3: {bucket: b}}', 'b'), /set only one/)
    assert.throws(() => parseTieredStorageVariable('{"s3":'), /OTTLA_TIERED_STORAGE must be JSON/)
  })

  it('take exactly one store, with its credential files and no archive class', async () => {
    const gcs = { bucket: 'b', storageClass: 'NEARLINE' }
    const azure = { account: 'acme', container: 'kafka', credentialsDir: root }
    const parseStores = (stores: object): Promise<unknown> => parse(`tieredStorage: ${JSON.stringify(stores)}`)
    for (const [stores, expected] of [
      [{}, /exactly one of s3, gcs and azure/],
      [{ gcs, azure }, /exactly one of s3, gcs and azure/],
      [{ azure }, /needs the file AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN/],
      [{ gcs: { ...gcs, credentialsDir: root } }, /needs the file key.json/],
      [{ gcs: { ...gcs, storageClass: 'ARCHIVE' } }, /storageClass.*COLDLINE/],
      [{ azure: { ...azure, accessTier: 'Archive' } }, /accessTier.*Cold/],
      [{ azure: { ...azure, account: 'acme.example/' } }, /account/],
    ] as const)
      await assert.rejects(parseStores(stores), expected)
    writeFileSync(join(root, 'AZURE_STORAGE_SAS_TOKEN'), 'sig=x')
    for (const stores of [{ gcs }, { azure }]) assert.deepEqual(await parseStores(stores), stores)
  })

  for (const [fields, expected] of [
    ['bucket: b, storageClass: DEEP_ARCHIVE', /must not be an archive class/],
    ['region: r', /bucket/],
    ['bucket: b, prefix: ', /prefix has no value;.* or else a value/],
    ['bucket: s3://b', /bucket: must be a bucket's name/],
    ['bucket: b, prefix: a/../b', /prefix: must be a path/],
    ['bucket: b, endpoint: "localhost:9000"', /endpoint: must be an http/],
    ['bucket: b, endpoint: "http://key:hunter2@localhost"', /without credentials/],
    ['bucket: b, secretAccessKey: hunter2', /secretAccessKey/],
    ['bucket: b, forcePathStyle: "yes"', /true or false/],
    ['bucket: b, caFile: missing.crt', /caFile missing.crt, which does not exist/],
    ['bucket: b, credentialsDir: missing', /needs the file AWS_ACCESS_KEY_ID/],
  ] as const) {
    it(`refuse ${fields}`, async () => {
      await assert.rejects(parse(`tieredStorage: {s3: {${fields}}}`), ({ name, message }: Error) => {
        assert.match(message, expected)
        assert.doesNotMatch(message, /hunter2/)
        return name === 'UsageError'
      })
    })
  }
})
