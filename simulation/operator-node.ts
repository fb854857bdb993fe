/** The operator of a simulation: the controllers in a process of their own. */
import { BrokerConfig } from '../config/resolve.ts'
import { startControllers } from '../operator/controllers/controller-manager.ts'
import type { World } from './broker-node.ts'
import { FaultyStore, type StoreLink } from './faulty-store.ts'
import { SimProcess } from './sim-process.ts'

export class OperatorNode {
  readonly name: string
  readonly storeLink: StoreLink = { isCut: false }
  readonly #world: World
  #process: SimProcess

  constructor(name: string, world: World) {
    this.name = name
    this.#world = world
    this.#process = new SimProcess(name, world.network.scheduler, world.trace)
  }

  get process(): SimProcess {
    return this.#process
  }

  start(): void {
    const { store, random, trace, storeFaults, config, loggerOf } = this.#world
    trace.add(this.name, 'starts')
    startControllers({
      store: new FaultyStore(store, this.#process, random, trace, storeFaults, this.storeLink),
      clock: this.#process,
      timers: this.#process,
      random,
      logger: loggerOf(this.name),
      movePolicy: () => this.#world.movePolicy ?? {},
      findTeardown: this.#world.findTeardown,
      isNodeReady: ({ spec }) => Promise.resolve(this.#world.notReady?.has(spec.brokerId) !== true),
      config: new BrokerConfig({ staticBroker: config }),
    })
  }

  crash(): void {
    const { network, trace } = this.#world
    trace.add(this.name, 'is killed')
    this.#process.kill()
    this.#process = new SimProcess(this.name, network.scheduler, trace)
  }
}
