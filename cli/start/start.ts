/** `ottla start`: runs a standalone cluster as a service, and prints its addresses. */
import { resolve } from 'node:path'
import { DiskCanary } from '../../broker/lifecycle/disk-canary.ts'
import { systemClock } from '../../common/clock.ts'
import { NodeDisk } from '../../common/disk-node.ts'
import { createLogger, type Logger } from '../../common/logger.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import { VERSION } from '../../common/version.ts'
import { authority } from '../../crds/rules/authority.ts'
import type { Arguments } from '../shared/arguments.ts'
import type { Command, Result } from '../shared/command.ts'
import { runService, type Closer } from '../shared/service.ts'
import { asUsageError } from '../shared/start-errors.ts'
import { listenersOfBroker, type StartListener } from './listeners.ts'
import { runStandalone } from './run-standalone.ts'
import type { Ports } from './standalone.ts'
import { resolveStartOptions, START_OPTIONS, type StartOptions } from './start-options.ts'

export const startCommand: Command = {
  operands: '[FILE]',
  summary: `Runs brokers, controllers and their metadata store in one process. Where there are several brokers,
  'ottla brokers' stops and starts each by itself.`,
  options: START_OPTIONS,
  run: start,
}

/** Runs until SIGTERM or SIGINT. */
async function start(args: Arguments): Promise<Result> {
  const options = await resolveStartOptions(args, process.env)
  const logger = createLogger(options.logLevel)
  if (options.warning !== undefined) logger.warn({}, options.warning)
  return await runService({
    logger,
    run: (closers) => run(options, args.isJson, logger, closers),
    explain: (error) => asUsageError(error, options),
  })
}

/** Starts everything and says so; pushes what undoes each step to `closers`. */
async function run(options: StartOptions, isJson: boolean, logger: Logger, closers: Closer[]): Promise<void> {
  const { advertisedHost } = options
  const dataDir = resolve(options.dataDir)
  const timers = new TimingWheel(systemClock)
  closers.push(() => timers.close())
  const { brokers, clientListeners } = await runStandalone(
    options,
    {
      ...{ disk: new NodeDisk(), timers, logger },
      brokerDependencies: (folder) => ({ probe: new DiskCanary(folder) }),
      explain: (error) => asUsageError(error, options),
    },
    closers,
  )
  const { ports } = brokers
  const addressOf = (port: number): string => authority({ host: advertisedHost, port })
  const { httpPort = 0, httpsPort } = ports[0] ?? {}
  const webUrl = httpsPort === undefined ? `http://${addressOf(httpPort)}` : `https://${addressOf(httpsPort)}`
  const addresses = bootstrapAddresses(clientListeners, ports)
  process.stdout.write(
    isJson
      ? `${JSON.stringify({ version: VERSION, bootstrapServers: addresses, dataDir, webUrl })}\n`
      : `Ottla ${VERSION} is ready: Kafka clients at ${addresses.join(' and ')}, data in ${dataDir}, web at ${webUrl}\n`,
  )
}

/** One comma-separated list for each listener. */
function bootstrapAddresses(listeners: readonly StartListener[], ports: readonly Ports[]): string[] {
  const bound = ports.flatMap(({ listenerPorts }, brokerId) => listenersOfBroker(listeners, brokerId, listenerPorts))
  return [...Map.groupBy(bound, ({ name }) => name).values()].map((group) =>
    group.map(({ advertised }) => authority(advertised)).join(','),
  )
}
