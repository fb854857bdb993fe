import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expandConfigs } from './config-providers.ts'
import { decodeProperties, trimmed } from './properties.ts'

describe("Java's properties", () => {
  const read = (text: string, encoding: BufferEncoding = 'latin1'): string[] => {
    const warnings: string[] = []
    const properties = decodeProperties(Buffer.from(text, encoding), 'f', 'Latin-1', (each) =>
      warnings.push(each.slice(0, 22)),
    )
    return [...properties.flatMap(({ name, value }) => [name, value]), ...warnings]
  }

  it('have escapes, continued lines and three separators', () => {
    assert.deepEqual(read('# ü \\\n a\\ b : =\\u00\\\r\n  e9\\t\\\\\rc d\\\n#e\\'), ['a b', '=é\t\\', 'c', 'd#e'])
    assert.throws(() => read('\na=C:\\users'), /f:2: \\u needs four/)
    assert.equal(trimmed('\t a\xa0\n'), 'a\xa0')
  })

  it('are Latin-1, except for paths and with a byte order mark', () => {
    assert.deepEqual(read('a=é\x80'), ['a', 'é\x80'])
    assert.deepEqual(read('a=é\nlog.dirs=é', 'utf8'), ['a', 'Ã©', 'log.dirs', 'é', 'f:1 is read as Latin-1'])
    for (const encoding of ['utf8', 'utf16le'] as const) assert.deepEqual(read('\uFEFFa=é', encoding), ['a', 'é'])
  })

  it('take values from the declared providers, within their limits', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'ottla-providers-'))
    const file = join(directory, 's')
    writeFileSync(file, 'k=é$&${e:A}\n')
    const classes = Object.entries({ f: 'File', g: 'File', d: 'Directory', e: 'EnvVar', v: 'Vault' }).map(
      ([name, type]) =>
        [`config.providers.${name}.class`, `org.apache.kafka.common.config.provider.${type}ConfigProvider`] as const,
    )
    const refused = {
      key: `\${f:${file}:x}`,
      file: `\${f:${file}x:k}`,
      path: `\${g:${file}:k}`,
      variable: '${e:AB}',
      plugin: '${v:a:b}',
    }
    const given = {
      'config.providers': 'f,g, d,e,v',
      'config.providers.e.param.allowlist.pattern': 'A',
      'config.providers.g.param.allowed.paths': directory.slice(0, -1),
      all: `\${f:${file}:k} \${d:${directory}:s} \${e:A} \${other:A}`,
      ...refused,
    }
    const { values, problems } = await expandConfigs(new Map([...classes, ...Object.entries(given)]), {
      A: '1',
      AB: '2',
    }).finally(() => rmSync(directory, { recursive: true }))
    assert.deepEqual(
      [values.get('all'), ...problems.keys()],
      ['é$&${e:A} k=é$&${e:A}\n 1 ${other:A}', ...Object.keys(refused)],
    )
  })
})
