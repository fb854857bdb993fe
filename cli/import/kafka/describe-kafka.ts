/** Reads a running Kafka, from 2.1 on. It needs only Describe and DescribeConfigs, and fails where it is denied. */
import { isUnsupported, SourceError } from '../../../broker/peers/source-error.ts'
import { ErrorCode, KafkaError } from '../../../broker/protocol/error-codes.ts'
import { listGroupsApi } from '../../../broker/protocol/messages/16-list-groups.ts'
import { describeConfigsApi } from '../../../broker/protocol/messages/32-describe-configs.ts'
import { describeLogDirsApi } from '../../../broker/protocol/messages/35-describe-log-dirs.ts'
import { describeClientQuotasApi } from '../../../broker/protocol/messages/48-describe-client-quotas.ts'
import { describeUserScramCredentialsApi } from '../../../broker/protocol/messages/50-describe-user-scram-credentials.ts'
import { listConfigResourcesApi } from '../../../broker/protocol/messages/74-list-config-resources.ts'
import type { EntityComponent } from '../../../broker/quota/quota-keys.ts'
import { CONFIG_SOURCE_CODES } from '../../../config/resolve.ts'
import type { Endpoint } from '../../../crds/types/broker.ts'
import { SCRAM_MECHANISMS, type ScramMechanism } from '../../../store/verifiers/scram-verifier.ts'
import type { Binding } from '../../acl/acl-selection.ts'
import { listAcls } from '../../acl/list-acls.ts'
import { allFinished, checked, type Client } from '../../client/client.ts'
import { sortedBy } from '../../client/output.ts'
import { chunks } from './chunks.ts'

/** A value is null if Kafka hides it. */
export type Configs = ReadonlyMap<string, string | null>

export interface KafkaBroker extends Endpoint {
  readonly config: Configs
  /** Of the configs that are not set. */
  readonly defaults: Configs
  /** The configs that were set through the API, and so override its files. */
  readonly dynamic: ReadonlySet<string>
  readonly sizeBytes: number
}

export interface KafkaTopic {
  readonly name: string
  readonly partitions: number
  readonly replicas: number
  /** Its overrides. */
  readonly config: Configs
}

export interface KafkaQuota {
  readonly entity: readonly EntityComponent[]
  readonly values: readonly { readonly key: string; readonly value: number }[]
}

export interface ScramUser {
  readonly name: string
  readonly mechanism: ScramMechanism
  readonly iterations: number
}

export interface Kafka {
  readonly brokers: readonly [KafkaBroker, ...KafkaBroker[]]
  /** Without the internal ones. */
  readonly topics: readonly KafkaTopic[]
  /** Those in the log directories that this user may not describe. */
  readonly hiddenTopics: readonly string[]
  readonly groupConfigs: ReadonlyMap<string, Configs>
  /** Undefined without an authorizer. */
  readonly acls: readonly Binding[] | undefined
  /** Undefined before Kafka 2.6. */
  readonly quotas: readonly KafkaQuota[] | undefined
  /** Undefined before Kafka 2.7. */
  readonly scramUsers: readonly ScramUser[] | undefined
}

/** With the sources of the values that are set on the resource itself. */
const CONFIG_RESOURCES = {
  topic: { resourceType: 2, sources: [CONFIG_SOURCE_CODES.DYNAMIC_TOPIC_CONFIG] },
  broker: {
    resourceType: 4,
    sources: [
      CONFIG_SOURCE_CODES.DYNAMIC_BROKER_CONFIG,
      CONFIG_SOURCE_CODES.DYNAMIC_DEFAULT_BROKER_CONFIG,
      CONFIG_SOURCE_CODES.STATIC_BROKER_CONFIG,
    ],
  },
  group: { resourceType: 32, sources: [CONFIG_SOURCE_CODES.GROUP_CONFIG] },
}
const RESOURCES_PER_REQUEST = 200

/** Errors: KafkaError, SourceError. */
export async function describeKafka(client: Client): Promise<Kafka> {
  const metadata = await client.metadata(null)
  const nodes = metadata.brokers.toSorted((a, b) => a.nodeId - b.nodeId)
  const [first, ...others] = await allFinished(nodes.map((node) => describeBroker(client, node)))
  if (first === undefined) throw new SourceError('SourceUnreachable', 'the cluster lists no broker')
  const lists = await allFinished(nodes.map(({ nodeId }) => client.send(nodeId, [listGroupsApi, 0, 5], {})))
  const groups = lists.flatMap((list) => checked(list, 'listing groups').groups)
  const topics = sortedBy(
    metadata.topics.flatMap(({ name, isInternal, partitions }) =>
      name === null || isInternal ? [] : { name, partitions },
    ),
    ({ name }) => name,
  )
  const topicConfigs = await describeConfigs(
    client,
    'topic',
    topics.map(({ name }) => name),
  )
  // Group configs came with the release that dropped ZooKeeper.
  const hasGroupConfigs = ![first.config, first.defaults].some((each) => each.has('zookeeper.connect'))
  const groupIds = hasGroupConfigs
    ? ((await ifSupported(listConfiguredGroups(client))) ?? groups.map(({ groupId }) => groupId))
    : []
  const stored = new Set([first, ...others].flatMap(({ storedTopics }) => storedTopics))
  return {
    brokers: [first, ...others],
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.length,
      // A partition has more while it moves.
      replicas: partitions.reduce(
        (least, each) => Math.min(least, each.replicaNodes.length),
        partitions[0]?.replicaNodes.length ?? 1,
      ),
      config: topicConfigs.get(name) ?? new Map(),
    })),
    hiddenTopics: await deniedTopics(client, stored.difference(new Set(metadata.topics.map(({ name }) => name)))),
    groupConfigs: await describeConfigs(client, 'group', groupIds.filter(Boolean).sort()),
    acls: await listAcls(client).catch((error: unknown) => {
      if (error instanceof KafkaError && error.code === ErrorCode.SECURITY_DISABLED) return undefined
      throw error
    }),
    quotas: await ifSupported(listQuotas(client)),
    scramUsers: await ifSupported(listScramUsers(client)),
  }
}

async function describeBroker(
  client: Client,
  { nodeId, host, port }: Endpoint & { nodeId: number },
): Promise<KafkaBroker & { storedTopics: string[] }> {
  const dynamic = new Set<string>()
  const defaults = new Map<string, string | null>()
  const [config = new Map<string, string>()] = (
    await describeConfigs(client, 'broker', [String(nodeId)], { defaults, dynamic })
  ).values()
  const directories = await client.send(nodeId, [describeLogDirsApi, 1, 4], { topics: null })
  const stored = checked(directories, `the log directories of broker ${nodeId}`).results.flatMap(({ topics }) => topics)
  const sizeBytes = stored
    .flatMap(({ partitions }) => partitions)
    .reduce((sum, { partitionSize }) => sum + partitionSize, 0)
  return { host, port, config, defaults, dynamic, sizeBytes, storedTopics: stored.map(({ name }) => name) }
}

async function deniedTopics(client: Client, names: ReadonlySet<string>): Promise<string[]> {
  const { topics } = await client.metadata([...names].filter((name) => !name.startsWith('__')).sort())
  return topics.flatMap(({ name, errorCode }) =>
    errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED ? (name ?? []) : [],
  )
}

/** What is set on each resource. It also fills `broker`. */
async function describeConfigs(
  client: Client,
  kind: keyof typeof CONFIG_RESOURCES,
  names: readonly string[],
  broker?: { readonly defaults: Map<string, string | null>; readonly dynamic: Set<string> },
): Promise<Map<string, Configs>> {
  const { resourceType, sources } = CONFIG_RESOURCES[kind]
  const described = new Map<string, Configs>()
  for (const part of chunks(names, RESOURCES_PER_REQUEST)) {
    const resources = part.map((resourceName) => ({ resourceType, resourceName, configurationKeys: null }))
    const target = kind === 'broker' ? Number(part[0]) : 'any'
    const { results } = await client.send(target, [describeConfigsApi, 1, 4], { resources })
    for (const resource of part) {
      const result = results.find(({ resourceName }) => resourceName === resource)
      if (result?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) continue
      const { configs } = checked(result, `the configs of ${kind} ${resource}`)
      const own = new Map<string, string | null>()
      for (const { name, value, configSource } of sortedBy(configs, (each) => each.name)) {
        const values = sources.includes(configSource) ? own : broker?.defaults
        values?.set(name, value)
        if (values === own && configSource !== CONFIG_SOURCE_CODES.STATIC_BROKER_CONFIG) broker?.dynamic.add(name)
      }
      described.set(resource, own)
    }
  }
  return described
}

async function listConfiguredGroups(client: Client): Promise<string[]> {
  const resourceTypes = [CONFIG_RESOURCES.group.resourceType]
  const response = await client.send('any', [listConfigResourcesApi, 1, 1], { resourceTypes })
  return checked(response, 'listing group configs').configResources.map(({ resourceName }) => resourceName)
}

async function listQuotas(client: Client): Promise<readonly KafkaQuota[]> {
  const response = await client.send('any', [describeClientQuotasApi, 0, 1], { components: [], strict: false })
  return checked(response, 'listing quotas').entries ?? []
}

async function listScramUsers(client: Client): Promise<ScramUser[]> {
  const response = await client.send('any', [describeUserScramCredentialsApi, 0, 0], { users: null })
  return checked(response, 'listing users').results.flatMap((result) =>
    checked(result, `user ${result.user}`).credentialInfos.flatMap(({ mechanism: code, iterations }) => {
      const mechanism = SCRAM_MECHANISMS[code - 1]
      return mechanism === undefined ? [] : { name: result.user, mechanism, iterations }
    }),
  )
}

async function ifSupported<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work
  } catch (error) {
    if (isUnsupported(error)) return undefined
    if (error instanceof KafkaError && error.code === ErrorCode.UNSUPPORTED_VERSION) return undefined
    throw error
  }
}
