/** A process that runs the controllers on a served store: `operator-main.ts STORE-PORT CONFIG-JSON`. Prints `ready`. */
import { systemClock } from '../../common/clock.ts'
import { createLogger } from '../../common/logger.ts'
import { systemRandom } from '../../common/random.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import { startControllers } from '../../operator/controllers/controller-manager.ts'
import type { MovePolicy } from '../../operator/controllers/moves/move-policy.ts'
import { RemoteStore } from './remote-store.ts'

const [storePort = '', configText = '{}'] = process.argv.slice(2)
const movePolicy = JSON.parse(process.env['OTTLA_E2E_MOVE_POLICY'] ?? '{}') as MovePolicy
startControllers({
  movePolicy: () => movePolicy,
  store: new RemoteStore(Number(storePort)),
  clock: systemClock,
  timers: new TimingWheel(systemClock),
  random: systemRandom,
  logger: createLogger('info'),
  config: new BrokerConfig({ staticBroker: JSON.parse(configText) as Record<string, string> }),
})
console.log('ready')
