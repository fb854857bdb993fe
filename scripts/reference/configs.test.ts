import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { BROKER_CONFIGS } from '../../config/broker-configs.ts'
import { GROUP_CONFIGS, type GroupConfigDef } from '../../config/group-configs.ts'
import { TOPIC_CONFIGS } from '../../config/topic-configs.ts'
import { configReference } from './configs.ts'

const root = join(import.meta.dirname, '../..')
/** It lists the configs that a Mirror copies, whether they have an effect or not. */
const COPIED_CONFIGS = 'broker/mirror/discovery/copy-config.ts'

/** The text that brokers and the operator use to read configs: `'name'`, or a template such as `` `local.${key}` ``. */
function readPatterns(): RegExp[] {
  const paths = globSync(['{broker,operator,crds/rules}/**/*.ts', 'config/group-configs.ts'], {
    cwd: root,
    exclude: ['**/*.test.ts', '**/testing', '**/tests', COPIED_CONFIGS],
  })
  const source = paths.map((path) => readFileSync(join(root, path), 'utf8')).join('\n')
  // Not the keys of objects, which set a config.
  const literals = source.match(/(?<=\(')[a-z]+(?='\))|(?<=')\w+(?:\.\w+)+(?='(?!:))/g) ?? []
  const templates = source.match(/(?<=`)(?:\w+\.\$\{[a-z]+\}[\w.]*|\$\{[a-z][\w.#]*\}(?:\.\w+){3,})(?=`)/g) ?? []
  return [...new Set([...literals, ...templates])].map((text) => {
    const parts = text.split(/\$\{.*?\}/).map((part) => RegExp.escape(part))
    return new RegExp(`^${parts.join(text.endsWith('}') ? '.+' : '\\w+')}$`)
  })
}

describe('the config reference', () => {
  it('says "No effect" of exactly the configs that no code reads', () => {
    const patterns = readPatterns()
    const isRead = (name: string): boolean => patterns.some((pattern) => pattern.test(name))
    // A broker config also has an effect as the default or bound of a topic or group config that has one.
    const inherited = [
      ...Object.entries(TOPIC_CONFIGS).flatMap(([name, { synonyms }]) =>
        isRead(name) ? synonyms.map((synonym): string => synonym.name) : [],
      ),
      ...Object.entries<GroupConfigDef>(GROUP_CONFIGS).flatMap(([name, { defaultFrom, min, max }]) =>
        isRead(name) ? [defaultFrom, min, max] : [],
      ),
    ]
    const unread = [TOPIC_CONFIGS, BROKER_CONFIGS, GROUP_CONFIGS]
      .flatMap((configs) => Object.keys(configs))
      .filter((name) => !isRead(name) && !inherited.includes(name))
    const marked = configReference().match(/(?<=^\| `)[^`]+(?=`.* No effect: )/gm) ?? []
    assert.deepEqual(marked.toSorted(), unread.toSorted())
  })
})
