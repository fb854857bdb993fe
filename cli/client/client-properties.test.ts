import assert from 'node:assert/strict'
import { parseClientProperties } from './client-properties.ts'

const SASL = 'security.protocol = sasl_plaintext \nsasl.mechanism: PLAIN\n'

describe('client properties', () => {
  it('give a login', async () => {
    const { security } = await parseClientProperties(
      Buffer.from(`${SASL}sasl.jaas.config=M required \\\n username="a" password='b #c';`),
      'f',
    )
    assert.deepEqual(security, { tls: undefined, login: { mechanism: 'PLAIN', username: 'a', password: 'b #c' } })
  })

  it('name the same user in UTF-8 and in Latin-1', async () => {
    for (const encoding of ['utf8', 'latin1'] as const) {
      const bytes = Buffer.from(`${SASL}sasl.jaas.config=M required username="é" password="ä";`, encoding)
      const { security } = await parseClientProperties(bytes, 'f')
      assert.deepEqual(security.login, { mechanism: 'PLAIN', username: 'é', password: 'ä' })
    }
  })

  it('are refused without quoting a secret, and never fall back to plaintext', async () => {
    for (const [text, message] of [
      ['', /empty/],
      ['config.providers=v\nssl.key.password=hunter2${v:a}', /config.providers.v cannot expand/],
      ['\\u00a0bootstrap.servers=a:1', /invisible character beside bootstrap.servers/],
      ['security.protocl=SSL', /set security.protocol/],
      ['ssl.truststore.password=hunter2', /set security.protocol/],
      [`${SASL}sasl.password=hunter2`, /set sasl.jaas.config/],
      [`${SASL}sasl.jaas.config=M required password="hunter2`, /straight double quotes/],
      [`${SASL}sasl.mechanism=GSSAPI`, /set sasl.mechanism/],
    ] as const)
      await assert.rejects(
        parseClientProperties(Buffer.from(text), 'f'),
        (error: Error) => message.test(error.message) && !error.message.includes('hunter2'),
      )
  })
})
