/**
 * The brokers of one process. Where there are several, each can be stopped and started again while the others serve, from
 * its web port or from the command line, so that a failover can be watched.
 *
 * Invariants:
 * - A broker that is started again has the ports that it had.
 * - Its web port is open for as long as the process runs: what was stopped from there can be started from there.
 * - One change of a broker at a time. When the process stops, changes under way are waited for, and none begins.
 * - Closing reaches every broker, whatever becomes of the others; only then it says what failed.
 */
import type { RequestListener } from 'node:http'
import type { Logger } from '../../common/logger.ts'
import type { Broker } from '../../broker/broker.ts'
import type { CloseOptions, SharedProcess } from '../../broker/broker-server.ts'
import { BrokerControlError, type BrokerControl, type ControlledBroker } from '../../broker/web/broker-control.ts'
import { WebServer } from '../../broker/web/web-server.ts'
import { authority } from '../../crds/rules/authority.ts'

export interface Ports {
  /** 0: any free one. */
  readonly listenerPorts: readonly number[]
  readonly httpPort: number
  readonly httpsPort?: number | undefined
}

/** What a BrokerServer is to this module. */
export interface StandaloneServer extends Ports {
  readonly broker: Broker
  listen(): Promise<void>
  join(): Promise<void>
  serve(): Promise<void>
  close(options?: CloseOptions): Promise<void>
}

export interface StandaloneOptions {
  readonly brokerCount: number
  readonly host: string
  readonly advertisedHost: string
  /** Other names under which browsers may open the page of a stopped broker. */
  readonly webHosts: readonly string[]
  readonly portsOf: (brokerId: number) => Ports
  /** `shared`: absent for the only broker of a process, which has a web port of its own and can't be stopped alone. */
  readonly makeServer: (brokerId: number, ports: Ports, shared: SharedProcess | undefined) => StandaloneServer
  /** Says in one sentence why a broker could not be started or stopped. */
  readonly explain: (error: unknown) => string
  readonly logger: Logger
}

interface Slot {
  readonly brokerId: number
  readonly web: WebServer
  ports: Ports
  state: ControlledBroker['state']
  problem: string | undefined
  server: StandaloneServer | undefined
  /** The change under way; never rejects. */
  change: Promise<void> | undefined
}

export class Standalone implements BrokerControl {
  readonly #options: StandaloneOptions
  readonly #slots: readonly Slot[]
  #isClosing = false
  /** Assumed until a broker has been created. */
  #isSecured = true

  constructor(options: StandaloneOptions) {
    this.#options = options
    this.#slots = Array.from({ length: options.brokerCount }, (_, brokerId) => ({
      brokerId,
      web: new WebServer(options.logger.child({ broker: brokerId }), () => this.#loadStoppedApp(brokerId)),
      ports: options.portsOf(brokerId),
      state: 'starting',
      problem: undefined,
      server: undefined,
      change: undefined,
    }))
  }

  /** Of each broker, by id. */
  get ports(): readonly Ports[] {
    return this.#slots.map(({ ports }) => ports)
  }

  /** Checks the ports of all brokers, one broker after another. Errors: Node's (`EADDRINUSE`, ...). */
  async listen(): Promise<void> {
    for (const slot of this.#slots) await this.#listen(slot)
  }

  /** All become part of the cluster. After {@link listen}. Errors: DataDirError, StoreError. */
  async join(): Promise<void> {
    await Promise.all(this.#slots.map(async (slot) => slot.server?.join()))
  }

  /** Unlike {@link broker}, also before {@link serve}. */
  joined(brokerId: number): Broker | undefined {
    return this.#slots[brokerId]?.server?.broker
  }

  /** All begin to answer clients. After {@link join}. Errors: as for {@link listen}. */
  async serve(): Promise<void> {
    for (const slot of this.#slots) {
      await slot.server?.serve()
      slot.state = 'running'
    }
  }

  /** Stops all; safe at any time. Rejects with what failed once nothing of any broker runs any more. */
  async close(options?: CloseOptions): Promise<void> {
    this.#isClosing = true
    const outcomes = await Promise.allSettled(this.#slots.map((slot) => this.#closeSlot(slot, options)))
    const errors = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [outcome.reason as unknown] : []))
    if (errors.length > 1) throw new AggregateError(errors, `${errors.length} brokers did not shut down cleanly`)
    if (errors.length > 0) throw errors[0]
  }

  brokers(): readonly ControlledBroker[] {
    return this.#slots.map((slot) => this.#view(slot))
  }

  broker(brokerId: number): Broker | undefined {
    const slot = this.#slots[brokerId]
    return slot?.state === 'running' ? slot.server?.broker : undefined
  }

  stop(brokerId: number): ControlledBroker {
    const slot = this.#change(brokerId, 'running', 'stopping')
    slot.change = this.#stop(slot)
    return this.#view(slot)
  }

  start(brokerId: number): ControlledBroker {
    const slot = this.#change(brokerId, 'stopped', 'starting')
    slot.change = this.#start(slot)
    return this.#view(slot)
  }

  /** Resolves once no change of this broker is under way. */
  async settled(brokerId: number): Promise<void> {
    await this.#slots[brokerId]?.change
  }

  #view({ brokerId, state, problem, ports: { httpPort } }: Slot): ControlledBroker {
    const webUrl = `http://${authority({ host: this.#options.advertisedHost, port: httpPort })}/`
    return { brokerId, state, problem, webUrl }
  }

  #change(brokerId: number, from: Slot['state'], to: Slot['state']): Slot {
    const slot = this.#slots[brokerId]
    if (slot === undefined) {
      const last = this.#slots.length - 1
      throw new BrokerControlError('UNKNOWN_BROKER', `There is no broker ${brokerId}. Broker ids are 0 to ${last}.`)
    }
    if (this.#isClosing) throw new BrokerControlError('CONFLICT', 'The process is stopping.')
    if (slot.state !== from) {
      const isDone = (to === 'stopping' && slot.state === 'stopped') || (to === 'starting' && slot.state === 'running')
      throw new BrokerControlError('CONFLICT', `Broker ${brokerId} is ${slot.state}${isDone ? ' already' : ''}.`)
    }
    slot.state = to
    slot.problem = undefined
    return slot
  }

  async #start(slot: Slot): Promise<void> {
    const { brokerId } = slot
    const { logger, explain } = this.#options
    try {
      await this.#listen(slot)
      await slot.server?.join()
      await slot.server?.serve()
      slot.state = 'running'
      logger.info({ broker: brokerId }, 'restarted the broker on request')
    } catch (error) {
      logger.error(
        { broker: brokerId, err: error },
        'could not restart the broker; fix the cause and run ottla brokers start',
      )
      await this.#closeServer(slot).catch((closeError: unknown) => {
        logger.error(
          { broker: brokerId, err: closeError },
          'could not shut the broker down cleanly after its failed restart',
        )
      })
      slot.problem = explain(error)
      this.#isStopped(slot)
    }
  }

  async #stop(slot: Slot): Promise<void> {
    const { brokerId } = slot
    const { logger, explain } = this.#options
    try {
      await this.#closeServer(slot)
      logger.info({ broker: brokerId }, 'stopped the broker on request')
    } catch (error) {
      logger.error({ broker: brokerId, err: error }, 'unclean shutdown; the broker recovers its logs at its next start')
      slot.problem = explain(error)
    }
    this.#isStopped(slot)
  }

  #isStopped(slot: Slot): void {
    slot.state = 'stopped'
    slot.web.replace(() => this.#loadStoppedApp(slot.brokerId))
  }

  async #listen(slot: Slot): Promise<void> {
    const { makeServer, brokerCount } = this.#options
    const shared = brokerCount > 1 ? { web: slot.web, control: this } : undefined
    const server = makeServer(slot.brokerId, slot.ports, shared)
    this.#isSecured = server.broker.access !== undefined
    slot.server = server
    await server.listen()
    slot.ports = { listenerPorts: server.listenerPorts, httpPort: server.httpPort, httpsPort: server.httpsPort }
  }

  async #closeServer(slot: Slot, options?: CloseOptions): Promise<void> {
    const { server } = slot
    slot.server = undefined
    await server?.close(options)
  }

  async #closeSlot(slot: Slot, options: CloseOptions | undefined): Promise<void> {
    await slot.change
    try {
      await this.#closeServer(slot, options)
    } finally {
      slot.state = 'stopped'
      await slot.web.close()
    }
  }

  async #loadStoppedApp(brokerId: number): Promise<RequestListener> {
    const { createStoppedApp } = await import('../../broker/web/stopped-app.ts')
    const { host, advertisedHost, webHosts, logger } = this.#options
    return createStoppedApp({
      brokerId,
      control: this,
      isSecured: this.#isSecured,
      hosts: [host, advertisedHost, ...webHosts],
      logger,
    })
  }
}
