import type { Broker } from '../broker.ts'

/** `fenced`: it runs, but its lease has lapsed. Only brokers that are controlled here are known to be `starting` or `stopped`. */
export type BrokerState = 'starting' | 'running' | 'stopping' | 'stopped' | 'fenced'

export interface ControlledBroker {
  readonly brokerId: number
  readonly state: Exclude<BrokerState, 'fenced'>
  /** Why its last start or stop failed, as a sentence for people. */
  readonly problem: string | undefined
  /** Its web port, which answers while the broker is stopped, too. */
  readonly webUrl: string
}

/** Stops and starts the brokers of this process; there is one where several brokers share a process (standalone mode). */
export interface BrokerControl {
  /** By id. */
  brokers(): readonly ControlledBroker[]
  /** While it runs. */
  broker(brokerId: number): Broker | undefined
  /** Begins a controlled stop: leaders move first. Throws {@link BrokerControlError}. */
  stop(brokerId: number): ControlledBroker
  /** Begins a start, on the same ports. Throws {@link BrokerControlError}. */
  start(brokerId: number): ControlledBroker
}

/** The message is a sentence for people. */
export class BrokerControlError extends Error {
  override readonly name = 'BrokerControlError'
  readonly reason: 'UNKNOWN_BROKER' | 'CONFLICT'

  constructor(reason: BrokerControlError['reason'], message: string) {
    super(message)
    this.reason = reason
  }
}
