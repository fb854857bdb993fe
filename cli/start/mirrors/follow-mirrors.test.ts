import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createLogger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import type { Mirror } from '../../../crds/types/mirror.ts'
import { openLocalStore, type LocalStore } from '../../../store/local/local-store.ts'
import { parseStartOptions } from '../testing/parse-start-options.ts'
import { followMirrors, type FollowedMirrors } from './follow-mirrors.ts'

const ENDPOINT = { host: 'kafka', port: 9093 }
const item = (source = '', more = ''): string =>
  `{ name: old, topics: [orders], source: { bootstrapServers: ['kafka:9093'], ${source} }, ${more} }`
const file = (source?: string, more?: string): string => `mirrors: [${item(source, more)}]\n`

describe('mirrors in the config file', () => {
  let directory: string
  let time: ManualTime
  let store: LocalStore
  let followed: FollowedMirrors | undefined
  const errors: string[] = []
  const logger = createLogger('error', { write: (line) => errors.push(line) })
  const write = (name: string, content: string | Buffer): string => {
    writeFileSync(join(directory, name), content)
    return join(directory, name)
  }
  async function start(yaml?: string): Promise<FollowedMirrors> {
    await followed?.close()
    const options = await parseStartOptions(yaml === undefined ? [] : [write('ottla.yaml', yaml)])
    followed = await followMirrors(options.mirrorKeys, { store, timers: time, logger })
    return followed
  }
  /** The watcher sets its next timer once it has read and applied the file. */
  async function edit(yaml: string): Promise<void> {
    write('ottla.yaml', yaml)
    for (let look = 0; look < 2; look++) {
      await time.advance(500)
      while (time.pendingCount === 0) await time.advance(0)
    }
  }
  async function stored(): Promise<Mirror> {
    const [mirror, ...others] = await store.list('Mirror')
    assert.ok(mirror && others.length === 0)
    return mirror
  }
  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'ottla-mirrors-'))
    time = new ManualTime()
    errors.length = 0
    const random = new SeededRandom(1)
    store = await openLocalStore({ disk: new MemoryDisk(), folder: '/m', clock: time, random, logger })
  })
  afterEach(async () => {
    await followed?.close()
    await store.close()
    rmSync(directory, { recursive: true })
  })

  it('are added, changed and deleted while the process runs', async () => {
    await start('port: 9092')
    await edit(file('caFile: ca.pem'))
    const { metadata, spec } = await stored()
    assert.deepEqual(spec, { topics: ['orders'], source: { bootstrapServers: ['kafka:9093'] } })
    await edit(file('', 'promote: [{ topic: orders }], config: { retention.ms: 9223372036854775807 }'))
    const changed = await stored()
    assert.deepEqual(
      [changed.metadata.uid, changed.spec.promote, changed.spec.config],
      [metadata.uid, [{ topic: 'orders' }], { 'retention.ms': '9223372036854775807' }],
    )
    await edit('mirrors:')
    assert.deepEqual([await store.list('Mirror'), errors], [[], []])
  })

  it('stay as they are through a restart and through mistakes, and go with the file', async () => {
    await start(file())
    const mirror = await stored()
    await start(file())
    const mistakes = ['mirrors: [', file().replace('mirrors', 'mirror'), file('', 'promote: [{ topik: orders }]')]
    for (const yaml of mistakes) await edit(yaml)
    assert.deepEqual([await stored(), errors.length], [mirror, mistakes.length])
    await start()
    assert.deepEqual(await store.list('Mirror'), [])
  })

  it('read their files for each connection, and only for the source that the file names', async () => {
    const source = `authentication: PLAIN, username: me, passwordFile: ${join(directory, 'password')}`
    const { access } = await start(file(source))
    const mirror = await stored()
    await assert.rejects(access(mirror, ENDPOINT), { reason: 'CredentialsMissing', message: /cannot read .*password/ })
    for (const content of ['öne', '\uFEFFöne', Buffer.from('\uFEFFöne', 'utf16le')]) {
      write('password', content)
      assert.equal((await access(mirror, ENDPOINT)).password, 'öne')
    }
    await edit(`${file(source)}mirrorHosts: ['kafka:9092']`)
    await assert.rejects(access(mirror, ENDPOINT), { reason: 'HostNotAllowed' })
    await edit(file(source).replace('kafka:', 'other:'))
    await assert.rejects(access(mirror, ENDPOINT), { reason: 'CredentialsMissing' })
  })

  it('are checked before the start', async () => {
    for (const [yaml, message] of [
      [`mirrors: ${item()}`, /must be a list/],
      [`mirrors: [${item()}, ${item()}]`, /two mirrors have the name old/],
      [file().replace('name: old,', ''), /mirrors\[0\].name is missing/],
      [file().replace('old', '../old'), /name must match/],
      [file('password: hunter2'), /secrets from files/],
      [file('authentication: SCRAM-SHA-512'), /needs username and passwordFile/],
      [file('username: a, passwordFile: b'), /need authentication/],
      [file('authentication: TLS, certFile: a'), /both certFile and keyFile/],
      [file('tls: false, authentication: PLAIN'), /require tls/],
      [file('tls: false, caFile: a'), /need tls/],
      [file('cafile: a'), /source.cafile is not a known field/],
      ['mirrorHosts: [kafka]', /mirrorHosts\[0\] must be HOST:PORT/],
      [`${file()}mirrorHosts:`, /has no value/],
    ] as const)
      await assert.rejects(parseStartOptions([write('ottla.yaml', yaml)]), message)
  })
})
