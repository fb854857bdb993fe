/** Finalizes feature levels. Runs in the queue that acknowledges brokers, so that none is acknowledged between its read and its write. */
import { clusterStateRef } from '../../../crds/types/cluster-state.ts'
import { featuresToFinalize } from '../../planner/features.ts'
import type { BrokerControllerOptions } from './broker-controller.ts'
import { outcomeOf } from '../slice-edits.ts'
import type { Outcome } from '../work-queue.ts'

export async function finalizeFeatures(
  { store, config, logger }: BrokerControllerOptions,
  hasMirror: boolean,
): Promise<Outcome> {
  const ref = clusterStateRef(store.namespace)
  try {
    const state = await store.get('ClusterState', ref)
    if (state === undefined) return 'done'
    const features = featuresToFinalize(
      state,
      await store.list('Broker'),
      config.current.get('ottla.features.finalize'),
      hasMirror,
    )
    if (features === undefined) return 'done'
    await store.patch('ClusterState', ref, [
      { op: 'test', path: '/metadata/resourceVersion', value: state.metadata.resourceVersion },
      { op: 'add', path: '/spec/features', value: features },
    ])
    logger.info({ features }, 'finalized features; releases without them are refused from now on')
    return 'done'
  } catch (error) {
    return outcomeOf(error)
  }
}
