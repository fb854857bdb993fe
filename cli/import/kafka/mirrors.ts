/** The Mirrors for all topics, which log in as the command did, and what they cannot copy. */
import type { BrokerConfig } from '../../../config/resolve.ts'
import { parseTopicConfig } from '../../../config/topic-configs.ts'
import { authority } from '../../../crds/rules/authority.ts'
import { MAX_MIRRORED_TOPICS, type MirrorSpec } from '../../../crds/types/mirror.ts'
import type { SourceCredentials } from '../../../crds/types/mirror-access.ts'
import { MAX_PARTITIONS_PER_TOPIC } from '../../../crds/types/topic.ts'
import { chunks } from './chunks.ts'
import { brokerSetting, replicasFor, type Conversion } from './conversion.ts'

export interface Mirrors {
  /** By name. */
  readonly specs: ReadonlyMap<string, MirrorSpec>
  readonly hosts: readonly string[]
  readonly credentials: SourceCredentials
}

const SECTION = 'Topics and groups'
const MAX_BOOTSTRAP_SERVERS = 16
/** What fits in a response from the source. */
const MAX_BATCH_MIB = 64
const MAX_PARTITIONS = 70_000
const MAX_REPLICAS_PER_BROKER = 10_000
const LOCAL_TOPIC_CONFIG = /^(min\.insync\.replicas$|max\.decompressed\.|unclean\.|flush\.|remote\.|local\.retention\.)/
/** A Mirror converts these. */
const OLD_TOPIC_CONFIG = /^(message\.(format\.version|timestamp\.difference\.max\.ms)|segment\.bytes)$/

export function convertMirrors(conversion: Conversion, config: BrokerConfig): Mirrors {
  const { kafka, settings, target, report } = conversion
  const { tls, login, pem } = settings.security
  const most = kafka.topics.reduce(
    (max, each) => Math.max(max, each.replicas),
    config.get('default.replication.factor'),
  )
  const replicas = replicasFor(conversion, most)
  if (replicas === 1 && target.brokers > 1)
    report.add(
      SECTION,
      'WARNING: topics get one replica, as on Kafka, so a lost volume loses records. Raise:',
      "the Mirror's replicas",
    )
  reportTopics(conversion, replicas)
  reportSize(conversion, replicas, config)
  if (login?.mechanism === 'OAUTHBEARER' || (login?.mechanism === 'PLAIN' && !tls)) {
    report.add(
      'Mirror',
      'WARNING: there is no Mirror, as it needs SCRAM, a certificate, or PLAIN over TLS. Import with such a login.',
      login.mechanism,
    )
    for (const { name } of kafka.topics) report.addGap(SECTION, 'Not copied: there is no Mirror.', name)
    return { specs: new Map(), hosts: [], credentials: {} }
  }
  const servers = settings.servers.slice(0, MAX_BOOTSTRAP_SERVERS).map(authority)
  const hosts = [...new Set([...servers, ...kafka.brokers.map(authority)].map((each) => each.toLowerCase()))]
  const authentication = login?.mechanism ?? (pem?.cert ? 'TLS' : 'None')
  const source = { bootstrapServers: servers, tls: tls !== undefined, authentication } as const
  if (kafka.acls !== undefined)
    report.add(
      'Mirror',
      'It logs in as this command did, and also needs Read on the topics.',
      login?.username ?? `authentication: ${authentication}`,
    )
  if (tls?.checkServerIdentity)
    report.add('Mirror', "Ignored: it always verifies Kafka's host names.", 'ssl.endpoint.identification.algorithm')
  const names = kafka.topics.map(({ name }) => name).filter((name) => !name.startsWith('__'))
  const lists = names.length > MAX_MIRRORED_TOPICS ? chunks(names, MAX_MIRRORED_TOPICS) : [['*']]
  const specs = new Map(
    lists.map((topics, index) => [
      index === 0 ? 'old' : `old-${index + 1}`,
      { source, topics, groups: ['*'], replicas },
    ]),
  )
  if (specs.size > 1)
    report.add(
      'Mirror',
      `Each copies up to ${MAX_MIRRORED_TOPICS} topics, by name. Add the topics that are created later.`,
      [...specs.keys()].join(', '),
    )
  return { specs, hosts, credentials: { ...pem, username: login?.username, password: login?.password } }
}

function reportTopics(conversion: Conversion, replicas: number): void {
  const { kafka, report } = conversion
  for (const name of kafka.hiddenTopics) report.addGap(SECTION, 'Not copied: this user may not describe it.', name)
  for (const topic of kafka.topics) {
    const note = (reason: string): void => report.add(SECTION, reason, topic.name)
    if (topic.name.startsWith('__'))
      report.addGap(SECTION, "Not copied, unless you add the name to the Mirror's topics.", topic.name)
    if (topic.partitions > MAX_PARTITIONS_PER_TOPIC)
      report.addGap(SECTION, `Not copied: it has more than ${MAX_PARTITIONS_PER_TOPIC} partitions.`, topic.name)
    if (topic.replicas !== replicas) note(`The replication factor ${topic.replicas} becomes ${replicas}.`)
    if (
      Number(topic.config.get('max.message.bytes') ?? brokerSetting(conversion, 'message.max.bytes')) >
      MAX_BATCH_MIB * 2 ** 20
    )
      note(`It allows batches above ${MAX_BATCH_MIB} MiB, which a Mirror cannot copy.`)
    if (topic.config.get('remote.storage.enable') === 'true')
      note('WARNING: its tiered records are copied to the volumes, unless you set up tiered storage first.')
    for (const [name, value] of topic.config) {
      if (LOCAL_TOPIC_CONFIG.test(name)) note(`${name}=${value} becomes the cluster's default.`)
      else if (!OLD_TOPIC_CONFIG.test(name))
        report.accepts(SECTION, topic.name, () => parseTopicConfig(name, value ?? ''))
    }
  }
}

function reportSize({ kafka: { topics }, target, report }: Conversion, replicas: number, config: BrokerConfig): void {
  const partitions = topics.reduce((sum, each) => sum + each.partitions, 0)
  for (const [count, limit, what] of [
    [topics.length, config.get('ottla.topics.max'), 'topics'],
    [partitions, MAX_PARTITIONS, "partitions in a Mirror's source"],
    [Math.ceil((partitions * replicas) / target.brokers), MAX_REPLICAS_PER_BROKER, 'replicas per broker'],
  ] as const) {
    if (count > limit)
      report.addGap(SECTION, 'Above a limit; see docs/reference/limits.md.', `${count} ${what}, of at most ${limit}`)
  }
}
