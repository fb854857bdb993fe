import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { UsageError } from '../shared/errors.ts'
import { readConfigFile } from './config-file.ts'
import { Settings } from './settings.ts'
import { parseStartOptions } from './testing/parse-start-options.ts'

describe('parseStartOptions', () => {
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ottla-options-'))
  })
  afterEach(() => {
    rmSync(folder, { recursive: true })
  })

  function fileOf(text: string): string {
    const path = join(folder, 'ottla.yaml')
    writeFileSync(path, text)
    return path
  }

  it('has defaults', async () => {
    assert.deepEqual(await parseStartOptions([]), {
      host: '127.0.0.1',
      advertisedHost: '127.0.0.1',
      listeners: [{ name: 'PLAINTEXT', host: '127.0.0.1', port: 9092, advertised: { host: '127.0.0.1', port: 0 } }],
      httpPort: 8080,
      dataDir: './data',
      brokers: 1,
      logLevel: 'info',
      config: {},
      topics: [],
    })
  })

  it('takes flags over the file, and merges broker configs', async () => {
    const path = fileOf(
      'port: 9000\nhost: 127.0.0.2\nconfig:\n  num.partitions: 3\n  auto.create.topics.enable: false\n',
    )
    const options = await parseStartOptions([
      '--config',
      path,
      '--port',
      '9001',
      '--set',
      'num.partitions=5',
      '--brokers',
      '3',
    ])
    assert.equal(options.listeners[0]?.port, 9001)
    assert.equal(options.host, '127.0.0.2')
    assert.equal(options.brokers, 3)
    assert.deepEqual(options.config, {
      'num.partitions': '5',
      'auto.create.topics.enable': 'false',
    })
  })

  it('keeps all digits of whole numbers in the file', async () => {
    const path = fileOf('config: { log.flush.interval.messages: 9223372036854775807 }\n')
    const options = await parseStartOptions(['--config', path])
    assert.deepEqual(options.config, { 'log.flush.interval.messages': '9223372036854775807' })
  })

  it('takes passwords as typed, and numbers in any notation', async () => {
    for (const text of ['012345', '1.10', '1e3', '0x1F', '+1', 'True', '.inf']) {
      const settings = new Settings()
      await readConfigFile(
        fileOf(`config: { ssl.key.password: &a ${text}, ssl.keystore.password: *a, log.retention.ms: 6e4 }`),
        settings,
      )
      assert.deepEqual(
        Array.from(settings.configs.values(), ({ value }) => value),
        [text, text, '60000'],
      )
    }
  })

  it('uses a directory with a mistaken name, from any source, and warns where the data is', async () => {
    const names = ['~/data', '$HOME/data', '/${A}', '%TEMP%', 's3://bucket', 'C:\\data', '"/data"', 'a\tb', 'false']
    for (const name of names) {
      const file = fileOf(JSON.stringify({ dataDir: name }))
      for (const argument of [file, `--data-dir=${name}`, `--tiered-storage-dir=${name}`, `--set=log.dirs=${name}`]) {
        const options = await parseStartOptions([argument])
        assert.equal(options.dataDir, argument.startsWith('--tiered') ? './data' : name)
        assert.ok(options.warning?.includes(`local directory ${JSON.stringify(resolve(name))}`), argument)
      }
    }
  })

  it('opens the same directory as 0.6.0 if YAML changes its name, and warns', async () => {
    for (const [text, dataDir, warning] of [
      ['dataDir: 2026', '2026', /^$/],
      ['dataDir: 1.10', '1.1', /dataDir is 1\.10, which YAML reads as 1\.1;/],
      ['config: { log.dirs: [007] }', '7', /log\.dirs is 007, which YAML reads as 7;/],
      ['dataDir: |\n  data\n', 'data\n', /dataDir has a control character/],
    ] as const) {
      const options = await parseStartOptions([fileOf(text)])
      assert.equal(options.dataDir, dataDir)
      assert.match(options.warning ?? '', warning)
    }
  })

  it('drops an unknown tag, and warns', async () => {
    const warned = new Promise<Error>((done) => process.once('warning', done))
    assert.equal((await parseStartOptions([fileOf('dataDir: !env DATA')])).dataDir, 'DATA')
    assert.match(String(await warned), /line 1; a word that starts with ! is dropped/)
  })

  it('warns of a variable in any value of the file', async () => {
    const path = fileOf('# ${A}\ntieredStorage: { s3: { bucket: b, prefix: "${STAGE}" } }')
    assert.match((await parseStartOptions([path])).warning ?? '', /: \$\{\.{3}\} at \S+:2 \(variables are not expanded/)
  })

  it('advertises what it listens on, or what it is told to', async () => {
    assert.equal((await parseStartOptions(['--host', 'localhost'])).advertisedHost, 'localhost')
    const everywhere = await parseStartOptions(['--host', '0.0.0.0', '--advertised-host', 'kafka.example'])
    assert.deepEqual([everywhere.host, everywhere.advertisedHost], ['0.0.0.0', 'kafka.example'])
    const path = fileOf('host: "::"\nadvertisedHost: 10.0.0.7\n')
    assert.equal((await parseStartOptions(['--config', path])).advertisedHost, '10.0.0.7')
  })

  it('gives up the default web port only with port 0, and never a chosen one', async () => {
    const allows = async (...args: string[]) => (await parseStartOptions(args)).allowsOtherHttpPort
    assert.equal(await allows('--port', '0'), true)
    assert.equal(await allows('--port', '0', '--http-port', '8080'), undefined)
    assert.equal(await allows('--port', '9092'), undefined)
  })

  it('takes the last value of a repeated flag', async () => {
    assert.equal((await parseStartOptions(['--brokers', '2', '--brokers', '3'])).brokers, 3)
  })

  for (const [name, args, message] of [
    ['an unknown flag', ['--prot', '1'], /--prot/],
    ['a positional', ['now'], /now/],
    ['an address that is none to connect to', ['--host', '0.0.0.0'], /set --advertised-host/],
    ['all addresses of IPv6', ['--host', '::'], /set --advertised-host/],
    ['a wildcard to advertise', ['--advertised-host', '0.0.0.0'], /to connect to, not '0\.0\.0\.0'/],
    ['an advertised host with a space', ['--advertised-host', 'a b'], /to connect to, not 'a b'/],
    ['a flag without its value', ['--port'], /--port/],
    ['a port that is no number', ['--port', '9O92'], /--port must be a whole number from 0 to 65535, not '9O92'/],
    ['ports that run out', ['--port', '65535', '--brokers', '2'], /--port must be a whole number from 0 to 65534/],
    ['no brokers', ['--brokers', '0'], /--brokers must be a whole number from 1/],
    ['a set without a value', ['--set', 'num.partitions'], /--set takes KEY=VALUE/],
    ['a misspelt protection', ['--set', 'authorizer.clas.name=A'], /did you mean authorizer\.class\.name/],
    ['an HTTPS port without security', ['--https-port', '8443'], /--https-port requires security/],
    ['a bad config value', ['--set', 'num.partitions=many'], /many.*num\.partitions/],
    ['an unknown level', ['--log-level', 'loud'], /--log-level must be one of/],
    ['an empty host', ['--host='], /--host must not be empty/],
    ['a missing file', ['--config', '/nowhere/ottla.yaml'], /the config file \/nowhere\/ottla\.yaml can't be read/],
  ] as const) {
    it(`refuses ${name}`, async () => {
      await assert.rejects(parseStartOptions(args), (error) => {
        assert.ok(error instanceof UsageError)
        assert.match(error.message, message)
        assert.ok(!error.message.includes('\n'), 'one sentence')
        return true
      })
    })
  }

  for (const [name, text, message] of [
    ['an unknown key', 'prot: 1', /unknown key 'prot'/],
    ['a list', '- 1', /must hold a map/],
    ['a nested value', 'port: [1]', /'port' in .* must be a string/],
    ['a number for a nested text', 'tieredStorage: { s3: { bucket: b, prefix: 007 } }', /prefix/],
    ['two values for one option', 'readOnly: false\ntieredStorage: { readOnly: true }', /readOnly differs from/],
    ['broken YAML', 'a: [', /can't be read/],
    ['a config that is no map', 'config: 3', /'config' in .* must be a map/],
  ] as const) {
    it(`refuses a file with ${name}`, async () => {
      await assert.rejects(parseStartOptions(['--config', fileOf(text)]), message)
    })
  }
})
