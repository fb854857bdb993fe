/** The network to the sources of Mirrors. Its code is loaded with the first connection. */
import type { Clock } from '../../../common/clock.ts'
import type { Timers } from '../../../common/timers.ts'
import type { SourceNetworks } from '../../peers/peer-network.ts'
import type { SourceAccess } from './source-access.ts'

export function sourceNetworks(options: {
  readonly access: SourceAccess
  readonly clientId: string
  readonly clock: Clock
  readonly timers: Timers
}): SourceNetworks {
  return (mirror) => {
    const network = import('./source-network.ts').then(({ SourceNetwork }) => new SourceNetwork({ ...options, mirror }))
    return {
      connect: (endpoint) => {
        const connection = network.then((loaded) => loaded.connect(endpoint))
        return {
          send: (api, body, timeoutMs, done) => void connection.then((each) => each.send(api, body, timeoutMs, done)),
          close: () => void connection.then((each) => each.close()),
        }
      },
    }
  }
}
