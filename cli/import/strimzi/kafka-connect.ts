/** A KafkaConnect becomes a ConnectCluster that adopts its group and topics, so that its connectors resume. */
import { overlaps } from '../../../operator/resources/connect/identity.ts'
import { SHARED_PREFIX } from '../../../operator/resources/connect/names.ts'
import type { SourceField } from '../source-field.ts'
import { convertPod, convertResources } from './kafka.ts'
import { convertRule, isOfInput } from './kafka-user.ts'
import { belongsTo, convertConfig, unlessEmpty, type Converted, type Related } from './resource.ts'

/** The field of Strimzi's v1 API, the worker config that earlier ones use, and its default there. */
const IDENTITY = {
  groupId: ['groupId', 'group.id', 'connect-cluster'],
  configTopic: ['configStorageTopic', 'config.storage.topic', 'connect-cluster-configs'],
  offsetTopic: ['offsetStorageTopic', 'offset.storage.topic', 'connect-cluster-offsets'],
  statusTopic: ['statusStorageTopic', 'status.storage.topic', 'connect-cluster-status'],
} as const
const ADOPTED_CONFIG = /^(group\.id$|(config|offset|status)\.storage\.)/
const MANAGED_CONFIG =
  /^((producer\.|consumer\.|admin\.)?(ssl\.|sasl\.|security\.|bootstrap\.servers)|(admin\.)?listeners|rest\.|plugin\.path)/
const DEFAULT_IMAGE = 'apache/kafka:4.3.1'
const DEFAULT_WORKERS = 3

export function convertKafkaConnect(source: SourceField, related: Related): Converted {
  const spec = source.at('spec')
  const identity = Object.entries(IDENTITY).map(
    ([name, [field, config, fallback]]) =>
      [name, spec.at(field).string() ?? spec.at('config', config).string() ?? fallback] as const,
  )
  const adopt = identity.filter(([name, value]) => name !== 'groupId' || !overlaps(value, SHARED_PREFIX))
  if (adopt.length < identity.length)
    source.note(`its workers get a new group id, as ConnectClusters share ${SHARED_PREFIX}*; connectors still resume`)
  source.note("its workers start once a Mirror has copied Connect's topics, and you have promoted them")
  const image = spec.at('build', 'output', 'image').string() ?? spec.at('image').string()
  spec.at('build').skip('the operator builds no image, and uses the last one that Strimzi built')
  const version = spec.at('version')
  if (/^[0-3]\./.test(version.string() ?? '') && image !== undefined) version.gap('the image needs Kafka 4: rebuild it')
  spec.at('plugins').gap("not converted: add them to the ConnectCluster's plugins")
  for (const field of [
    spec.at('externalConfiguration'),
    spec.at('template', 'pod', 'volumes'),
    spec.at('template', 'connectContainer', 'env'),
  ])
    field.gap("not converted: use the ConnectCluster's template, or a Connector's secretConfig")
  const config = convertConfig(spec.at('config'), (name) =>
    MANAGED_CONFIG.test(name) ? 'the operator sets it' : undefined,
  )
  for (const [name, value] of Object.entries(config))
    if (image === undefined && value.startsWith('io.strimzi.'))
      spec.at('config', name).gap(`${DEFAULT_IMAGE} lacks this class`)
  return {
    kind: 'ConnectCluster',
    spec: {
      clusterNamespace: clusterNamespaceOf(source, related),
      adopt: Object.fromEntries(adopt),
      image: image ?? DEFAULT_IMAGE,
      workers: spec.at('replicas').integer() ?? DEFAULT_WORKERS,
      config: unlessEmpty({
        ...Object.fromEntries(Object.entries(config).filter(([name]) => !ADOPTED_CONFIG.test(name))),
        'plugin.path': image && '/opt/kafka/plugins',
      }),
      acls: workerRules(source, related),
      resources: convertResources(spec.at('resources')),
      template: convertPod(spec.at('template', 'pod')),
    },
  }
}

/** Undefined: the KafkaConnect's own. */
function clusterNamespaceOf(source: SourceField, { kafkas }: Related): string | undefined {
  const servers = source.at('spec', 'bootstrapServers')
  const [, name, namespace] =
    /^([\w-]+)-kafka-(?:[\w-]+-)?(?:bootstrap|brokers)(?:\.([\w-]+))?/.exec(servers.string() ?? '') ?? []
  if (
    name === undefined ||
    (kafkas.length > 0 && !kafkas.some((each) => each.at('metadata', 'name').string() === name))
  )
    servers.gap('it names no Kafka of the input, but a ConnectCluster connects to Ottla')
  if (namespace === undefined || namespace === (source.at('metadata', 'namespace').string() ?? namespace))
    return namespace
  servers.gap(
    `move the ConnectCluster to ${namespace}. Or grant its names in the Cluster's topicNamespaces, and give each sink its group as consumer.override.group.id`,
  )
  return namespace
}

/** Those of the KafkaUser as which the workers log in. */
function workerRules(source: SourceField, related: Related): object[] | undefined {
  const login = source.at('spec', 'authentication')
  for (const field of [login, source.at('spec', 'tls')]) field.skip()
  const name = login.at('username').string() ?? login.at('certificateAndKey', 'secretName').string()
  const users = related.users.filter(
    (each) => each.at('metadata', 'name').string() === name && isOfInput(each, related),
  )
  if (users.length === 1)
    return unlessEmpty(users.flatMap((each) => each.at('spec', 'authorization', 'acls').items()).map(convertRule))
  login.gap("the input lacks this KafkaUser, or has several: grant the connectors' topics in the ConnectCluster's acls")
  return undefined
}

/** It keeps its name, under which Connect stores its offsets. */
export function convertKafkaConnector(source: SourceField, { connects }: Related): Converted | undefined {
  const connect = connects.find((each) => belongsTo(source, each))
  if (connect?.at('metadata', 'annotations', 'strimzi.io/use-connector-resources').take() !== 'true') {
    source.gap('not converted: no KafkaConnect in the input runs it')
    return undefined
  }
  const spec = source.at('spec')
  const {
    name,
    'connector.class': className,
    'tasks.max': tasks = '1',
    ...config
  } = convertConfig(spec.at('config'), () => undefined)
  for (const [key, value] of Object.entries(config)) {
    if (key.endsWith('bootstrap.servers'))
      spec
        .at('config', key)
        .gap('if this is the old Kafka, replace it with clientConfigPrefixes, and remove adopt.configTopic')
    else if (/\$\{[\w.-]+:.*\}/.test(value))
      spec.at('config', key).gap("the workers lack this provider's files and rights: use secretConfig")
  }
  return {
    kind: 'Connector',
    spec: {
      connectCluster: connect.at('metadata', 'name').string(),
      class: spec.at('class').string() ?? className,
      tasksMax: spec.at('tasksMax').integer() ?? Number(tasks),
      state: spec.at('state').string() ?? (spec.at('pause').boolean() ? 'paused' : 'running'),
      autoRestart: spec.at('autoRestart', 'enabled').boolean() ?? spec.at('autoRestart').isPresent,
      config,
    },
  }
}
