/** Ottla as a user installs it, in namespaces of the test's own, with a pod of clients beside it. */
import { join } from 'node:path'
import type { Broker } from '../../../crds/types/broker.ts'
import type { Cluster } from '../../../crds/types/cluster.ts'
import { rootFolder } from '../../lib/paths.ts'
import { releasedCheckout, type Release } from '../../lib/released.ts'
import { ClientPod } from './clients.ts'
import { KubernetesCluster } from './cluster.ts'
import { clientsImage, ottlaImage, releasedImage } from './images.ts'
import { Objects, type Manifest } from './objects.ts'

const CHART = join(rootFolder, 'charts', 'ottla')
export const CLUSTER_NAME = 'ottla'
/** As the chart has it. */
const INSTALL_TIMEOUT_MS = 300_000

export interface WorldOptions {
  /** What the namespaces and the release are called, so that several worlds fit into one Kubernetes cluster. */
  readonly name: string
  readonly brokers?: number
  /** Fields of the Cluster's spec. */
  readonly spec?: Readonly<Record<string, unknown>>
  /** Applied in the Cluster's namespace before the chart is installed. */
  readonly manifests?: readonly Manifest[]
  /** Installs that release's chart and image; {@link upgradeTo} moves on to this checkout's chart. */
  readonly release?: Release
  /** A values file of the chart, under the test's own values. */
  readonly valuesFile?: string
}

/** A helm program, and flags for it. */
export type HelmCommand = readonly [program: string, ...flags: string[]]

export interface World {
  readonly kubernetes: KubernetesCluster
  /** In the namespace of the operator. */
  readonly system: Objects
  /** In the namespace of the Cluster. */
  readonly objects: Objects
  /** As pods reach the brokers. */
  readonly bootstrap: string
  readonly clients: ClientPod
  readonly image: string
  readonly clientsImage: string
  /** From `helm install` until the Cluster was ready. */
  readonly installMs: number
  /** `helm uninstall`: the namespaces stay, and the data. */
  uninstall(): Promise<void>
  /** After that, the same again; resolves with the time until the Cluster was ready. */
  install(helmCommand?: HelmCommand): Promise<number>
  /** Takes all of it away. */
  remove(): Promise<void>
  /** As {@link remove}, unless it is to be kept. */
  close(): Promise<void>
}

let shared: Promise<World> | undefined

/** The installation that the suites share. */
export function sharedWorld(): Promise<World> {
  shared ??= openWorld({ name: process.env['OTTLA_E2E_NAMESPACE'] ?? 'ottla-e2e' })
  return shared
}

export const mochaHooks = {
  async afterAll(): Promise<void> {
    const world = await shared
    // run.sh removes the local cluster as a whole, which is quicker.
    if (world?.kubernetes.isOwn === false) await world.close()
  },
}

/**
 * Installs the chart and waits until the Cluster is ready; what an earlier run left goes first. With OTTLA_E2E_KEEP the
 * installation is left, and the next run goes on with it.
 */
export async function openWorld(options: WorldOptions): Promise<World> {
  const { name, brokers = 3, spec, release, manifests = [] } = options
  const kubernetes = await KubernetesCluster.open()
  const chart = release ? join(await releasedCheckout(release.commit), 'charts', 'ottla') : CHART
  const [image, imageOfClients] = await Promise.all([
    release ? releasedImage(kubernetes, release) : ottlaImage(kubernetes),
    clientsImage(kubernetes),
  ])
  const system = new Objects(kubernetes, `${name}-system`)
  const objects = new Objects(kubernetes, name)
  const isKept = process.env['OTTLA_E2E_KEEP'] !== undefined
  const uninstall = (): Promise<void> => uninstallChart(kubernetes, name, system.namespace)
  const remove = (): Promise<void> => removeInstallation(kubernetes, name, [system.namespace, name])
  const close = async (): Promise<void> => {
    if (!isKept) await remove()
  }
  const bootstrap = `${CLUSTER_NAME}.${name}:9092`
  const template = { metadata: { labels: { 'ottla.dev/e2e': name } } }
  const values = {
    image: imageValues(image),
    watchNamespaces: [name],
    cluster: { name: CLUSTER_NAME, namespace: name, brokers, storage: { size: '1Gi' }, template, ...spec },
  }
  const install = async (helmCommand?: HelmCommand): Promise<number> => {
    const startedMs = performance.now()
    await helm({ kubernetes, system, objects }, 'install', values, chart, options.valuesFile, helmCommand)
    await objects.until<Cluster>('cluster.ottla.dev', CLUSTER_NAME, isTrue('Ready'), INSTALL_TIMEOUT_MS)
    return performance.now() - startedMs
  }
  const doers = { uninstall, install, remove, close }
  const parts = { kubernetes, system, objects, bootstrap, image, clientsImage: imageOfClients, ...doers }
  const hasCluster = async (): Promise<boolean> =>
    (await system.get('deployment', `${name}-operator`)) !== undefined &&
    (await objects.get('cluster.ottla.dev', CLUSTER_NAME)) !== undefined
  if (isKept && (await hasCluster())) {
    return { ...parts, clients: ClientPod.existing(kubernetes, objects, 'clients'), installMs: 0 }
  }
  await remove()
  await kubernetes.run('kubectl', ['create', 'namespace', name])
  if (manifests.length > 0) await objects.apply(...manifests)
  // Pods are refused before Kubernetes has made it.
  await objects.until('serviceaccount', 'default', () => true, INSTALL_TIMEOUT_MS)
  const clients = await ClientPod.start(kubernetes, objects, {
    name: 'clients',
    image: imageOfClients,
    // Failures of nodes spare the first.
    ...(kubernetes.isOwn && { nodeName: 'node-1' }),
  })
  return { ...parts, clients, installMs: await install() }
}

/** `helm install`, or `upgrade`, of the chart; waits for its hooks, and for nothing else. */
async function helm(
  { kubernetes, system, objects }: Pick<World, 'kubernetes' | 'system' | 'objects'>,
  command: 'install' | 'upgrade',
  values: Readonly<Record<string, unknown>>,
  chart = CHART,
  valuesFile?: string,
  [program, ...flags]: HelmCommand = ['helm'],
): Promise<void> {
  const more = command === 'install' ? ['--create-namespace'] : ['--reset-then-reuse-values']
  if (valuesFile !== undefined) more.push('--values', join(chart, valuesFile))
  const args = [command, objects.namespace, chart, '--namespace', system.namespace, ...more, '--values', '-']
  await kubernetes.run(program, [...args, ...flags], { input: JSON.stringify(values), timeoutMs: INSTALL_TIMEOUT_MS })
}

/** Upgrades the operator and the brokers to another image. */
export async function upgradeTo(world: World, image: string): Promise<void> {
  await helm(world, 'upgrade', { image: imageValues(image) })
}

/** Merges values into those of the release. */
export async function upgradeValues(world: World, values: Readonly<Record<string, unknown>>): Promise<void> {
  await helm(world, 'upgrade', values)
}

/** For {@link Objects.until}: whether a condition of the object is True, and of its present spec. */
export function isTrue(type: string) {
  return ({ metadata, status }: Pick<Cluster, 'metadata'> & { readonly status?: Cluster['status'] }): boolean => {
    const condition = status?.conditions?.find((each) => each.type === type)
    return condition?.status === 'True' && status?.observedGeneration === metadata.generation
  }
}

/** The Broker object of a broker. */
export async function brokerObject({ objects }: World, brokerId: number): Promise<Broker> {
  const broker = await objects.get<Broker>('broker.ottla.dev', `broker-${brokerId}`)
  if (broker === undefined) throw new Error(`there is no Broker ${brokerId}`)
  return broker
}

function imageValues(reference: string): { repository: string; tag: string } {
  const colon = reference.lastIndexOf(':')
  return { repository: reference.slice(0, colon), tag: reference.slice(colon + 1) }
}

async function uninstallChart(kubernetes: KubernetesCluster, release: string, namespace: string): Promise<void> {
  const args = ['uninstall', release, '--namespace', namespace, '--ignore-not-found', '--wait']
  await kubernetes.run('helm', args, { timeoutMs: INSTALL_TIMEOUT_MS })
}

/** Takes away a release of the chart, if it is there, and its namespaces; the first is that of the operator. */
export async function removeInstallation(
  kubernetes: KubernetesCluster,
  release: string,
  namespaces: readonly [system: string, ...others: string[]],
): Promise<void> {
  await uninstallChart(kubernetes, release, namespaces[0])
  await removeNamespaces(kubernetes, namespaces)
}

/** Pods first: a namespace that still has some is looked at again only after their longest time to stop. */
async function removeNamespaces(kubernetes: KubernetesCluster, names: readonly string[]): Promise<void> {
  const removePods = (name: string): Promise<string> =>
    kubernetes.run('kubectl', ['delete', 'pods', '--all', '--namespace', name, '--grace-period', '1'], {
      timeoutMs: INSTALL_TIMEOUT_MS,
    })
  await Promise.all(names.map(removePods))
  await kubernetes.run('kubectl', ['delete', 'namespace', ...names, '--ignore-not-found'], {
    timeoutMs: INSTALL_TIMEOUT_MS,
  })
  await kubernetes.reclaimVolumes()
}
