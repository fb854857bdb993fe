import assert from 'node:assert/strict'
import { VERSION } from '../common/version.ts'
import { candidates } from './completion/candidates.ts'
import { COMMANDS } from './program.ts'
import { Arguments, parseOptions } from './shared/arguments.ts'
import { optionsOf } from './shared/command.ts'
import { Ottla } from './shared/testing/run-ottla.ts'

describe('the table of commands', () => {
  const ottla = new Ottla()

  it('gives every action -h, --json and -o json, and help and completion for each option', async () => {
    for (const [name, { load }] of Object.entries(COMMANDS)) {
      const command = await load()
      for (const [verb, action] of Object.entries('actions' in command ? command.actions : { '': command })) {
        const title = `${name} ${verb}`.trim()
        const options = optionsOf(command, action)
        const help = await ottla.text(`${title} --unknown -h`)
        for (const form of Object.keys(options)) assert.ok(help.includes(`\n  ${form} `), `${title} ${form}`)
        const offered = await candidates(COMMANDS, title.split(' '), () => '')
        for (const option of parseOptions(options)) assert.ok(offered.includes(`--${option.name}`), title)
        const flags = parseOptions(options).flatMap((each) => [each.name].concat(each.short ?? []))
        assert.deepEqual([...new Set(flags)], flags)
        for (const words of [['--json'], ['-o', 'json']]) assert.ok(new Arguments(title, options, words).isJson)
      }
    }
  })

  it('refuses unknown words, and quotes no operand', async () => {
    await ottla.exits(2, 'constructor', /unknown command/)
    await ottla.exits(2, 'bucket constructor', /expected an action first: flush, verify/)
    await ottla.exits(2, 'user add alice secret', /^ottla: expected only USER \(see ottla user add --help\)\n$/)
    await ottla.exits(2, 'hook pre-delete a/b', /expected NAMESPACE\/DEPLOYMENT SELECTOR/)
    await ottla.exits(2, 'completion bash --json -o text', /cannot be combined/)
    await ottla.exits(2, 'completion -- -h', /expected bash/)
  })

  it('does not take -h with a value for a request for help', async () => {
    for (const command of ['health -h 127.0.0.1', 'topic produce orders -h source=shell'])
      await ottla.exits(2, command, /see ottla .* --help/)
  })

  it("does not take an option's value for a request for help", async () => {
    for (const words of ['--key -h', '--key --help', '-b -h'])
      await ottla.exits(2, `topic produce t ${words}`, /ambiguous/)
    assert.match(await ottla.text('topic produce t --key k --json -h'), /--key/)
  })

  it('prints the version as text or JSON', async () => {
    assert.equal(await ottla.text('--version'), `${VERSION}\n`)
    for (const flag of ['--json', '-o json'])
      assert.deepEqual(JSON.parse(await ottla.text(`--version ${flag}`)), { version: VERSION })
  })

  it('quotes no password of --http', async () => {
    for (const command of ['brokers', 'rebalance', 'bucket flush', 'mirror status', 'health']) {
      for (const url of ['https://me:hunter2@127.0.0.1:1', 'https://:hunter2@127.0.0.1:1', 'me:hunter2/@127.0.0.1:1'])
        await ottla.exits(2, `${command} --http ${url}`, /^(?!.*hunter2)ottla: --http takes/s)
    }
  })

  it('completes actions, choices, and the names that are safe in a shell', async () => {
    assert.equal(await ottla.text('completion --after bucket'), 'flush\nverify\n')
    assert.equal(await ottla.text('completion --after health -o'), 'text\njson\n')
    assert.match(await ottla.text('completion --after brokers'), /^stop\nstart\n--http\n/)
    const names = await candidates(COMMANDS, 'topic consume -b a:1 --group'.split(' '), (args) => {
      assert.deepEqual(args.slice(0, 4), ['group', 'list', '-b', 'a:1'])
      return JSON.stringify({ groups: [{ groupId: 'billing' }, { groupId: 'a$(id)' }] })
    })
    assert.deepEqual(names, ['billing'])
  })
})
