import assert from 'node:assert/strict'
import avsc from 'avsc'
import { avroDecoder } from './avro.ts'

const decoderOf = (schema: unknown, ...references: unknown[]) =>
  avroDecoder({
    format: 'avro',
    text: JSON.stringify(schema),
    references: references.map((each, index) => ({ name: String(index), text: JSON.stringify(each) })),
  })
const decode = (schema: unknown, hex: string): string => decoderOf(schema)(Buffer.from(hex, 'hex'))
const record = (name: string, fields: Record<string, unknown>) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
})
const encode = (schema: unknown, value: unknown): Buffer => avsc.Type.forSchema(schema as avsc.Schema).toBuffer(value)

describe('Avro as JSON', () => {
  const line = record('Line', {
    state: { type: 'enum', name: 'State', symbols: ['NEW', 'PAID'] },
    again: 'shop.State',
    next: ['null', 'Line'],
  })
  const order = record('shop.Order', {
    id: 'long',
    city: 'string',
    isGift: 'boolean',
    weight: 'float',
    price: 'double',
    tags: { type: 'map', values: { type: 'array', items: 'int' } },
    line,
  })
  const value = {
    id: -7,
    city: 'Zürich "😀"',
    isGift: true,
    weight: 0.1,
    price: 1e-7,
    tags: { a: [1, -2147483648], b: [] },
    line: { state: 'PAID', again: 'NEW', next: { state: 'NEW', again: 'NEW', next: null } },
  }

  it('reads what avsc writes, and refuses every prefix of it and anything after it', () => {
    const bytes = encode(order, value)
    const read = decoderOf(order)
    assert.equal(read(bytes), JSON.stringify(value))
    for (let end = 0; end < bytes.length; end++) assert.throws(() => read(bytes.subarray(0, end)), /ends too early/)
    assert.throws(() => read(Buffer.concat([bytes, Buffer.alloc(2)])), /2 bytes follow/)
  })

  it('keeps 64-bit integers and decimals exact', () => {
    assert.equal(decode('long', 'feffffffffffffffff01'), '9223372036854775807')
    assert.equal(decode('long', 'ffffffffffffffffff01'), '-9223372036854775808')
    assert.throws(() => decode('long', 'ffffffffffffffffff02'), /more than 64 bits/)
    const decimal = { type: 'fixed', name: 'D', size: 9, logicalType: 'decimal', precision: 21, scale: 4 }
    assert.equal(decode(decimal, '010000000000000001'), '1844674407370955.1617')
    assert.equal(decode(decimal, 'fffffffffffffffffb'), '-0.0005')
  })

  it('shows logical types', () => {
    const shown = (type: string, logicalType: string, count: number): string =>
      decoderOf({ type, logicalType })(encode('long', count))
    assert.equal(shown('int', 'date', -1), '"1969-12-31"')
    assert.equal(shown('int', 'time-millis', 3_723_004), '"01:02:03.004"')
    assert.equal(shown('long', 'time-micros', -1), '-1')
    assert.equal(shown('long', 'timestamp-micros', -1), '"1969-12-31T23:59:59.999999Z"')
    assert.equal(shown('long', 'local-timestamp-millis', 1_767_323_045_678), '"2026-01-02T03:04:05.678"')
    assert.equal(shown('long', 'unknown', 5), '5')
    assert.equal(
      decode({ type: 'long', logicalType: 'timestamp-millis' }, 'feffffffffffffffff01'),
      '9223372036854775807',
    )
    const fixed = (size: number, logicalType: string) => ({ type: 'fixed', name: 'F', size, logicalType })
    assert.equal(
      decode(fixed(16, 'uuid'), '00112233445566778899aabbccddeeff'),
      '"00112233-4455-6677-8899-aabbccddeeff"',
    )
    assert.equal(decode(fixed(12, 'duration'), '010000000200000003000000'), '{"months":1,"days":2,"millis":3}')
  })

  it('reads blocks with sizes, NaN, and top-level bytes without a length', () => {
    assert.equal(decode({ type: 'array', items: 'int' }, '03040204020600'), '[1,2,3]')
    assert.equal(decode({ type: 'array', items: 'null' }, 'a01f00'), JSON.stringify(Array(2000).fill(null)))
    assert.equal(decode('float', '0000c07f'), '"NaN"')
    assert.equal(decode('bytes', 'cafe'), '"cafe"')
  })

  it('uses the types of references, and names the branch among several records', () => {
    const read = decoderOf(['a.Made', 'a.Gone'], record('a.Made', { id: 'int' }), record('a.Gone', { id: 'int' }))
    assert.equal(read(Buffer.from([2, 2])), '{"a.Gone":{"id":1}}')
    assert.throws(() => read(Buffer.from([4, 2])), /no union branch 2/)
    assert.throws(() => decoderOf(['a.Made']), /'a.Made' is not defined/)
  })

  it('allows comments and a byte order mark in a schema', () => {
    const text = '\ufeff// a\n{"type":"enum", /* "b" */ "name":"E","symbols":["//\\"/*"]}'
    assert.equal(avroDecoder({ format: 'avro', text, references: [] })(Buffer.alloc(1)), '"//\\"/*"')
  })

  it('treats names as text', () => {
    const fields = [
      { name: '__proto__', type: { type: 'map', values: 'int' } },
      { name: '"+process.exit()+"', type: 'null' },
    ]
    assert.equal(
      decode({ type: 'record', name: 'constructor', fields }, `0212${Buffer.from('__proto__').toString('hex')}0200`),
      '{"__proto__":{"__proto__":1},"\\"+process.exit()+\\"":null}',
    )
  })

  it('stops at counts, lengths and recursion that cost no bytes', () => {
    assert.throws(() => decode({ type: 'array', items: 'null' }, 'feffffffffffffff7f'), /JSON is longer/)
    assert.throws(() => decode('string', 'feffffffffffffff7f'), /ends too early/)
    assert.throws(() => decode('string', '01'), /negative/)
    assert.throws(() => decode(record('Loop', { self: 'Loop' }), ''), /nested more than 200/)
  })
})
