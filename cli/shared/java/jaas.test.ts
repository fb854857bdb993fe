import assert from 'node:assert/strict'
import { JaasError, parseJaasConfig, parseJaasFile } from './jaas.ts'

describe('JAAS', () => {
  it('reads sections, comments, quotes and escapes as Java does', () => {
    const sections = parseJaasFile(String.raw`/* two
      lines */ KafkaServer { a.B REQUIRED // user_gone="x"
        user_a="p;}//\"\\\101\t" "user_b/c@d" = 'é' debug=true; c.D optional; };
      in.KafkaServer{};`)
    assert.deepEqual(
      [...sections].map(([name, modules]) => [name, modules.map((each) => [each.className, ...each.options])]),
      [
        ['KafkaServer', [['a.B', ['user_a', 'p;}//"\\A\t'], ['user_b/c@d', 'é'], ['debug', 'true']], ['c.D']]],
        ['in.KafkaServer', []],
      ],
    )
  })

  it('reports the line of a mistake, and none of its text', () => {
    for (const [text, message] of [
      ['M required\nuser_a="hunter2"', /^line 2: expected an option or ';'$/],
      ['M required user_a=“hunter2”;', /^line 1: unexpected character/],
      ['M required user_a="hunter2\n";', /^line 1: unexpected character/],
      ['M user_a="hunter2";', /^line 1: expected a flag/],
      ['M required hunter2;', /^line 1: expected '='$/],
    ] as const)
      assert.throws(() => parseJaasConfig(text), { name: 'JaasError', message })
    assert.throws(() => parseJaasFile('A {};\nA {};'), /line 2: this section name occurs twice/)
  })

  it('refuses every truncated file', () => {
    const text = 'KafkaServer { /* c */ M required a="b" c=d; };'
    for (let end = 1; end < text.length; end++) assert.throws(() => parseJaasFile(text.slice(0, end)), JaasError)
  })
})
