/** The Kafka Connect resources. Only the operator reads them, and only on Kubernetes. */
import type { ContainerResources, PodTemplate } from './cluster.ts'
import type { Condition, Resource } from './resource.ts'
import type { AclRule } from './user.ts'

/** Has either `image` or `volume`. */
export interface ConnectPlugin {
  readonly name: string
  readonly image?: string
  readonly volume?: Readonly<Record<string, unknown>>
  readonly path?: string
}

/** What identifies a Kafka Connect cluster, and holds its state. */
export interface ConnectIdentity {
  readonly groupId: string
  readonly configTopic: string
  readonly offsetTopic: string
  readonly statusTopic: string
}

export interface ConnectClusterSpec {
  readonly clusterNamespace?: string
  readonly adopt?: Partial<ConnectIdentity>
  readonly image: string
  readonly workers: number
  readonly plugins?: readonly ConnectPlugin[]
  readonly config?: Readonly<Record<string, string>>
  readonly acls?: readonly AclRule[]
  readonly logLevel?: 'ERROR' | 'WARN' | 'INFO' | 'DEBUG'
  readonly resources?: ContainerResources
  readonly template?: PodTemplate
}

export interface ConnectClusterStatus {
  readonly observedGeneration?: number
  readonly conditions?: readonly Condition[]
  readonly workers?: number
  readonly readyWorkers?: number
  readonly selector?: string
  readonly groupId?: string
}

export type ConnectCluster = Resource<'ConnectCluster', ConnectClusterSpec, ConnectClusterStatus>

export type ConnectorState = 'running' | 'paused' | 'stopped'

export interface SecretKeyRef {
  readonly name: string
  readonly key: string
}

export interface ConnectorSpec {
  readonly connectCluster: string
  readonly class: string
  readonly tasksMax: number
  readonly state: ConnectorState
  readonly config?: Readonly<Record<string, string>>
  readonly secretConfig?: Readonly<Record<string, SecretKeyRef>>
  readonly clientConfigPrefixes?: readonly string[]
  readonly autoRestart?: boolean
}

export interface TaskStatus {
  readonly id: number
  readonly state: string
  readonly worker: string
  readonly cause?: string
}

export interface ConnectorRestarts {
  readonly count: number
  readonly lastTime: string
}

export interface ConnectorStatus {
  readonly observedGeneration?: number
  readonly conditions?: readonly Condition[]
  readonly state?: string
  readonly runningTasks?: number
  readonly tasks?: readonly TaskStatus[]
  readonly restarts?: ConnectorRestarts
}

export type Connector = Resource<'Connector', ConnectorSpec, ConnectorStatus>

/** A Secret needs this label before a Connector may refer to it. */
export const CONNECTOR_SECRET_LABEL = 'ottla.dev/connector-secret'
/** On a stopped Connector, with the value `true`. The operator removes it. */
export const RESET_OFFSETS_ANNOTATION = 'ottla.dev/reset-offsets'
export const MAX_TASKS = 500
