/**
 * Runs a reconciler for each ConnectCluster and Connector. Nothing else in the operator waits for it, so without these CRDs
 * its two watches only retry.
 */
import type { ConnectCluster, Connector } from '../../../crds/types/connect.ts'
import type { ObjectRef } from '../../../crds/types/resource.ts'
import type { ApiKind } from '../../../store/kubernetes/api-client.ts'
import { watchObjects, type ObjectEvent } from '../../../store/kubernetes/watch-objects.ts'
import type { Watch } from '../../../store/resource-store.ts'
import { clusterNamespaceOf } from '../../resources/connect/names.ts'
import { NotReadyError } from '../../resources/connect/not-ready-error.ts'
import { canonicalText } from '../../resources/hash.ts'
import { ClusterReconciler, type ConnectOptions } from './cluster-reconciler.ts'
import { ConnectorReconciler } from './connector-reconciler.ts'
import { CONNECT_CLUSTER, CONNECTOR } from './kinds.ts'
import type { Workers } from './workers.ts'

interface Reconciler<T> {
  object: T
  wake(): void
  close(): Promise<void>
}

export class ConnectController {
  readonly #options: ConnectOptions
  readonly #clusters = new Map<string, ClusterReconciler>()
  readonly #connectors = new Map<string, ConnectorReconciler>()
  readonly #watches: Watch[] = []
  /** Kind and namespace of the watches that have not listed yet. Until then, a missing object proves nothing. */
  readonly #unsynced = new Set<string>()
  #closing: Promise<unknown> = Promise.resolve()

  constructor(options: ConnectOptions) {
    this.#options = options
  }

  start(): void {
    this.#watch(CONNECT_CLUSTER, (connect, isGone) => {
      this.#track(
        this.#clusters,
        connect,
        isGone,
        () =>
          new ClusterReconciler(this.#options, connect, {
            connectorNames: () => this.#connectorNames(connect),
            others: () => this.#others(connect),
          }),
      )
    })
    this.#watch(CONNECTOR, (connector, isGone) => {
      this.#track(
        this.#connectors,
        connector,
        isGone,
        () => new ConnectorReconciler(this.#options, connector, () => this.#workersOf(connector)),
      )
      if (isGone) this.#clusters.get(clusterKeyOf(connector))?.wake()
    })
  }

  connectors(): Connector[] {
    return [...this.#connectors.values()].map(({ object }) => object)
  }

  async close(): Promise<void> {
    for (const watch of this.#watches) watch.close()
    await Promise.all([
      this.#closing,
      ...[...this.#clusters.values(), ...this.#connectors.values()].map((each) => each.close()),
    ])
  }

  #watch<T extends ConnectCluster | Connector>(kind: ApiKind<T>, onChange: (object: T, isGone: boolean) => void): void {
    const { api, namespaces, logger, random } = this.#options
    for (const namespace of namespaces ?? [undefined]) {
      const scope = `${kind.kind}/${namespace ?? ''}`
      this.#unsynced.add(scope)
      const listener = (event: ObjectEvent<T>): void => {
        for (const object of event.type === 'sync' ? event.items : [event.object]) {
          onChange(object, event.type === 'delete' || object.metadata.deletionTimestamp !== undefined)
        }
        this.#unsynced.delete(scope)
      }
      this.#watches.push(
        watchObjects(api, kind, listener, { selection: namespace === undefined ? {} : { namespace }, logger, random }),
      )
    }
  }

  #track<T extends ConnectCluster | Connector>(
    reconcilers: Map<string, Reconciler<T>>,
    object: T,
    isGone: boolean,
    create: () => Reconciler<T>,
  ): void {
    const key = keyOf(object.metadata)
    const known = reconcilers.get(key)
    if (isGone) {
      reconcilers.delete(key)
      this.#closing = Promise.all([this.#closing, known?.close()]).then(() => undefined)
    } else if (known === undefined) {
      reconcilers.set(key, create())
    } else {
      const inputOf = ({ metadata }: T): string => canonicalText([metadata.generation, metadata.annotations])
      const hasChanged = inputOf(object) !== inputOf(known.object)
      known.object = object
      if (hasChanged) known.wake()
    }
  }

  #isSynced({ kind }: ApiKind<unknown>, namespace: string): boolean {
    return !this.#unsynced.has(`${kind}/`) && !this.#unsynced.has(`${kind}/${namespace}`)
  }

  #connectorNames({ metadata }: ConnectCluster): string[] | undefined {
    if (!this.#isSynced(CONNECTOR, metadata.namespace)) return undefined
    return this.connectors()
      .filter((each) => clusterKeyOf(each) === keyOf(metadata))
      .map((each) => each.metadata.name)
  }

  #others(connect: ConnectCluster): ConnectCluster[] | undefined {
    const home = clusterNamespaceOf(connect)
    if (!this.#isSynced(CONNECT_CLUSTER, home)) return undefined
    return [...this.#clusters.values()]
      .map(({ object }) => object)
      .filter((each) => clusterNamespaceOf(each) === home && keyOf(each.metadata) !== keyOf(connect.metadata))
  }

  #workersOf(connector: Connector): Workers | undefined {
    const {
      metadata: { namespace },
      spec,
    } = connector
    const cluster = this.#clusters.get(clusterKeyOf(connector))
    if (cluster === undefined && this.#isSynced(CONNECT_CLUSTER, namespace)) {
      throw new NotReadyError('NoConnectCluster', `There is no ConnectCluster ${spec.connectCluster} in ${namespace}.`)
    }
    return cluster?.workers()
  }
}

function keyOf({ namespace, name }: ObjectRef): string {
  return `${namespace}/${name}`
}

function clusterKeyOf({ metadata: { namespace }, spec }: Connector): string {
  return keyOf({ namespace, name: spec.connectCluster })
}
