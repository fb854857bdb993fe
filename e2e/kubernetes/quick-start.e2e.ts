/** The quick start of the README: its commands, word for word, where a registry has the images that they name. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { rootFolder } from '../lib/paths.ts'
import { KubernetesCluster } from './lib/cluster.ts'
import { clientsImage } from './lib/images.ts'
import { commandsOf, loadDefaultImage } from './lib/manual.ts'
import { removeInstallation } from './lib/world.ts'

const removeAll = (cluster: KubernetesCluster): Promise<void> =>
  removeInstallation(cluster, 'ottla', ['ottla-system', 'kafka'])

describe('the quick start of the README', () => {
  let cluster: KubernetesCluster
  const [install, produce] = commandsOf('README.md', 'On Kubernetes')

  before(async function () {
    cluster = await KubernetesCluster.open()
    // Another cluster has no such images, and may have an installation of this name.
    if (!cluster.isOwn) this.skip()
    const client = / --image=(\S+)/.exec(produce ?? '')?.[1]
    await loadDefaultImage(cluster)
    await cluster.tagImage(await clientsImage(cluster), `docker.io/${client}`)
    await removeAll(cluster)
  })
  after(async () => {
    if (cluster.isOwn) await removeAll(cluster)
  })

  it('makes a cluster and a topic, and writes a record', async () => {
    assert.ok(install !== undefined && produce !== undefined)
    await cluster.run('bash', ['-ec', install], { cwd: rootFolder, timeoutMs: 300_000 })
    await cluster.run('bash', ['-ec', produce], { timeoutMs: 120_000 })
    const consume = produce
      .replace('run client', 'run reader')
      .replace('producer.sh', 'consumer.sh')
      .replace('<<< hello', '--from-beginning --max-messages 1')
    assert.match(await cluster.run('bash', ['-ec', consume], { timeoutMs: 120_000 }), /^hello$/m)
  })

  it('is followed by an upgrade that can be taken back', async () => {
    const release = ['ottla', '--namespace', 'ottla-system']
    const upgrade = ['upgrade', ...release, join(rootFolder, 'charts/ottla'), '--reset-then-reuse-values']
    await cluster.run('helm', upgrade, { timeoutMs: 300_000 })
    await cluster.run('helm', ['rollback', ...release], { timeoutMs: 300_000 })
  })
})
