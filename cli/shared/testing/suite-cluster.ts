import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EmbeddedCluster } from '../../embedded/embedded-cluster.ts'
import type { ClusterOptions } from '../../embedded/types.ts'

/** Runs brokers for the tests of a suite. In the tests' own thread, their code need not be loaded again. */
export function suiteCluster(options: ClusterOptions = {}): () => EmbeddedCluster {
  let dataDir: string
  let cluster: EmbeddedCluster
  before(async () => {
    dataDir = await mkdtemp(join(tmpdir(), 'ottla-commands-'))
    cluster = await EmbeddedCluster.start(options, {
      dataDir,
      lostAcks: new Int32Array(1),
      failedRequests: new Int32Array(1),
    })
  })
  after(async () => {
    await cluster.close()
    await rm(dataDir, { recursive: true })
  })
  return () => cluster
}
