import assert from 'node:assert/strict'
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createLogger } from '../../common/logger.ts'
import { awaitAdvertisedHost } from './advertised-host-file.ts'
import { parseStartOptions } from './testing/parse-start-options.ts'

describe('--advertised-host-file', () => {
  const logger = createLogger('silent')
  let directory: string
  let path: string
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-address-'))
    path = join(directory, 'address')
  })
  afterEach(() => rmSync(directory, { recursive: true }))

  const parse = (file: string, ...args: string[]) =>
    parseStartOptions(['--advertised-host-file', file, '--log-level', 'error', ...args], {})

  it('waits until the file exists and its line is complete', async () => {
    const pieces = ['', 'localhost:32', '768', '\r\n']
    const address = await awaitAdvertisedHost(path, logger, () => {
      appendFileSync(path, pieces.shift() ?? assert.fail('waited after the newline'))
      return Promise.resolve()
    })
    assert.equal(address, 'localhost:32768')
  })

  it('gives up after a minute', async () => {
    let waitedMs = 0
    const sleep = (delayMs: number): Promise<void> => Promise.resolve(void (waitedMs += delayMs))
    await assert.rejects(awaitAdvertisedHost(path, logger, sleep), /did not get a HOST:PORT and a newline within 60 s/)
    assert.equal(waitedMs, 60_000)
  })

  it("advertises the mapped port, and listens on the container's own", async () => {
    writeFileSync(path, 'docker.example:32768\n')
    const [listener] = (await parse(path, '--container')).listeners
    assert.deepEqual([listener?.port, listener?.advertised], [9092, { host: 'docker.example', port: 32768 }])
  })

  it('leaves the address of a second listener', async () => {
    writeFileSync(path, 'docker.example:32768\n')
    const configs = [
      'listeners=HOST://:9092,DOCKER://:9093',
      'advertised.listeners=DOCKER://kafka:9093',
      'listener.security.protocol.map=HOST:PLAINTEXT,DOCKER:PLAINTEXT',
    ]
    const options = await parse(path, '--container', ...configs.map((each) => `--set=${each}`))
    const addresses = options.listeners.map(({ port, advertised }) => `${advertised.host}:${advertised.port || port}`)
    assert.deepEqual(addresses, ['docker.example:32768', 'kafka:9093'])
  })

  it('refuses a bad address, a long line, a directory and a second address', async () => {
    writeFileSync(path, 'localhost:99999\n')
    await assert.rejects(parse(path), /address must be a HOST or HOST:PORT to connect to, not 'localhost:99999'/)
    writeFileSync(path, 'x'.repeat(1000))
    await assert.rejects(parse(path), /must hold one line with HOST:PORT/)
    await assert.rejects(parse(directory), /cannot be read: EISDIR/)
    await assert.rejects(parse(''), /--advertised-host-file must not be empty/)
    await assert.rejects(parse(path, '--advertised-host', 'a'), /cannot be combined with --advertised-host/)
  })
})
