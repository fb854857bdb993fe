import type {
  BrokerServiceOverride,
  ClusterNetworkPolicy,
  ClusterSpec,
  ClusterStatus,
  ClusterStorage,
  ContainerResources,
  ExternalListener,
  GatewayRef,
  PlacementRepair,
  PodTemplate,
  ServiceOverride,
  TopicNamespace,
} from '../types/cluster.ts'
import { ROUTED_TYPES } from '../types/cluster.ts'
import { MAX_TOPIC_NAME_LENGTH } from '../types/topic.ts'
import { balancing, healing } from './balance.ts'
import { clusterSchemaRegistry } from './cluster-schema-registry.ts'
import { clusterSecurity, listenerAuthentication, listenerTls } from './cluster-security.ts'
import { clusterTieredStorage } from './cluster-tiering.ts'
import { mirrorHosts } from './mirror-hosts.ts'
import { cidrs, networkPeers } from './network-peer.ts'
import { conditions, manifestConfigMap } from './parts.ts'
import { integer, integerOrText, list, map, object, oneOf, open, optional, text, truth } from './schema.ts'
import { volumeReplacement } from './volume-replacement.ts'

/** The Cluster is in no local store, so its rules are for the API server alone. */
const MAX_BROKERS = 1000
const NAMESPACE = { minSize: 1, maxSize: 63, pattern: /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/ }

const texts = (description: string) => map(description, text(undefined, { maxSize: 10_000 }), { maxSize: 100 })

const QUANTITY = {
  maxSize: 32,
  rules: [
    {
      cel: "isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))",
      message: 'must be a quantity, such as 100Gi',
    },
  ],
}

const storage = object<ClusterStorage>(
  'The volume of each broker.',
  {
    size: text(
      'The volume size, such as 100Gi. Existing volumes expand if their StorageClass allows it, and never shrink. New ones get this size.',
      QUANTITY,
    ),
    maxSize: optional(
      text(
        'The operator expands a volume before it fills, up to this size. Default: volumes grow only with size.',
        QUANTITY,
      ),
    ),
    storageClassName: optional(
      text('The StorageClass of new PVCs. Default: the default StorageClass.', { maxSize: 253 }),
    ),
    replaceVolumes: optional(truth('Replaces volumes of another StorageClass, one broker at a time. Default: false.')),
    deletionPolicy: optional(
      oneOf('Whether the volumes are kept when the Cluster is deleted.', ['Retain', 'Delete'], { default: 'Retain' }),
    ),
  },
  {
    rules: [
      {
        cel: '!has(self.replaceVolumes) || !self.replaceVolumes || has(self.storageClassName)',
        message: 'replaceVolumes needs storageClassName',
      },
      {
        cel: '!has(self.maxSize) || !isQuantity(self.maxSize) || !isQuantity(self.size) || !quantity(self.maxSize).isLessThan(quantity(self.size))',
        message: 'maxSize must be at least size',
      },
    ],
  },
)

const serviceOverride = {
  annotations: optional(texts("Merged over the listener's annotations, such as a DNS name or a fixed address.")),
  nodePort: optional(integer('A fixed node port. Default: Kubernetes assigns one.', { min: 1, max: 65_535 })),
  advertisedHost: optional(
    text('The host that clients use for this Service, and the host of its route.', {
      minSize: 1,
      maxSize: 253,
      pattern: /^[-A-Za-z0-9.:]+$/,
    }),
  ),
  advertisedPort: optional(integer('The port that clients use for this Service.', { min: 1, max: 65_535 })),
}

const gatewayRef = object<GatewayRef>('', {
  group: optional(text('Default: gateway.networking.k8s.io.', { maxSize: 253 })),
  kind: optional(text('Default: Gateway.', { minSize: 1, maxSize: 63 })),
  namespace: optional(text("Default: the Cluster's namespace.", NAMESPACE)),
  name: text('The name of the Gateway.', { minSize: 1, maxSize: 253 }),
  sectionName: optional(text("Selects one of the Gateway's listeners by name.", { minSize: 1, maxSize: 253 })),
  port: optional(integer("Selects the Gateway's listeners by port.", { min: 1, max: 65_535 })),
})

const FIXED_PROTOCOL = {
  cel: 'has(self.tls) == has(oldSelf.tls) && has(self.authentication) == has(oldSelf.authentication)',
  message: 'tls and authentication cannot be added or removed: add another listener',
}

const listener = object<ExternalListener>(
  '',
  {
    name: text('The listener name, such as EXTERNAL. Used in lower case in Service names.', {
      minSize: 1,
      maxSize: 15,
      pattern: /^[A-Za-z]([-A-Za-z0-9]*[A-Za-z0-9])?$/,
      rules: [
        { cel: "!(self.upperAscii() in ['PLAINTEXT', 'HTTP'])", message: 'the brokers have a port of this name' },
      ],
    }),
    type: oneOf(
      'Internal adds a port to the existing Services. The other types add a Service for each broker and one for bootstrap. TLSRoute, Ingress and Route also add an object of that kind for each Service, which routes by TLS server name.',
      ['Internal', 'ClusterIP', 'NodePort', 'LoadBalancer', ...ROUTED_TYPES],
    ),
    port: optional(
      integer('The container port. Default: assigned from 9094 in list order.', {
        min: 1024,
        max: 65_535,
        rules: [{ cel: '!(self in [8080, 9092])', message: 'the brokers use this port themselves' }],
      }),
    ),
    tls: optional(listenerTls),
    authentication: optional(listenerAuthentication),
    allowSaslWithoutTls: optional(
      truth(
        'Permits SASL mechanisms in `authentication` without `tls` (SASL_PLAINTEXT). Records, PLAIN passwords and tokens then cross the network unencrypted. Default: false.',
      ),
    ),
    advertisedHost: optional(
      text(
        "The host advertised to clients. {ordinal} expands to the broker id and {node} to its node name. It is also the host of the broker's route. Default: the address of the node, load balancer or Service, or the host that OpenShift assigns.",
        { minSize: 1, maxSize: 253, pattern: /^([-A-Za-z0-9.:]|\{ordinal\}|\{node\})+$/ },
      ),
    ),
    advertisedPort: optional(
      integerOrText(
        "The port advertised to clients. A number is a base to which each broker adds its id. A string is used as is, with {ordinal} expanded. Default: the Service's port. With routes, a number is the port of all brokers and of bootstrap, and the default is 443.",
        { maxSize: 32 },
      ),
    ),
    annotations: optional(
      texts("Annotations for the listener's Services, such as load balancer settings. With routes, for those instead."),
    ),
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
    loadBalancerSourceRanges: optional(
      cidrs('The client address ranges that load balancers admit. LoadBalancer only.'),
    ),
    parentRefs: optional(
      list('The Gateways that the routes attach to. TLSRoute only, and required.', gatewayRef, {
        minSize: 1,
        maxSize: 32,
      }),
    ),
    ingressClassName: optional(text('Ingress only. Default: the default IngressClass.', { minSize: 1, maxSize: 253 })),
    networkPolicyPeers: optional(networkPeers("Who may reach this listener's port, besides brokers.")),
  },
  { rules: [FIXED_PROTOCOL] },
)

const resources = (description: string) =>
  map(description, integerOrText(undefined, { maxSize: 32, writtenAs: ['string', 'number'] }), { maxSize: 20 })

const spec = object<ClusterSpec>('The desired state of the cluster.', {
  brokers: integer('The number of brokers. On scale-in, the highest-numbered brokers are drained first.', {
    min: 1,
    max: MAX_BROKERS,
    default: 3,
  }),
  image: optional(text("The broker image. Default: the operator's image.", { minSize: 1, maxSize: 1000 })),
  storage,
  listeners: optional(
    list('Listeners besides the plaintext one on port 9092.', listener, {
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
    manifestConfigMap(
      'Kafka broker configs, such as `log.retention.hours: 72`. Dynamic configs apply immediately; others trigger a rolling restart.',
    ),
  ),
  rack: optional(
    object<NonNullable<ClusterSpec['rack']>>('Rack awareness for replica placement.', {
      topologyKey: text("The node label whose value is the broker's rack.", { minSize: 1, maxSize: 317 }),
    }),
  ),
  placementRepair: optional(
    object<PlacementRepair>('Moves replicas of a partition that share a node to a free node.', {
      enabled: optional(truth('With false, such partitions are only reported. Default: true.')),
      delaySeconds: optional(
        integer('How long no broker must have joined, left or restarted before replicas move. Default: 300.', {
          min: 0,
          max: 86_400,
        }),
      ),
    }),
  ),
  balancing: optional(balancing),
  healing: optional(healing),
  paused: optional(truth("Holds changes to pods, and the operator's moves of replicas. Failover continues.")),
  stopped: optional(truth('Shuts all brokers down cleanly. Volumes and metadata stay.')),
  resources: optional(
    object<ContainerResources>('Compute resources of the broker container.', {
      requests: optional(resources('Resource requests, as in a Pod.')),
      limits: optional(resources('Resource limits, as in a Pod.')),
    }),
  ),
  template: optional(
    object<PodTemplate>('Overrides merged into the broker pod template.', {
      metadata: optional(
        object<NonNullable<PodTemplate['metadata']>>('Pod metadata.', {
          labels: optional(texts('Additional pod labels.')),
          annotations: optional(texts('Additional pod annotations.')),
        }),
      ),
      spec: optional(open('A partial Pod spec, such as `nodeSelector` or `tolerations`.')),
    }),
  ),
  topicNamespaces: optional(
    list(
      'Other namespaces whose Topics may belong to the cluster.',
      object<TopicNamespace>('', {
        namespace: text('The namespace that receives the grant.', NAMESPACE),
        topicPrefix: text('The topic name prefix reserved for this namespace.', {
          minSize: 1,
          maxSize: MAX_TOPIC_NAME_LENGTH - 1,
          pattern: /^[a-zA-Z0-9.-][a-zA-Z0-9._-]*$/,
        }),
        users: optional(
          truth('Whether the namespace may also have Users, with ACLs inside the prefix. Default: false.'),
        ),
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
  security: optional(clusterSecurity),
  tieredStorage: optional(clusterTieredStorage),
  mirrorHosts: optional(mirrorHosts),
  schemaRegistry: optional(clusterSchemaRegistry),
  serviceAccountAnnotations: optional(
    texts(
      "Annotations for the brokers' ServiceAccount, such as `eks.amazonaws.com/role-arn`. A change triggers a rolling restart.",
    ),
  ),
  clusterDomain: optional(
    text(
      "The DNS domain of the Kubernetes cluster, such as cluster.local. With it, brokers advertise fully qualified names, for clients without a pod's DNS search list.",
      { maxSize: 120, pattern: /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/ },
    ),
  ),
  ipFamilyPolicy: optional(
    oneOf("As in a Service, for all of the Cluster's Services. Default: SingleStack.", [
      'SingleStack',
      'PreferDualStack',
      'RequireDualStack',
    ]),
  ),
  networkPolicy: optional(
    object<ClusterNetworkPolicy>('Who can reach the brokers.', {
      enabled: optional(truth('Whether the operator creates a NetworkPolicy. Default: true.')),
      kafkaPeers: optional(
        networkPeers(
          'Who may reach port 9092 and Internal listeners without peers of their own, besides brokers and the operator.',
        ),
      ),
      httpPeers: optional(
        networkPeers('Who may reach ports 8080 and 8443 (metrics and the console), besides brokers.'),
      ),
    }),
  ),
})

const status = object<ClusterStatus>('The observed state of the cluster.', {
  observedGeneration: optional(integer('The metadata.generation that this status reflects.')),
  conditions: optional(conditions),
  brokers: optional(integer('The number of brokers, ready or not.')),
  readyBrokers: optional(integer('The number of brokers serving clients.')),
  selector: optional(text('The label selector for broker pods.')),
  version: optional(text('The Ottla version, once all brokers run it.')),
  versionSummary: optional(text('The versions that the brokers run, for display: `old -> new` during a rollout.')),
  volumeSizes: optional(
    map(
      'With spec.storage.maxSize, by broker id: the largest capacity so far, up to maxSize. A replaced volume is expanded to it.',
      text(),
    ),
  ),
  volumeReplacement: optional(volumeReplacement),
  lastValidConfig: optional(map('The configs that apply while spec.config is invalid.', text(), { isAtomic: true })),
  tieredStorageInUse: optional(truth('Whether a broker has written to the bucket, which fixes its name and prefix.')),
  clusterId: optional(text('The Kafka cluster id.')),
  listeners: optional(
    list(
      'The bootstrap address of each listener.',
      object<NonNullable<ClusterStatus['listeners']>[number]>('', {
        name: text('The listener name.'),
        bootstrapServers: text('The value for `bootstrap.servers`.'),
      }),
      { uniqueBy: 'name' },
    ),
  ),
  routeKinds: optional(
    list('The kinds of routes that the operator manages for the listeners.', oneOf('', ROUTED_TYPES)),
  ),
})

/** The API server shows this until an operator writes a status. An operator cannot write in a namespace that it does not watch. */
const UNSEEN: ClusterStatus = {
  conditions: [
    {
      type: 'Ready',
      status: 'Unknown',
      reason: 'WaitingForOperator',
      message:
        "no operator has reconciled this Cluster yet. If that lasts, check that the operator runs, and that its chart's watchNamespaces includes this namespace",
      lastTransitionTime: '1970-01-01T00:00:00Z',
    },
  ],
}

export const clusterSchema = { spec, status: { ...status, default: UNSEEN } }
