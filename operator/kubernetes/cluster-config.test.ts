import assert from 'node:assert/strict'
import { ManualTime } from '../../common/testing/manual-time.ts'
import type { ClusterStatus } from '../../crds/cluster.ts'
import { testCluster } from '../resources/testing/test-cluster.ts'
import { lastValidConfig } from './cluster-config.ts'
import { clusterStatus, type ClusterFindings } from './cluster-status.ts'

describe("a Cluster's last valid config", () => {
  it('outlasts invalid changes', () => {
    let status: ClusterStatus = {}
    for (const [config, expected] of [
      [{ 'min.insync.replicas': '3' }, '3'],
      [{ 'min.insync.replica': '3' }, '3'],
      [{ 'min.insync.replicas': 'two' }, '3'],
      [{ 'min.insync.replicas': '2' }, '2'],
    ] as const) {
      const cluster = { ...testCluster({ config }), status }
      assert.deepEqual(lastValidConfig(cluster), { 'min.insync.replicas': expected })
      status = clusterStatus(cluster, {} as ClusterFindings, new ManualTime())
    }
  })
})
