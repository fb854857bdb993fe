/** A SeaweedFS bucket in the network namespace of the local cluster's control plane, where pods reach it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { ClusterS3 } from '../../../crds/types/cluster-tiering.ts'
import { installSeaweedFs } from '../../../scripts/launchers/seaweedfs.ts'
import { makeRunFolder } from '../../lib/paths.ts'
import type { KubernetesCluster } from './cluster.ts'

/** As in `cluster.sh`. */
const CONTROL_PLANE = '198.18.0.1'

/** The server and its data last until `cleanup` is disposed. */
export async function startBucket(cluster: KubernetesCluster, cleanup: AsyncDisposableStack): Promise<ClusterS3> {
  // The cluster's network has no route to a package mirror.
  await installSeaweedFs()
  const directory = cleanup.adopt(makeRunFolder('bucket'), (path) => rmSync(path, { recursive: true }))
  const [command, ...args] = cluster.commandFor(process.execPath)
  const main = join(import.meta.dirname, 'bucket-main.ts')
  const env = { ...process.env, AWS_EC2_METADATA_DISABLED: 'true' }
  const child = spawn(command, [...args, main, directory, CONTROL_PLANE], { env, stdio: ['pipe', 'pipe', 'inherit'] })
  const exit = once(child, 'exit')
  cleanup.defer(async () => {
    child.stdin.end()
    await exit
  })
  for await (const line of createInterface(child.stdout)) return JSON.parse(line) as ClusterS3
  throw new Error('SeaweedFS did not start')
}
