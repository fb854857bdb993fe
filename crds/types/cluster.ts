import type { ClusterSchemaRegistry } from './cluster-schema-registry.ts'
import type { ClusterSecurity, ListenerTls } from './cluster-security.ts'
import type { ClusterTieredStorage } from './cluster-tiering.ts'
import type { NetworkPeer } from './network-peer.ts'
import type { Condition, ObjectRef, Resource } from './resource.ts'
import type { AuthenticationMethod } from './security-settings.ts'
import type { VolumeReplacement } from './volume-replacement.ts'

/** What the user wants of a cluster. Nothing of ours ever writes it. */
export interface ClusterSpec {
  /** How many; a smaller number is a request: brokers give up their replicas before their pods go. */
  readonly brokers: number
  /** Default: the image that the operator runs. */
  readonly image?: string
  readonly storage: ClusterStorage
  /** Besides the plaintext listener on port 9092. */
  readonly listeners?: readonly ExternalListener[]
  /** Kafka broker configs, verbatim: dotted key to value as text. */
  readonly config?: Readonly<Record<string, string>>
  readonly rack?: { readonly topologyKey: string }
  readonly placementRepair?: PlacementRepair
  readonly balancing?: Balancing
  readonly healing?: Healing
  /** Holds changes to pods, and the operator's moves. Failover continues. */
  readonly paused?: boolean
  /** Shuts all brokers down, and keeps everything else. */
  readonly stopped?: boolean
  /** Of the broker's container, as Kubernetes has them. */
  readonly resources?: ContainerResources
  readonly template?: PodTemplate
  readonly topicNamespaces?: readonly TopicNamespace[]
  readonly networkPolicy?: ClusterNetworkPolicy
  /** The DNS domain of the Kubernetes cluster; with it, brokers advertise fully qualified names. */
  readonly clusterDomain?: string
  /** Of all the Cluster's Services. */
  readonly ipFamilyPolicy?: 'SingleStack' | 'PreferDualStack' | 'RequireDualStack'
  readonly security?: ClusterSecurity
  readonly tieredStorage?: ClusterTieredStorage
  /** Patterns of the addresses that Mirrors may connect to. */
  readonly mirrorHosts?: readonly string[]
  readonly schemaRegistry?: ClusterSchemaRegistry
  /** Of the brokers' ServiceAccount. */
  readonly serviceAccountAnnotations?: Readonly<Record<string, string>>
}

/** Whether and when the operator moves replicas of a partition that share a node. */
export interface PlacementRepair {
  /** Default: true. */
  readonly enabled?: boolean
  /** How long the brokers must be unchanged first. */
  readonly delaySeconds?: number
}

export const DEFAULT_REPAIR_DELAY_SECONDS = 300

export const BALANCING_MODES = ['Report', 'Enabled', 'Disabled'] as const

export interface Balancing {
  /** Default: `Report`. */
  readonly mode?: (typeof BALANCING_MODES)[number]
  /** A broker with less traffic never counts as overloaded. */
  readonly minBytesPerSecond?: number
}

export interface Healing {
  /** How long a broker must be down before it counts as lost. */
  readonly delaySeconds: number
}

/** A port without a list of peers admits every source. */
export interface ClusterNetworkPolicy {
  readonly enabled?: boolean
  readonly kafkaPeers?: readonly NetworkPeer[]
  readonly httpPeers?: readonly NetworkPeer[]
}

export interface ClusterStorage {
  /** A quantity, such as `100Gi`. Existing volumes only grow. */
  readonly size: string
  /** A quantity. The operator expands a volume that fills, up to this. */
  readonly maxSize?: string
  /** Of new PVCs. */
  readonly storageClassName?: string
  /** The operator replaces the volumes of another class, one at a time. */
  readonly replaceVolumes?: boolean
  /** What becomes of the volumes when the Cluster is deleted; default `Retain`. */
  readonly deletionPolicy?: 'Retain' | 'Delete'
}

/** The listener types that route by TLS server name. Each is named after the kind of its objects. */
export const ROUTED_TYPES = ['TLSRoute', 'Ingress', 'Route'] as const
export type RouteKind = (typeof ROUTED_TYPES)[number]

export interface ExternalListener {
  readonly name: string
  readonly type: 'Internal' | 'ClusterIP' | 'NodePort' | 'LoadBalancer' | RouteKind
  readonly tls?: ListenerTls
  readonly authentication?: readonly AuthenticationMethod[]
  /** Permits `authentication` without `tls`. */
  readonly allowSaslWithoutTls?: boolean
  /** In the pod; default: 9094 and on, in the order of the list. */
  readonly port?: number
  /** What clients are told; a template with `{ordinal}` and `{node}`. Default: the address of the node or load balancer. */
  readonly advertisedHost?: string
  /** A number: that of broker 0, the others count on from it; a text: a template with `{ordinal}`. Default: the Service's. */
  readonly advertisedPort?: number | string
  /** Of the routes; of the Services if there are none. */
  readonly annotations?: Readonly<Record<string, string>>
  readonly bootstrap?: ServiceOverride
  readonly brokers?: readonly BrokerServiceOverride[]
  readonly externalTrafficPolicy?: 'Cluster' | 'Local'
  readonly loadBalancerClass?: string
  readonly loadBalancerSourceRanges?: readonly string[]
  readonly parentRefs?: readonly GatewayRef[]
  readonly ingressClassName?: string
  readonly networkPolicyPeers?: readonly NetworkPeer[]
}

/** The Gateway API's ParentReference. */
export interface GatewayRef {
  readonly group?: string
  readonly kind?: string
  readonly namespace?: string
  readonly name: string
  readonly sectionName?: string
  readonly port?: number
}

/** Settings for one of a listener's Services. */
export interface ServiceOverride {
  readonly annotations?: Readonly<Record<string, string>>
  readonly nodePort?: number
  readonly advertisedHost?: string
  readonly advertisedPort?: number
}

export interface BrokerServiceOverride extends ServiceOverride {
  readonly broker: number
}

export interface ContainerResources {
  readonly requests?: Readonly<Record<string, number | string>>
  readonly limits?: Readonly<Record<string, number | string>>
}

/** Merged into the pods that the operator makes. */
export interface PodTemplate {
  readonly metadata?: {
    readonly labels?: Readonly<Record<string, string>>
    readonly annotations?: Readonly<Record<string, string>>
  }
  /** Part of a PodSpec. */
  readonly spec?: Readonly<Record<string, unknown>>
}

/** A namespace whose Topics may belong to the cluster, and how their names start. */
export interface TopicNamespace {
  readonly namespace: string
  /** No other namespace has it, nor one that starts with it. */
  readonly topicPrefix: string
  /** Whether the namespace may also have Users, with ACLs inside the prefix. */
  readonly users?: boolean
}

export interface ClusterStatus {
  readonly observedGeneration?: number
  readonly conditions?: readonly Condition[]
  /** Those that exist, ready or not. */
  readonly brokers?: number
  readonly readyBrokers?: number
  /** The label selector of the pods, as text: for the scale subresource. */
  readonly selector?: string
  /** Of Ottla, once all brokers run it. */
  readonly version?: string
  /** For people: `old -> new` while the brokers' versions differ. */
  readonly versionSummary?: string
  /** What applies while `spec.config` is invalid. */
  readonly lastValidConfig?: Readonly<Record<string, string>>
  /** With `spec.storage.maxSize`, by broker id: the size that a new volume of the broker is expanded to. */
  readonly volumeSizes?: Readonly<Record<string, string>>
  readonly volumeReplacement?: VolumeReplacement
  /** A broker has written to the bucket. Never cleared. */
  readonly tieredStorageInUse?: boolean
  /** Kafka's cluster id. */
  readonly clusterId?: string
  readonly listeners?: readonly { readonly name: string; readonly bootstrapServers: string }[]
  /** The kinds of which the Cluster may have routes. */
  readonly routeKinds?: readonly RouteKind[]
}

/** Of the stores' kinds it is none: only the operator reads it, on Kubernetes. */
export type Cluster = Resource<'Cluster', ClusterSpec, ClusterStatus>

/** The DNS name of a Service. Without a cluster domain it resolves only through a pod's search list. */
export function serviceHost({ name, namespace }: ObjectRef, clusterDomain?: string): string {
  return `${name}.${namespace}.svc${clusterDomain === undefined ? '' : `.${clusterDomain}`}`
}
