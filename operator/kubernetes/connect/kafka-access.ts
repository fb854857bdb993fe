/** Creates the workers' Topics and User. Both functions reject with NotReadyError until these can be used. */
import { parse } from 'dot-properties'
import { serviceHost, type Cluster } from '../../../crds/types/cluster.ts'
import type { ConnectCluster } from '../../../crds/types/connect.ts'
import { API_VERSION, refOf } from '../../../crds/types/resource.ts'
import type { Topic } from '../../../crds/types/topic.ts'
import type { User } from '../../../crds/types/user.ts'
import type { ApiClient, ApiKind } from '../../../store/kubernetes/api-client.ts'
import { internalTopics, workerUser } from '../../resources/connect/kafka-objects.ts'
import { CONNECT_CLUSTER_LABEL, type Config } from '../../resources/connect/names.ts'
import { NotReadyError } from '../../resources/connect/not-ready-error.ts'
import { KAFKA_PORT } from '../../resources/names.ts'
import { applyObject } from '../object-applier.ts'
import { readSecret } from '../security/secrets.ts'
import { USER } from '../security/user-controller.ts'
import { readyCondition } from './status.ts'

export const TOPIC: ApiKind<Topic> = { apiVersion: API_VERSION, kind: 'Topic', plural: 'topics' }

/** Existing Topics are not changed, so users can edit them. */
export async function ensureTopics(
  api: ApiClient,
  connect: ConnectCluster,
  cluster: Cluster,
  groupId: string,
): Promise<void> {
  const topics = await Promise.all(
    internalTopics(connect, cluster, groupId).map(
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
  groupId: string,
): Promise<Config> {
  const desired = workerUser(connect, cluster, groupId)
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
