import { SourceError } from '../../broker/peers/source-error.ts'
import type { PeerNetwork } from '../../broker/peers/peer-network.ts'

/** The network as the production client of a source presents it: every failure is a SourceError. */
export function sourceNetwork(network: PeerNetwork): PeerNetwork {
  return {
    connect: (endpoint) => {
      const connection = network.connect(endpoint)
      return {
        close: () => connection.close(),
        send: (api, body, timeoutMs, done) =>
          connection.send(api, body, timeoutMs, (outcome) =>
            done(
              outcome.ok ? outcome : { ok: false, error: new SourceError('SourceUnreachable', outcome.error.message) },
            ),
          ),
      }
    },
  }
}
