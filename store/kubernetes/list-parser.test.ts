import assert from 'node:assert/strict'
import { API_VERSION } from '../../crds/types/resource.ts'
import { ListParser, type ListPage } from './list-parser.ts'

function parse(text: string, chunkSize = text.length): ListPage {
  const parser = new ListParser()
  for (let at = 0; at < text.length; at += chunkSize) parser.write(text.slice(at, at + chunkSize))
  return parser.end()
}

describe('ListParser', () => {
  const metadata = { resourceVersion: '7', continue: '"items":[{' }
  const items = [{ text: '}]\\"{[\\', items: [{}, [{}]] }, {}, { metadata: { name: 'ü\\\\' } }]

  it('reads the same wherever the chunks end, in any order of fields', () => {
    const texts = [
      JSON.stringify({ kind: 'List', metadata, items }),
      JSON.stringify({ items, other: [{}], metadata }, null, 1),
    ]
    for (const text of texts) {
      for (let size = 1; size <= text.length; size++) assert.deepEqual(parse(text, size), { metadata, items })
    }
  })

  it('reads both forms of an empty list', () => {
    for (const none of [null, []]) assert.deepEqual(parse(JSON.stringify({ items: none, metadata })).items, [])
  })

  it('never returns a part of a list', () => {
    const text = JSON.stringify({ metadata, items })
    for (let end = 0; end < text.length; end++) assert.throws(() => parse(text.slice(0, end)), SyntaxError)
  })

  it('keeps the digits of a large config value', () => {
    const topic = `{"apiVersion":"${API_VERSION}","kind":"Topic","spec":{"replicas":1,"config":{"a":9223372036854775807}}}`
    const [item] = parse(`{"metadata":{},"items":[${topic}]}`).items as { spec: object }[]
    assert.deepEqual(item?.spec, { replicas: 1, config: { a: '9223372036854775807' } })
  })
})
