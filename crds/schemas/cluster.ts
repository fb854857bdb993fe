import type {
  BrokerServiceOverride,
  ClusterNetworkPolicy,
  ClusterSpec,
  ClusterStatus,
  ClusterStorage,
  ContainerResources,
  ExternalListener,
  PodTemplate,
  ServiceOverride,
  TopicNamespace,
} from '../cluster.ts'
import { BROKER_CONFIGS } from '../config/broker-configs.ts'
import { MAX_TOPIC_NAME_LENGTH } from '../topic.ts'
import { cidrs, networkPeers } from './network-peer.ts'
import { conditions, configMap } from './parts.ts'
import { integer, integerOrText, list, map, object, oneOf, open, optional, text, truth } from './schema.ts'

/** The Cluster is in no local store, so its rules are for the API server alone. */
const MAX_BROKERS = 1000
const NAMESPACE = { minSize: 1, maxSize: 63, pattern: /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/ }

const texts = (description: string) => map(description, text(undefined, { maxSize: 10_000 }), { maxSize: 100 })

const storage = object<ClusterStorage>(
  'The volume of each broker.',
  {
    size: text('Such as 100Gi. Volumes grow with it, if their storage class can do that, and never shrink.', {
      maxSize: 32,
      rules: [
        {
          cel: "isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))",
          message: 'must be a quantity, such as 100Gi',
        },
      ],
    }),
    storageClassName: optional(text('Default: that of the Kubernetes cluster. Immutable.', { maxSize: 253 })),
    deletionPolicy: optional(
      oneOf('What becomes of the volumes when the Cluster is deleted.', ['Retain', 'Delete'], { default: 'Retain' }),
    ),
  },
  {
    rules: [
      {
        cel: 'has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)',
        message: 'storageClassName is immutable',
      },
    ],
  },
)

const serviceOverride = {
  annotations: optional(texts("Merged over the listener's annotations, such as a DNS name or a fixed address.")),
  nodePort: optional(integer('A fixed node port. Default: Kubernetes assigns one.', { min: 1, max: 65_535 })),
}

const listener = object<ExternalListener>('', {
  name: text("The name that Kafka's tools show, such as EXTERNAL; in lower case a part of the Services' names.", {
    minSize: 1,
    maxSize: 15,
    pattern: /^[A-Za-z]([-A-Za-z0-9]*[A-Za-z0-9])?$/,
    rules: [{ cel: "!(self.upperAscii() in ['PLAINTEXT', 'HTTP'])", message: 'the brokers have a port of this name' }],
  }),
  type: oneOf("How clients get in: by the nodes' addresses, or by a load balancer for each broker and one more.", [
    'NodePort',
    'LoadBalancer',
  ]),
  port: optional(
    integer('The port in the pods. Default: 9094 and on, in the order of the list.', {
      min: 1024,
      max: 65_535,
      rules: [{ cel: '!(self in [8080, 9092])', message: 'the brokers use this port themselves' }],
    }),
  ),
  advertisedHost: optional(
    text(
      'The name or address that clients are told, with {ordinal} for the number of the broker and {node} for the name of its node. Default: the address of the node or load balancer.',
      { minSize: 1, maxSize: 253, pattern: /^([-A-Za-z0-9.:]|\{ordinal\}|\{node\})+$/ },
    ),
  ),
  advertisedPort: optional(
    integerOrText(
      "The port that clients are told. A number is that of broker 0, and the others count on from it; a text is the same for all but for {ordinal}. Default: the Service's.",
      { maxSize: 32 },
    ),
  ),
  annotations: optional(texts("Of the listener's Services; load balancers are often set up by these.")),
  bootstrap: optional(object<ServiceOverride>('Settings for the bootstrap Service.', serviceOverride)),
  brokers: optional(
    list(
      'Settings for the Services of single brokers.',
      object<BrokerServiceOverride>('', {
        broker: integer('The broker id.', { min: 0, max: MAX_BROKERS - 1 }),
        ...serviceOverride,
      }),
      { maxSize: MAX_BROKERS, uniqueBy: 'broker' },
    ),
  ),
  externalTrafficPolicy: optional(
    oneOf("As in a Service. Local preserves the client's address.", ['Cluster', 'Local']),
  ),
  loadBalancerClass: optional(
    text('As in a Service, where it is immutable. LoadBalancer only.', { minSize: 1, maxSize: 317 }),
  ),
  loadBalancerSourceRanges: optional(cidrs('The client address ranges that load balancers admit. LoadBalancer only.')),
  networkPolicyPeers: optional(networkPeers("Who may reach this listener's port, besides brokers.")),
})

const resources = (description: string) => map(description, integerOrText(undefined, { maxSize: 32 }), { maxSize: 20 })

const spec = object<ClusterSpec>('What you want of the cluster.', {
  brokers: integer('How many brokers there are. With fewer, the last ones first give what they have to the others.', {
    min: 1,
    max: MAX_BROKERS,
    default: 3,
  }),
  image: optional(text('The image of the brokers. Default: that of the operator.', { minSize: 1, maxSize: 1000 })),
  storage,
  listeners: optional(
    list('For clients outside of Kubernetes.', listener, {
      maxSize: 8,
      uniqueBy: 'name',
      rules: [
        {
          cel: 'self.all(a, self.exists_one(b, a.name.lowerAscii() == b.name.lowerAscii()))',
          message: 'the names must differ by more than upper and lower case',
        },
        {
          cel: 'self.all(a, !has(a.port) || self.exists_one(b, has(b.port) && a.port == b.port))',
          message: 'each listener needs a port of its own',
        },
      ],
    }),
  ),
  config: optional(
    configMap(
      "Kafka's broker configs by their names; values are texts: `log.retention.hours: '72'`. Those that can change while brokers run do; others restart the brokers, one at a time.",
      BROKER_CONFIGS,
    ),
  ),
  rack: optional(
    object<NonNullable<ClusterSpec['rack']>>('How replicas are spread.', {
      topologyKey: text('The label of the nodes that tells where they are.', { minSize: 1, maxSize: 317 }),
    }),
  ),
  resources: optional(
    object<ContainerResources>("Of the broker's container, as in a Pod.", {
      requests: optional(resources('What it gets in any case.')),
      limits: optional(resources('What it gets at most.')),
    }),
  ),
  template: optional(
    object<PodTemplate>('Merged into the pods of the brokers.', {
      metadata: optional(
        object<NonNullable<PodTemplate['metadata']>>('Of the pods.', {
          labels: optional(texts('More labels.')),
          annotations: optional(texts('More annotations.')),
        }),
      ),
      spec: optional(open('Part of the spec of a Pod, such as `nodeSelector` or `tolerations`.')),
    }),
  ),
  topicNamespaces: optional(
    list(
      'Other namespaces whose Topics may belong to the cluster.',
      object<TopicNamespace>('', {
        namespace: text('Where the Topics are.', NAMESPACE),
        topicPrefix: text('How the names of its topics begin; no other namespace may use them.', {
          minSize: 1,
          maxSize: MAX_TOPIC_NAME_LENGTH - 1,
          pattern: /^[a-zA-Z0-9.-][a-zA-Z0-9._-]*$/,
        }),
      }),
      {
        maxSize: 100,
        rules: [
          {
            cel: 'self.all(a, self.exists_one(b, a.topicPrefix.startsWith(b.topicPrefix)))',
            message: 'no prefix may begin with another',
          },
        ],
      },
    ),
  ),
  clusterDomain: optional(
    text(
      "The DNS domain of the Kubernetes cluster, such as cluster.local. With it, brokers advertise fully qualified names, for clients without a pod's DNS search list.",
      { maxSize: 120, pattern: /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/ },
    ),
  ),
  networkPolicy: optional(
    object<ClusterNetworkPolicy>('Who can reach the brokers.', {
      enabled: optional(truth('Whether the operator creates a NetworkPolicy. Default: true.')),
      kafkaPeers: optional(networkPeers('Who may reach port 9092, besides brokers and the operator.')),
      httpPeers: optional(networkPeers('Who may reach port 8080 (metrics and the console), besides brokers.')),
    }),
  ),
})

const status = object<ClusterStatus>('What the operator has made of it.', {
  observedGeneration: optional(integer('The metadata.generation that this is about.')),
  conditions: optional(conditions),
  brokers: optional(integer('Those that exist, ready or not.')),
  readyBrokers: optional(integer('Those that serve clients.')),
  selector: optional(text('The labels of the pods.')),
  version: optional(text('Of Ottla, once all brokers run it.')),
  clusterId: optional(text("Kafka's id of the cluster.")),
  listeners: optional(
    list(
      'Where clients find the cluster.',
      object<NonNullable<ClusterStatus['listeners']>[number]>('', {
        name: text('Of the listener.'),
        bootstrapServers: text("For clients' `bootstrap.servers`."),
      }),
      { uniqueBy: 'name' },
    ),
  ),
})

export const clusterSchema = { spec, status }
