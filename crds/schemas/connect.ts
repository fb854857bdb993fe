/** Kept out of `RESOURCES`, which `ottla start` loads. */
import type { ContainerResources, PodTemplate } from '../types/cluster.ts'
import {
  CONNECTOR_SECRET_LABEL,
  MAX_TASKS,
  type ConnectClusterSpec,
  type ConnectClusterStatus,
  type ConnectIdentity,
  type ConnectorRestarts,
  type ConnectorSpec,
  type ConnectorStatus,
  type ConnectPlugin,
  type SecretKeyRef,
  type TaskStatus,
} from '../types/connect.ts'
import { MAX_TOPIC_NAME_LENGTH } from '../types/topic.ts'
import { condition, readyMessage, readyReason, type ResourceDefinition } from './definitions.ts'
import { conditions, immutable, manifestConfigMap } from './parts.ts'
import { integer, integerOrText, list, map, object, oneOf, open, optional, text, truth } from './schema.ts'
import { aclRule } from './user.ts'

const LABEL = { minSize: 1, maxSize: 63, pattern: /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/ }
/** Leaves room for a prefix or suffix in a DNS label. */
const SHORT_LABEL = { ...LABEL, maxSize: 50 }
const IMAGE = { minSize: 1, maxSize: 1024 }
const TOPIC_NAME = { minSize: 1, maxSize: MAX_TOPIC_NAME_LENGTH, pattern: /^[a-zA-Z0-9._-]+$/ }
const observed = {
  observedGeneration: optional(integer('The metadata.generation that this status reflects.')),
  conditions: optional(conditions),
}

const plugin = object<ConnectPlugin>(
  '',
  {
    name: text('The name of the plugin directory.', SHORT_LABEL),
    image: optional(text('An image that contains the jars and `cp`. An init container copies `path` from it.', IMAGE)),
    volume: optional(open('A volume source as in a Pod, such as `persistentVolumeClaim` or `image`.')),
    path: optional(
      text('The directory of the jars in the image or volume. Default for a volume: its root.', {
        minSize: 1,
        maxSize: 1024,
      }),
    ),
  },
  {
    rules: [
      { cel: 'has(self.image) != has(self.volume)', message: 'set either image or volume' },
      { cel: '!has(self.image) || has(self.path)', message: 'image requires path' },
    ],
  },
)

const clusterSpec = object<ConnectClusterSpec>(
  'The workers and their plugins.',
  {
    clusterNamespace: optional(
      text("The namespace of the Cluster. Default: the ConnectCluster's namespace. Immutable.", LABEL),
    ),
    adopt: optional(
      object<Partial<ConnectIdentity>>('Continues an existing Connect. Its topics must exist. Immutable.', {
        groupId: optional(text('Its `group.id`.', { ...TOPIC_NAME, maxSize: 200 })),
        configTopic: optional(text('Its `config.storage.topic`.', TOPIC_NAME)),
        offsetTopic: optional(text('Its `offset.storage.topic`.', TOPIC_NAME)),
        statusTopic: optional(text('Its `status.storage.topic`.', TOPIC_NAME)),
      }),
    ),
    image: text(
      'An image with `java`, `bash` and the jars of Kafka 4 in /opt/kafka/libs, such as apache/kafka.',
      IMAGE,
    ),
    workers: integer('The number of worker pods.', { min: 0, max: 100, default: 1 }),
    plugins: optional(
      list('Connectors, converters and transformations to add to the image.', plugin, {
        maxSize: 32,
        uniqueBy: 'name',
      }),
    ),
    config: optional(manifestConfigMap('Kafka Connect worker configs. A change restarts the workers.')),
    acls: optional(
      list(
        "What the connectors may access on a secured Cluster. The operator adds Connect's own topics and groups.",
        aclRule,
        { maxSize: 200 },
      ),
    ),
    logLevel: optional(
      oneOf('Of the workers. At INFO and DEBUG, plugins log their configs. Default: WARN.', [
        'ERROR',
        'WARN',
        'INFO',
        'DEBUG',
      ]),
    ),
    resources: optional(
      object<ContainerResources>('Compute resources of the worker container.', {
        requests: optional(map('Resource requests, as in a Pod.', integerOrText())),
        limits: optional(map('Resource limits, as in a Pod.', integerOrText())),
      }),
    ),
    template: optional(
      object<PodTemplate>('Overrides merged into the worker pod template.', {
        metadata: optional(
          object<NonNullable<PodTemplate['metadata']>>('Pod metadata.', {
            labels: optional(map('Additional pod labels.', text())),
            annotations: optional(map('Additional pod annotations.', text())),
          }),
        ),
        spec: optional(open('A partial Pod spec. The container is named `worker`.')),
      }),
    ),
  },
  { rules: immutable<ConnectClusterSpec>('clusterNamespace', 'adopt') },
)

const clusterStatus = object<ConnectClusterStatus>('The observed state of the workers.', {
  ...observed,
  workers: optional(integer('Worker pods that exist.')),
  readyWorkers: optional(integer("Worker pods that pass Connect's health check.")),
  selector: optional(text('The label selector of the pods.')),
  groupId: optional(text("The workers' group id, and the prefix of the internal topics that are not adopted.")),
})

const secretKeyRef = object<SecretKeyRef>('', {
  name: text('The name of the Secret.', { minSize: 1, maxSize: 253, pattern: /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/ }),
  key: text('The key in the Secret.', { minSize: 1, maxSize: 253 }),
})

const connectorSpec = object<ConnectorSpec>(
  'The connector and its desired state.',
  {
    connectCluster: text('The name of a ConnectCluster in the same namespace. Immutable.', SHORT_LABEL),
    class: text('The Java class of the connector.', {
      minSize: 1,
      maxSize: 512,
      pattern: /^[A-Za-z_][A-Za-z0-9_.$]*$/,
    }),
    tasksMax: integer('The maximum number of tasks.', { min: 1, max: MAX_TASKS, default: 1 }),
    state: oneOf('A paused connector keeps its tasks; a stopped one has none.', ['running', 'paused', 'stopped'], {
      default: 'running',
    }),
    config: optional(manifestConfigMap('Connector configs.')),
    secretConfig: optional(
      map(
        `Connector configs whose values come from Secrets with the label \`${CONNECTOR_SECRET_LABEL}\`.`,
        secretKeyRef,
        { maxSize: 32 },
      ),
    ),
    clientConfigPrefixes: optional(
      list(
        "Config prefixes, such as `target.cluster.`, under which the operator adds the Cluster's address and the workers' credentials.",
        text(undefined, { maxSize: 200, pattern: /\.$/ }),
        { maxSize: 8 },
      ),
    ),
    autoRestart: optional(truth('Whether a failed connector or task is restarted, with back-off. Default: true.')),
  },
  { rules: immutable<ConnectorSpec>('connectCluster') },
)

const connectorStatus = object<ConnectorStatus>('The state that Connect reports.', {
  ...observed,
  state: optional(text('RUNNING, PAUSED, STOPPED, FAILED, RESTARTING or UNASSIGNED.')),
  runningTasks: optional(integer('Tasks in the state RUNNING.')),
  tasks: optional(
    list(
      'The tasks.',
      object<TaskStatus>('', {
        id: integer('The task id.'),
        state: text('RUNNING, PAUSED, FAILED, RESTARTING or UNASSIGNED.'),
        worker: text('The pod that runs the task, or its address if the pod is not ready.'),
        cause: optional(text('Why the task failed.')),
      }),
    ),
  ),
  restarts: optional(
    object<ConnectorRestarts>('Automatic restarts. Cleared once the connector is healthy 10 minutes after the last.', {
      count: integer('The number of restarts.'),
      lastTime: text('The time of the last restart.'),
    }),
  ),
})

export const CONNECT_RESOURCES: Readonly<Record<'ConnectCluster' | 'Connector', ResourceDefinition>> = {
  ConnectCluster: {
    spec: clusterSpec,
    status: clusterStatus,
    rules: [
      {
        cel: `!self.metadata.name.contains('.') && size(self.metadata.name) <= ${SHORT_LABEL.maxSize}`,
        message: `the name of a ConnectCluster has no dots and at most ${SHORT_LABEL.maxSize} characters`,
      },
    ],
    custom: {
      plural: 'connectclusters',
      shortNames: ['olcc'],
      description: 'Apache Kafka Connect workers in distributed mode.',
      columns: [
        { name: 'Workers', type: 'integer', path: '.spec.workers' },
        { name: 'Ready', type: 'integer', path: '.status.readyWorkers' },
        readyReason,
        readyMessage,
      ],
      scale: { spec: '.spec.workers', status: '.status.workers', selector: '.status.selector' },
    },
  },
  Connector: {
    spec: connectorSpec,
    status: connectorStatus,
    custom: {
      plural: 'connectors',
      shortNames: ['olcn'],
      description: 'A source or sink connector that runs on a ConnectCluster.',
      columns: [
        { name: 'Connect', type: 'string', path: '.spec.connectCluster' },
        { name: 'Tasks', type: 'integer', path: '.status.runningTasks' },
        condition('Ready'),
        readyReason,
        readyMessage,
      ],
    },
  },
}
