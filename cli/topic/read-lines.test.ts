import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { readLines } from './read-lines.ts'

async function linesOf(chunks: Buffer[], lines: string[] = []): Promise<string[]> {
  for await (const some of readLines(Readable.from(chunks), String)) lines.push(...some)
  return lines
}

describe('readLines', () => {
  it('gives the same lines wherever the input is cut', async () => {
    const bytes = Buffer.from('\ufeffä\r\n\n b\rc \nlast')
    for (const at of bytes.keys())
      assert.deepEqual(await linesOf([bytes.subarray(0, at), bytes.subarray(at)]), ['ä', '', ' b\rc ', 'last'])
  })

  it('splits at a delimiter as String.split does, in chunks of any size', async () => {
    const text = '\ufeffa\r\n-=--=-=--=b---=-c-='
    const bytes = Buffer.from(text)
    for (let size = 1; size <= bytes.length; size++) {
      const chunks = [...bytes.keys()].map((at) => bytes.subarray(at * size, (at + 1) * size))
      const parts = await Readable.from(readLines(Readable.from(chunks), String, Buffer.from('-=-'))).toArray()
      assert.deepEqual(parts.flat(), text.split('-=-'))
    }
  })

  it('names a bad line after the good ones', async () => {
    const lines: string[] = []
    await assert.rejects(
      linesOf([Buffer.from('a\nb'), ...Array<Buffer>(32).fill(Buffer.alloc(2 ** 20))], lines),
      /line 2: it is longer/,
    )
    assert.deepEqual(lines, ['a'])
    await assert.rejects(linesOf([Buffer.from('\ufeffa\n', 'utf16le')]), /UTF-16/)
  })
})
