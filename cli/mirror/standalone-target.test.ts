import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'yaml'
import { WebClient } from '../shared/web-client.ts'
import { standaloneTarget, withPromotions } from './standalone-target.ts'

const FILE = `# The staging cluster
port: 9092 # not the default
config:
  log.retention.ms: 9223372036854775807
  broker.rack: 007
  empty:
mirrors:
  - name: first
    topics: [ a ]
  - name: old
    topics: [ '*' ]
`
const planned = (topic: string) => new Map([[topic, { topic, mode: 'Planned' } as const]])

describe("a promotion in the config file of 'ottla start'", () => {
  it('changes nothing else, and can be replaced and withdrawn', () => {
    const requested = withPromotions(FILE, 'old', planned('007'))
    assert.equal(requested, `${FILE}    promote:\n      - { topic: '007', mode: Planned }\n`)
    const forced = { topic: '007', mode: 'Forced', offsetGap: 0 } as const
    const { mirrors } = parse(withPromotions(requested, 'old', new Map([['007', forced]]))) as { mirrors: unknown[] }
    assert.deepEqual(mirrors[1], { name: 'old', topics: ['*'], promote: [forced] })
    assert.equal(withPromotions(requested, 'old', new Map([['007', null]])), FILE)
  })

  it('is refused where it could change something else, without quoting the file', () => {
    assert.throws(() => withPromotions(FILE, 'new', planned('a')), /no entry named 'new'/)
    assert.throws(() => withPromotions(`${FILE}    promote: &shared []\n`, 'old', planned('a')), /by hand/)
    assert.throws(() => withPromotions('password: [secret', 'old', planned('a')), /: it is not valid YAML at line 1$/)
  })

  it('keeps the file itself, with its mode and its links', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'ottla-mirror-'))
    try {
      const [path, link] = [join(directory, 'real.yaml'), join(directory, 'link.yaml')]
      await writeFile(path, FILE, { mode: 0o600 })
      await symlink(path, link)
      const target = standaloneTarget(new WebClient('unused'), link)
      await target.changePromotions('old', planned('a'))
      assert.equal(await readFile(path, 'utf8'), withPromotions(FILE, 'old', planned('a')))
      await target.changePromotions('old', new Map([['a', null]]))
      assert.deepEqual([await readFile(path, 'utf8'), (await stat(path)).mode & 0o777], [FILE, 0o600])
    } finally {
      await rm(directory, { recursive: true })
    }
  })
})
