/** `helm upgrade` from each release's chart and image to this checkout's, under producers and consumers that verify every record. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { waitFor } from '../../common/testing/wait.ts'
import { VERSION } from '../../common/version.ts'
import { BROKER_PODS, untilRolled } from '../kubernetes/lib/changes.ts'
import { KubernetesCluster } from '../kubernetes/lib/cluster.ts'
import { Drill } from '../kubernetes/lib/drill.ts'
import { ottlaImage } from '../kubernetes/lib/images.ts'
import type { Objects, Pod } from '../kubernetes/lib/objects.ts'
import { openWorld, upgradeTo, type World } from '../kubernetes/lib/world.ts'
import { rootFolder } from '../lib/paths.ts'
import { RELEASES, type Release } from '../lib/released.ts'
import { BROKER_CONFIG, eventuallyEqual, type Clients } from './fixture.ts'
import { StoredState } from './fixtures.ts'
import { transactionVersion } from './fixtures/transactions.ts'

for (const release of RELEASES) describe(`helm upgrade from ${release.version}`, () => defineTests(release))

function defineTests(release: Release): void {
  const state = new StoredState()
  const cleanup = new AsyncDisposableStack()
  let world: World
  let clients: Clients
  const shownVersions: string[] = []

  const connect = (): Clients => ({
    java: cleanup.adopt(world.clients.startWorker(world.bootstrap), (java) => java.close()),
    tool: (name, ...args) => world.clients.run(name, ['--bootstrap-server', world.bootstrap, ...args]),
  })

  before('write with the released version', async () => {
    await removeDefinitions()
    world = await openWorld({ name: 'ottla-upgrade', release, spec: { config: BROKER_CONFIG } })
    cleanup.defer(removeDefinitions)
    cleanup.defer(() => world.remove())
    clients = connect()
    await state.write(clients)
    assert.equal(await transactionVersion(clients), release.transactionVersion)
  })
  after(() => cleanup.disposeAsync())

  it('rolls the operator and the brokers, has transactions on, and loses no acknowledged record', async () => {
    const image = await ottlaImage(world.kubernetes)
    const drill = await Drill.begin(world, 'during-upgrade')
    cleanup.defer(() => drill.end())
    await drill.incident({ name: `helm upgrade from ${release.version}` }, async () => {
      await untilRolled(world, async () => {
        await upgradeTo(world, image)
        await waitFor(
          'the new version in kubectl get',
          600_000,
          async () => {
            shownVersions.push(await versionColumn(world))
            return shownVersions.at(-1) === VERSION || undefined
          },
          500,
        )
      })
      await eventuallyEqual(() => transactionVersion(clients), 2)
    })
    await drill.end()
    assert.deepEqual(await imagesOf(world.objects, BROKER_PODS), [image, image, image])
    assert.deepEqual(new Set(await imagesOf(world.system, 'app.kubernetes.io/component=operator')), new Set([image]))
  })

  it('shows the rollout in the VERSION column', () => {
    const changes = shownVersions.filter((shown, index) => shown !== shownVersions[index - 1])
    assert.deepEqual(changes.slice(-2), [`${release.reportedVersion} -> ${VERSION}`, VERSION])
    // It is empty from the update of the CRDs until the new operator leads.
    for (const shown of changes.slice(0, -2)) assert.ok(['', release.reportedVersion].includes(shown), changes.join())
  })

  describe('afterwards', () => {
    // A new client, because the first one has cached the addresses of the old pods.
    before(() => {
      clients = connect()
    })
    state.defineTests(() => clients)
  })

  if (release !== RELEASES.at(-1)) return
  describe('after helm rollback', () => {
    before(async () => {
      const args = ['rollback', world.objects.namespace, '--namespace', world.system.namespace]
      await untilRolled(world, () => world.kubernetes.run('helm', args, { timeoutMs: 300_000 }))
      assert.deepEqual(await imagesOf(world.objects, BROKER_PODS), [world.image, world.image, world.image])
      clients = connect()
    })
    state.defineTests(() => clients)
  })
}

/** Helm leaves CRDs behind, and each release must start with its own. A cluster of the user's keeps them. */
async function removeDefinitions(): Promise<void> {
  const kubernetes = await KubernetesCluster.open()
  if (kubernetes.isOwn)
    await kubernetes.run('kubectl', ['delete', '--ignore-not-found', '-f', join(rootFolder, 'crds')])
}

async function versionColumn({ objects }: World): Promise<string> {
  const [header = '', row = ''] = (await objects.kubectl(['get', 'cluster.ottla.dev'])).split('\n')
  return row.slice(header.indexOf('VERSION'), header.indexOf('PROGRESSING')).trim()
}

async function imagesOf(objects: Objects, selector: string): Promise<(string | undefined)[]> {
  return (await objects.list<Pod>('pod', selector)).map(({ spec }) => spec.containers?.[0]?.image)
}
