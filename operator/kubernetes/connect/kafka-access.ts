/** Creates the workers' Topics and User. Its functions reject with NotReadyError until these can be used. */
import { parse } from 'dot-properties'
import { serviceHost, type Cluster } from '../../../crds/types/cluster.ts'
import type { ConnectCluster, ConnectIdentity } from '../../../crds/types/connect.ts'
import { API_VERSION, refOf } from '../../../crds/types/resource.ts'
import { topicNameOf, topicObjectName, type Topic } from '../../../crds/types/topic.ts'
import type { User } from '../../../crds/types/user.ts'
import type { ApiClient, ApiKind } from '../../../store/kubernetes/api-client.ts'
import { TOPIC_ROLES } from '../../resources/connect/identity.ts'
import { internalTopics, workerUser } from '../../resources/connect/kafka-objects.ts'
import { CONNECT_CLUSTER_LABEL, type Config } from '../../resources/connect/names.ts'
import { NotReadyError } from '../../resources/connect/not-ready-error.ts'
import { KAFKA_PORT } from '../../resources/names.ts'
import { applyObject } from '../object-applier.ts'
import { readSecret } from '../security/secrets.ts'
import { USER } from '../security/user-controller.ts'
import { clusterNamespaceOf } from '../topics/topic-claims.ts'
import { readyCondition } from './status.ts'

export const TOPIC: ApiKind<Topic> = { apiVersion: API_VERSION, kind: 'Topic', plural: 'topics' }

/** They are never created or changed: on an empty offsets topic, every source would start over. */
export async function requireAdoptedTopics(api: ApiClient, connect: ConnectCluster, cluster: Cluster): Promise<void> {
  for (const role of TOPIC_ROLES) {
    const name = connect.spec.adopt?.[role]
    if (name === undefined) continue
    const topic = await findTopic(api, name, cluster.metadata.namespace, connect.metadata.namespace)
    const refusal = (problem: string): NotReadyError =>
      new NotReadyError('TopicNotReady', `spec.adopt.${role}: ${name} ${problem}.`)
    if (topic === undefined) throw refusal('does not exist. Check the name, or copy the topic with a Mirror')
    const { mirror, config, partitions } = topic.spec
    if (mirror !== undefined)
      throw refusal(`is a copy of the Mirror ${mirror.name}. Stop the old workers, and promote it`)
    const policy = config['cleanup.policy'] ?? cluster.spec.config?.['log.cleanup.policy']
    if (String(policy) !== 'compact') throw refusal("lacks cleanup.policy=compact, which Connect's topics have")
    if (role === 'configTopic' && partitions > 1) throw refusal("has several partitions, unlike Connect's config topic")
  }
}

/** A Mirror creates its Topics in the Cluster's namespace, `home`. Only a Topic with a name of its own costs a list. */
async function findTopic(api: ApiClient, name: string, home: string, own: string): Promise<Topic | undefined> {
  const namespaces = [...new Set([home, own])]
  const isWanted = (topic: Topic | undefined): boolean =>
    topic?.status?.topicId !== undefined &&
    topic.metadata.deletionTimestamp === undefined &&
    topicNameOf(topic) === name &&
    clusterNamespaceOf(topic) === home
  const named = await Promise.all(
    namespaces.map((namespace) => api.get(TOPIC, { namespace, name: topicObjectName(name) })),
  )
  if (named.some(isWanted)) return named.find(isWanted)
  const lists = await Promise.all(namespaces.map((namespace) => api.list(TOPIC, { namespace })))
  return lists.flatMap(({ items }) => items).find(isWanted)
}

/** Existing Topics are not changed, so users can edit them. */
export async function ensureTopics(
  api: ApiClient,
  connect: ConnectCluster,
  cluster: Cluster,
  identity: ConnectIdentity,
): Promise<void> {
  const topics = await Promise.all(
    internalTopics(connect, cluster, identity).map(
      async (topic) => (await api.get(TOPIC, refOf(topic))) ?? (await api.create(TOPIC, topic)),
    ),
  )
  for (const topic of topics) {
    const { name, labels } = topic.metadata
    if (labels?.[CONNECT_CLUSTER_LABEL] !== connect.metadata.name) {
      throw new NotReadyError(
        'NameConflict',
        `Topic ${name} already exists. To use it, give it the label ${CONNECT_CLUSTER_LABEL}=${connect.metadata.name}.`,
      )
    }
    if (topic.status?.topicId === undefined) throw waitingFor('Topic', topic)
  }
}

/** Returns the workers' Kafka client configs. */
export async function ensureClient(
  api: ApiClient,
  connect: ConnectCluster,
  cluster: Cluster,
  identity: ConnectIdentity,
): Promise<Config> {
  const desired = workerUser(connect, cluster, identity)
  if (desired === undefined) {
    if (cluster.spec.security?.plaintext === 'Disabled') {
      throw new NotReadyError('NoListener', 'The Cluster needs a listener that accepts SCRAM, PLAIN or MTLS.')
    }
    return { 'bootstrap.servers': `${serviceHost(cluster.metadata, cluster.spec.clusterDomain)}:${KAFKA_PORT}` }
  }
  await applyObject(api, connect, desired)
  const user = await api.get(USER, refOf(desired))
  const name = user && readyCondition(user)?.status === 'True' ? user.status?.secretName : undefined
  const secret = name === undefined ? undefined : await readSecret(api, { namespace: connect.metadata.namespace, name })
  const properties = secret?.files['client.properties']
  if (properties === undefined) throw waitingFor('User', user ?? desired)
  return parse(properties) as Config
}

function waitingFor(
  kind: 'Topic' | 'User',
  object: { readonly metadata: { readonly name: string } } & Pick<Topic | User, 'status'>,
): NotReadyError {
  return new NotReadyError(
    kind === 'Topic' ? 'TopicNotReady' : 'UserNotReady',
    `Waiting for ${kind} ${object.metadata.name}. ${readyCondition(object)?.message ?? ''}`.trim(),
  )
}
