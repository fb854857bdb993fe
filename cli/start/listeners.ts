/** The listeners of `ottla start`. They are given for broker 0; broker N adds N to every port. Pure. */
import type { ServerListener } from '../../broker/broker-server.ts'
import type { Endpoint } from '../../crds/types/broker.ts'
import type { SecurityProtocol } from './listener-configs.ts'

export interface StartListener extends ServerListener {
  readonly host: string
  readonly advertised: Endpoint
  /** From Kafka's configs; default PLAINTEXT. */
  readonly protocol?: SecurityProtocol
}

/** Port 0 asks for any free port, for every broker. */
export function portOfBroker(firstPort: number, brokerId: number): number {
  return firstPort === 0 ? 0 : firstPort + brokerId
}

/** `ports`: the port that this broker binds for each listener. */
export function listenersOfBroker(
  listeners: readonly StartListener[],
  brokerId: number,
  ports: readonly number[],
): StartListener[] {
  return listeners.map((listener, index) => {
    const port = ports[index] ?? 0
    const advertised = { ...listener.advertised, port: portOfBroker(listener.advertised.port, brokerId) || port }
    const { secondPort = 0, ...rest } = listener
    const isOfOtherBroker = secondPort < listener.port && secondPort + brokerId >= listener.port
    return {
      ...rest,
      port,
      advertised,
      ...(secondPort > 0 && !isOfOtherBroker && { secondPort: secondPort + brokerId }),
    }
  })
}

/** Where a broker of this process listens. Its advertised address may only work from outside, as with Docker's port mapping. */
export function localPeerAddress([interBroker]: readonly StartListener[], peer: Endpoint): Endpoint {
  if (interBroker === undefined) return peer
  const { host, port, advertised } = interBroker
  return { host, port: advertised.port === 0 ? peer.port : peer.port - advertised.port + port }
}
