/** One mutation for each step of rule R7, with the drill that has to find it. */

const CONTROLLERS = 'operator/controllers'
const RUNS = { brokers: 4, seeds: 3 }

export const WATCH_MUTATIONS = [
  {
    name: 'R7: entries are taken from the cache after the Brokers were read',
    file: `${CONTROLLERS}/settlement-controller.ts`,
    find: '#unsettled(cached,',
    replace: '#unsettled([...slices.view.slices()],',
    watch: 'lateBrokers',
    ...RUNS,
  },
  {
    name: 'R7: a slice that refused a patch is not read again',
    file: `${CONTROLLERS}/slice-cache.ts`,
    find: 'await this.#get(refused)',
    replace: '[]',
    watch: 'staleEntries',
    ...RUNS,
  },
  {
    name: 'R7: a broker is acknowledged from the cache',
    file: `${CONTROLLERS}/brokers/broker-controller.ts`,
    find: 'await this.#options.slices.read()',
    replace: 'this.#options.slices.view.copy()',
    watch: 'unseenLostDisk',
    ...RUNS,
  },
  {
    name: 'R7: entries are created from the cache',
    file: `${CONTROLLERS}/topics/topic-controller.ts`,
    find: 'await slices.read()',
    replace: 'slices.view.copy()',
    watch: 'unseenRetainedTopic',
    ...RUNS,
  },
  {
    name: 'R7: a broker is reported as drained from the cache',
    file: `${CONTROLLERS}/moves/move-pass.ts`,
    find: 'isConsistent: true',
    replace: 'isConsistent: false',
    watch: 'unseenDrain',
    ...RUNS,
  },
  {
    name: 'R7: the cache is never checked against the store',
    file: `${CONTROLLERS}/controller-manager.ts`,
    find: 'await this.#slices.read()',
    replace: '',
    watch: 'unseenFailover',
    ...RUNS,
  },
  {
    name: 'R7: a consistent read misses the slices that the cache lacks',
    file: `${CONTROLLERS}/slice-cache.ts`,
    find: 'namesIn(view, listed).filter(',
    replace: 'namesIn(view, new Map()).filter(',
    watch: 'unseenLostDisk',
    ...RUNS,
  },
] as const
