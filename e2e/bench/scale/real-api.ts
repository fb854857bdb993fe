/** The kube-apiserver and etcd that api-server.sh has started, with the project's CRDs. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

import { parse } from 'yaml'

import { forEachConcurrently } from '../../../common/for-each-concurrently.ts'
import { silentLogger } from '../../../common/logger.ts'
import { waitFor } from '../../../common/testing/wait.ts'
import { timelineOf } from '../../../crds/rules/recovery.ts'
import { clusterStateRef } from '../../../crds/types/cluster-state.ts'
import { refOf, type Condition } from '../../../crds/types/resource.ts'
import { createApiClient, type ApiClient } from '../../../store/kubernetes/api-client.ts'
import type { Connection } from '../../../store/kubernetes/connection.ts'
import { createKubernetesStore, type KubernetesStore } from '../../../store/kubernetes/kubernetes-store.ts'
import { StoreTransport } from '../../../store/kubernetes/store-transport.ts'
import type { Transport } from '../../../store/kubernetes/transport.ts'
import { rootFolder } from '../../lib/paths.ts'
import { cpuSecondsOf } from '../machine.ts'
import { NAMESPACE, type Api, type ApiObject, type Usage } from './api.ts'

const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const LOADED_AT_ONCE = 8
const TIMEOUT_MS = 60_000

export class RealApi implements Api {
  readonly connection: Connection
  readonly transport: Transport
  readonly #client: ApiClient
  readonly #store: KubernetesStore
  readonly #pids: readonly number[]
  #cpuSeconds = 0

  constructor({ API_SERVER: server = '', API_TOKEN = '', API_CA = '', API_PIDS = '' }: NodeJS.ProcessEnv) {
    const credentials = { headers: { authorization: `Bearer ${API_TOKEN}` }, tls: { ca: readFileSync(API_CA) } }
    const connection = {
      server,
      namespace: NAMESPACE,
      credentials: () => Promise.resolve(credentials),
      forget: () => undefined,
    }
    this.connection = connection
    this.transport = new StoreTransport(connection)
    const limits = { requestsPerSecond: 10_000, readTimeoutMs: TIMEOUT_MS, writeTimeoutMs: TIMEOUT_MS }
    this.#client = createApiClient({ connection, fieldManager: 'ottla-operator', ...limits })
    this.#store = createKubernetesStore({ client: this.#client, namespace: NAMESPACE, logger: silentLogger })
    this.#pids = API_PIDS.split(' ').map(Number)
  }

  /**
   * Creates each resource whole, which takes a fraction of the writes of placing the partitions again. Not directly in etcd: a
   * resource without `managedFields` is cheaper to patch.
   */
  async load(objects: AsyncIterable<ApiObject>): Promise<void> {
    await this.#install()
    const all: ApiObject[] = []
    for await (const object of objects) all.push(object)
    for (const object of all) if (object.kind === 'ClusterState') await this.#create(object)
    const state = await this.#store.get('ClusterState', clusterStateRef(NAMESPACE))
    if (state === undefined) throw new Error('the saved resources have no ClusterState')
    await forEachConcurrently(all, LOADED_AT_ONCE, async (object) => {
      if (object.kind === 'Topic' && object.status?.placed !== undefined) {
        const placed = { ...object.status.placed, timeline: timelineOf(state) }
        await this.#create({ ...object, status: { ...object.status, placed } })
      } else if (object.kind !== 'ClusterState') await this.#create(object)
    })
  }

  observe(listener: (object: ApiObject) => void): void {
    for (const kind of ['Broker', 'Topic', 'PartitionSlice'] as const) {
      this.#store.watch(kind, (event) => {
        for (const object of event.type === 'sync' ? event.items : [event.object]) listener(object)
      })
    }
  }

  asOperator(work: () => void): void {
    work()
  }

  takeUsage(): Usage {
    const before = this.#cpuSeconds
    this.#cpuSeconds = cpuSecondsOf(this.#pids)
    return { apiCpuMs: (this.#cpuSeconds - before) * 1000 }
  }

  [Symbol.dispose](): void {
    this.#store.close()
    this.#client.close()
    this.transport.dropConnections()
  }

  async #install(): Promise<void> {
    const client = this.#client
    await client.request({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name: NAMESPACE } } })
    for (const file of globSync(join(rootFolder, 'crds', '*.yaml'))) {
      await client.request({ method: 'POST', path: DEFINITIONS, body: parse(readFileSync(file, 'utf8')) })
    }
    await waitFor(
      'the CRDs to be established',
      TIMEOUT_MS,
      async () => {
        const { items } = (await client.request({ method: 'GET', path: DEFINITIONS })) as {
          items: { status: { conditions: Condition[] | null } }[]
        }
        const isEstablished = ({ type, status }: Condition): boolean => type === 'Established' && status === 'True'
        return items.every(({ status }) => status.conditions?.some(isEstablished) === true) ? true : undefined
      },
      1000,
    )
  }

  async #create(object: ApiObject): Promise<void> {
    const {
      kind,
      metadata: { finalizers = [] },
      spec,
      status,
    } = object
    const ref = refOf(object)
    await this.#store.create({ kind, metadata: { ...ref, finalizers }, spec })
    if (status === undefined) return
    await this.#store.patch(kind, ref, [{ op: 'add', path: '/status', value: status }], { subresource: 'status' })
  }
}
