/** One mutation for each step of rule R7, with the drill that has to find it. */
import type { Mutation } from './mutation.ts'

export const WATCH_MUTATIONS: readonly Mutation[] = [
  {
    name: 'R7: entries are taken from the cache after the Brokers were read',
    file: 'operator/controllers/settlement-controller.ts',
    find: '#unsettled(cached,',
    replace: '#unsettled([...slices.view.slices()],',
    scenario: 'watch/lateBrokers',
    invariant: 'no entry gets the epoch of a former incarnation',
  },
  {
    name: 'R7: a slice that refused a patch is not read again',
    file: 'operator/controllers/slice-cache.ts',
    find: 'await this.#get(refused)',
    replace: '[]',
    scenario: 'watch/staleEntries',
    invariant: 'a failover ends in time',
  },
  {
    name: 'R7: a broker is acknowledged from the cache',
    file: 'operator/controllers/brokers/broker-controller.ts',
    find: 'await this.#options.slices.read()',
    replace: 'this.#options.slices.view.copy()',
    scenario: 'watch/unseenLostDisk',
    invariant: 'an acknowledgement covers every entry',
  },
  {
    name: 'R7: entries are created from the cache',
    file: 'operator/controllers/topics/topic-controller.ts',
    find: 'await slices.read()',
    replace: 'slices.view.copy()',
    scenario: 'watch/unseenRetainedTopic',
    invariant: 'retained entries are adopted',
  },
  {
    name: 'R7: a broker is reported as drained from the cache',
    file: 'operator/controllers/moves/move-pass.ts',
    find: 'isConsistent: true',
    replace: 'isConsistent: false',
    scenario: 'watch/unseenDrain',
    invariant: 'a drained broker has no replicas',
  },
  {
    name: 'R7: the cache is never checked against the store',
    file: 'operator/controllers/controller-manager.ts',
    find: 'await this.#slices.read()',
    replace: '',
    scenario: 'watch/unseenFailover',
    invariant: 'a dead broker leaves the ISRs',
  },
  {
    name: 'R7: a consistent read misses the slices that the cache lacks',
    file: 'operator/controllers/slice-cache.ts',
    find: 'namesIn(view, listed).filter(',
    replace: 'namesIn(view, new Map()).filter(',
    scenario: 'watch/unseenLostDisk',
    invariant: 'an acknowledgement covers every entry',
  },
]
