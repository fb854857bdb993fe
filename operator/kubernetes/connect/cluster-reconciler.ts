/** Reconciles one ConnectCluster. While its spec is refused, the running workers and their Connectors are unaffected. */
import { randomBytes } from 'node:crypto'
import type { ConnectCluster } from '../../../crds/types/connect.ts'
import { watchObjects } from '../../../store/kubernetes/watch-objects.ts'
import type { Watch } from '../../../store/resource-store.ts'
import { withCondition } from '../../controllers/conditions.ts'
import { MANAGED_KEY } from '../../resources/connect/connector-config.ts'
import { identityOf, requireUnshared } from '../../resources/connect/identity.ts'
import {
  clusterNamespaceOf,
  configSecretRef,
  ownedMetadata,
  valuesSecretRef,
  workerSelector,
  workersRef,
} from '../../resources/connect/names.ts'
import { NotReadyError } from '../../resources/connect/not-ready-error.ts'
import { ACCESS_FILE, workerFiles, type WorkerAccess } from '../../resources/connect/worker-config.ts'
import {
  workerDeployment,
  workerDisruptionBudget,
  workerNetworkPolicy,
} from '../../resources/connect/worker-objects.ts'
import type { Installation } from '../../resources/installation.ts'
import { selectorText } from '../../resources/names.ts'
import { secretObject } from '../../resources/security/objects.ts'
import { isPodReady, POD, type Pod } from '../api.ts'
import { applyObject } from '../object-applier.ts'
import { readSecret } from '../security/secrets.ts'
import type { UnclaimedTopicsOptions } from '../topics/unclaimed-topics.ts'
import { removeUnusedValues } from './connector-secrets.ts'
import { ensureClient, ensureTopics, requireAdoptedTopics } from './kafka-access.ts'
import { CONNECT_CLUSTER, DEPLOYMENT } from './kinds.ts'
import { PollLoop } from './poll-loop.ts'
import { RestError, type Fetch } from './rest-client.ts'
import { rolloutVerdict } from './rollout.ts'
import { verdictOf, writeStatus, type Verdict } from './status.ts'
import { anyClient, noWorkers, type Workers } from './workers.ts'

export interface ConnectOptions extends UnclaimedTopicsOptions {
  readonly installation?: Installation
  readonly fetch: Fetch
}

/** Each returns undefined until those resources are listed. */
interface Related {
  readonly connectorNames: () => readonly string[] | undefined
  /** The other ConnectClusters of the same Cluster. */
  readonly others: () => readonly ConnectCluster[] | undefined
}

const RESYNC_MS = 30_000
const WAITING_MS = 2000

export class ClusterReconciler {
  object: ConnectCluster
  readonly #options: ConnectOptions
  readonly #related: Related
  readonly #loop: PollLoop
  readonly #podWatch: Watch
  /** Undefined until they are listed. */
  #pods: Map<string, Pod> | undefined
  #access: WorkerAccess | undefined
  #hasReconciled = false

  constructor(options: ConnectOptions, object: ConnectCluster, related: Related) {
    const { api, logger, random } = options
    this.object = object
    this.#options = options
    this.#related = related
    this.#loop = new PollLoop({ ...options, name: 'connectclusters' }, (signal) => this.#reconcile(signal))
    const selection = { namespace: object.metadata.namespace, labelSelector: selectorText(workerSelector(object)) }
    this.#podWatch = watchObjects(
      api,
      POD,
      (event) => {
        this.#pods ??= new Map()
        for (const pod of event.type === 'sync' ? event.items : [event.object]) {
          const { name, deletionTimestamp } = pod.metadata
          if (event.type === 'delete' || deletionTimestamp !== undefined || pod.status?.phase === 'Failed')
            this.#pods.delete(name)
          else this.#pods.set(name, pod)
        }
        this.wake()
      },
      { selection, logger, random },
    )
  }

  /** Undefined: not known yet. Errors: NotReadyError. */
  workers(): Workers | undefined {
    if (this.#access === undefined && this.#hasReconciled) throw noWorkers(this.object.metadata.name)
    if (this.#access === undefined || this.#pods === undefined) return undefined
    return {
      connect: this.object,
      access: this.#access,
      pods: [...this.#pods.values()].filter(isPodReady),
      fetch: this.#options.fetch,
    }
  }

  wake(): void {
    this.#loop.wake()
  }

  async close(): Promise<void> {
    this.#podWatch.close()
    await this.#loop.close()
  }

  async #reconcile(signal: AbortSignal): Promise<number> {
    const { api, clock } = this.#options
    if (this.#pods === undefined) return WAITING_MS
    const connect = this.object
    const pods = [...this.#pods.values()]
    const verdict = await this.#apply(connect, pods).catch(verdictOf)
    if (verdict === undefined) return WAITING_MS
    this.#hasReconciled = true
    const observedGeneration = connect.metadata.generation
    await writeStatus(api, CONNECT_CLUSTER, connect, {
      ...connect.status,
      ...(this.#access !== undefined && { groupId: this.#access.groupId }),
      observedGeneration,
      workers: pods.length,
      readyWorkers: pods.filter(isPodReady).length,
      selector: selectorText(workerSelector(connect)),
      conditions: withCondition(connect.status?.conditions, { type: 'Ready', ...verdict, observedGeneration }, clock),
    })
    const isClean = await this.#removeDeletedConnectors(signal)
    return verdict.status === 'True' && isClean ? RESYNC_MS : WAITING_MS
  }

  async #apply(connect: ConnectCluster, pods: readonly Pod[]): Promise<Verdict | undefined> {
    const { api, clusterOf, installation } = this.#options
    this.#access ??= await this.#readAccess(connect)
    const namespace = clusterNamespaceOf(connect)
    const cluster = clusterOf(namespace)
    if (cluster === 'unknown') return undefined
    if (cluster === undefined)
      throw new NotReadyError(
        'NoCluster',
        `The operator manages no Cluster in ${namespace}. Check spec.clusterNamespace.`,
      )
    const identity = identityOf(connect, cluster, this.#access?.groupId)
    const { groupId } = identity
    // Workers that have started keep their names.
    if (this.#access === undefined) {
      const others = this.#related.others()
      if (others === undefined) return undefined
      requireUnshared(connect, identity, others, cluster)
    }
    await requireAdoptedTopics(api, connect, cluster)
    const [client] = await Promise.all([
      ensureClient(api, connect, cluster, identity),
      ensureTopics(api, connect, cluster, identity),
    ])
    const access = { groupId, client, restPassword: this.#access?.restPassword ?? randomBytes(24).toString('hex') }
    const files = workerFiles(connect, access)
    await applyObject(api, connect, secretObject(ownedMetadata(connect, valuesSecretRef(connect)), {}))
    await applyObject(api, connect, secretObject(ownedMetadata(connect, configSecretRef(connect)), files))
    this.#access = access
    await applyObject(api, connect, workerNetworkPolicy(connect, installation))
    await applyObject(api, connect, workerDisruptionBudget(connect))
    await applyObject(api, connect, workerDeployment(connect, files, installation))
    return rolloutVerdict(connect.spec.workers, await api.get(DEPLOYMENT, workersRef(connect)), pods)
  }

  async #readAccess(connect: ConnectCluster): Promise<WorkerAccess | undefined> {
    const ref = configSecretRef(connect)
    const text = (await readSecret(this.#options.api, ref))?.files[ACCESS_FILE]
    try {
      return text === undefined ? undefined : (JSON.parse(text) as WorkerAccess)
    } catch {
      throw new NotReadyError(
        'SecretInvalid',
        `Secret ${ref.name} is damaged. Delete it, and the operator recreates it.`,
      )
    }
  }

  /** Instead of a finalizer, which would block a deletion while no worker runs. Returns false if it should be retried soon. */
  async #removeDeletedConnectors(signal: AbortSignal): Promise<boolean> {
    const { api, random, logger } = this.#options
    const workers = this.#access && this.workers()
    if (workers === undefined || workers.pods.length === 0) return true
    const rest = anyClient(workers, random, signal)
    try {
      for (const name of await rest.names()) {
        if (this.#related.connectorNames()?.includes(name) !== false) continue
        const isAdopted = workers.connect.spec.adopt?.configTopic !== undefined
        if (!isAdopted || (await rest.info(name))?.config[MANAGED_KEY] !== undefined) await rest.delete(name)
      }
    } catch (error) {
      if (!(error instanceof RestError)) throw error
      logger.warn(
        { ...workersRef(this.object), status: error.status },
        'could not check for deleted connectors; retrying',
      )
      return false
    }
    await removeUnusedValues(api, workers.connect, this.#related.connectorNames)
    return true
  }
}
