/** The reference of broker, topic and group configs. */
import { BROKER_CONFIGS, type BrokerConfigDef } from '../../config/broker-configs.ts'
import type { ConfigDef } from '../../config/config-def.ts'
import { GROUP_CONFIGS, type GroupConfigDef } from '../../config/group-configs.ts'
import { TOPIC_CONFIGS, type TopicConfigDef } from '../../config/topic-configs.ts'
import { IGNORED, REFUSED } from '../../config/unsupported-configs.ts'
import { code, codeList, page, prose, table } from './markdown.ts'

export function configReference(): string {
  return page('Configs', 'config/', [
    "Configs have Kafka's names, types and bounds, and Ottla's own begin with `ottla.`. [Topics and configs](../use/topics.md) shows how to set them.\n" +
      'A few [defaults differ from Kafka](../start/standalone.md#defaults-that-differ-from-kafka). Those marked "No effect" are validated, stored and\n' +
      'described, so that tools and manifests written for Kafka work, but change nothing.',
    '## Topic configs',
    'A topic without its own value takes that of the first listed broker config that is set.',
    configTable<TopicConfigDef>(TOPIC_CONFIGS, 'Broker config', ({ synonyms }) =>
      codeList(synonyms.map(({ name }) => name)),
    ),
    '## Broker configs',
    'A dynamic config can change at runtime, for one broker or for all. One marked "cluster" can change only for all.',
    configTable<BrokerConfigDef>(BROKER_CONFIGS, 'Dynamic', ({ update, isOfWholeCluster }) => {
      if (update === 'read-only') return 'no'
      return isOfWholeCluster ? 'cluster' : 'yes'
    }),
    '## Group configs',
    '`consumer.*` apply to groups that use the consumer protocol (KIP-848), `streams.*` to streams groups, and the others to share groups.',
    configTable<GroupConfigDef>(
      GROUP_CONFIGS,
      'Broker configs: default, minimum, maximum',
      ({ defaultFrom, min, max }) => codeList([defaultFrom, min, max].filter((name) => name !== undefined)),
    ),
    '## Refused Kafka configs',
    'Ignoring these would weaken security or durability, so they are errors unless they are empty or off. `ottla start` reads\n' +
      '[some of them as its own options](../start/standalone.md#use-your-kafka-configuration), and the same holds for the next table.',
    unsupportedTable(REFUSED),
    '## Ignored Kafka configs',
    "A file or a Cluster's spec may hold these, and gets one warning. `kafka-configs --alter` accepts them, but does not store or describe them.",
    unsupportedTable(IGNORED.filter(({ isReadOnly }) => !isReadOnly)),
    'These are ignored at the start too, but `kafka-configs --alter` rejects them, as it does in Kafka:',
    unsupportedTable(IGNORED.filter(({ isReadOnly }) => isReadOnly)),
  ])
}

function configTable<Def extends ConfigDef & Pick<BrokerConfigDef, 'replicatedDefault'>>(
  configs: Readonly<Record<string, Def>>,
  column: string,
  cellOf: (def: Def) => string,
): string {
  const sorted = Object.entries(configs).sort(([a], [b]) => (a < b ? -1 : 1))
  return table(
    ['Config', 'Type', 'Default', column, 'Description'],
    sorted.map(([name, def]) => {
      const { type, validator, defaultValue, replicatedDefault, documentation } = def
      const values = validator?.allowed === undefined ? type : `${type}: ${codeList(validator.allowed)}`
      const single = defaultValue ? code(defaultValue) : ''
      const replicated = replicatedDefault === undefined ? '' : `; ${code(replicatedDefault)} with 3+ brokers`
      return [code(name), values, single + replicated, cellOf(def), prose(withoutRepetition(documentation))]
    }),
  )
}

/** The default of a topic config repeats that config's description, which the page already has. */
function withoutRepetition(documentation: string): string {
  return documentation.replace(/^The default of the topic config (\S+)\. (?!No effect).*/, 'Default for `$1`.')
}

function unsupportedTable(groups: typeof REFUSED): string {
  return table(
    ['Reason', 'Configs'],
    [...Map.groupBy(groups, ({ reason }) => reason)].map(([reason, same]) => [
      prose(reason),
      codeList(same.flatMap(({ names }) => names)),
    ]),
  )
}
