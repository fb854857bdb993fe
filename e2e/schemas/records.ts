/** What the console must show for the records of produce.py and Produce.java. Strings, so that every digit counts. */

export const HOSTILE = '</pre><img src=x onerror=globalThis.hacked=1><script>globalThis.hacked=2</script>'
const MAX = '9223372036854775807'
const MIN = '-9223372036854775808'
const LINES = '"lines":[{"sku":"A-1","count":2}]'
const POINTS = '"points":{"spring":9007199254740993}'
const PLACED_AT = '"2026-01-02T03:04:05.678Z"'
const AVRO_FIELDS = `"total":-12345678901234567890.05,"placedAt":${PLACED_AT},"due":"2026-02-01","state":"PAID","address":{"city":"Zürich"},${LINES}`
const JAVA_ORDER = `{"id":${MAX},"total":{"cents":-5},"placed_at":"1970-01-01T00:00:01Z","city":"Bern"}`

/** By topic, oldest first. */
export const RECORDS = {
  avro: [
    [MAX, `{"id":${MAX},"note":null,${AVRO_FIELDS},${POINTS}}`],
    [MIN, `{"id":${MIN},"note":"${HOSTILE}",${AVRO_FIELDS},"points":{"${HOSTILE}":1},"channel":"shop"}`],
  ],
  protobuf: [
    [
      `{"id":${MAX}}`,
      `{"id":${MAX},"serial":18446744073709551615,"total":{"currency":"CHF","cents":${MIN}},"placed_at":${PLACED_AT},"state":"PAID",${LINES},${POINTS},"city":"Zürich"}`,
    ],
    [`{"id":${MIN}}`, `{"sku":"${HOSTILE}","count":4294967295}`],
  ],
  json: [
    [`{"id":${MAX}}`, `{"id":${MAX},"address":{"city":"Zürich"}}`],
    [`{"id":${MIN}}`, `{"id":${MIN},"note":"${HOSTILE}"}`],
  ],
  'java-avro': [['parcel', `{"id":${MAX},"to":{"city":"Bern"}}`]],
  'java-protobuf': [
    ['parcel', JAVA_ORDER],
    ['parcel', JAVA_ORDER],
  ],
  'java-json': [['parcel', `{"id":${MAX}}`]],
} satisfies Record<string, [key: string, value: string][]>
