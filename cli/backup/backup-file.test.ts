import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { checkTarget, formatBackup, parseBackup, readBackup, writeBackup, type Backup } from './backup-file.ts'

const BACKUP: Backup = {
  createdAt: '2026-01-01T00:00:00.000Z',
  objects: [
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'a', namespace: 'kafka', annotations: { by: 'Zoë' } },
      data: { password: 'c2VjcmV0' },
    },
  ],
}
/** As the first release with the command wrote it. */
const VERSION_1 = `{"format":"ottla-backup","version":1,"createdAt":"2026-01-01T00:00:00.000Z","sha256":"d4d75642e32410d801edd52a8933976a49341637fbc34d774f50a78dfc8cd62c","objects":[
{"apiVersion":"v1","kind":"Secret","metadata":{"name":"a","namespace":"kafka","annotations":{"by":"Zoë"}},"data":{"password":"c2VjcmV0"}}
]}
`

describe('a backup file', () => {
  const parse = (content: string | Buffer): Backup => parseBackup('FILE', Buffer.from(content))

  it('is read in version 1, also after an editor or a shell has saved it again', () => {
    assert.equal(formatBackup(BACKUP), VERSION_1)
    const indented = JSON.stringify(JSON.parse(VERSION_1), null, 2).replaceAll('\n', '\r\n')
    for (const content of [VERSION_1, `\uFEFF${indented}`, Buffer.from(`\uFEFF${VERSION_1}`, 'utf16le')]) {
      assert.deepEqual(parse(content), BACKUP)
    }
  })

  it('is refused when cut off anywhere, or when any character changes, without quoting it', () => {
    const isClear = (error: Error): boolean =>
      /^FILE .*Nothing was changed$/.test(error.message) && !error.message.includes('c2Vj')
    for (let index = 0; index < VERSION_1.length - 1; index++) {
      assert.throws(() => parse(VERSION_1.slice(0, index)), isClear)
      assert.throws(() => parse(`${VERSION_1.slice(0, index)}#${VERSION_1.slice(index + 1)}`), isClear)
    }
  })

  it('is refused with the cause', () => {
    const pod = { ...BACKUP, objects: [{ ...BACKUP.objects[0], kind: 'Pod' }] } as unknown as Backup
    for (const [content, cause] of [
      ['', /is empty/],
      [VERSION_1.slice(0, -9), /is truncated/],
      [VERSION_1.replace('"a"', '"b"'), /checksum/],
      [VERSION_1.replace('"version":1', '"version":2'), /version 2.*newer ottla/],
      [formatBackup(pod), /malformed/],
      [VERSION_1.replace('"data":', `"spec":${'['.repeat(50_000)}${']'.repeat(50_000)},"data":`), /damaged/],
      ['{"kind":"List","items":[]}', /not a file of 'ottla backup'/],
      [gzipSync(VERSION_1), /compressed/],
    ] as const) {
      assert.throws(() => parse(content), { name: 'UsageError', message: cause })
    }
  })

  it('is written for its owner alone, replaces a file only on request, and leaves nothing behind after a failure', async () => {
    using cleanup = new DisposableStack()
    const directory = cleanup.adopt(mkdtempSync(join(tmpdir(), 'backup-')), (path) => rmSync(path, { recursive: true }))
    const [file, occupied] = [join(directory, 'file'), join(directory, 'occupied')]
    writeFileSync(file, 'old', { mode: 0o644 })
    await assert.rejects(checkTarget(file, false), /--overwrite/)
    await checkTarget(file, true)
    await writeBackup(file, BACKUP)
    assert.deepEqual([statSync(file).mode & 0o777, await readBackup(file)], [0o600, BACKUP])
    mkdirSync(occupied)
    await assert.rejects(checkTarget(occupied, true), /not a regular file/)
    await assert.rejects(writeBackup(occupied, BACKUP), /cannot write/)
    await assert.rejects(readBackup(occupied), /cannot read/)
    assert.deepEqual(readdirSync(directory), ['file', 'occupied'])
  })

  it('does not replace a file with one that a restore would refuse', async () => {
    using cleanup = new DisposableStack()
    const directory = cleanup.adopt(mkdtempSync(join(tmpdir(), 'backup-')), (path) => rmSync(path, { recursive: true }))
    const file = join(directory, 'file')
    await writeBackup(file, BACKUP)
    const spoiled = { ...BACKUP, objects: [{ kind: 'Status', metadata: {} }] } as unknown as Backup
    for (const path of [file, '-']) await assert.rejects(writeBackup(path, spoiled), /the new backup is damaged/)
    assert.deepEqual([readdirSync(directory), await readBackup(file)], [['file'], BACKUP])
  })

  it('is read although 0.3.0 saved a list for a Secret', () => {
    const objects = [{ apiVersion: 'v1', kind: 'SecretList', metadata: {} }, ...BACKUP.objects]
    assert.deepEqual(parse(formatBackup({ ...BACKUP, objects } as Backup)), BACKUP)
  })
})
