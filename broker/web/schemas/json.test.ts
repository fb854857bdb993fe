import assert from 'node:assert/strict'
import { compactJson } from './json.ts'

describe('JSON Schema records', () => {
  const compact = (text: string): string => compactJson(Buffer.from(text))

  it('lose spaces and needless escapes, and keep numbers and keys', () => {
    assert.equal(
      compact(
        '\r\n{ "b" : [ 1.10, -0, 9007199254740993E+2, true, null, {}, [] ], "1": "\\u00fc \\"\\\\", "__proto__": 1, "b": 2 } ',
      ),
      '{"b":[1.10,-0,9007199254740993E+2,true,null,{},[]],"1":"ü \\"\\\\","__proto__":1,"b":2}',
    )
  })

  it('must be JSON in UTF-8, of limited depth', () => {
    for (const text of [
      '',
      '[1,]',
      '[,1]',
      '[1 2]',
      '{"a"}',
      '{a:1}',
      '{"a":1,}',
      '"a',
      '"\\',
      '"\\x"',
      '01',
      '[}',
      '1 1',
    ])
      assert.throws(() => compact(text), /not JSON at character/, text)
    assert.throws(() => compactJson(Buffer.from([0x22, 0xff, 0x22])), /not UTF-8/)
    assert.throws(() => compact('['.repeat(1000)), /nested more than 200/)
  })
})
